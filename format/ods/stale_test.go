package ods

import (
	"bytes"
	"testing"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/test/must"
	"aergo/table/value"
)

func TestNoResultOutsideTheTablesOutlivesItsInput(t *testing.T) {
	const chart = "Object 1/" + contentPart
	b, err := openBytes(file(t, "", sheetXML("sales", "id|n|twice\n1|71|=[.B2]*2>142\n2|6|=[.B3]*2>12\n=[.B2]>71", "")+
		sheetXML("sums", "=[$sales.B2]>71|=[.A1]>71|=[$sales.B3]>6", ""), ""))
	must.Do(t, err)
	b.Put(chart, []byte(`<chart><series values-cell-range-address="sales.B2"/><table>71</table></chart>`))
	before, err := b.Bytes()
	must.Do(t, err)
	rows, opt := readSorted(t, before, 3)
	var changes []format.Change
	must.Do(t, rows.Each(func(_ int, tuple, _ []byte) error {
		fields := []format.FieldChange{{Name: "n", After: value.AppendUint(nil, 5)}}
		changes = append(changes, format.Change{Tuple: bytes.Clone(tuple), Fields: fields})
		return nil
	}))

	f := workbook.Format{Kind: Kind{}, TableSheets: []string{"sales"}}
	after, _, err := f.Edit(before, rows, changes[:1], opt)
	must.Do(t, err)
	expect(t, after, 0, "id|n|twice\n1|5|=[.B2]*2~142\n2|6|=[.B3]*2>12\n=[.B2]~")
	expect(t, after, 1, "=[$sales.B2]~|=[.A1]~|=[$sales.B3]>6")
	b, err = openBytes(after)
	must.Do(t, err)
	if bytes.Contains(b.Part(chart), []byte("71")) {
		t.Errorf("the chart has the old value: %s", b.Part(chart))
	}

	f.TableSheets = []string{"sales", "sums"}
	after, _, err = f.Edit(before, rows, changes[:1], opt)
	must.Do(t, err)
	expect(t, after, 1, "=[$sales.B2]~71|=[.A1]~71|=[$sales.B3]>6")
	after, err = f.DropCopies(after, workbook.Source{Rows: rows, Options: opt})
	must.Do(t, err)
	expect(t, after, 0, "id|n|twice\n1|5|=[.B2]*2~142\n2|6|=[.B3]*2>12\n=[.B2]~")
	expect(t, after, 1, "=[$sales.B2]~|=[.A1]~|=[$sales.B3]~")
}
