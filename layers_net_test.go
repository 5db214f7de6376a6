package aergo_test

// netRooms serve a repository and carry it to others.
func netRooms() []room {
	return []room{
		{path: "net/localweb", below: []string{"net/review", "net/sheets", "repo/plumbing", "net/gateway/networkpage", "net/gateway", "repo", "repo/ref", "repo/object"}, tests: []string{"consensus/directory", "repo/proposal", "repo/sheet", "repo/state/key", "repo/key", "repo/durable", chromedp}},
		{
			path:  "net/localnet",
			below: []string{"net/daemon", "repo/local", "net/rpc", "net/peer", "consensus/directory", "repo", "repo/key", "testdata/multicodec"},
		},
		{
			path:    "net/daemon",
			below:   []string{"net/ethereum", "net/following", "net/news/herald", "contract", "net/audit", "net/search", "net/hostbackup", "net/quota", "repo/plumbing", "repo/gather", "net/review", "repo/proposal", "net/people", "net/people/reception", "net/gateway/cors", "repo/filetable", "net/creation", "net/schedule", "net/sheets", "net/tunnel", "net/monitor", "net/gateway/networkpage", "repo/health", "net/daemon/service", "net/daemon/setting", "net/postgres", "net/postgres/database", "repo/edit", "repo/mempool", "repo/folder", "net/gateway", "net/rpc", "net/replica", "net/gossip", "net/problem", "net/peer", "net/transfer", "consensus/directory", "repo/shape", "repo/replicated", "repo", "repo/maintain", "repo/govern", "repo/erasure", "repo/key", "repo/lock", "repo/ref", "repo/durable", "repo/object"},
			outside: []string{billy, metrics},
			tests:   []string{"net/ethereum/wallet", "net/ethereum/wire", "cmd/aergo-evm/evmtest", "cmd/aergo-evm/machine", "cmd/aergo-evm/evmtest", "cmd/aergo-evm/machine", "net/news", "net/news/outbox", "net/news/webhook", "net/people/follow", "repo/filetable", "repo/sqledit", "repo/plumbing", "branch", "contract/table", "contract/value", "repo/state/key", chromedp, pgx},
		},
		{
			path: "net/ethereum",
			below: []string{
				"net/ethereum/jsonrpc", "net/ethereum/receipts", "net/ethereum/wallet", "net/ethereum/wire", "net/gateway", "net/gateway/cors", "net/gateway/turns",
				"net/problem", "repo", "repo/mempool", "repo/rework", "repo/edit", "repo/query", "repo/plumbing", "branch", "branch/chain", "contract", "contract/program",
				"contract/evm", "contract/evm/abi", "contract/evm/pipe", "contract/engine", "contract/table", "contract/value", "repo/state/key", "repo/ref", "repo/object",
			},
			outside: []string{"github.com/gorilla/websocket"},
			tests:   []string{"cmd/aergo-evm/evmtest", "cmd/aergo-evm/machine"},
		},
		{path: "net/ethereum/receipts", below: []string{"net/ethereum/wire", "branch", "repo/store/derived", "repo/object"}},
		{path: "net/ethereum/wallet", below: []string{"net/ethereum/wire"}, outside: []string{"github.com/decred/dcrd/dcrec/secp256k1/v4"}},
		{path: "net/ethereum/wire", below: []string{"contract/script/crypt"}},
		{path: "net/ethereum/jsonrpc"},
		{
			path:  "net/gateway/networkpage",
			below: []string{"net/gateway", "repo/shape", "repo", "repo/health"},
		},
		{
			path:    "net/monitor",
			below:   []string{"consensus", "net/replica", "consensus/directory", "repo", "repo/health", "repo/mempool", "repo/stages", "repo/key", "repo/durable", "repo/object"},
			outside: []string{billy, metrics},
		},
		{path: "net/sheets", below: []string{"branch", "consensus/directory", "net/daemon/service", "net/daemon/setting", "net/gateway", "repo/sheet", "repo", "repo/plumbing", "repo/ref", "repo/object"}},
		{path: "net/audit", below: []string{"branch/approval", "consensus/directory", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/people", "net/people/reception", "net/problem", "net/quota", "repo", "repo/govern", "repo/key", "repo/object", "repo/oplog", "repo/proposal", "repo/ref", "repo/store", "repo/words"}},
		{path: "net/search", below: []string{"contract/value", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/problem", "repo", "repo/fulltext", "repo/grep"}},
		{path: "net/hostbackup", below: []string{"net/daemon/service", "net/daemon/setting", "net/peer", "net/people", "net/problem", "net/transfer", "repo", "repo/archive", "repo/backup", "repo/durable", "repo/folder", "repo/govern", "repo/key", "repo/lock", "repo/store/bucket"}, outside: []string{metrics, billy}, tests: []string{"consensus/directory", "repo/object"}},
		{path: "net/review", below: []string{"net/daemon/service", "net/daemon/setting", "net/gateway", "net/gateway/cells", "repo/shape", "repo", "repo/proposal", "branch", "branch/approval", "consensus/directory", "contract/table/format", "repo/ref"}},
		{
			path: "net/news/herald",
			below: []string{
				"net/daemon/service", "net/daemon/setting", "net/gateway", "net/news", "net/news/outbox", "net/news/webhook", "net/news/letter",
				"net/people", "net/people/reception", "consensus/directory", "repo", "repo/govern", "repo/ref", "repo/words", "repo/object",
			},
			outside: []string{metrics},
			tests:   []string{"repo/plumbing", "repo/proposal"},
		},
		{
			path: "net/agent",
			below: []string{
				"net/people", "net/people/ldap", "net/people/oidc", "net/news/letter", "net/news/webhook", "net/sqlsource", "net/problem",
				"repo/gather", "repo", "repo/contracts", "branch", "contract/engine", "contract/value", "repo/ref", "repo/durable", "repo/object",
			},
			outside: []string{billy, toml},
			tests:   []string{"contract/templates", "contract/table"},
		},
		{path: "net/people/reception", below: []string{"consensus/directory", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/people", "net/people/ldap", "net/people/follow", "net/people/oidc", "repo", "repo/govern", "repo/key", "repo/object"}},
		{path: "net/people/follow", below: []string{"consensus/directory", "net/daemon/service", "net/people", "repo", "repo/durable", "repo/govern", "repo/key", "repo/lock", "repo/object"}},
		{path: "net/people/oidc", below: []string{"net/people"}, outside: []string{openid, oauth2}},
		{path: "net/people/ldap", below: []string{"net/people"}, outside: []string{ldap}},
		{path: "net/people", below: []string{"net/news/letter", "consensus/directory", "net/problem", "repo", "repo/durable", "repo/key", "repo/lock", "repo/object"}},
		{
			path:    "net/creation",
			below:   []string{"repo/plumbing", "net/quota", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/transfer", "repo", "repo/remote", "repo/contents", "consensus/directory", "repo/ref", "repo/key", "repo/object"},
			outside: []string{billy},
		},
		{path: "net/following", below: []string{"net/daemon/service", "net/daemon/setting", "net/transfer", "repo", "repo/links", "repo/links/kinds", "repo/links/relay"},
			tests: []string{"consensus/directory", "contract/engine", "contract/link", "contract/link/message", "net/localnet", "net/rpc", "repo/exchange", "repo/key", "repo/local"}},
		{
			path: "net/schedule",
			below: []string{
				"repo/proposal", "net/daemon/service", "net/daemon/setting", "net/gateway", "net/problem", "net/transfer", "net/tunnel", "net/peer",
				"repo", "repo/edit", "repo/explain", "repo/folder", "repo/plumbing", "repo/ref", "repo/durable", "repo/object",
			},
			outside: []string{billy, metrics},
		},
		{path: "net/quota", below: []string{"net/daemon/service", "net/daemon/setting", "net/problem", "repo/durable", "repo/plumbing"}, outside: []string{billy, metrics}},
		{path: "net/news/outbox", below: []string{"net/news", "net/news/webhook", "net/problem", "repo/durable", "repo/lock", "repo/ref", "repo/object"}},
		{path: "net/news/webhook"},
		{path: "net/news/letter"},
		{path: "net/news", below: []string{"repo", "repo/explain", "repo/proposal", "contract/table/format", "repo/ref", "repo/words", "repo/object"}},
		{path: "net/daemon/service", below: []string{"repo/ref", "repo/key", "net/gateway", "net/daemon/setting", "repo", "repo/object"}, outside: []string{billy}},
		{path: "net/daemon/setting", below: []string{"net/problem"}, outside: []string{toml}},
		{
			// The one call by which programs, the command line among them, open a repository: it goes
			// through a daemon, and reaches remotes over the network.
			path:  "repo/local",
			below: []string{"net/tunnel", "repo/store/bucket", "repo/folder", "net/rpc", "net/problem", "net/transfer", "net/peer", "repo", "repo/key", "repo/lock", "repo/ref", "repo/durable"},
			tests: []string{"contract/table", "contract/value", "repo/state/key", "repo/lock"},
		},
		{
			path: "net/postgres",
			below: []string{
				"net/postgres/catalog", "net/postgres/database", "net/postgres/command", "net/postgres/pgsql", "repo/sqlquery/lexeme", "net/postgres/copyformat", "net/postgres/wiretype", "net/problem",
				"repo/shape", "repo", "repo/edit", "repo/sqledit", "repo/sqlquery/dialect", "repo/sqlquery/param", "contract/table", "contract/value", "repo/ref", "repo/words",
			},
			outside: []string{pgx + "/pgproto3"},
			tests:   []string{pgx},
		},
		{
			path: "net/postgres/database",
			below: []string{
				"net/problem", "repo", "repo/mempool", "repo/edit", "repo/sqledit", "repo/sqlquery", "repo/query", "repo/plumbing", "branch", "contract/table",
				"repo/state", "repo/ref", "repo/store", "repo/object",
			},
			tests: []string{"contract/value"},
		},
		{path: "net/postgres/command", below: []string{"net/postgres/pgsql", "repo/sqlquery/lexeme"}},
		{path: "net/postgres/copyformat"},
		{
			path: "net/postgres/catalog",
			below: []string{
				"repo/index", "net/postgres/evaluate", "net/postgres/translate", "net/postgres/pgsql", "net/postgres/wiretype", "repo/sqlquery", "repo/sqlquery/lexeme", "repo/query",
				"contract/rule", "contract/engine", "contract/exact", "contract/table/keyless", "contract/table/format", "contract/table", "contract/value",
			},
			tests: []string{"repo", "repo/sqlquery/param"},
		},
		{path: "net/postgres/evaluate", below: []string{"net/postgres/pgsql", "repo/sqlquery/lexeme", "contract/exact"}},
		{path: "net/postgres/translate", below: []string{"net/postgres/wiretype", "contract/table/format", "net/postgres/pgsql", "repo/sqlquery/lexeme", "contract/table/keyless", "contract/table", "contract/value"}},
		{path: "net/postgres/wiretype", below: []string{"net/postgres/pgsql", "contract/exact", "contract/value"}},
		{path: "net/postgres/pgsql", below: []string{"repo/sqlquery/lexeme"}},
		{
			path: "net/gateway",
			below: []string{
				"repo/gather", "net/gateway/cors", "repo/sqlquery/param",
				"net/gateway/acts", "net/gateway/calling", "net/gateway/cells", "net/gateway/content", "net/gateway/form", "net/gateway/results", "net/gateway/wide",
				"net/gateway/lanes", "net/gateway/look", "net/gateway/turns", "repo/plumbing",
				"net/problem", "repo/diagram", "repo/shape", "repo", "repo/filetable", "branch", "contract/table", "contract/table/format/oplines", "contract/table/format", "contract/value",
				"repo/key", "repo/ref", "repo/state/key", "repo/object", "repo/words",
			},
			tests: []string{"repo/mempool", "testdata/multicodec", billy, chromedp},
		},
		{path: "net/gateway/look", below: []string{"net/gateway/acts", "net/gateway/cells", "repo/shape", "repo", "repo/object", "repo/words"}},
		{path: "net/gateway/acts", below: []string{"net/gateway/cells", "net/gateway/form", "repo/shape", "repo", "contract/table", "contract/table/format", "contract/value", "repo/state/key", "repo/object"}},
		{path: "net/gateway/calling", below: []string{"net/gateway/cells", "net/gateway/form", "repo/shape", "repo", "branch", "contract/table", "contract/value", "repo/object", "repo/words"}},
		{path: "net/gateway/cells", below: []string{"repo", "contract/table/format", "contract/value", "repo/words"}},
		{path: "net/gateway/lanes", below: []string{"repo/diagram", "repo", "repo/object"}},
		{path: "net/gateway/turns"},
		{path: "net/gateway/wide", below: []string{"contract/table/format"}},
		{path: "net/gateway/results", below: []string{"repo/shape", "repo", "contract/table", "contract/value"}},
		{path: "net/gateway/form", below: []string{"contract/table", "contract/value"}},
		{path: "net/gateway/content", below: []string{"repo/filetable", "repo/object"}},
		{
			path: "net/rpc",
			below: []string{
				"consensus/directory", "repo/proposal", "repo/mempool", "repo/folder",
				"net/problem", "net/transfer", "repo", "repo/filetable", "repo/contents", "repo/remote", "repo/archive", "branch", "contract/table", "contract/table/format", "contract/value",
				"repo/key", "repo/lock", "repo/oplog", "repo/ref", "repo/state/key", "repo/durable", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"merge", "repo/store"},
		},
		{
			path: "net/problem",
			// It knows every sentinel that a user can meet.
			below: []string{
				"net/witnessing", "repo/links/bitcoinnode", "repo/links/kinds",
				"repo/split", "repo/links/relay", "repo/links", "contract/evm/pipe", "repo/charter", "repo/plumbing", "repo/proposal", "repo/sharing", "net/tunnel", "repo/mempool", "repo/store/bucket", "contract/table/format/sheets",
				"repo/fromgit", "repo/worktree", "net/replica", "net/transfer", "net/peer", "repo", "repo/filetable", "repo/contents", "repo/remote", "repo/contracts", "repo/edit", "repo/redact", "repo/archive", "merge", "branch", "branch/frames", "consensus/lightclient", "consensus/directory", "contract", "contract/sql", "contract/table", "contract/table/format/sqlite", "contract/table/format", "contract/program",
				"contract/value", "repo/key", "repo/lock", "repo/oplog", "repo/ref", "repo/state", "repo/state/key", "repo/store", "repo/object",
			},
		},
		{
			path: "net/transfer",
			// It knows no network: streams are given to it.
			below: []string{
				"merge", "repo/exchange", "repo/charter", "repo/plumbing", "repo/proposal", "repo/mempool", "repo", "repo/contents", "repo/remote", "repo/redact", "repo/edit", "branch", "contract", "consensus/lightclient", "repo/state", "repo/state/key", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/store/compress", "repo/durable", "repo/object",
			},
			outside: []string{billy, zstd},
			tests:   []string{"net/peer", "repo/filetable", "contract/value", "consensus/directorytree", "consensus/directory"},
		},
		{
			path: "net/replica",
			below: []string{
				"contract/evm/pipe", "repo/charter", "consensus/epoch", "consensus/directory", // No engine: a repository's Directory names it, and consensus/engines puts it together.
				"net/gossip", "net/peer", "repo/replicated", "repo", "consensus/lightclient", "consensus/directorytree", "consensus", "repo/key", "repo/ref", "repo/durable", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"contract/program", "contract/table", "repo/state/key", "contract/templates", "branch", "contract/value", "consensus/directory", "consensus/dpos", "consensus/hashchain", "repo/filetable", "repo/contents", "repo/store", "repo/lock"},
		},
		{path: "net/gateway/cors"},
		{
			path: "net/witnessing",
			below: []string{
				"net/sqlsource", "repo/links/bitcoinnode", "repo/links", "repo", "contract/link/bitcoin", "contract/link/bitcoin/block", "contract/link/witness",
				"contract/link/message", "contract/link", "contract/engine", "contract/table", "contract/value", "repo/key", "repo/object",
			},
			tests: []string{"contract/templates"},
		},
		{path: "net/sqlsource", outside: []string{libpq, sqlite}},
		{path: "net/tunnel", below: []string{"repo/key", "repo/object"}},
		{path: "net/gossip", below: []string{"net/peer"}, tests: []string{billy}},
		{path: "net/peer", below: []string{"repo/ref", "repo/key", "repo/durable"}, outside: []string{billy, libp2p, pubsub, multi, mstream, quic}},
	}
}
