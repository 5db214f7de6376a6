package conflicts_test

import (
	"testing"

	"aergo/branch/conflicts"
	"aergo/internal/test/must"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// withRival returns a row created by batch 1, which lists a rival row created by batch 2.
func withRival(shown, listed []byte) cellmerge.Row {
	return cellmerge.Row{Open: map[string]cellmerge.Cell{cellmerge.Existence: {{Value: shown, By: tx(1, 0)}, {Value: listed, By: tx(2, 0)}}}}
}

func TestRivalsAreStoredAsRows(t *testing.T) {
	// A user's fields may have the names that other records use.
	listed, err := rowcodec.Append(nil, []value.Field{{Name: "about", Enc: number(1)}, {Name: "value", Enc: number(2)}})
	must.Do(t, err)
	want := withRival(cellmerge.Present(), listed)
	s := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"row": want})
	got, err := conflicts.RecordedRow(t.Context(), s.Tree, "row")
	must.Do(t, err)
	wantEqual(t, "the row", got, want)

	erased := s.with(t, conflicts.Replace("row", got, nil, func(string, []byte) []byte { return number(0) })...)
	got, err = conflicts.RecordedRow(t.Context(), erased.Tree, "row")
	must.Do(t, err)
	v, _ := rowcodec.Lookup(got.Open[cellmerge.Existence][1].Value, "value")
	wantEqual(t, "an erased value", v, number(0))
}

func TestOnlyWholeRowsDecideBetweenRivals(t *testing.T) {
	open, deleted := withRival(cellmerge.Present(), rowWith(t, 2)), withRival(nil, rowWith(t, 2))
	set := execution.Effect{Fields: []execution.FieldEffect{{Name: "n", Value: number(2)}}}
	for name, c := range map[string]struct {
		from, want cellmerge.Row
		effect     execution.Effect
		isCall     bool
	}{
		"a field":              {from: open, effect: set, want: open},
		"a deletion":           {from: open, effect: execution.Effect{Kind: execution.EffectDelete}, want: deleted},
		"a second deletion":    {from: deleted, effect: execution.Effect{Kind: execution.EffectDelete}},
		"the shown row":        {from: open, effect: execution.Effect{Kind: execution.EffectPut, Row: rowWith(t, 1)}},
		"the listed row":       {from: open, effect: execution.Effect{Kind: execution.EffectPut, Row: rowWith(t, 2)}},
		"a call that replaces": {from: open, effect: execution.Effect{Kind: execution.EffectPut, Row: rowWith(t, 2)}, isCall: true, want: open},
		"a call that deletes":  {from: open, effect: execution.Effect{Kind: execution.EffectDelete}, isCall: true, want: deleted},
		"a call that creates":  {from: deleted, effect: set, isCall: true, want: open},
	} {
		k := emptySnapshot(t).withRows(t, map[string]cellmerge.Row{"row": c.from}).conflictSet(t)
		c.effect.Key = []byte("row")
		if c.isCall {
			k.ApplyCall(&c.effect)
		} else {
			wantEqual(t, name+" decides", k.ApplyEdit(&c.effect), c.want.Open == nil)
		}
		wantEqual(t, name, k.Row("row"), c.want)
	}
}
