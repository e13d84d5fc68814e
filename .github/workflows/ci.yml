name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # from release.yml

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90 # with empty caches, two cores need 35 to 70
    strategy:
      fail-fast: false
      matrix:
        go: ["1.26", "1.27"] # the releases in internal/goruntime/versions.txt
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
      - uses: actions/cache@v4
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
            ~/.cache/golangci-lint
            ~/.npm
          key: go${{ matrix.go }}-${{ hashFiles('**/go.sum', 'web/package-lock.json', 'wasm/npm/package-lock.json') }}
          restore-keys: go${{ matrix.go }}-
      - run: .ci/run

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      # The system's make, bash and tools come before Homebrew's.
      - run: PATH="/usr/bin:/bin:$PATH" make test
