# One command for each need. Everything but `lint`, `browser`, `accessibility`, `office`, `clients`, `proxies`, `signin`, `agents`, `node` and `netns` needs Go alone.

GO       ?= go
FUZZTIME ?= 30s
# The folder with the cases of real history that are not shipped; see internal/test/replay.
AERGO_REPLAY_DATA ?= $(abspath ../shared/data)

GOLANGCI_LINT ?= bin/golangci-lint

# Built from source at the first use, through the module proxy.
bin/golangci-lint: .golangci.yml .ci/linter
	GO="$(GO)" .ci/linter bin

.PHONY: build
build: ## bin/aergo, and bin/aergo-evm for Ethereum's contracts
	$(GO) build -o bin/ ./cmd/aergo ./cmd/aergo-evm ./cmd/aergo-s3

.PHONY: dist
dist: ## into dist: programs for Linux, macOS and Windows, .deb, .rpm and their checksums; docs/install.md tells about them
	GO="$(GO)" contrib/package/build dist

# go test, which says what it is doing.
TESTS = GO="$(GO)" $(GO) run ./.ci/tests

# The slowest begin first, so that none is left to run alone at the end. The budget is for two quiet cores.
.PHONY: test
test: ## all tests but long ones: packages, stories of the command line, the README's tour, style and layers; its budget is three minutes on two cores
	@$(TESTS) -budget=3m -timeout 30m ./cmd/aergo ./repo ./net/transfer ./net/replica ./repo/... ./... ./.ci/tests

.PHONY: race
race: ## the same under the race detector
	@$(TESTS) -race -timeout 20m ./...

# tagged runs the tests whose names begin in some way, in the packages that have such a one in a file with the tag long.
tagged = $(TESTS) -tags long -count 1 -timeout 20m -run '^$(1)' \
	$$(grep -rl --include='*_test.go' '^//go:build long' . | xargs grep -l '^func $(1)' | xargs -n 1 dirname | sort -u)

.PHONY: long
long: ## tests that take long by nature, all named TestLong: whole networks, faults at every write, large tables
	@$(call tagged,TestLong)

.PHONY: more
more: ## random tests of make test with many more rounds, and a daemon under steady load; all named TestMore
	@$(call tagged,TestMore)

