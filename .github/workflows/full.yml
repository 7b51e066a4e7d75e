# Every check: `.ci/run all`, and the advisories, which appear without a push.
name: full
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
  # The release workflow runs this one first.
  workflow_call:

permissions:
  contents: read

jobs:
  checks:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
      # The instruction counts and clippy's lints hold for this compiler.
      - run: rustup default "$(cat .ci/toolchain)"
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.19.0
      - run: sudo apt-get update && sudo apt-get install --yes busybox iproute2 jq qemu-user valgrind zstd
      # The stories with real clusters need root, for their network namespaces.
      - run: sudo --preserve-env env "PATH=$PATH" FAIL_ON_SKIP=1 .ci/run all

  advisories:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
      - uses: taiki-e/install-action@v2
        with:
          tool: cargo-deny@0.19.0
      - run: cargo deny --locked check advisories
