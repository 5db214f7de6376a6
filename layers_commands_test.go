package aergo_test

// commandRooms are the programs and their commands.
func commandRooms() []room {
	return []room{
		{
			// The program: its tree of commands, and nothing of what they do.
			path: "cmd/aergo",
			below: []string{
				"cmd/aergo/ledgers", "cmd/aergo/agents", "cmd/aergo/hooks", "cmd/aergo/proposals", "cmd/aergo/staff", "cmd/aergo/drafts", "cmd/aergo/habit", "cmd/aergo/care", "cmd/aergo/contracts", "cmd/aergo/files", "cmd/aergo/history", "cmd/aergo/merges", "cmd/aergo/share", "cmd/aergo/tables", "cmd/aergo/sqlcommand", "cmd/aergo/network", "cmd/aergo/cli", "cmd/aergo/ui", "cmd/aergo/demo", "net/problem", "repo",
				"testdata/multicodec",
			},
			outside: []string{cobra, pflag},
			tests: []string{
				"repo/local", "net/sqlsource", "net/agent", "net/news/outbox", "repo/gather", "net/people", "repo/sheet", "repo/folder",
				"net/audit", "net/search", "net/hostbackup", "net/schedule", "net/daemon", "net/rpc", "net/transfer", "net/peer", "repo/fromgit", "repo/worktree", "repo/diagram", "repo/shape", "branch", "consensus/directorytree", "consensus/directory", "consensus/dpos", "consensus/hashchain", "consensus",
				"contract/table", "contract/value", "repo/key", "repo/lock", "repo/ref", "repo/state/key", "repo/store", "repo/object", script, zstd, billy, unix,
			},
		},
		{path: "cmd/aergo-s3"},
		{
			// A program of its own, so that aergo starts without Ethereum's machine.
			path:  "cmd/aergo-evm",
			below: []string{"cmd/aergo-evm/machine"},
		},
		{path: "cmd/aergo-evm/evmtest"},
		{
			path:    "cmd/aergo-evm/machine",
			below:   []string{"contract/evm/pipe"},
			outside: []string{geth, uint256},
			tests: []string{
				"cmd/aergo-evm/evmtest", "net/problem", "repo", "branch", "consensus/directory", "dtt", "contract", "contract/program", "contract/languages", "contract/evm", "contract/evm/abi",
				"contract/engine", "contract/table", "contract/value", "repo/store", "repo/state/key", "repo/object",
			},
		},
		{
			path:    "cmd/aergo/proposals",
			below:   []string{"cmd/aergo/tables", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "repo/proposal", "branch/approval", "consensus/directory", "contract/table/format", "repo/ref"},
			outside: []string{cobra},
			tests:   []string{"net/problem", "repo/object"},
		},
		{
			path:    "cmd/aergo/care",
			below:   []string{"contract/link", "repo/health", "repo/durable", "repo/contents", "repo/folder", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo/backup", "repo/archive", "repo", "repo/ref", "repo/store", "repo/object"},
			outside: []string{cobra},
			tests:   []string{"net/problem", "repo/maintain"},
		},
		{
			path:    "cmd/aergo/history",
			below:   []string{"cmd/aergo/drafts", "cmd/aergo/habit", "repo/folder", "cmd/aergo/merges", "cmd/aergo/share", "cmd/aergo/tables", "cmd/aergo/cli", "cmd/aergo/ui", "repo/local", "repo/fromgit", "repo/worktree", "repo/diagram", "repo/shape", "repo", "consensus/directory", "repo/oplog", "repo/ref", "repo/store", "repo/object"},
			outside: []string{cobra},
			tests:   []string{"repo/state/key"},
		},
		{path: "cmd/aergo/drafts", below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "repo/sheet", "repo", "repo/plumbing", "repo/ref", "repo/object"}, outside: []string{cobra}},
		{
			path:    "cmd/aergo/merges",
			below:   []string{"repo/remote", "cmd/aergo/share", "cmd/aergo/tables", "cmd/aergo/cli", "cmd/aergo/ui", "repo/worktree", "repo/shape", "repo", "branch", "contract/table", "contract/value", "repo/ref", "repo/state/key", "repo/object"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/share",
			below:   []string{"repo/gather", "repo/local", "repo/folder", "repo/store/bucket", "repo/sharing", "repo/durable", "repo/key", "consensus/directory", "cmd/aergo/tables", "cmd/aergo/network", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "repo/ref", "repo/object"},
			outside: []string{cobra},
		},
		{
			path:    "cmd/aergo/contracts",
			below:   []string{"cmd/aergo/ledgers", "contract/wasm", "contract/cases", "repo/contracts", "contract/templates", "contract/program", "contract/script/include", "contract/sql", "repo/object", "contract/languages", "cmd/aergo/tables", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "contract/clients", "contract/script", "contract/table", "contract/value"},
			outside: []string{cobra},
			tests:   []string{"net/problem", "branch", "contract"},
		},
		{path: "cmd/aergo/ledgers", below: []string{"net/witnessing", "contract/link/witness", "contract/link/message", "contract/value", "repo/links/relay", "contract/link/handover", "repo/local", "repo/split", "cmd/aergo/cli", "cmd/aergo/ui", "consensus/lightclient", "contract/engine", "contract/link", "repo", "repo/key", "repo/links", "repo/links/kinds", "repo/object", "repo/shape"}, outside: []string{cobra}},
		{
			path:    "cmd/aergo/tables",
			below:   []string{"repo/grep", "repo/fulltext", "repo/imports", "cmd/aergo/cli", "cmd/aergo/ui", "repo/worktree", "repo/shape", "repo", "repo/erasure", "contract/table", "contract/table/keyless", "contract/table/formats", "contract/table/format/argument", "contract/table/format", "contract/value", "repo/state/key"},
			outside: []string{cobra},
			tests:   []string{"net/problem", "branch", "repo/ref"},
		},
		{
			path:    "cmd/aergo/files",
			below:   []string{"cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "repo/filetable", "repo/contents", "repo/remote", "repo/object"},
			outside: []string{cobra},
			tests:   []string{"net/problem"},
		},
		{
			path:    "cmd/aergo/sqlcommand",
			below:   []string{"net/postgres", "repo/ref", "cmd/aergo/sqlshell", "cmd/aergo/cli", "cmd/aergo/ui", "repo/shape", "repo", "repo/sqlquery/param", "contract/table", "contract/value"},
			outside: []string{cobra, term},
			tests:   []string{"net/problem"},
		},
		{
			path: "cmd/aergo/network",
			below: []string{
				"cmd/aergo/operator", "cmd/aergo/staff", "net/hostbackup", "net/schedule", "repo/health", "net/daemon/setting", "repo/folder",
				"cmd/aergo/cli", "cmd/aergo/ui", "net/localnet", "net/localweb", "net/daemon", "repo/local", "net/peer", "repo/shape", "repo", "consensus/lightclient", "consensus/directory", "contract/table/format", "repo/ref", "repo/key", "repo/state/key", "repo/object",
			},
			outside: []string{toml, cobra},
		},
		{path: "cmd/aergo/operator", below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "net/audit", "net/daemon", "net/hostbackup", "net/people", "net/search", "repo", "repo/local"}, outside: []string{cobra}, tests: []string{"net/problem"}},
		{
			path:  "cmd/aergo/hooks",
			below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "cmd/aergo/staff", "net/daemon", "net/news", "net/news/outbox", "net/people", "net/transfer", "repo"}, outside: []string{cobra},
		},
		{path: "cmd/aergo/agents", below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "net/agent", "repo", "repo/lock"}, outside: []string{cobra}},
		{path: "cmd/aergo/staff", below: []string{"cmd/aergo/cli", "cmd/aergo/ui", "net/people", "net/people/follow"}, outside: []string{cobra}, tests: []string{"net/problem"}},
		{
			// The door's own words: the command line names what lies below it, and does nothing
			// with it but through the door.
			path: "cmd/aergo/cli",
			below: []string{
				"cmd/aergo/habit", "repo/folder", "repo/oplog",
				"cmd/aergo/ui", "repo/local", "net/rpc", "net/problem", "repo/shape", "repo", "contract/table", "contract/table/format", "contract/value", "repo/ref", "repo/key", "repo/state/key", "repo/object", "repo/words", "repo/dates",
			},
			outside: []string{billy, cobra, pflag},
			tests:   []string{"branch", "net/transfer", "contract/table", "repo/lock", "repo/store"},
		},
		{path: "cmd/aergo/sqlshell", below: []string{"repo/sqlquery/lexeme"}, outside: []string{lineEditor}},
		{path: "cmd/aergo/demo"},
		{path: "cmd/aergo/habit"},
		{path: "cmd/aergo/ui", below: []string{"repo/words"}, outside: []string{lipgloss, ansi, term, termenv}},
	}
}
