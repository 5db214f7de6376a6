package branch

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/editions"
	"aergo/repo/store"
	"aergo/table"
)

// cutBlock returns a ledger, its head, transactions that depend on each other through a few hot rows, and a
// tree for them that has cuts.
func cutBlock(t *testing.T) (*testLedger, Block, []Span, dtt.Tree) {
	t.Helper()
	rng := random.New(t)
	b, head := newSeededLedger(t, rng)
	p := NewPendingBatch(head)
	b.write(func(w store.Writer) {
		(&txGenerator{rng: rng, rows: 50, hotTenths: 10, oneFieldOnly: true}).fill(b, w, p, head, 600)
	})
	batch := b.signPending(b.ada, head, p, nil)
	spans := []Span{{Batch: batch, Count: batch.Count}}
	x := b.executor(head, 2)
	x.cutTransactions, x.options.MinLeaf = 8, 16
	must.Do(t, x.Propose(t.Context(), spans))
	if x.Tree().Cuts() == 0 {
		t.Fatal("the tree has no cuts")
	}
	return b, head, spans, x.Tree()
}

// A block is refused with any number of workers if a cut of its tree makes a false claim.
func TestFalseClaimsAreRefusedByAnyNumberOfWorkers(t *testing.T) {
	b, head, spans, tree := cutBlock(t)
	var claims []dtt.Claim
	for c := range tree.Claims() {
		claims = append(claims, c)
	}
	last := claims[len(claims)-1]
	for name, forge := range map[string]func(c *dtt.Claim){
		"another row":  func(c *dtt.Claim) { c.Value = append([]byte(nil), claims[0].Value...); c.Value[len(c.Value)-1] ^= 7 },
		"no row":       func(c *dtt.Claim) { c.Value = nil },
		"not a row":    func(c *dtt.Claim) { c.Value = []byte("not a row") },
		"a unit twice": func(c *dtt.Claim) { c.Unit |= maxClaimedAt },
		"none there":   func(c *dtt.Claim) { c.Unit = dtt.MaxUnits - 1 },
	} {
		forged, err := withClaims(tree, func(c *dtt.Claim) {
			if c.Unit == last.Unit {
				forge(c)
			}
		})
		must.Do(t, err)
		for _, workers := range []int{1, 2, 5} {
			if _, err := b.runByTree(head, spans, forged, workers); !errors.Is(err, ErrInvalid) {
				t.Errorf("%s, %d workers: %v", name, workers, err)
			}
		}
	}
	for _, workers := range []int{1, 2, 5} {
		_, err := b.runByTree(head, spans, tree, workers)
		must.Do(t, err)
	}
}

// withClaims returns a copy of a tree in which change has been applied to every claim.
func withClaims(t dtt.Tree, change func(*dtt.Claim)) (dtt.Tree, error) {
	var walk func(n dtt.Node) dtt.Tree
	walk = func(n dtt.Node) dtt.Tree {
		var parts []dtt.Tree
		for child := range n.Children() {
			parts = append(parts, walk(child))
		}
		switch n.Kind() {
		case dtt.Series:
			return dtt.Seq(parts...)
		case dtt.Parallel:
			return dtt.Par(parts...)
		case dtt.Cut:
			var claims []dtt.Claim
			for _, c := range n.Claims() {
				change(&c)
				claims = append(claims, c)
			}
			return dtt.Halves(parts[0], parts[1], claims)
		}
		return dtt.Serial(n.Len())
	}
	out := walk(t.Root())
	if out.Cuts() == 0 {
		return out, errors.New("the cuts are gone")
	}
	return out, nil
}

