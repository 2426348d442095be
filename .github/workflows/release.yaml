# Builds what a release consists of, and attaches it to a draft. Nothing is published.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    name: ${{ matrix.arch }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    strategy:
      matrix:
        include:
          - { arch: amd64, os: ubuntu-24.04 }
          - { arch: arm64, os: ubuntu-24.04-arm }
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26

      - name: Check that the tag names this version
        run: test "$GITHUB_REF_NAME" = "v$(node --print 'require("./package.json").version')"

      - name: Build the image
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --tag "etcd-ts:$version" .
          docker run --rm "etcd-ts:$version" etcd --version
          mkdir release
          docker save "etcd-ts:$version" | gzip >"release/etcd-ts-$version-image-$ARCH.tar.gz"
        shell: bash

      - run: npm ci
      - name: Build the archive
        run: npm run release
      - name: Build the package
        if: matrix.arch == 'amd64'
        run: npm pack --pack-destination release

      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.arch }}
          path: release/etcd-ts-*
          if-no-files-found: error

  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - run: sha256sum etcd-ts-* >SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes "See CHANGELOG.md." etcd-ts-* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
