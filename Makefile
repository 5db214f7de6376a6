# `make help` lists the targets. All but lint, quick, interop and pictures need only Go and a shell.

export GO ?= go
export GOLANGCI_LINT ?= bin/golangci-lint

# The linter as a prerequisite, unless the user has named one of their own.
LINTER = $(filter bin/golangci-lint,$(GOLANGCI_LINT))
# Every build tag that guards a file, so that go vet sees them all.
TAGS = $(shell sed -n '/build-tags:/{s/.*\[//;s/[] ]//g;p;}' .golangci.yml)
# The slowest packages start first, so that none is left to run alone at the end.
PACKAGES = ./cmd/aergo ./repo ./net/transfer ./net/replica ./... ./.ci/long ./.ci/releasediff
# The packages that docs/architecture.md calls the core. repo tests ops, and executes the stored blocks of every edition.
CORE = ./repo ./repo/object ./repo/state ./table ./table/cellmerge ./dtt ./branch ./merge ./consensus/dpos
# Variables that save time, and do not affect the build cache.
FASTER = $(shell .ci/faster)
# The flags of .ci/run. Builds share compiled packages only if they agree on -trimpath and cgo, so both are set as for a
# release. The linter runs go vet, and -w links faster by leaving out the data for debuggers.
BUILD_FLAGS = -trimpath -vet=off -ldflags=-w

# make test keeps Go's defaults, and so shares its packages with a plain go run or go install.
build quick test-all cover long: export CGO_ENABLED = 0
build quick test-all cover long: export GOFLAGS := $(BUILD_FLAGS) $(filter-out $(BUILD_FLAGS),$(shell $(GO) env GOFLAGS))

.PHONY: build quick test test-all cover long stress interop bench lint dist pictures clean help

build: ## build aergo and its helper programs into bin/
	$(GO) build -o bin/ ./cmd/aergo ./cmd/aergo-evm ./cmd/aergo-fabric

quick: $(LINTER) ## test with -short and lint what has changed since BASE (default: the branch point from main)
	@.ci/quick $(BASE)

test: ## run all stories, the stored releases, and the short tests of the core
	$(FASTER) $(GO) test -timeout 30m ./cmd/aergo
	$(FASTER) $(GO) test -short $(CORE)

# Tests of networks and locks often wait, so more packages run at once than there are cores.
test-all: ## test every package
	$(FASTER) $(GO) test -timeout 30m -p $$(($$(getconf _NPROCESSORS_ONLN) + 2)) $(PACKAGES)

cover: ## run test-all, and list the functions in COVERED (./...) that never ran
	$(FASTER) .ci/cover $(or $(COVERED),./...) -timeout 60m $(PACKAGES)

long: ## run all random rounds, faults at every write, whole networks, large tables
	@.ci/suites stress long

stress: ## run one SUITE of fresh seeds, simulators, fuzzing or faults; without SUITE, list them
	@.ci/suites stress $(SUITE)

interop: ## run one SUITE against other people's programs; without SUITE, list them
	@.ci/suites interop $(SUITE)

bench: ## measure, and rewrite docs/benchmarks.md; SUITE=list names further benchmarks
	@.ci/suites bench $(or $(SUITE),page)

lint: $(LINTER) ## run gofmt, go vet and golangci-lint
	@bad=$$(gofmt -l .); if [ -n "$$bad" ]; then echo "not gofmt'd: $$bad"; exit 1; fi
	$(GO) vet -tags $(TAGS) ./... ./.ci/long ./.ci/guards ./.ci/releasediff
	$(GOLANGCI_LINT) run ./... ./.ci/long ./.ci/guards ./.ci/releasediff

dist: ## build programs, packages and checksums for all systems into dist/ (see docs/start/install.md)
	contrib/package/build dist

pictures: ## draw the manual's pictures into docs/pictures; needs chromium and Graphviz
	dot -Tsvg -o docs/pictures/design.svg docs/pictures/design.dot
	AERGO_SCREENSHOTS=$(CURDIR)/docs/pictures .ci/gotest -tags browser -run '^TestBrowserShows(Conflict|Day)$$' ./server/localweb

clean: ## remove bin/ and dist/
	rm -rf bin dist

help: ## print this list
	@awk -F ':.* ## ' '/^[a-z-]+:.* ## / { printf "%-9s %s\n", $$1, $$2 }' Makefile

# Built from source on first use, through the module proxy.
bin/golangci-lint: .golangci.yml .ci/linter
	.ci/linter bin
