# The quick checks: the stages of `.ci/run`, side by side.
name: ci
on:
  push:
    branches: ["**"]
  pull_request:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        stage: [lint, test, builds]
    steps:
      - uses: actions/checkout@v6
      # Clippy's lints hold for this compiler.
      - run: rustup default "$(cat .ci/toolchain)"
      - uses: Swatinem/rust-cache@v2
        with:
          key: ${{ matrix.stage }}
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - if: matrix.stage == 'lint'
        uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.19.0
      - run: .ci/run ${{ matrix.stage }}

  arm:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - run: rustup default "$(cat .ci/toolchain)"
      - uses: Swatinem/rust-cache@v2
      - run: cargo test

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    continue-on-error: true
    steps:
      - uses: actions/checkout@v6
      - run: rustup default "$(cat .ci/toolchain)"
      - uses: Swatinem/rust-cache@v2
      - run: cargo test
