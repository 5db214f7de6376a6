package aergo_test

// repoRooms are the door and the rooms behind it.
func repoRooms() []room {
	return []room{
		{
			path: "repo/split",
			below: []string{
				"consensus/directory", "contract/engine", "contract/languages", "contract/link", "contract/link/handover", "contract/program", "contract/relation", "contract/rule",
				"contract/script", "contract/script/syntax", "contract/table", "contract/table/format", "contract/templates", "contract/value", "repo", "repo/filetable", "repo/links", "repo/object", "repo/state/key",
			},
		},
		{
			path:  "repo/links/relay",
			below: []string{"contract/engine", "contract/link", "contract/link/message", "repo", "repo/links"},
			tests: []string{
				"branch", "contract", "contract/builtin", "contract/languages", "contract/program", "contract/relation", "contract/table",
				"contract/templates", "contract/value", "repo/object", "repo/ref", "repo/state/key", btree,
			},
		},
		{path: "repo/links/kinds", below: []string{"repo/links/bitcoinnode", "contract/link/bitcoin", "contract/link/witness", "contract/link", "contract/link/via", "repo", "repo/links"}},
		{path: "repo/links/bitcoinnode", below: []string{"repo/links", "contract/link/bitcoin", "contract/link/bitcoin/block", "contract/link/witness", "contract/link", "contract/engine"}},
		{path: "repo/links", below: []string{"contract/link/message", "consensus/lightclient", "contract/engine", "contract/link", "contract/link/via", "contract/relation", "contract/table", "contract/table/format", "contract/table/spelling", "contract/value", "repo", "repo/object", "repo/query", "repo/ref", "repo/state", "repo/state/key"}, tests: []string{"consensus/directorytree", "contract/rule", "repo/key"}},
		{
			path:  "repo/fromgit",
			below: []string{"repo/worktree", "repo", "contract/table/findkey", "contract/table/keyless", "contract/table", "contract/table/formats", "contract/table/format", "contract/value", "repo/ref", "repo/state/key", "repo/object"},
		},
		{
			// Files that show tables, for people; no daemon has any.
			path:    "repo/worktree",
			below:   []string{"repo/imports/change", "repo/worktree/lockfile", "repo", "repo/imports", "contract/table", "contract/table/form", "contract/table/findkey", "contract/table/keyless", "contract/table/formats", "contract/table/format", "contract/table/format/charset", "contract/table/spelling", "contract/value", "repo/lock", "repo/object", "repo/state/key"},
			outside: []string{zstd, unix},
			tests:   []string{"repo/local", excelize},
		},
		{path: "repo/worktree/lockfile"},
		{
			path: "repo/sheet",
			below: []string{
				"repo/proposal", "consensus/directory", "repo/mempool", "repo/imports", "repo/resolve", "repo/edit", "repo/explain", "repo/fulltext", "repo/columnar", "repo/query", "repo/plumbing", "repo/exchange",
				"branch", "branch/law", "contract/table", "contract/table/form", "contract/table/keyless", "contract/table/format", "contract/table/format/notation",
				"contract/table/spelling", "contract/value", "repo/draft", "repo/state", "repo/state/key", "repo/ref", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"repo"},
		},
		{
			path:  "repo/diagram",
			below: []string{"repo", "contract/table/format", "repo/object", "repo/words"},
		},
		{
			path:  "repo/shape",
			below: []string{"repo/gather", "branch/approval", "repo/proposal", "repo/health", "repo", "repo/filetable", "contract/rule", "contract/engine", "consensus/lightclient", "consensus/directory", "contract/table", "contract/table/format", "contract/value", "repo/ref", "repo/state/key", "repo/object"},
		},
		{
			path: "repo/replicated",
			below: []string{
				"repo/charter", "repo/stages", "repo", "repo/remote", "repo/contents", "repo/govern", "repo/mempool", "repo/edit", "repo/redact", "repo/erasure", "repo/finality", "repo/walk", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/runset", "consensus/directory", "consensus/directorytree", "consensus", "repo/ref", "repo/key", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"repo/proposal", "branch/chain", "consensus/lightclient", "contract/table", "contract/value", "consensus/hashchain", "repo/store", "repo/durable", "internal/test/repotest", "internal/test/chains", "internal/test/faultfs", "internal/test/must"},
		},
		{path: "testdata/coin", below: []string{"repo/gather", "repo", "contract/table", "contract/value", "repo/state/key", "repo/object"}},
		{path: "testdata/bank", below: []string{"repo", "contract/table", "contract/value", "repo/state/key"}},
		{
			path:  "repo/gather",
			below: []string{"repo", "repo/mempool", "repo/plumbing", "repo/exchange", "branch", "branch/runset", "contract/value", "repo/object"},
		},
		{
			path: "repo",
			below: []string{
				"repo/proposal", "repo/filetable", "repo/contents", "repo/rework", "repo/resolve", "repo/contracts", "repo/maintain", "repo/remote", "repo/redact", "repo/govern", "repo/mempool", "repo/imports", "repo/edit", "repo/explain", "repo/sqledit", "repo/sqlquery", "repo/query", "repo/finality", "repo/walk", "repo/plumbing", "repo/exchange", "branch", "consensus/lightclient", "consensus/directory", "contract/sql", "contract/table", "contract", "consensus", "repo/state/key", "repo/oplog", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"branch/frames", "repo/archive", "repo/backup", "repo/erasure", "merge", "contract/table/format", "contract/value", "consensus/directorytree", "repo/state", "internal/test/repotest", "internal/test/chains", "internal/test/faultfs", "internal/test/must", "internal/test/oracle"},
		},
		{
			path:  "repo/rework",
			below: []string{"repo/contracts", "repo/edit", "repo/query", "repo/plumbing", "merge", "branch/journal", "branch", "contract", "contract/program", "contract/table", "repo/oplog", "repo/ref", "repo/state/key", "repo/store", "repo/object"},
			tests: []string{"repo"},
		},
		{
			path:    "repo/backup",
			below:   []string{"repo/archive", "repo/walk", "repo/contents", "repo/plumbing", "branch", "repo/oplog", "repo/ref", "repo/store", "repo/durable", "repo/object", "repo/hint"},
			outside: []string{billy},
			tests:   []string{"repo", "internal/test/repotest", "internal/test/faultfs", "internal/test/must"},
		},
		{
			path: "repo/maintain",
			below: []string{
				"repo/edit", "contract/table", "repo/index", "repo/remote", "repo/mempool", "repo/redact", "repo/finality", "repo/archive", "repo/walk", "repo/contents", "repo/plumbing", "branch", "branch/journal", "branch/frames", "repo/erasure", "repo/lock", "repo/oplog", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object", "repo/words",
			},
			outside: []string{billy},
			tests:   []string{"repo", "repo/backup", "internal/test/repotest", "internal/test/must"},
		},
		{path: "repo/sharing", below: []string{"repo/lock", "repo/remote", "repo/govern", "repo/plumbing", "branch", "consensus/directory", "repo/ref", "repo/key", "repo/object", "repo/hint"}, outside: []string{billy}, tests: []string{"merge", "branch/chain", "repo/proposal", "internal/test/faultfs", "repo", "internal/test/repotest", "internal/test/must"}},
		{path: "repo/archive", below: []string{"repo/durable", "repo/object"}, outside: []string{billy}},
		{
			path: "repo/proposal",
			below: []string{
				"repo/remote", "repo/govern", "repo/mempool", "repo/edit", "repo/explain", "repo/query", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/approval",
				"consensus/directory", "contract/table", "contract/table/format", "contract/value", "contract", "repo/state", "repo/state/key", "repo/ref", "repo/key", "repo/store", "repo/object", "repo/words",
			},
			outside: []string{billy},
			tests:   []string{"repo", "branch/chain"},
		},
		{
			path: "repo/remote",
			below: []string{
				"repo/words", "repo/filetable", "repo/contents", "contract/table", "contract/value", "repo/govern", "repo/mempool", "repo/redact", "repo/edit", "repo/explain", "repo/query", "repo/finality", "repo/walk", "repo/plumbing", "repo/exchange", "merge", "branch", "repo/erasure", "consensus/lightclient", "consensus/directory", "repo/state", "repo/state/key", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object", "repo/hint",
			},
			outside: []string{billy},
			tests:   []string{"repo", "repo/backup"},
		},
		{
			path:  "repo/health",
			below: []string{"repo/govern", "repo/words"},
			tests: []string{"consensus/directory"},
		},
		{
			path: "repo/govern",
			below: []string{
				"repo/charter", "repo/mempool", "repo/edit", "repo/plumbing", "repo/exchange", "branch", "consensus/engines", "consensus/directory", "contract/program", "contract/table", "consensus/hashchain", "consensus", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"repo"},
		},
		{
			path: "repo/mempool",
			below: []string{
				"repo/charter", "repo/state", "repo/stages", "repo/words", "contract/program", "repo/edit", "repo/query", "repo/contents", "repo/plumbing", "repo/exchange", "branch", "branch/inbox", "branch/changed", "branch/runset", "contract/table/format/oplines", "contract/table", "contract", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/object",
			},
		},
		{
			path: "repo/charter",
			below: []string{
				"repo/edit", "repo/hint", "repo/state", "repo/state/key", "branch/changed", "repo/query", "repo/plumbing", "repo/erasure", "branch", "consensus/epoch", "consensus/directory", "consensus", "contract/program", "contract/table", "contract/value", "repo/key", "repo/object",
			},
			tests: []string{"repo", "repo/govern", "repo/mempool", "repo/replicated"},
		},
		{
			path:  "repo/stages",
			below: []string{"repo/plumbing"},
		},
		{
			path:  "repo/filetable",
			below: []string{"repo/edit", "repo/query", "repo/contents", "repo/plumbing", "branch", "repo/state", "contract/table", "contract/value", "repo/state/key", "repo/object"},
			tests: []string{"repo", "repo/folder", "repo/lock", "repo/store/bucket", "repo/store/bucket/s3"},
		},
		{
			path: "repo/sqledit",
			below: []string{
				"repo/index", "contract/engine", "contract/script", "contract/table/keyless", "repo/edit", "repo/sqlquery", "repo/sqlquery/dialect", "repo/sqlquery/lexeme", "repo/sqlquery/param", "repo/query", "repo/plumbing", "contract/table/format", "contract/table/spelling", "contract/table", "contract/value", "repo/state/key",
			},
			tests: []string{"repo", sqlite},
		},
		{
			path: "repo/redact",
			below: []string{
				"repo/draft", "repo/index", "repo/query", "repo/walk", "repo/plumbing", "branch", "branch/inbox", "branch/conflicts", "repo/erasure", "consensus/directory", "contract/table", "contract/value", "repo/state", "repo/state/key", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object", "repo/hint",
			},
			outside: []string{billy},
			tests:   []string{"repo", "repo/archive", "repo/backup"},
		},
		{
			path: "repo/contracts",
			below: []string{
				"contract/wasm", "contract/cases", "branch/runset", "contract/languages", "contract/engine", "repo/edit", "repo/query", "repo/plumbing", "repo/exchange", "branch", "contract/program", "contract/rule", "contract/script", "contract/sql", "contract/table", "contract", "contract/value", "repo/state/key", "repo/ref", "repo/object", "repo/hint",
			},
			tests: []string{"contract/templates", "repo", "repo/archive", "repo/backup", "repo/key", "repo/store", "dtt", "consensus/directory", "internal/test/repotest", "internal/test/must", "internal/test/random", billy},
		},
		{
			path: "repo/imports",
			below: []string{
				"repo/imports/change", "repo/edit", "repo/query", "repo/plumbing", "branch", "contract/table/form", "contract/table/findkey", "contract/table/keyless", "contract/table/formats", "contract/table/format/notation", "contract/table/format", "contract/table/manner", "contract/table/spelling", "contract/table/long", "contract/table", "contract/value", "repo/state/key", "repo/object",
			},
			tests: []string{"repo", "internal/test/repotest"},
		},
		{path: "repo/imports/change", below: []string{"contract/table/format", "contract/table/spelling", "contract/table", "contract/value", "repo/state/key"}},
		{
			path: "repo/resolve",
			below: []string{
				"repo/hint", "consensus/directory", "contract/engine", "contract/program", "repo/edit", "repo/explain", "repo/query", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/runset", "branch/conflicts", "branch/law", "contract/table/format", "contract/table/spelling", "contract/table", "contract/value", "contract", "repo/state/key", "repo/ref", "repo/object",
			},
			tests: []string{"repo"},
		},
		{
			path: "repo/sqlquery",
			below: []string{
				"repo/sqlquery/routine", "repo/sqlquery/advice", "repo/sqlquery/lexeme", "repo/fulltext", "repo/words", "repo/sqlquery/calendar", "repo/index", "repo/columnar", "repo/sqlquery/dialect", "repo/sqlquery/param", "contract/exact", "repo/query", "repo/exchange", "contract/table/format", "contract/table", "contract/value", "repo/state/key", "repo/ref",
			},
			outside: []string{sqlite},
			tests:   []string{"repo", "branch"},
		},
		{path: "repo/sqlquery/dialect", below: []string{"repo/sqlquery/lexeme", "repo/words", "repo/sqlquery/advice", "repo/sqlquery/param", "contract/exact", "contract/value"}},
		{path: "repo/sqlquery/advice"},
		{path: "repo/sqlquery/lexeme"},
		{
			path:  "repo/sqlquery/routine",
			below: []string{"repo/edit", "repo/query", "repo/plumbing", "branch", "contract/program", "contract/engine", "contract/table", "repo/state/key", "repo/object"},
		},
		{path: "repo/sqlquery/calendar", below: []string{"contract/exact"}},
		{path: "repo/sqlquery/param", below: []string{"contract/value"}},
		{
			path: "repo/edit",
			below: []string{
				"repo/hint", "contract/table/roweffect", "branch/approval", "branch/ancestry", "contract/engine", "contract/link", "contract/program", "contract/rule", "contract/relation", "contract/script", "repo/explain", "repo/query", "repo/walk", "repo/contents", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/journal", "branch/runset", "branch/conflicts", "branch/dispute", "consensus/directory", "contract/table/keyless", "contract/table/format/oplines", "contract/table/format", "contract/table/format/notation", "contract/table/spelling", "contract/table/long", "contract/sql", "contract/table", "contract/value", "contract", "repo/state", "repo/state/key", "repo/ref", "repo/key", "repo/store", "repo/object",
			},
			tests: []string{"repo"},
		},
		{
			path: "repo/explain",
			below: []string{
				"contract/program", "repo/query", "repo/contents", "repo/plumbing", "repo/exchange", "merge", "branch", "branch/runset", "branch/conflicts", "branch/dispute", "branch/law", "contract/table", "contract/value", "contract", "repo/state/key", "repo/ref", "repo/store", "repo/store/derived", "repo/object",
			},
		},
		{
			path:    "repo/index",
			below:   []string{"repo/fulltext", "contract/value", "repo/columnar", "repo/query", "repo/plumbing", "repo/erasure", "contract/rule", "contract/engine", "contract/table", "repo/state", "repo/state/key", "repo/object"},
			outside: []string{billy},
		},
		{path: "repo/grep", below: []string{"contract/table", "contract/table/format", "contract/value", "repo/fulltext", "repo/query", "repo/state/key"}},
		{path: "repo/fulltext", outside: []string{xtext}},
		{
			path:  "repo/columnar",
			below: []string{"repo/query", "repo/plumbing", "repo/erasure", "contract/table/rowcode", "contract/exact", "contract/value", "repo/state", "repo/state/key", "repo/object"},
		},
		{
			path: "repo/query",
			below: []string{
				"contract", "branch/discovery", "branch/contention", "repo/erasure", "contract/program", "repo/finality", "repo/plumbing", "repo/exchange", "branch", "consensus/directory", "contract/table/format", "contract/table/spelling", "contract/table/long", "contract/table", "contract/value", "dtt", "repo/state", "repo/state/key", "repo/ref", "repo/object", "repo/hint",
			},
			tests: []string{"repo"},
		},
		{
			path: "repo/finality",
			below: []string{
				"repo/plumbing", "branch", "consensus/lightclient", "repo/ref", "repo/durable", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"consensus/directory", "consensus/directorytree"},
		},
		{
			path: "repo/walk",
			below: []string{
				"repo/contents", "repo/plumbing", "repo/exchange", "merge/edition1", "branch", "branch/journal", "branch/frames", "branch/ancestry", "branch/conflicts", "branch/dispute", "consensus/directory", "consensus/directorytree", "contract/table/long", "repo/state", "repo/state/key", "repo/oplog", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object",
			},
			outside: []string{billy},
			tests:   []string{"repo"},
		},
		{path: "repo/contents", below: []string{"contract/value", "repo/plumbing", "repo/exchange", "repo/folder", "repo/store", "repo/durable", "repo/object", "repo/hint"}, outside: []string{billy}, tests: []string{"repo/key"}},
		{
			// Where the files of a repository lie: nobody else knows that there are object stores.
			path:    "repo/folder",
			below:   []string{"repo/store/bucket/s3", "repo/store/bucket", "repo/durable", "repo/object"},
			outside: []string{billy},
		},
		{path: "repo/draft", below: []string{"repo/plumbing", "repo/lock", "repo/ref", "repo/durable", "repo/object"}, outside: []string{billy}},
		{
			path: "repo/plumbing",
			below: []string{
				"branch/ancestry", "contract/link/handover", "contract/link/message", "branch/approval", "repo/exchange", "merge", "branch", "branch/journal", "branch/inbox", "branch/frames", "repo/erasure", "consensus/lightclient", "consensus/directory", "contract/program", "contract/sql", "contract/table", "contract", "dtt", "repo/state", "repo/state/key", "repo/oplog", "repo/lock", "repo/ref", "repo/key", "repo/store", "repo/durable", "repo/object", "repo/dates", "repo/hint",
			},
			outside: []string{billy},
			tests:   []string{"repo"},
		},
		{
			path: "repo/exchange",
			below: []string{
				"branch", "contract/table", "contract/value", "repo/state", "repo/state/key", "repo/ref", "repo/object",
			},
		},
	}
}
