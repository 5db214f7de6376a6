package xlsx

import (
	"bytes"
	"testing"

	"aergo/format"
	"aergo/format/workbook"
	"aergo/internal/test/must"
	"aergo/table/value"
)

func TestNoResultOutsideTheTablesOutlivesItsInput(t *testing.T) {
	const chart = "xl/charts/chart1.xml"
	b, err := openBytes(sample{rows: "id|n|twice\n1|71|=B2*2>142\n2|6|=B3*2>12", other: "=sales!B2>71|=A1>71|=sales!B3>6"}.file(t))
	must.Do(t, err)
	b.Put(chart, []byte(`<chart><numRef><f>sales!B2</f><numCache>71</numCache></numRef><numRef><f>[1]a!B2</f><numCache>8</numCache></numRef></chart>`))
	before, err := b.Bytes()
	must.Do(t, err)
	f, opt := workbook.Format{Kind: Kind{}}, byID()
	rows, err := f.Read(bytes.NewReader(before), opt)
	must.Do(t, err)
	must.Do(t, rows.Sort())
	var changes []format.Change
	must.Do(t, rows.Each(func(_ int, tuple, _ []byte) error {
		fields := []format.FieldChange{{Name: "n", After: value.AppendUint(nil, 5)}}
		changes = append(changes, format.Change{Tuple: bytes.Clone(tuple), Fields: fields})
		return nil
	}))

	f.TableSheets = []string{"sales"}
	after, _, err := f.Edit(before, rows, changes[:1], opt)
	must.Do(t, err)
	expect(t, after, 1, "=sales!B2>|=A1>|=sales!B3>6")
	expectIn(t, after, "xl/worksheets/a.xml", "was n 142")
	expectIn(t, after, chart, "!71", ">8<")

	f.TableSheets = []string{"sales", "sums"}
	after, _, err = f.Edit(before, rows, changes[:1], opt)
	must.Do(t, err)
	expect(t, after, 1, "=sales!B2~71|=A1~71|=sales!B3>6")
	after, err = f.DropCopies(after, workbook.Source{Rows: rows, Options: opt})
	must.Do(t, err)
	expect(t, after, 1, "=sales!B2>|=A1>|=sales!B3>")
	expectIn(t, after, "xl/worksheets/a.xml", "was n 142", "<v>12</v>")
}
