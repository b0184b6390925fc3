# golangci-lint 2.15.0: `just lint`, or
#   go run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0 run $(scripts/packages.sh)
# Floors and purity have tests of their own (deps_test.go and purity_test.go in test/repo).
version: "2"

run:
  timeout: 20m
  relative-path-mode: gomod

linters:
  default: none
  enable:
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - funlen
    - godoclint
    - govet
    - ineffassign
    - misspell
    - modernize
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unparam
    - unused
    - usetesting
    - wastedassign

  settings:
    depguard:
      rules:
        gone:
          list-mode: lax
          deny:
            - pkg: io/ioutil
              desc: its functions live in io and os
            - pkg: math/rand$
              desc: use math/rand/v2, or a keyed stream
            - pkg: github.com/golang/protobuf
              desc: use google.golang.org/protobuf
            - pkg: github.com/gogo/protobuf
              desc: use google.golang.org/protobuf
    errcheck:
      exclude-functions:
        # Output of commands: a closed standard output is found when it is flushed.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    exhaustive:
      # A default clause is an answer to the values that are not named.
      default-signifies-exhaustive: true
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^print(ln)?$
        - pattern: ^os\.Exit$
          msg: only main exits; return an exit code
        - pattern: ^time\.Sleep$
          msg: wait for the condition, not for time to pass
    funlen:
      lines: 70
      statements: 50
      ignore-comments: true
    godoclint:
      default: none
      enable:
        - start-with-name # Go's form of comments: "grown returns ..."
      options:
        start-with-name:
          include-unexported: true
    govet:
      enable-all: true
      disable:
        - fieldalignment # fields stand in the order of their meaning
        - shadow # err in a nested scope is good Go
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
          arguments:
            - disableStutteringCheck
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
        - name: var-naming
          arguments:
            - []
            - []
            - - skip-package-name-checks: true
    staticcheck:
      checks:
        - all
        - -ST1000 # package comments: revive
        - -QF1008 # naming the embedded field can be the clearer way

  exclusions:
    generated: strict
    paths:
      - adapter/rpc/raftpb
      - adapter/rpc/clientpb
    rules:
      - path: _test\.go
        linters:
          - funlen
          - unparam
      - path: _test\.go
        text: Error return value of .*\.Close. is not checked
        linters:
          - errcheck
      - path: ^(simtest/.*_test|test/internal/faults/probe.*)\.go$ # simulated programs wait as programs do, and their time passes at once
        linters:
          - forbidigo
      - path: ^examples/ # programs that people read first: they wait as programs do, and have no remarks for linters
        linters:
          - forbidigo
          - unparam
          - wastedassign
          - gofumpt
      - path: ^(cmd|examples|test)/.*main\.go$
        text: os\.Exit
        linters:
          - forbidigo

formatters:
  enable:
    - gofumpt
    - gci
  settings:
    gofumpt:
      module-path: github.com/lockstep-log/lockstep
      extra-rules: false
    gci:
      sections:
        - standard
        - default
        - localmodule
  exclusions:
    generated: strict
    paths:
      - adapter/rpc/raftpb
      - adapter/rpc/clientpb

issues:
  max-issues-per-linter: 0 # all of them at once
  max-same-issues: 0
