# golangci-lint v2. `make lint` runs it; what style_test.go and layers_test.go check is not
# repeated here.
version: "2"

run:
  allow-parallel-runners: true
  timeout: 40m # on a busy machine; it takes two minutes
  build-tags: [browser, long, netns, node, office, clients, proxies, signin, idle, manual, ethereum, official]

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - bidichk
    - copyloopvar
    - durationcheck
    - errorlint
    - gocheckcompilerdirectives
    - gochecknoinits
    - intrange
    - makezero
    - misspell
    - modernize
    - nolintlint
    - reassign
    - unconvert
    - unparam
    - usestdlibvars
    - usetesting
    - wastedassign
  settings:
    errcheck:
      exclude-functions:
        # Closing what was only read, or what another error has ruined already, says nothing.
        - (io.Closer).Close
        - (io/fs.File).Close
        - (*os.File).Close
        - (*os.Root).Close
        - (*io.PipeReader).Close
        - (github.com/go-git/go-billy/v5.File).Close
        - (aergo/ops/exchange.Remote).Close
        - (*aergo/repo.Repo).Close
        - (*aergo/repo/store/derived.Index).Close
        - (aergo/repo/store.Writer).Rollback
        # A temporary file that stays is no harm, and a writer of text tells at its Flush.
        - os.Remove
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    modernize:
      # Words that say no more than the ones they would replace.
      disable: [newexpr, errorsastype, slicesbackward, stringsseq]
    nolintlint:
      require-explanation: true
      require-specific: true
    staticcheck:
      # All but suggestions (QF) and the rules of naming and of comments' form, which the
      # house has its own words on.
      checks: ["all", "-QF*", "-ST1000", "-ST1003", "-ST1016", "-ST1020", "-ST1021", "-ST1022"]
  exclusions:
    rules:
      # A test says what it promises by its outcome, and may ask for one very error.
      - path: _test\.go
        linters: [errcheck, errorlint, unparam]

formatters:
  enable:
    - gofmt

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
