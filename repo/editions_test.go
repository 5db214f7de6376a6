package repo_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/stored"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/table"
)

var editionSeed = flag.Uint64("edition-seed", 6, "of the history that -write-edition makes")

var corpora = tier.Flag("corpora", 3, "histories of TestRandomWork")

var writeEdition = flag.String("write-edition", "", "file for a random history of the newest edition: see testdata/editions")

// storedEdition is the last edition whose blocks testdata/editions holds: those of a release.
const storedEdition = 2

// kindsSince lists what the stored blocks must have, by the first edition that has it. See stored.Census.
var kindsSince = [storedEdition + 1][]string{
	{
		"verdict applied", "verdict no-op", "verdict resolved", "verdict excluded", "verdict dropped",
		"mode exclude", "mode ours", "mode theirs", "mode resolve",
		"order merge", "order pick", "order replay", "order drop",
		"reason field-changed", "reason inherited", "reason resolver",
	},
	{"reason rule", "reason contract"},
	slices.Concat(
		[]string{
			"horizon", "opaque", "open cells", "waiting transaction", "sealed by a writer", "approvals",
			"access lists", "call signed anew", "Directory follows its source", "network",
		},
		stored.Calls("aergo.links", "add change follow quote freeze resume forget remove allow",
			"deliver expire settle give_up relay", "appoint propose vote witnesses certified",
			"send_rows receive_rows confirm_rows"),
		stored.Calls("till", "instantiate execute pay sudo"),
	),
}

// rowsOfEdition2 are queries that must find a row, by the stored repository that they ask.
var rowsOfEdition2 = map[string][]string{
	"tables": {
		`parts WHERE due = '2026-01-09' AND price = 'n/a'`, // a date, and an exception
		`parts WHERE id = 'p1' AND stock = 6`,              // a counter that two branches have edited
		`shifts WHERE day = 'soon'`,
	},
	"contracts": {
		`"aergo.contracts" WHERE language = 2`, `"aergo.contracts" WHERE language = 3`,
		`desk_store WHERE key = 'reply'`, `refusals WHERE words LIKE '%the module has trapped'`,
	},
	"shop": {
		`"aergo.sent" WHERE state = 'answered' AND place = 'market/acme'`, `"aergo.sent" WHERE state = 'refused'`,
		`"aergo.sent" WHERE state = 'timed out'`, `"aergo.sent" WHERE state = 'given up'`,
		`"aergo.freezes" WHERE evidence IS NOT NULL`, `refusals WHERE words LIKE '%added by a keeper%'`,
	},
	"acme":      {`"aergo.handovers" WHERE state = 'confirmed'`},
	"market":    {`"aergo.links" WHERE kind = 'via'`, `"eu.orders"`, `"acme.aergo.events"`},
	"witnessed": {`"bank.accounts" WHERE balance = 75`, `"btc.outputs"`, `"network.accounts"`},
}

// The blocks of each edition are what execution makes of them, for ever: testdata/editions holds
// some with their roots, made by a program of the time. A change that fails here changes the past;
// it belongs in a new edition. Blocks that need Ethereum's machine are executed in cmd/aergo-evm/machine.
func TestEditions(t *testing.T) {
	if *writeEdition != "" {
		w := repotest.NewWorld(t)
		w.Opts.Edition = new(uint64(branch.Edition))
		packCorpus(t, makeCorpus(w, *editionSeed), *writeEdition)
	}

	for edition := range storedEdition + 1 {
		t.Run(fmt.Sprint(edition), func(t *testing.T) {
			all := stored.Open(t, fmt.Sprintf("../testdata/editions/%d.tar.gz", edition))
			census := stored.Execute(t, all)
			if census["blocks"] < 50 || census["transactions"] < 200 {
				t.Errorf("only %d blocks with %d transactions were executed", census["blocks"], census["transactions"])
			}
			census.Require(t, fmt.Sprint("edition ", edition))
			census.Require(t, slices.Concat(kindsSince[:edition+1]...)...)

			if edition == 2 {
				for name, queries := range rowsOfEdition2 {
					stored.RequireRows(t, all[name], queries...)
				}
				requireSchemas(t, all["tables"])
			}
		})
	}
}

func requireSchemas(t *testing.T, r *repo.Repo) {
	schema, err := r.Schema(t.Context(), "parts", "")
	must.Do(t, err)
	has := func(is func(table.Column) bool) bool { return slices.ContainsFunc(schema.Columns, is) }
	if len(schema.Indexes) == 0 || !has(func(c table.Column) bool { return c.Counter }) ||
		!has(func(c table.Column) bool { return c.Type.IsDate() }) {
		t.Errorf("the stored table lacks an index, a counter or a date: %+v", schema)
	}
}

// TestRandomWork does work of every kind, from other numbers than the corpus. Whatever comes of it can be
// read, merged and executed again.
func TestRandomWork(t *testing.T) { randomWork(t, corpora.For(t)) }

func randomWork(t *testing.T, histories int) {
	random.Each(t, histories, func(t *testing.T, seed uint64) {
		t.Parallel()
		sinceEdition(t, 1, func(t *testing.T, edition uint64) {
			w := repotest.NewWorld(t)
			w.Opts.Edition = &edition
			r, err := repo.Open(makeCorpus(w, seed), repotest.Options(t))
			must.Do(t, err)
			defer r.Close()
			repotest.Sound(t, r)
			if report, err := r.Fsck(t.Context()); err != nil || len(report.Problems) > 0 {
				t.Errorf("%v, %+v", err, report.Problems)
			}
		})
	})
}
