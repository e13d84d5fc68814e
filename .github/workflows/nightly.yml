# CI uses fixed seeds and pinned versions, so that a commit passes every time or never. This workflow looks for what CI
# therefore cannot find. The name of each job is a command that also works in a clone.
name: Nightly

on:
  schedule:
    - cron: "43 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    name: make soak PART=${{ matrix.part }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - part: fuzz
            args: --for 1h --out bin/campaign
          - part: vulncheck
          - part: findings
          - part: next-go
          - part: newest
            args: -timeout 1h # so that a hang prints its stacks before the job is killed
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true # govulncheck also checks the standard library
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The ID is new each night, and stays the same if the job is run again.
      - run: make soak PART=${{ matrix.part }} ARGS="${{ matrix.args }}" SEED="$GITHUB_RUN_ID"
      - if: failure() && matrix.part == 'fuzz'
        uses: actions/upload-artifact@v7
        with:
          name: campaign
          path: bin/campaign