// A cut may not copy a row that two transactions can change in parallel.
func TestRowsThatAreSharedAreNotClaimed(t *testing.T) {
	b := newTestLedger(t, 2)
	head := b.commit(b.root, put("x", num("a", 0), num("n", 0)), put("y", num("a", 0)))
	for name, other := range map[string][]table.Spec{
		"another field":   singleOp(table.Put, "x", 0, num("b", 1)),
		"a delta":         singleOp(table.Incr, "x", 0, num("n", 1)),
		"a list":          singleOp(table.Append, "x", 0, text("tags", "red")),
		"a row made once": singleOp(table.Incr, "x", table.Create, num("n", 1)),
	} {
		var txs [][]table.Spec
		for i := range 40 {
			txs = append(txs, singleOp(table.Put, "x", table.Force, num("a", uint64(i))))
		}
		batch := b.newBatch(b.ada, head, nil, append(txs, other)...)
		spans := []Span{{Batch: batch, Count: batch.Count}}
		x := b.executor(head, 2)
		x.cutTransactions, x.options.MinLeaf = 8, 4
		must.Do(t, x.Propose(t.Context(), spans))
		if n := x.Tree().Cuts(); n > 0 {
			t.Errorf("%s: the tree has %d cuts", name, n)
		}
		// A published tree that claims the row is refused as well.
		tree := dtt.Halves(dtt.Serial(20), dtt.Serial(21), []dtt.Claim{{Unit: 2, Value: []byte{0xa0}}})
		if _, err := b.runByTree(head, spans, tree, 2); !errors.Is(err, ErrInvalid) || !strings.Contains(fmt.Sprint(err), "may not be claimed") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// transfersFrom returns transfers from row 0 of a table to each of the next n rows.
func transfersFrom(name string, n int) (txs [][]table.Spec) {
	for id := range n {
		txs = append(txs, []table.Spec{rowOp(table.Incr, name, 0, num("a", 1)), rowOp(table.Incr, name, 1+id, num("a", 1))})
	}
	return txs
}

func TestAdditionsUnderARuleAreCutFromEdition4On(t *testing.T) {
	ledger := func(edition uint64, name string) (*pathComparer, []Span) {
		w := newPathComparer(t, edition)
		w.advance(w.batchOf(insertRows(name, 0, 101)))
		return w, w.batchOf(transfersFrom(name, 100))
	}
	w, spans := ledger(editions.Edition4, "parent")
	x := w.newExecutor(true)
	must.Do(t, x.Propose(t.Context(), spans))
	tree := x.Tree()
	if tree.Cuts() == 0 || tree.CriticalPath(nil) > 33 {
		t.Fatalf("the tree is %v", tree)
	}
	w.compare(spans, dtt.Serial(100))

	refuses := func(what string, w *pathComparer, spans []Span, tree dtt.Tree) {
		if err := w.newExecutor(true).Follow(t.Context(), spans, tree); !strings.Contains(fmt.Sprint(err), "may not be claimed") {
			t.Errorf("%s: %v", what, err)
		}
	}
	claiming := func(access dtt.Unit) dtt.Tree {
		return dtt.Halves(dtt.Serial(50), dtt.Serial(50), []dtt.Claim{{Unit: access}})
	}
	refuses("a claim by a field", w, spans, claiming(8)) // after four accesses each to the schema and the row
	w, spans = ledger(editions.Edition3, "parent")
	refuses("edition 3", w, spans, tree)
	w, spans = ledger(editions.Edition4, "typed")
	refuses("additions that commute", w, spans, claiming(3))
}

// Few transfers are enough for a parallel tree, so their producer must know of a new rule in a stored result.
func TestFewTransfersSeeTheRulesOfAStoredResult(t *testing.T) {
	w := newPathComparer(t, editions.Latest)
	w.advance(w.batchOf(insertRows("parent", 0, 65)))
	to, p := w.scratch(), NewPendingBatch(w.head)
	w.ingest(to, p, [][]table.Spec{{{Code: table.Define, Table: "parent", Unset: []string{table.RuleField("referenced")}}}}, 1)
	p.Done.dependencies = nil // as in another process
	w.ingest(to, p, transfersFrom("parent", 64), 64)
	w.checkPending(to, p)
}
