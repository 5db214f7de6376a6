package table

import (
	"slices"
	"testing"

	"aergo/repo/object"
	"aergo/table/execution"
)

// txSequence is the transactions of one branch, each authored on the state that the previous ones left.
type txSequence struct {
	t    testing.TB
	rt   *Runtime
	at   state
	txs  []object.Transaction
	dict []any
}

func newTxSequence(t testing.TB, base state) *txSequence {
	return &txSequence{t: t, rt: NewRuntime(), at: base.clone()}
}

func (s *txSequence) add(specs ...Spec) {
	s.t.Helper()
	names, payload := author(s.t, s.at, specs...)
	tx, dict := object.Transaction{Payload: payload}, s.rt.Prepare(names)
	out := s.run(&tx, dict, s.at, nil)
	if out.Verdict != object.VerdictApplied {
		s.t.Fatalf("verdict %v on the state it was authored on", out.Verdict)
	}
	s.at.apply(s.t, out)
	s.txs, s.dict = append(s.txs, tx), append(s.dict, dict)
}

func (s *txSequence) run(tx *object.Transaction, dict any, view execution.View, settled *execution.Settlement) *execution.Outcome {
	s.t.Helper()
	out := &execution.Outcome{}
	if err := s.rt.Run(tx, dict, view, &execution.MergeContext{Settled: settled}, out); err != nil {
		s.t.Fatal(err)
	}
	return out
}

// settle returns the settlement of the sequence against target.
func (s *txSequence) settle(target state) *execution.Settlement {
	s.t.Helper()
	settler := s.rt.Settle()
	for i := range s.txs {
		settler.Count(&s.txs[i], s.dict[i])
	}
	for i := range s.txs {
		settler.Observe(&s.txs[i], s.dict[i])
	}
	keys := settler.Keys()
	if !slices.IsSortedFunc(keys, slices.Compare) {
		s.t.Error("the keys are not in order")
	}
	rows := make([][]byte, len(keys))
	for i, k := range keys {
		rows[i] = target[string(k)]
	}
	return settler.Decide(rows)
}

// A transaction runs without its settled operations, but an exclusion still numbers the operations as they
// were signed.
func TestSettledOperationsAreSkippedButNumbered(t *testing.T) {
	base := stateOf(t, rows{"a": `{"n":0}`, "b": `{"n":0}`, "c": `{"n":0}`})
	s := newTxSequence(t, base)
	s.add(spec(t, Put, "a", `{"n":1}`, 0), spec(t, Put, "b", `{"n":1}`, 0), spec(t, Put, "c", `{"n":1}`, 0))
	s.add(spec(t, Put, "a", `{"n":0}`, 0))
	s.add(spec(t, Put, "b", `{"m":1}`, 0))
	target := stateOf(t, rows{"a": `{"n":9}`, "b": `{"n":0}`, "c": `{"n":7}`})
	settled := s.settle(target)
	first := s.run(&s.txs[0], s.dict[0], target, settled)
	if x := first.Exclusion; x == nil || x.Op != 2 || x.Reason != object.ReasonFieldChanged || string(x.Key) != string(stateKey(t, "c")) {
		t.Errorf("excluded as %+v", x)
	}
	if plain := s.run(&s.txs[0], s.dict[0], target, nil); plain.Exclusion == nil ||
		plain.Exclusion.Op != 0 || plain.CostUnits != first.CostUnits {
		t.Errorf("without the settlement it is %+v, at %d units, not %d", plain.Exclusion, plain.CostUnits, first.CostUnits)
	}
	if out := s.run(&s.txs[1], s.dict[1], target, settled); out.Verdict != object.VerdictNoop || out.CostUnits == 0 || len(out.Effects) != 0 {
		t.Errorf("what is settled as a whole is %v", out.Verdict)
	}
	if out := s.run(&s.txs[2], s.dict[2], target, settled); out.Verdict != object.VerdictApplied {
		t.Errorf("what is not settled is %v", out.Verdict)
	}
}

