# A tag like v0.1.0 becomes a draft release with archives, Debian packages, container images and checksums.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - name: The tag is the version in Cargo.toml
        if: github.ref_type == 'tag'
        run: |
          version=$(cargo pkgid | sed 's/.*[#@]//')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but Cargo.toml has version $version"
            exit 1
          fi

  ci:
    needs: version
    uses: ./.github/workflows/ci.yml

  build:
    needs: version
    strategy:
      matrix:
        include:
          - { target: x86_64-unknown-linux-musl, machine: ubuntu-24.04 }
          - { target: aarch64-unknown-linux-musl, machine: ubuntu-24.04-arm }
          - { target: aarch64-apple-darwin, machine: macos-15 }
    runs-on: ${{ matrix.machine }}
    env:
      TARGET: ${{ matrix.target }}
      DEBEMAIL: ${{ github.repository_owner }}@users.noreply.github.com
    steps:
      - uses: actions/checkout@v4
      - if: runner.os == 'Linux'
        run: sudo apt-get update && sudo apt-get install --yes musl-tools
      - run: .ci/release "$TARGET"
      - name: Build the image, and read files that only their owner may read
        if: runner.os == 'Linux'
        run: |
          files=$(echo target/artifacts/kraftlens-*-"$TARGET")
          docker build -f .ci/Containerfile -t kraftlens "$files"
          chmod -R go= sample-snapshots/demo
          docker run --rm --user "$(id -u)" -v "$PWD/sample-snapshots/demo:/data:ro" kraftlens info /data
          docker save kraftlens | gzip -n >"$files.image.tar.gz"
          cd target/artifacts
          sha256sum "${files##*/}.image.tar.gz" >"${files##*/}.image.tar.gz.sha256"
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.target }}
          path: |
            target/artifacts/*.tar.gz*
            target/artifacts/*.deb*

  publish:
    if: github.ref_type == 'tag'
    needs: [ci, build]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag kraftlens*
        env:
          GH_TOKEN: ${{ github.token }}
