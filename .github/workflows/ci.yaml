name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    name: etcd ${{ matrix.etcd }} ${{ matrix.steps }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { etcd: v3.7.5, steps: --rest }
          - { etcd: v3.7.5, steps: --live }
          - { etcd: v3.6.18, steps: --live }
          - { etcd: v3.5.37, steps: --live }
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          fetch-depth: 0 # the upgrade test builds the previous release

      - uses: actions/setup-node@v6
        with:
          node-version: 26

      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false

      - uses: mamba-org/setup-micromamba@v3

      - name: Download etcd's release binaries
        env:
          GH_TOKEN: ${{ github.token }}
          VERSION: ${{ matrix.etcd }}
        working-directory: ${{ runner.temp }}
        run: |
          name=etcd-$VERSION-linux-amd64
          gh release download "$VERSION" --repo etcd-io/etcd --pattern "$name.tar.gz" --pattern SHA256SUMS
          sha256sum --check --ignore-missing SHA256SUMS
          tar -xzf "$name.tar.gz"
          echo "ETCD_BIN_DIR=$PWD/$name" >>"$GITHUB_ENV"

      # Some tests start members as other users, or without root's access to every directory.
      - name: Let every user reach the checkout
        run: chmod o+x "$HOME"

      # Root is for system packages, network namespaces and mounts. Ubuntu's chromium is a snap.
      - name: Run the gate
        run: sudo env "PATH=$PATH" "ETCD_BIN_DIR=$ETCD_BIN_DIR" CHROMIUM=/usr/bin/google-chrome .ci/run ${{ matrix.steps }}
