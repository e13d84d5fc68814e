version: "2"

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - depguard
    - errorlint
    - exhaustive
    - gochecksumtype
    - gocritic
    - lll
    - misspell
    - nolintlint
    - revive
    - unconvert
    - unparam
  settings:
    depguard:
      rules:
        # internal/sourcetest tests all rules for pure packages. These are the ones that
        # an editor can show while you type.
        pure:
          list-mode: lax
          files:
            - "**/kv/**/*.go"
            - "**/raft/*.go"
            - "**/raftsim/**/*.go"
            - "**/replica/**/*.go"
            - "**/report/**/*.go"
            - "**/linearize/**/*.go"
            - "!**/kvtest/*.go"
            - "!**/compat/**/*.go"
            - "!$test"
          deny:
            - pkg: google.golang.org/grpc
              desc: a pure package does not use the network; only server does
            - pkg: net
              desc: a pure package does not use the network; only server and cmd do
            - pkg: log
              desc: cores emit events, edges log
            - pkg: math/rand
              desc: random numbers come from raftsim/random
            - pkg: hash/maphash
              desc: its seed differs from run to run; use internal/mix
    exhaustive:
      default-signifies-exhaustive: true
    gochecksumtype:
      default-signifies-exhaustive: false
    lll:
      line-length: 120
      tab-width: 4
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
        - name: package-comments
        - name: blank-imports
        - name: context-as-argument
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: indent-error-flow
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: var-naming
    staticcheck:
      # Comments on exports are revive's; the rest of staticcheck is on.
      checks: ["all", "-ST1000", "-ST1020", "-ST1021", "-ST1022"]
  exclusions:
    generated: strict
    rules:
      # "// UpToDate: §5.4.1, the log with the later last term ..." is as good as
      # "// UpToDate is ...", and shorter for a sentence quoted from the paper.
      - linters: [revive]
        text: "^exported: comment on exported"
        source: '^\s*// \w+: '
      # The interfaces files.Disk and core.Storage document these methods.
      - linters: [revive]
        path: ^server/
        text: '^exported: exported method (Disk|NopStorage)\.'
      # JavaScript calls these, and the linter does not know go:wasmexport.
      - linters: [unused]
        path: wasm/node/exports_wasip1\.go
      # Tests quote long lines of output, and existing links depend on the bytes of the dictionary.
      - linters: [lll]
        path: _test\.go|raftsim/link/dictionary\.go
      # Only World.exec must handle every action. Other switches select a few.
      - linters: [gochecksumtype]
        path-except: raftsim/exec\.go
      # A first attempt leaves parameters for the student to use.
      - linters: [unparam]
        path: examples/exercises/
      # They read as users write them.
      - linters: [errcheck]
        path: etcdtest/internal/programs/
        text: "session.Close"
      - linters: [errcheck]
        path: server/(embed/)?example_test\.go
        source: '^\s*defer '

formatters:
  enable:
    - gofumpt
  settings:
    gofumpt:
      module-path: github.com/castaway-kv/castaway
  exclusions:
    generated: strict

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
