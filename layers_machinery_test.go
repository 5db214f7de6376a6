package aergo_test

// testRooms stand on top: they may use the whole house, and no product code can use them.
func testRooms() []room {
	return []room{
		{path: "", tests: []string{script}},
		{
			path: "internal/test/hostile",
			// Tests only: they reach for whatever can be forged.
			tests: []string{
				"net/daemon", "net/problem", "net/transfer", "net/peer", "repo", "branch", "branch/conflicts", "branch/law", "contract", "repo/state", "consensus/directory", "contract/sql", "contract/table", "contract/value", "dtt",
				"repo/key", "repo/lock", "repo/ref", "repo/state/key", "repo/store", "repo/object", billy,
			},
		},
		{path: "internal/test/mergebench", tests: []string{"branch", "repo", "repo/key", "repo/object", "repo/ref", "repo/state", "repo/state/key", "repo/store", billy}},
		{
			path: "internal/test/replay",
			below: []string{
				"repo", "contract/table", "contract/table/format", "contract/value", "repo/key", "repo/ref", "repo/state/key", "repo/object",
			},
			outside: []string{billy, zstd},
			tests:   []string{"branch", "consensus/directory", "dtt", "repo/store", "testdata/multicodec"},
		},
		{path: "internal/test/stored", below: []string{"internal/test/repotest", "internal/test/faultfs", "internal/test/must", "repo", "branch", "branch/conflicts", "contract/program", "repo/state", "repo/object"}, outside: []string{billy}},
		{path: "internal/test/goapi"},
		{path: "internal/test/linktest", below: []string{"consensus/directorytree", "consensus/lightclient", "contract/link", "contract/table", "contract/value", "internal/test/chains", "internal/test/must", "internal/test/repotest", "repo", "repo/key", "repo/links", "repo/links/kinds"}},
		{
			path: "internal/test/stories",
			below: []string{
				"internal/test/repotest", "internal/test/faultfs", "internal/test/must", "repo", "contract/table", "contract/value", "repo/ref", "repo/state/key", "repo/object",
			},
		},
		{
			path: "internal/test/hosttest",
			below: []string{
				"internal/test/repotest", "internal/test/must", "net/daemon/service", "net/gateway", "net/people", "net/people/follow", "net/people/reception",
				"consensus/directory", "repo", "repo/govern", "repo/plumbing", "repo/durable", "repo/key", "repo/lock", "repo/ref", "repo/object",
			},
			outside: []string{billy},
		},
		{
			path: "internal/test/repotest",
			below: []string{
				"internal/test/must", "internal/test/faultfs", "repo", "merge", "branch", "consensus/directory", "contract/program", "contract/sql", "contract/table", "contract/table/format/oplines", "contract/value", "dtt", "repo/state/key",
				"repo/key", "repo/lock", "repo/ref", "repo/store", "repo/durable", "repo/object",
			},
			outside: []string{billy},
		},
		{path: "internal/test/terminal", below: []string{"internal/test/must", "cmd/aergo/cli", "cmd/aergo/ui", "net/problem", "repo", "repo/local"}, outside: []string{cobra}},
		{path: "internal/test/miner"},
		{path: "internal/test/modules"},
		{path: "internal/test/programs", below: []string{"contract/engine"}, tests: []string{"contract/script"}},
		{path: "internal/test/trees", below: []string{"internal/test/random", "repo", "repo/state/key"}},
		{path: "internal/test/chains", below: []string{"consensus/lightclient", "consensus/directorytree", "consensus", "repo/key", "repo/object"}},
		{path: "internal/test/simulator", below: []string{"consensus/instant", "consensus/raft", "consensus", "consensus/dpos", "consensus/hashchain", "repo/key", "repo/object"}, tests: []string{"consensus/solo"}},
		{path: "internal/test/conformance", below: []string{"consensus", "repo/key", "repo/object"}},
		{path: "internal/test/dttbench", below: []string{"dtt", "dtt/optimistic", "internal/test/workload"}},
		{path: "internal/test/workload", below: []string{"dtt"}, outside: []string{zstd}},
		{path: "internal/test/faultfs", outside: []string{billy}},
		{path: "internal/test/chromium", outside: []string{chromedp}},
		{path: "internal/test/objectstore", below: []string{"internal/test/loopback", "internal/test/must"}},
		{path: "internal/test/accounts", below: []string{"internal/test/loopback", "internal/test/must"}, outside: []string{ldap, "github.com/go-asn1-ber/asn1-ber", "github.com/go-jose/go-jose/v4"}},
		{path: "internal/test/loopback", below: []string{"internal/test/must"}},
		{path: "internal/test/must"},
		{path: "internal/test/oracle"}, // the standard library only
		{path: "internal/test/book"},   // the standard library only
		{path: "internal/test/rows"},
		{path: "internal/test/statements", outside: []string{sqlite}},
		{path: randomness},
	}
}
