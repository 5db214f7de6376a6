package conflicts_test

import (
	"fmt"
	"testing"

	"aergo/branch/conflicts"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
	"aergo/table/execution"
)

// summarizeEdits lists the kind of record of each edit, after "-" for a deletion and "+" for a write.
func summarizeEdits(edits []state.Edit) (out string) {
	for _, e := range edits {
		sign := "+"
		if e.Delete {
			sign = "-"
		}
		out += sign + string(e.Key[1:5])
	}
	return out
}

func TestEditsStoreOnlyChangedRecords(t *testing.T) {
	waits := conflicts.Status{IsAbsent: true, Row: "open", Field: "n"}
	s := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"open": conflictBetween(1, 2, 3), "hidden": hiddenRow(rowWith(t, 1))})
	k := s.conflictSet(t)
	k.SetStatus(tx(4, 0), waits)
	s = s.with(t, k.Edits()...)
	for name, c := range map[string]struct {
		do   func(*conflicts.Set)
		want string
	}{
		"nothing":           {func(*conflicts.Set) {}, ""},
		"the same row":      {func(k *conflicts.Set) { k.SetRow("open", conflictBetween(1, 2, 3)) }, ""},
		"a closed row":      {func(k *conflicts.Set) { k.SetRow("closed", cellmerge.Row{Fields: rowWith(t, 1)}) }, ""},
		"there and back":    {func(k *conflicts.Set) { k.SetRow("open", cellmerge.Row{}); k.SetRow("open", conflictBetween(1, 2, 3)) }, ""},
		"one value":         {func(k *conflicts.Set) { k.SetRow("open", conflictBetween(1, 5, 3)) }, "+cell"},
		"one value fewer":   {func(k *conflicts.Set) { k.SetRow("open", conflictBetween(1, 2)) }, "-cell"},
		"a decision":        {func(k *conflicts.Set) { k.SetRow("open", cellmerge.Row{}) }, "-cell-cell-cell"},
		"hidden fields":     {func(k *conflicts.Set) { k.SetRow("hidden", hiddenRow(rowWith(t, 2))) }, "+hide"},
		"a deletion stands": {func(k *conflicts.Set) { k.SetRow("hidden", cellmerge.Row{}) }, "-cell-cell-hide"},
		"the same standing": {func(k *conflicts.Set) { k.SetStatus(tx(4, 0), waits) }, ""},
		"no standing":       {func(k *conflicts.Set) { k.SetStatus(tx(4, 0), conflicts.Status{}) }, "-wait"},
		"giving up":         {func(k *conflicts.Set) { k.Decide(tx(4, 0), cellmerge.GivenUp) }, "+wait"},
		"what never waited": {func(k *conflicts.Set) { k.Decide(tx(5, 0), cellmerge.GivenUp) }, ""},
	} {
		k := s.conflictSet(t)
		c.do(k)
		edits := k.Edits()
		wantEqual(t, name, summarizeEdits(edits), c.want)
		wantEqual(t, name+", asked again", summarizeEdits(k.Edits()), "")
		again := s.with(t, edits...).conflictSet(t)
		wantEqual(t, name+", rows", again.Rows(), k.Rows())
		for _, row := range k.Rows() {
			wantEqual(t, name+", "+row, again.Row(row), k.Row(row))
		}
		wantEqual(t, name+", standing", again.Status(tx(4, 0)), k.Status(tx(4, 0)))
	}
}

func TestDecideAllowsDoneAfterGivenUp(t *testing.T) {
	k := emptySnapshot(t).conflictSet(t)
	k.SetStatus(tx(1, 0), conflicts.Status{IsAbsent: true, EndsByEdit: true, Row: "row", Field: "n"})
	givenUp := conflicts.Status{Decision: cellmerge.Decision{Round: 1, Said: cellmerge.GivenUp}, IsAbsent: true}
	done := conflicts.Status{Decision: cellmerge.Decision{Round: 2, Said: cellmerge.Done}}
	for i, step := range []struct {
		said cellmerge.DecisionKind
		want conflicts.Status
	}{{cellmerge.GivenUp, givenUp}, {cellmerge.GivenUp, givenUp}, {cellmerge.Done, done}, {cellmerge.GivenUp, done}} {
		k.Decide(tx(1, 0), step.said)
		wantEqual(t, fmt.Sprint("step ", i), k.Status(tx(1, 0)), step.want)
	}
}

