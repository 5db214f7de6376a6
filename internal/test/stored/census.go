package stored

import (
	"fmt"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/branch/conflicts"
	"aergo/consensus/directory"
	"aergo/contract/vm"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// Census counts the features that occur in blocks, by kind: "verdict applied", "reason rule", "call
// bank.transfer", "opaque" and so on.
type Census map[string]int

// Calls returns the Census kinds for applied calls of a contract's functions. Each argument may list several
// functions, separated by spaces.
func Calls(contract string, functions ...string) (kinds []string) {
	for name := range strings.FieldsSeq(strings.Join(functions, " ")) {
		kinds = append(kinds, "call "+contract+"."+name)
	}
	return kinds
}

// Require fails the test unless each of kinds has been counted.
func (c Census) Require(t testing.TB, kinds ...string) {
	t.Helper()
	for _, kind := range kinds {
		if c[kind] == 0 {
			t.Errorf("no stored block has: %s", kind)
		}
	}
}

func (c Census) addIf(kind string, isThere bool) {
	if isThere {
		c[kind]++
	}
}

// addRepository counts the blocks that are reachable from the Directory, the branches and the remote
// branches.
func (c Census) addRepository(t testing.TB, r *repo.Repo) {
	refs, err := r.Offer(t.Context())
	must.Do(t, err)
	remotes, err := r.Remotes(t.Context())
	must.Do(t, err)
	next := []object.Hash{refs.Directory}
	for _, b := range refs.Branches {
		next = append(next, b.Head)
	}
	for _, remote := range remotes {
		for _, b := range remote.Branches {
			next = append(next, b.Head)
		}
	}

	l := repotest.Ledger(t, r, repotest.Chain(r).Objects)
	for known := (map[object.Hash]bool{{}: true}); len(next) > 0; next = next[1:] {
		if known[next[0]] {
			continue
		}
		known[next[0]] = true
		b, err := l.Block(t.Context(), next[0])
		must.Do(t, err)
		next = append(next, b.Parent, b.Absorbed)

		c.addHeader(t, l, b)
		c.addTree(t, l, r.Inside().ReplacementOf(b.Header.Tree), b)
		c.addBody(t, l, b)
	}
}

func (c Census) addHeader(t testing.TB, l *branch.Ledger, b branch.Block) {
	edition, err := branch.EditionOf(b)
	must.Do(t, err)
	c[fmt.Sprint("edition ", edition)]++
	c[fmt.Sprint("mode ", b.MergeMode)]++
	c.addIf("horizon", has(b.Extensions, object.ExtensionHorizon))
	c.addIf("opaque", has(b.Extensions, object.ExtensionOpaque))
	c.addIf("access lists", !b.Header.Access.IsZero())
	if b.Branch.IsZero() {
		c.addIf("Directory follows its source", !b.Absorbed.IsZero())
		return
	}

	cited, err := l.DirectoryAt(t.Context(), b.Header.Directory)
	must.Do(t, err)
	c.addIf("sealed by a writer", cited.ByWriter(b.Header))
	c.addIf("network", cited.Network() != nil)
	c.addIf("governor", cited.Network() != nil && cited.Network().Governor != "")
	for _, k := range cited.KeyRecords() {
		holder := cited.Holder(k.Key, b.TimeMillis)
		c.addIf("additional key", k.State == directory.Current && holder != nil && holder.Key != k.Key)
		c.addIf("kept key", k.Kept)
	}

	tree := state.New(l.Objects, b.Header.State)
	isOpen, err := conflicts.AnyOpen(t.Context(), tree)
	must.Do(t, err)
	c.addIf("open cells", isOpen)
	standings, err := conflicts.Statuses(t.Context(), tree)
	must.Do(t, err)
	for _, s := range standings {
		c.addIf("waiting transaction", s.Waits())
		c.addIf("displaced transaction", s.Said == cellmerge.Displaced)
	}
}

// addTree counts the transaction tree of b. current is its hash after the repository's erasures.
func (c Census) addTree(t testing.TB, l *branch.Ledger, current object.Hash, b branch.Block) {
	if current != b.Header.Tree {
		c["erased tree"]++
		return
	}
	tree, err := l.Tree(t.Context(), b)
	must.Do(t, err)
	c.addIf("cuts", tree.Cuts() > 0)
}

// addHolds counts kinds such as "replay holds applied, fate 1", by the verdict that the held transaction has
// before the block b.
func (c Census) addHolds(t testing.TB, l *branch.Ledger, b branch.Block, order *object.Order) {
	if order.Holds == nil {
		return
	}
	c.addIf("replay that only holds", order.Kind == object.OrderReplay && order.Items == nil)
	parent, err := l.Block(t.Context(), b.Parent)
	must.Do(t, err)
	for _, h := range order.Holds {
		for _, item := range h.Items {
			c[fmt.Sprintf("%v holds %s, fate %d", order.Kind, verdictIn(t, l, parent, item), h.Fate)]++
		}
	}
}

// verdictIn returns the verdict of b on the first transaction of item, or "new" if it has none.
func verdictIn(t testing.TB, l *branch.Ledger, b branch.Block, item object.Selection) string {
	batch, err := l.Batch(t.Context(), item.Batch)
	must.Do(t, err)
	runs, err := l.Verdicts(b).Runs(t.Context(), batch.Mark.Height, batch.ID)
	must.Do(t, err)
	for _, run := range runs {
		if item.First >= run.First && item.First < run.First+run.Count {
			return run.Verdict.String()
		}
	}
	return "new"
}

func (c Census) addBody(t testing.TB, l *branch.Ledger, b branch.Block) {
	body, err := l.Body(t.Context(), b)
	must.Do(t, err)
	for _, id := range body.Orders {
		order, err := l.Order(t.Context(), id)
		must.Do(t, err)
		c[fmt.Sprint("order ", order.Kind)]++
		c.addIf("approvals", has(order.Extensions, object.ExtensionApprovals))
		c.addHolds(t, l, b, order)
	}

	chunks, runtime := branch.ChunkReader{Chain: l.Chain}, vm.New()
	addCall := func(_ uint64, tx *object.Transaction, chunk *object.Chunk) error {
		if tx.Kind != object.TransactionCall {
			return nil
		}
		call, err := vm.ReadCall(tx, runtime.Prepare(chunk.Names))
		if err == nil {
			c["call "+call.Contract+"."+call.Function]++
		}
		return err
	}
	for _, e := range body.Entries {
		batch, err := l.Batch(t.Context(), e.Batch)
		must.Do(t, err)
		c.addIf("call signed anew", has(batch.Extensions, object.ExtensionStandIn))
		for _, run := range e.Runs {
			c[fmt.Sprint("verdict ", run.Verdict)]++
			if run.Verdict.Applied() {
				must.Do(t, chunks.Transactions(t.Context(), batch, run.First, run.Count, addCall))
			}
		}
		for _, x := range e.Excluded {
			c[fmt.Sprint("reason ", x.Reason)]++
		}
	}
}

func has(extensions []object.Extension, id uint64) bool {
	_, found := object.FindExtension(extensions, id)
	return found
}
