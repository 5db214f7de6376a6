package derived

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table/value"
)

var total = Formula{Field: "total", Inputs: []string{"price", "qty"}, Digest: "times", IsCommon: true}

func item(id string, qty, price, total int64) Row {
	values := map[string][]byte{"qty": value.AppendInt(nil, qty), "price": value.AppendInt(nil, price), "total": value.AppendInt(nil, total)}
	return Row{Tuple: key.Append(nil, key.Text(id)), Values: values}
}

// loadRecord returns the record that results from loading all the rows that the given records write.
func loadRecord(records ...*Record) *Record {
	out := NewRecord("items")
	for _, r := range records {
		for _, tx := range r.Transactions() {
			if len(tx[0].Fields) > 0 {
				out.addFields(key.Append(nil, tx[0].Key...), tx[0].Fields[0].Enc, tx[0].Fields[0].Enc)
			}
		}
	}
	return out
}

func recordOf(f Formula, rows ...Row) *Record {
	r := NewRecord("items")
	r.SetFormula(f)
	for _, row := range rows {
		r.AddResult(f, row)
	}
	r.AddColumn(f, rows)
	return r
}

func TestResultIsStaleWithoutItsInputs(t *testing.T) {
	r := loadRecord(recordOf(total, item("ink", 3, 10, 30)), recordOf(total, item("ink", 2, 12, 24)))
	for _, c := range []struct {
		row             Row
		isResult, stale bool
	}{
		{item("ink", 3, 10, 30), true, false},
		{item("ink", 2, 12, 24), true, false},
		{item("ink", 3, 12, 30), true, true},
		{item("ink", 3, 10, 99), false, true},
		{item("pen", 3, 10, 30), false, true},
	} {
		isResult, stale := r.IsResult(c.row, "total"), r.FindStale([]Row{c.row}, "total").Count == 1
		if isResult != c.isResult || stale != c.stale {
			t.Errorf("%x: result %t and stale %t, want %t and %t", c.row.Values, isResult, stale, c.isResult, c.stale)
		}
	}
}

func TestOtherRowsAndFormulasMakeResultsStale(t *testing.T) {
	share, rows := total, []Row{item("ink", 3, 10, 75), item("pen", 1, 10, 25)}
	share.Ranges = []string{"qty"}
	for name, c := range map[string]struct {
		record *Record
		rows   []Row
		stale  uint64
	}{
		"as saved":     {loadRecord(recordOf(share, rows...)), rows, 0},
		"row is gone":  {loadRecord(recordOf(share, rows...)), rows[:1], 1},
		"two formulas": {loadRecord(recordOf(share, rows...), recordOf(total, rows...)), rows, 2},
	} {
		if got := c.record.FindStale(c.rows, "total").Count; got != c.stale {
			t.Errorf("%s: %d are stale, want %d", name, got, c.stale)
		}
	}
}

func TestCompactKeepsPresentFacts(t *testing.T) {
	var saves []*Record
	for n := range int64(2 * spareRows) {
		saves = append(saves, recordOf(total, item("ink", n, 1, n)))
	}
	r, now := loadRecord(saves...), item("ink", 7, 1, 7)
	r.Compact([]Row{now})
	if !r.IsCurrent(now, "total") || len(r.newFacts) != 1 || len(r.deleted) != len(saves) {
		t.Errorf("current: %t, with %d facts and %d deleted rows", r.IsCurrent(now, "total"), len(r.newFacts), len(r.deleted))
	}
}

// Blocks of edition 3 depend on the hashes in a fact, so these must never change.
func TestFactsAreAsSpecified(t *testing.T) {
	for text, want := range map[string]uint32{
		`30`:                    0xbbc66075,
		`1.50`:                  0xe3f45f9c,
		`0.1234567890123456789`: 0xff81dd7f,
		`true`:                  0x40ce9aa7,
		`"ink"`:                 0x1d52fd6d,
		`null`:                  0xffb37a98,
	} {
		enc, err := value.ParseJSON([]byte(text))
		must.Do(t, err)
		f := typedFact(Row{Tuple: key.Append(nil, key.Text("ink"), key.Uint(7)), Values: map[string][]byte{"total": enc}}, "total")
		if f.cell != 0xa54ee013c3c04472 || f.value != want {
			t.Errorf("%s: cell %x and value %x, want value %x", text, f.cell, f.value, want)
		}
	}
}
