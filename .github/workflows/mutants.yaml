name: Mutants

on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  mutants:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npm ci
      # The mutants of live tests need network namespaces and a device that can hang.
      - run: sudo apt-get update && sudo apt-get install --yes bindfs
      - run: sudo env "PATH=$PATH" npm run mutants