// TestCellsAreSettledWhenEditsCancelOutOrEndAtTarget checks which cells of a row are settled, for various
// sequences of operations on the row and various targets.
func TestCellsAreSettledWhenEditsCancelOutOrEndAtTarget(t *testing.T) {
	for _, test := range []struct {
		name   string
		base   rows
		story  []Spec
		target rows
		all    bool
		fields string // which of the fields a, b and c are settled
	}{
		{"one operation", rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, 0)}, rows{"r": `{"a":1}`}, false, ""},
		{
			"there and back", rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, 0), spec(t, Put, "r", `{"a":0}`, 0)},
			rows{"r": `{"a":5}`}, true, "abc",
		},
		{
			"to what is held", rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, 0), spec(t, Put, "r", `{"a":2}`, 0)},
			rows{"r": `{"a":2}`}, true, "abc",
		},
		{
			"to what is not", rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, 0), spec(t, Put, "r", `{"a":2}`, 0)},
			rows{"r": `{"a":5}`}, false, "",
		},
		{
			"one of two fields", rows{"r": `{"a":0,"b":0}`}, []Spec{spec(t, Put, "r", `{"a":1,"b":1}`, 0), spec(t, Put, "r", `{"a":0}`, 0)},
			rows{"r": `{"a":5,"b":0}`}, false, "a",
		},
		{
			"unset and set", rows{"r": `{"a":0,"b":0}`}, []Spec{spec(t, Put, "r", "", 0, "a"), spec(t, Put, "r", `{"a":0,"b":3}`, 0)},
			rows{"r": `{"a":5,"b":0}`}, false, "a",
		},
		{
			"set and unset", rows{"r": `{"b":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, 0), spec(t, Put, "r", `{"b":2}`, 0, "a")},
			rows{"r": `{"a":5,"b":0}`}, false, "a",
		},
		{
			"fields of no row are not held",
			rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, 0), spec(t, Put, "r", "", 0, "a")}, rows{}, false, "",
		},
		{"made and unmade", rows{}, []Spec{spec(t, Insert, "r", `{"a":1}`, 0), spec(t, Del, "r", "", 0)}, rows{"r": `{"a":5}`}, true, "abc"},
		{
			"unmade and made", rows{"r": `{"a":0}`}, []Spec{spec(t, Del, "r", "", 0), spec(t, Insert, "r", `{"a":0}`, 0)},
			rows{"r": `{"a":5}`}, true, "abc",
		},
		{
			"unmade and made otherwise",
			rows{"r": `{"a":0}`}, []Spec{spec(t, Del, "r", "", 0), spec(t, Insert, "r", `{"a":3}`, 0)}, rows{"r": `{"a":5}`}, false, "",
		},
		{
			"unmade and made as held",
			rows{"r": `{"a":0}`}, []Spec{spec(t, Del, "r", "", 0), spec(t, Insert, "r", `{"a":3}`, 0)}, rows{"r": `{"a":3}`}, true, "abc",
		},
		{
			"replaced and put back", rows{"r": `{"a":0}`}, []Spec{spec(t, Replace, "r", `{"b":1}`, 0), spec(t, Replace, "r", `{"a":0}`, 0)},
			rows{"r": `{"a":5}`}, true, "abc",
		},
		{
			"edited and unmade", rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, 0), spec(t, Del, "r", "", 0)},
			rows{"r": `{"a":5}`}, false, "",
		},
		{
			"edited and unmade, as held",
			rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, 0), spec(t, Del, "r", "", 0)}, rows{}, true, "abc",
		},
		{
			"exact", rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, Exact), spec(t, Put, "r", `{"a":0}`, 0)},
			rows{"r": `{"a":5}`}, false, "",
		},
		{
			"forced", rows{"r": `{"a":0}`}, []Spec{spec(t, Put, "r", `{"a":1}`, Force), spec(t, Put, "r", `{"a":0}`, 0)},
			rows{"r": `{"a":5}`}, false, "",
		},
		{
			"with a delta", rows{"r": `{"a":0}`}, []Spec{
				spec(t, Put, "r", `{"a":1}`, 0), spec(t, Incr, "r", `{"b":1}`, 0), spec(t, Put, "r", `{"a":0}`, 0),
			}, rows{"r": `{"a":5}`}, false, "",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newTxSequence(t, stateOf(t, test.base))
			for i := range test.story {
				s.add(test.story[i])
			}
			row := s.settle(stateOf(t, test.target)).Row(stateKey(t, "r"))
			if (row != nil && row.All) != test.all {
				t.Errorf("settled is %+v", row)
			}
			settled := ""
			for _, name := range []string{"a", "b", "c"} {
				if row.Field(name) {
					settled += name
				}
			}
			if settled != test.fields {
				t.Errorf("settled are the fields %q, want %q", settled, test.fields)
			}
		})
	}
}

// TestSettlerLeavesRowsNamedOnce checks that a row that only one operation touches is left to the ordinary
// rules, even if the filter mistakes it for a repeated row.
func TestSettlerLeavesRowsNamedOnce(t *testing.T) {
	saw := rows{"k": `{"a":1}`}
	names, payload := author(t, stateOf(t, saw), spec(t, Put, "k", `{"a":1}`, 0))
	rt := NewRuntime()
	dict, tx := rt.Prepare(names), &object.Transaction{Payload: payload}
	for times, keys := range []int{1: 0, 2: 1} {
		s := rt.Settle()
		s.Count(tx, dict)
		s.Count(tx, dict)
		if !s.Repeats() {
			t.Fatal("a row counted twice does not repeat")
		}
		for range times {
			s.Observe(tx, dict)
		}
		if got := s.Keys(); len(got) != keys {
			t.Errorf("observed %d times, the settler asks for %d rows, want %d", times, len(got), keys)
		}
	}
}
