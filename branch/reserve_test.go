package branch

import (
	"errors"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
)

// reservingRuntime lets every call reserve some tables, and read t and o.
type reservingRuntime struct {
	Runtime
	tables []string
}

func (r reservingRuntime) Declarer(execution.View) execution.Declarer { return statelessDeclarer{r} }

func (r reservingRuntime) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) {
	if tx.Kind != object.TransactionCall {
		r.Runtime.Declare(tx, dict, resolver, add)
		return
	}
	add(execution.Access{Key: keyIn("t"), Part: execution.PartBelow})
	add(execution.Access{Key: keyIn("o"), Part: execution.PartBelow})
	for _, name := range r.tables {
		add(execution.Access{Key: keyIn(name), Part: execution.PartAll, IsReserved: true})
	}
}

func TestCallsInReservedTablesMatchSerialExecution(t *testing.T) {
	rng := random.New(t)
	for _, discoveryCalls := range []int{1, 1000} {
		b, head, p := newRandomCallLedger(t, rng, 50, 300)
		calls, others := b.signPending(b.ada, head, p, nil), b.newBatch(b.ada, head, nil, insertRows("other", 0, 100)...)
		spans := []Span{{Batch: calls, Count: calls.Count}, {Batch: others, Count: others.Count}}
		alone := b.executor(head, 1)
		must.Do(t, alone.Propose(t.Context(), spans))

		whole := b.Runtime
		b.Runtime = reservingRuntime{whole, []string{"t", "o"}}
		x, follower := b.executor(head, 3), b.executor(head, 4)
		x.discoveryCalls, x.options.MinLeaf, x.cutTransactions = discoveryCalls, 2, 8
		must.Do(t, x.Propose(t.Context(), splitSpans(rng, spans)))
		follower.SetAccessLists(x.Access())
		must.Do(t, follower.Follow(t.Context(), spans, x.Tree()))
		beside, err := b.runByTree(head, spans, dtt.Par(dtt.Serial(int(calls.Count)), dtt.Even(100, 4)), 4)
		must.Do(t, err)
		if want := resultOf(alone); !resultOf(x).equal(want) || !resultOf(follower).equal(want) || !resultOf(beside).equal(want) {
			t.Error("the result differs from that of calls which run alone")
		}

		b.Runtime = reservingRuntime{whole, []string{"t"}}
		if _, err := b.runByTree(head, spans, dtt.Serial(x.Count()), 2); !errors.Is(err, execution.ErrUndeclared) {
			t.Errorf("a write outside the reserved tables gives %v", err)
		}
	}
}

func TestTreesMustKeepOutOfAReservedTable(t *testing.T) {
	b, head, _ := newRandomCallLedger(t, random.New(t), 100, 0)
	b.Runtime = reservingRuntime{b.Runtime, []string{"t", "o"}}
	head = b.commit(head, put("r", num("a", 1)))
	p := NewPendingBatch(head)
	p.Open.Add(&object.Transaction{Kind: object.TransactionCall})
	call := Span{Batch: b.signPending(b.ada, head, p, nil), Count: 1}
	puts := Span{Batch: b.newBatch(b.ada, head, nil, put("r", num("a", 2)), put("r", num("a", 3))), Count: 2}
	growth := Span{Batch: b.growRowBatch(head, 2, 10), Count: 2}
	other := Span{Batch: b.newBatch(b.ada, head, nil, []table.Spec{rowOp(table.Insert, "other", 1)}), Count: 1}
	one := dtt.Serial(1)

	for name, test := range map[string]struct {
		spans []Span
		tree  dtt.Tree
		want  Fault
	}{
		"two calls": {[]Span{call, call}, dtt.Par(one, one), FaultTreeConflict},
		"a write":   {[]Span{call, puts}, dtt.Par(one, dtt.Serial(2)), FaultTreeConflict},
		"growth":    {[]Span{call, growth, other}, dtt.Par(dtt.Seq(one, dtt.Par(one, one)), one), FaultTreeConflict},
		"a cut":     {[]Span{puts, call}, dtt.Halves(one, dtt.Serial(2), []dtt.Claim{{Unit: 4}}), FaultTreeCut},
	} {
		if _, err := b.runByTree(head, test.spans, test.tree, 2); FaultOf(err) != test.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