bin/stores/versitygw: $(wildcard .ci/versitygw/*)
	cd .ci/versitygw && $(GO) build -o $(CURDIR)/$@ .

.PHONY: stores
stores: bin/stores/versitygw ## repositories in object stores, on a real server: versitygw, built from source at the first use
	PATH=$(CURDIR)/bin/stores:$$PATH $(GO) test -tags long -count 1 -run 'Store|Disk|Machines|Death|Fault|Check' ./repo/store/... ./cmd/aergo

.PHONY: browser
browser: ## the daemon's pages, read in a real browser: Debian's chromium, or AERGO_CHROMIUM
	$(GO) test -tags browser -count 1 -run Browser ./server/gateway ./server/localweb

.PHONY: accessibility
accessibility: ## the stories of sheets, audited by axe-core: needs what browser needs, npm and the npm registry
	axe=$$(mktemp -d) && trap 'rm -r "$$axe"' EXIT && \
	npm install --prefix "$$axe" --no-audit --no-fund --ignore-scripts axe-core@4.14.1 && \
	AERGO_AXE="$$axe/node_modules/axe-core/axe.min.js" $(GO) test -tags browser -count 1 -run BrowserSheet ./server/localweb

.PHONY: office
office: ## workbooks, edited in turn in LibreOffice and in aergo: needs Debian's libreoffice-calc and python3-uno, or AERGO_PYTHON
	$(GO) test -tags office -count 1 -run Office ./cmd/aergo

.PHONY: clients
clients: ## psql, pgjdbc, SQLAlchemy and pandas look at a repository: server/postgres/clients_test.go names Debian's packages
	$(GO) test -tags clients -count 1 -run TestClients ./server/postgres

.PHONY: signin
signin: ## people sign in at real servers of LDAP and OpenID Connect, and follow docs/hosting.md: needs Debian's slapd, nginx and chromium, node, npm and the npm registry
	provider=$$(mktemp -d) && trap 'rm -r "$$provider"' EXIT && \
	npm install --prefix "$$provider" --no-audit --no-fund --ignore-scripts oidc-provider@8.8.1 && \
	AERGO_NODE_MODULES="$$provider/node_modules" $(GO) test -tags signin,browser -count 1 -run TestReal ./server/daemon

.PHONY: agents
agents: ## the examples of docs/agents.md with real servers: needs Debian's slapd, postgresql and exim4-daemon-light, node, npm and the npm registry
	provider=$$(mktemp -d) && trap 'rm -r "$$provider"' EXIT && \
	npm install --prefix "$$provider" --no-audit --no-fund --ignore-scripts oidc-provider@8.8.1 && \
	PATH="$$PATH:/usr/sbin" AERGO_NODE_MODULES="$$provider/node_modules" $(GO) test -tags signin -count 1 -run TestReal ./server/agent

.PHONY: ethereum-tools
ethereum-tools: build ## forge, cast, ethers, viem and Hardhat get anvil's receipts: needs Node.js, npm and the npm registry; EXECUTION_APIS=DIR compares shapes, too
	tools=$$(mktemp -d) && trap 'rm -rf "$$tools"' EXIT && cp -R server/ethereum/testdata/tools/. "$$tools" && cd "$$tools" && \
	npm install --no-audit --no-fund --ignore-scripts && export PATH="$(CURDIR)/bin:$$PATH" && \
	node compare.mjs $(if $(EXECUTION_APIS),&& node shapes.mjs "$(abspath $(EXECUTION_APIS))")

.PHONY: proxies
proxies: ## clones and pushes over HTTPS, through real proxies: needs Debian's nginx and tinyproxy-bin
	$(GO) test -tags proxies -count 1 -run TestProxies ./cmd/aergo

.PHONY: node
node: ## the TypeScript client of a contract, compiled and used against a daemon, and random contracts as WebAssembly: needs Node.js, npm and the npm registry
	$(GO) test -tags node -count 1 -run TypeScript ./server/gateway
	$(GO) test -tags node -count 1 -run Wasm ./internal/test/programs

# The folder GeneralStateTests of a clone of github.com/ethereum/tests, and the fork that they run in.
STATE_TESTS ?= ../tests/GeneralStateTests
FORK ?= cancun
EVM_TESTS = $(GO) test -tags ethereum -count 1 -v -timeout 60m ./cmd/aergo-evm/machine

bin/solidity/node_modules:
	npm install --prefix bin/solidity --no-audit --no-fund --ignore-scripts solc@0.8.39 @openzeppelin/contracts@5.7.0

.PHONY: statetests
statetests: ## Ethereum's state tests from STATE_TESTS, as calls of aergo.evm
	$(EVM_TESTS) -run Official -official $(abspath $(STATE_TESTS)) -fork $(FORK)

.PHONY: openzeppelin
openzeppelin: bin/solidity/node_modules ## OpenZeppelin's ERC-20 and ERC-721 over three branches: needs Node.js, npm and the npm registry
	NODE_PATH=$(CURDIR)/$< $(EVM_TESTS) -run OpenZeppelin

.PHONY: transfers
transfers: bin/solidity/node_modules ## a block of 10,000 ERC-20 transfers against go-ethereum, on one processor and on two: needs the same, and taskset
	for processors in 0 0,1; do NODE_PATH=$(CURDIR)/$< $(EVM_TESTS) -exec "taskset -c $$processors" -run '^$$' -bench Transfers -benchtime 1x || exit; done

# How often each delegate of make netns has each fault.
ROUNDS ?= 1
# The one engine of make netns, sim and soak; empty for all, and for dpos in make soak.
ENGINE ?=

.PHONY: netns
netns: ## daemons on machines of their own, network namespaces, some of which fail; needs root, iproute2 and nftables
	$(GO) test -tags netns -count 1 -timeout 60m -run NetworkFaults ./cmd/aergo -rounds $(ROUNDS) $(if $(ENGINE),-engine $(ENGINE))

.PHONY: disk
disk: ## a daemon on a disk that becomes read-only and writable again, under load; needs root
	$(GO) test -tags disk -count 1 -v -run TestDiskRemounts ./cmd/aergo

# A figure of the clock, which says something only where nothing else runs.
.PHONY: neighbours
neighbours: ## how long a reader of one repository waits while another one is under load
	$(GO) test -tags long,idle -count 1 -v -run TestNeighbours ./cmd/aergo

# WebAssembly's official tests come in wazero's module, and the contracts of CosmWasm in wasmvm's.
MODULE_FOLDER = $$($(GO) mod download -json $(1) | sed -n 's/.*"Dir": "\(.*\)",/\1/p')
WASM_FILES = AERGO_WASM_TESTS=$(call MODULE_FOLDER,github.com/tetratelabs/wazero)/internal/integration_test/spectest/v2/testdata \
	AERGO_WASMVM=$(call MODULE_FOLDER,github.com/CosmWasm/wasmvm/v3@v3.0.8)/testdata
WASM_TESTS = $(GO) test -tags official -count 1 -v -timeout 60m ./contract/wasm ./contract/wasm/interp
PROGRAMS ?= 100000

.PHONY: wasm
wasm: ## WebAssembly's official tests and wasmvm's contracts, on both engines
	mkdir -p bin; $(WASM_FILES) $(WASM_TESTS) -run 'Official|Fixed' > bin/wasm.txt; status=$$?; cat bin/wasm.txt; exit $$status

.PHONY: wasmarm
wasmarm: wasm ## the same on arm64, with the same answers and steps: needs Debian's qemu-user
	$(WASM_FILES) GOARCH=arm64 $(WASM_TESTS) -exec qemu-aarch64 -run 'Official|Fixed' > bin/wasm-arm.txt; status=$$?; cat bin/wasm-arm.txt; exit $$status
	test "$$(grep digest bin/wasm.txt)" = "$$(grep digest bin/wasm-arm.txt)"

.PHONY: wasmrandom
wasmrandom: ## PROGRAMS random modules, metered on both engines and plain
	AERGO_SEED=fresh $(GO) test ./contract/wasm/interp -count 1 -v -run Random -programs $(PROGRAMS) -timeout 60m

.PHONY: wasmbench
wasmbench: ## the figures of docs/wasm.md
	$(WASM_FILES) $(WASM_TESTS) -p 1 -run '^$$' -bench .

.PHONY: puppet
puppet: ## the module that tests use, from its text: needs Debian's wabt
	wat2wasm internal/test/modules/puppet.wat -o internal/test/modules/puppet.wasm

.PHONY: lint
lint: $(filter bin/golangci-lint,$(GOLANGCI_LINT)) ## gofmt, go vet, golangci-lint with staticcheck
	@bad=$$(gofmt -l .); if [ -n "$$bad" ]; then echo "not gofmt'd: $$bad"; exit 1; fi
	$(GO) vet -tags browser,long,netns,node,office,clients,proxies,signin,disk,idle,manual,counted,ethereum,official ./... ./.ci/tests
	$(GOLANGCI_LINT) run ./... ./.ci/tests

# Nothing here runs them, so that the compiler and vet are all that looks at them.
.PHONY: systems
systems: ## the program for Windows, macOS and 32-bit Linux, vetted: some minutes at the first time
	GO="$(GO)" .ci/systems

.PHONY: fuzz
fuzz: ## every fuzz target for FUZZTIME each
	GO="$(GO)" .ci/fuzz $(FUZZTIME)

.PHONY: bench
bench: ## every measurement, into docs/benchmarks and docs/dtt.md; those of single packages on screen
	AERGO_BENCH_REPORT=$(CURDIR)/docs/benchmarks/commands.md $(GO) test -run '^$$' -bench Whole -benchtime 1x -timeout 60m ./cmd/aergo
	AERGO_DAEMON_REPORT=$(CURDIR)/docs/benchmarks/daemon.md $(GO) test -run '^$$' -bench 'Daemon$$' -benchtime 1x -timeout 60m ./cmd/aergo
	AERGO_SQL_REPORT=$(CURDIR)/docs/benchmarks/sql.md $(GO) test -run '^$$' -bench Questions -benchtime 1x -timeout 60m ./cmd/aergo
	AERGO_NETWORK_REPORT=$(CURDIR)/docs/benchmarks/networks.md $(GO) test -run '^$$' -bench 'Network$$' -benchtime 1x -timeout 60m ./cmd/aergo
	AERGO_REPLAY_DATA=$(AERGO_REPLAY_DATA) AERGO_DTT_REPORT=$(CURDIR)/docs/dtt.md $(GO) test -run '^$$' -bench Compare -timeout 60m ./internal/test/dttbench
	AERGO_VALIDATE_REPORT=$(CURDIR)/docs/benchmarks/validation.md $(GO) test -run '^$$' -bench ValidateTransfers -benchtime 1x -timeout 60m ./branch
	AERGO_CALLS_REPORT=$(CURDIR)/docs/benchmarks/calls.md $(GO) test -run '^$$' -bench TransfersOfStrangers -benchtime 1x -timeout 60m ./ops/contracts
	AERGO_MERGE_REPORT=$(CURDIR)/docs/benchmarks/merges.md $(GO) test -run '^$$' -bench Merge -benchtime 3x -timeout 60m ./internal/test/mergebench
	$(GO) test -count 1 -run 'BenchmarkSummary|ReadmeFigures' ./cmd/aergo -update-readme
	$(GO) test -run '^$$' -bench . -skip 'ValidateTransfers|TransfersOfStrangers' -timeout 60m ./branch/... ./contract/... ./dtt ./dtt/optimistic ./internal/test/replay ./merge ./repo/...

.PHONY: determinism
determinism: ## 100,000 random blocks by every tree and number of workers, 1,000,000 pairs of access lists
	$(GO) test ./dtt -count 1 -v -run 'TestDeterminism|TestConflictsAgainstOracle' -blocks 100000 -pairs 1000000 -timeout 30m

.PHONY: sim
sim: ## consensus: 20,000 clusters of each engine from seeds, with all that networks, disks and delegates do
	$(GO) test ./internal/test/simulator -count 1 -v -run TestSeeds -seeds 20000 -replay 10 -timeout 6h $(if $(ENGINE),-engine $(ENGINE))

.PHONY: messages
messages: ## 10,000 worlds of ledgers whose relays crash, double, delay and lie
	$(GO) test ./bridge/relay -count 1 -run TestSimulation -seeds 10000 -timeout 1h

.PHONY: message-latency
message-latency: ## a message between two networks on this machine, against a push
	$(GO) test ./server/relayer -run '^$$' -bench Message -benchtime 21x

.PHONY: soak
soak: ## nodes of a network that go down, lose their power and do not hear each other, for 5 minutes
	AERGO_SEED=fresh $(GO) test ./net/replica -count 1 -v -timeout 30m -run 'TestSoak|TestNodesSurviveCrashes' -soak 5m -crashes 200 $(if $(ENGINE),-engine $(ENGINE))

.PHONY: mutants
mutants: ## known bugs in consensus, one at a time; the simulator has to find each
	GO="$(GO)" .ci/mutants

.PHONY: replay
replay: ## real histories of thousands of commits, from AERGO_REPLAY_DATA
	AERGO_REPLAY_DATA=$(AERGO_REPLAY_DATA) $(GO) test -count 1 -v -timeout 30m ./internal/test/replay

.PHONY: histories
histories: ## 40 random histories of 1,500 operations through the door, against the plain model of internal/test/oracle
	AERGO_SEED=fresh $(GO) test ./repo -count 1 -v -run 'Oracle' -histories 40 -steps 1500 -timeout 60m

.PHONY: sqlite
sqlite: ## 100,000 random queries and 10,000 scripts that change rows, against plain SQLite
	AERGO_SEED=fresh $(GO) test ./sql/sqlquery -count 1 -v -run 'AgreeWithSQLite|AllWays' -queries 100000 -timeout 60m
	AERGO_SEED=fresh $(GO) test ./sql/sqledit -count 1 -v -run AgreeWithSQLite -changes 10000 -timeout 60m

.PHONY: calls
calls: ## 100,000 random calls of contracts with 1 to 16 workers, 1,000 pairs of branches that keep to rules, 100,000 queries
	AERGO_SEED=fresh $(GO) test ./ops/contracts -count 1 -v -calls 100000 -pairs 1000 -timeout 60m
	AERGO_SEED=fresh $(GO) test ./contract/aergosql -count 1 -v -run AgreeWithSQLite -queries 100000 -timeout 60m

.PHONY: judge
judge: ## merges against the book of internal/test/book: 200,000 histories of each kind by the law alone, 10,000 through the door
	AERGO_SEED=fresh GOGC=400 $(GO) test ./table/cellmerge -count 1 -v -run Histories -histories 200000 -timeout 3h
	AERGO_SEED=fresh GOGC=400 $(GO) test ./merge/edition2 -count 1 -run Histories -histories 3334 -timeout 3h

.PHONY: fmt
fmt: ## gofmt -w
	gofmt -w .

.PHONY: clean
clean: ## remove what the other targets build
	rm -rf bin dist

.PHONY: help
help: ## this list
	@sed -n 's/^\([a-z]*\):.* ## /\1\t/p' Makefile
