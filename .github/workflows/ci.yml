name: ci
on:
  push:
    branches: ["**"]
  pull_request:
  # New advisories appear without a push.
  schedule:
    - cron: "17 5 * * 1"
  # The release workflow runs this one first.
  workflow_call:

permissions:
  contents: read

jobs:
  checks:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        # The last two share their optimized build.
        stages: [lint, test, builds, exhaustive kafka]
    steps:
      - uses: actions/checkout@v4
      # The instruction counts and clippy's lints hold for this compiler.
      - run: rustup default "$(cat .ci/toolchain)"
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.stages }}
      - if: matrix.stages == 'lint'
        uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.19.0
      - run: .ci/run ${{ matrix.stages }}
      # The counts vary with the processor, so they do not hold back a release.
      - if: contains(matrix.stages, 'exhaustive') && github.ref_type != 'tag'
        run: |
          sudo apt-get update && sudo apt-get install --yes valgrind
          .ci/run counts

  macos:
    # A release does not wait for it.
    if: github.event_name != 'schedule' && github.ref_type != 'tag'
    runs-on: macos-15
    timeout-minutes: 60
    continue-on-error: true
    steps:
      - uses: actions/checkout@v4
      - run: rustup default "$(cat .ci/toolchain)"
      - uses: Swatinem/rust-cache@v2
      - run: cargo test

  advisories:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.19.0
      - run: cargo deny --locked check advisories