func TestWritesDecideAndCallsDoNot(t *testing.T) {
	s := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"row": conflictBetween(1, 2)})
	k := s.conflictSet(t)
	k.SetStatus(tx(4, 0), conflicts.Status{IsAbsent: true, EndsByEdit: true, Row: "row", Field: "n"})
	s = s.with(t, k.Edits()...)
	effect := func(field string, kind execution.FieldEffectKind) *execution.Effect {
		return &execution.Effect{Key: []byte("row"), Fields: []execution.FieldEffect{{Name: field, Kind: kind, Value: number(10)}}}
	}
	for name, c := range map[string]struct {
		effect *execution.Effect
		isCall bool
		left   [][]byte
	}{
		"a write":       {effect("n", execution.FieldSet), false, nil},
		"a deletion":    {&execution.Effect{Key: []byte("row"), Kind: execution.EffectDelete}, false, nil},
		"another field": {effect("m", execution.FieldSet), false, [][]byte{number(1), number(2)}},
		"an addition":   {effect("n", execution.FieldIncr), false, [][]byte{number(11), number(12)}},
		"a call":        {effect("n", execution.FieldSet), true, [][]byte{number(10), number(2)}},
	} {
		k := s.conflictSet(t)
		if c.isCall {
			k.ApplyCall(c.effect)
		} else {
			wantEqual(t, name+" decides", k.ApplyEdit(c.effect), c.left == nil)
		}
		var left [][]byte
		for _, a := range k.Row("row").Open["n"] {
			left = append(left, a.Value)
		}
		wantEqual(t, name+" leaves", left, c.left)
		wantEqual(t, name+" leaves it waiting", k.Status(tx(4, 0)).Waits(), c.left != nil)
	}
}

func TestDisputesAndBatches(t *testing.T) {
	open := conflictBetween(1, 3, 2)
	open.Open["n"] = append(open.Open["n"], cellmerge.Alternative{Value: number(9)}) // a value without a writer
	s := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"a": open, "b": hiddenRow(rowWith(t, 1))})
	k := s.conflictSet(t)
	k.SetStatus(tx(4, 0), conflicts.Status{IsAbsent: true, Row: "a", Field: "n"})
	k.SetStatus(tx(5, 0), conflicts.Status{
		Decision: cellmerge.Decision{Round: 1, Said: cellmerge.GivenUp}, IsAbsent: true, Row: "a", Field: "n",
	})
	s = s.with(t, k.Edits()...)

	list, err := conflicts.Disputes(t.Context(), s.Tree)
	must.Do(t, err)
	var got []string
	for _, d := range list {
		for _, left := range d.Left {
			got = append(got, fmt.Sprintf("%s.%s %d", d.Key, d.Field, left.Batch[0]))
		}
	}
	wantEqual(t, "disputes", got, []string{"a.n 2", "a.n 3", "a.n 4", "b. 9"})

	batches, err := conflicts.Batches(t.Context(), s.Tree)
	must.Do(t, err)
	var want []object.Hash
	for _, n := range []byte{1, 2, 3, 4, 5, 8, 9} {
		want = append(want, tx(n, 0).Batch)
	}
	wantEqual(t, "batches", batches, want)
}

func TestHoldsValuesClassifiesRecords(t *testing.T) {
	var got []string
	for _, e := range append(oneOfEach(t), state.Edit{Key: []byte("row"), Value: rowWith(t, 1)}) {
		row, holds := conflicts.HoldsValues(e.Key, e.Value)
		got = append(got, fmt.Sprintf("%s %v", row, holds))
	}
	wantEqual(t, "held", got, []string{"row true", "row true", " true", " false", " false"})
}

func TestReplace(t *testing.T) {
	replaced := conflictBetween(1, 2)
	replaced.Open["n"][1].Value = number(0)
	keep := func(_ string, enc []byte) []byte { return enc }
	zero := func(string, []byte) []byte { return number(0) }
	second := func(field string, enc []byte) []byte {
		if field == "n" && enc[0] == 2 {
			return number(0)
		}
		return enc
	}
	for name, c := range map[string]struct {
		was, want cellmerge.Row
		by        func(string, []byte) []byte
		edits     string
	}{
		"nothing":      {conflictBetween(1, 2), conflictBetween(1, 2), keep, ""},
		"one value":    {conflictBetween(1, 2), replaced, second, "+cell"},
		"all values":   {conflictBetween(1, 2), cellmerge.Row{}, zero, "-cell-cell"},
		"a hidden row": {hiddenRow(rowWith(t, 7)), hiddenRow(rowWith(t, 0)), zero, "+hide"},
	} {
		s := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"row": c.was})
		was, err := conflicts.RecordedRow(t.Context(), s.Tree, "row")
		must.Do(t, err)
		edits := conflicts.Replace("row", was, c.want.Fields, c.by)
		wantEqual(t, name, summarizeEdits(edits), c.edits)
		wantEqual(t, name+", what it was given", was, c.was)
		wantEqual(t, name+", root", s.with(t, edits...).Root(), emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"row": c.want}).Root())
	}
}
