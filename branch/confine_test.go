package branch

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// extraAccessRuntime adds to every transaction: it declares the accesses in declare as well, and calls run
// after the transaction has run.
type extraAccessRuntime struct {
	Runtime
	declare []execution.Access
	run     func(view execution.View, out *execution.Outcome) error
}

func (r *extraAccessRuntime) Declare(tx *object.Transaction, dict any, resolver execution.Resolver, add func(execution.Access)) {
	r.Runtime.Declare(tx, dict, resolver, add)
	for _, a := range r.declare {
		add(a)
	}
}

func (r *extraAccessRuntime) Declarer(execution.View) execution.Declarer { return statelessDeclarer{r} }

func (r *extraAccessRuntime) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	if err := r.Runtime.Run(tx, dict, view, m, out); err != nil {
		return err
	}
	return r.run(view, out)
}

func rowKey(t testing.TB, k string) []byte {
	t.Helper()
	id, err := rowkey.Row("t", rowkey.Text(k))
	must.Do(t, err)
	return id
}

// A transaction can access only the rows and fields that it has declared. Any other access fails the block
// before any of its effects are visible.
func TestTransactionsAreConfinedToWhatTheyDeclare(t *testing.T) {
	b := newTestLedger(t, 2)
	head := b.commit(b.root, put("mine", num("a", 1), num("b", 1)), put("other", num("a", 1)))
	mine, other := rowKey(t, "mine"), rowKey(t, "other")
	read := func(fn func(v execution.View) error) func(execution.View, *execution.Outcome) error {
		return func(v execution.View, _ *execution.Outcome) error { return fn(v) }
	}
	field := func(k []byte, name string) func(execution.View, *execution.Outcome) error {
		return read(func(v execution.View) error { _, _, err := v.Field(k, name); return err })
	}
	exists := func(k []byte) func(execution.View, *execution.Outcome) error {
		return read(func(v execution.View) error { _, err := v.Exists(k); return err })
	}
	row := func(k []byte) func(execution.View, *execution.Outcome) error {
		return read(func(v execution.View) error { _, _, err := v.Row(k); return err })
	}
	effect := func(
		k []byte, kind execution.EffectKind, ensure bool, fields ...execution.FieldEffect,
	) func(execution.View, *execution.Outcome) error {
		return func(_ execution.View, out *execution.Outcome) error {
			out.Verdict, out.Exclusion, out.Effects = object.VerdictApplied, nil, out.Effects[:0]
			e := out.Add(k, kind)
			e.Ensure, e.Row, e.Fields = ensure, []byte{0x80}, fields
			return nil
		}
	}
	set := func(name string) execution.FieldEffect {
		return execution.FieldEffect{Name: name, Kind: execution.FieldSet, Value: value.AppendUint(nil, 7)}
	}
	incr := func(name string) execution.FieldEffect {
		return execution.FieldEffect{Name: name, Kind: execution.FieldIncr, Value: value.AppendUint(nil, 7)}
	}
	access := func(k []byte, p execution.Part, name string, m execution.Mode) execution.Access {
		return execution.Access{Key: k, Part: p, Field: name, Mode: m}
	}
	// The transaction sets the field a of the row "mine". It declares a Write of the field, a Delta of the
	// row and a Read of the row's existence.
	for _, test := range []struct {
		name    string
		declare []execution.Access
		run     func(execution.View, *execution.Outcome) error
		allowed bool
	}{
		{"its own field", nil, field(mine, "a"), true},
		{"another field", nil, field(mine, "b"), false},
		{"another field, declared", []execution.Access{access(mine, execution.PartField, "b", execution.Read)}, field(mine, "b"), true},
		{"another field, row declared", []execution.Access{access(mine, execution.PartRow, "", execution.Read)}, field(mine, "b"), true},
		{"its own existence", nil, exists(mine), true},
		{"its row, which it only changes", nil, row(mine), false},
		{"its row, declared", []execution.Access{access(mine, execution.PartRow, "", execution.Read)}, row(mine), true},
		{"another row's existence", nil, exists(other), false},
		{
			"existence that it may only ensure",
			[]execution.Access{access(other, execution.PartExistence, "", execution.Delta)}, exists(other), false,
		},
		{"existence that it ensures and reads", []execution.Access{
			access(other, execution.PartExistence, "", execution.Delta), access(other, execution.PartExistence, "", execution.Read)},
			exists(other), true},
		{"another row's field", nil, field(other, "a"), false},
		{"another row", nil, row(other), false},
		{"a row that nobody names", nil, row([]byte("nobody")), false},
		{"a field of a row that nobody names", nil, field([]byte("nobody"), "a"), false},
		{"the existence of a row that nobody names", nil, exists([]byte("nobody")), false},
		{"a row below what it reads", []execution.Access{{Key: other[:len(other)-1], Part: execution.PartBelow}}, row(other), true},
		{
			"the existence of a row below what it reads",
			[]execution.Access{{Key: other[:len(other)-1], Part: execution.PartBelow}}, exists(other), true,
		},
		{
			"a field of a row below what it reads",
			[]execution.Access{{Key: other[:len(other)-1], Part: execution.PartBelow}}, field(other, "a"), true,
		},
		{"a row beside what it reads", []execution.Access{{Key: append(slices.Clip(other), 1), Part: execution.PartBelow}}, row(other), false},
		{"sets its field", nil, effect(mine, execution.EffectFields, false, set("a")), true},
		{"sets another field", nil, effect(mine, execution.EffectFields, false, set("a"), set("b")), false},
		{"increments another field", nil, effect(mine, execution.EffectFields, false, incr("b")), false},
		{"sets what it declared to increment", []execution.Access{access(mine, execution.PartField, "b", execution.Delta)},
			effect(mine, execution.EffectFields, false, set("b")), false},
		{"increments what it declared to", []execution.Access{access(mine, execution.PartField, "b", execution.Delta)},
			effect(mine, execution.EffectFields, false, incr("b")), true},
		{"sets what it declared to read", []execution.Access{access(mine, execution.PartField, "b", execution.Read)},
			effect(mine, execution.EffectFields, false, set("b")), false},
		{"makes the row", nil, effect(mine, execution.EffectFields, true, set("a")), false},
		{"replaces the row", nil, effect(mine, execution.EffectPut, false), false},
		{"deletes the row", nil, effect(mine, execution.EffectDelete, false), false},
		{"deletes a row whose existence it did not declare", []execution.Access{access(other, execution.PartRow, "", execution.Write)},
			effect(other, execution.EffectDelete, false), false},
		{"deletes a row as declared", []execution.Access{
			access(other, execution.PartRow, "", execution.Write), access(other, execution.PartExistence, "", execution.Write)},
			effect(other, execution.EffectDelete, false), true},
		{"sets a field of a row it declared to write", []execution.Access{access(other, execution.PartRow, "", execution.Write)},
			effect(other, execution.EffectFields, false, set("q")), true},
		{"sets a field of another row", nil, effect(other, execution.EffectFields, false, set("a")), false},
		{"deletes a row that nobody names", nil, effect([]byte("nobody"), execution.EffectDelete, false), false},
	} {
		for _, many := range []int{0, 20} { // covers both ways of looking up an access
			t.Run(fmt.Sprintf("%s/%d", test.name, many), func(t *testing.T) {
				batch := b.newBatch(b.ada, head, nil, put("mine", num("a", 2)))
				x := b.executor(head, 2)
				for i := range many {
					test.declare = append(test.declare, access(mine, execution.PartField, fmt.Sprintf("z%02d", i), execution.Read))
				}
				rt := &extraAccessRuntime{Runtime: b.Runtime, declare: test.declare, run: test.run}
				x.runtime, x.stage = rt, newStage(rt, 2)
				err := x.Follow(t.Context(), []Span{{Batch: batch, Count: 1}}, dtt.Serial(1))
				if test.allowed {
					must.Do(t, err)
					return
				}
				if !errors.Is(err, execution.ErrUndeclared) || !strings.Contains(err.Error(), batch.ID.Short()+".0") {
					t.Errorf("error is %v", err)
				}
				if x.State().Root() != head.Header.State || len(x.Entries()) != 0 || x.Count() != 0 {
					t.Error("something of it leaked")
				}
			})
		}
	}
}

