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
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      # The instruction counts and clippy's lints hold for this compiler.
      - run: rustup default "$(cat .ci/toolchain)"
      # The runner has Java, Maven and a C++ compiler, so with valgrind no check is left out.
      - run: sudo apt-get update && sudo apt-get install --yes valgrind
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.19.0
      - run: .ci/run

  advisories:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.19.0
      - run: cargo deny --locked check advisories
