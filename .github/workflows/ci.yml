# .ci/run for each change. Once a week, .ci/run all and the tests at full size, in shards. All logic is in those two commands.
# This file has not run on GitHub yet.
name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * 1'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    env:
      QUORUMCAST_BROWSER: /usr/bin/google-chrome
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # Earlier releases are built from their commits, and the number of commits gives the turn.
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 20
          cache: npm
      - uses: actions/setup-go@v5
        with:
          go-version: '1.26'
          cache-dependency-path: test/**/go.sum
      - uses: mamba-org/setup-micromamba@v2
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: .ci/run all

  full-size:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    # A missing tool fails these tests. As root on Debian, .ci/run installs them all, and tests may mount disks.
    container:
      image: node:20-bookworm
      options: --privileged --init --shm-size 2g
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      # The checkout belongs to the runner's user, and the command clones it.
      - run: git config --global --add safe.directory '*'
      - uses: actions/setup-go@v5
        with:
          go-version: '1.26'
          cache-dependency-path: test/**/go.sum
      - uses: mamba-org/setup-micromamba@v2
      - run: npm run test:weekly -- --shard ${{ matrix.shard }}/${{ strategy.job-total }}
      - if: failure()
        run: tail -n 300 .checks/logs/*.log
