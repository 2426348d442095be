name: Quick checks

on:
  pull_request:

permissions:
  contents: read

jobs:
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          cache: npm
      # This builds, and so checks the types.
      - run: npm ci
      - run: npm run check:built
      - run: node --test dist/test/tidy.test.js
      - run: node dist/test/unit-quick.js