// failingRuntime fails to execute any transaction with an empty payload: it returns an error instead of a
// verdict.
type failingRuntime struct {
	Runtime
	why error
}

func (r failingRuntime) Run(
	tx *object.Transaction, dict any, view execution.View, m *execution.MergeContext, out *execution.Outcome,
) error {
	if len(tx.Payload) == 0 {
		return r.why
	}
	return r.Runtime.Run(tx, dict, view, m, out)
}

func TestFailureToExecuteIsNoVerdict(t *testing.T) {
	b := newTestLedger(t, 4)
	p := NewPendingBatch(b.root)
	var txs [][]table.Spec
	for i := range 300 {
		txs = append(txs, put(fmt.Sprint(i), num("a", 1)))
	}
	b.addTransactions(p, NewOverlay(t.Context(), b.Runtime, b.State(b.root)), txs...)
	p.Open.Add(&object.Transaction{})
	p.Open.Add(&object.Transaction{})
	batch := b.signPending(b.ada, b.root, p, nil)
	broken := errors.New("disk on fire")
	for _, tree := range []dtt.Tree{dtt.Serial(302), dtt.Even(302, 40)} {
		x := b.executor(b.root, 4)
		x.runtime = failingRuntime{b.Runtime, broken}
		x.stage = newStage(x.runtime, 4)
		err := x.Follow(t.Context(), []Span{{Batch: batch, Count: batch.Count}}, tree)
		if !errors.Is(err, broken) || !strings.Contains(err.Error(), batch.ID.Short()+".300") {
			t.Errorf("error is %v", err)
		}
		if x.State().Root() != b.root.Header.State || x.Count() != 0 {
			t.Error("something of it leaked")
		}
	}
}
