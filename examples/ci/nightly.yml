# Runs a project's tests with new seeds each night, on four machines. Copy it to .github/workflows.
# See docs/test/many-machines.md.
name: Nightly seeds

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        shard: [0, 1, 2, 3]
    env:
      CASTAWAY_SHARD: ${{ matrix.shard }}/4
      CASTAWAY_FIRST_SEED: ${{ github.run_id }} # the same in all shards and re-runs, and new each night
      CASTAWAY_FOR: 5m # for each test
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: mkdir reports && go test -v -count=1 -timeout 170m -artifacts -outputdir "$PWD/reports" ./...
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ matrix.shard }}
          path: reports
