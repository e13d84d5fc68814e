# This is separate from CI so that a release neither waits for it nor fails with it. Once it passes reliably, move the
# job to ci.yml.
name: macOS

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The system's make, bash and tools come before Homebrew's.
      - run: PATH="/usr/bin:/bin:$PATH" make test
      # Files, processes and the rebuilds with durable mutexes depend on the system.
      - run: make test PART=web && make test PART=npm
      - run: RAPID_SEED=1 go test -timeout 30m ./...
