name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        go: ["1.26", "1.27"] # the releases in internal/goruntime/versions.txt
        command: [.ci/run]
        include:
          - { go: "1.27", command: make test PART=e2e } # too long to be a part of .ci/run
    # As root on Debian, .ci/run installs the programs that it needs. One test mounts a small file system and fills it,
    # which needs privileges.
    container:
      image: golang:${{ matrix.go }}-bookworm
      options: --init --privileged --shm-size=1g
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - run: ${{ matrix.command }}
