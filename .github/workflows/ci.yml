name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # from release.yml

permissions:
  contents: read

jobs:
  # Together, these jobs do what .ci/run does. A test in internal/sourcetest checks that they have each part once.
  linux:
    name: ${{ matrix.parts }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        parts: [lint command, go, web npm browsers, e2e compat, race platforms]
    # As root on Debian, make installs the programs that it needs. One test mounts a small file system and fills it,
    # which needs privileges.
    container:
      image: golang:1.27-bookworm # the part platforms tests the other supported release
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
          key: go1.27-${{ matrix.parts }}-${{ hashFiles('**/go.sum', 'web/package-lock.json', 'wasm/npm/package-lock.json') }}
          restore-keys: go1.27-${{ matrix.parts }}-
      - run: .ci/run ${{ matrix.parts }}

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26" # the other jobs build the site with 1.27
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      # The system's make, bash and tools come before Homebrew's.
      - run: PATH="/usr/bin:/bin:$PATH" make test
      # The quick tests leave these out, but they depend on the system.
      - run: go test ./internal/seedtest/gotest -run DurableMutexes
