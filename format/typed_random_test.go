package format

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/table"
	"aergo/table/value"
)

// randomCells returns random cells, mostly from one family (such as integers or dates), with a few from other
// families.
func randomCells(r *rand.Rand) []string {
	families := [][]string{
		{"7", "-12", "1500", "0", "+3", "7.00"}, {"7.50", "1,234.50", "(20.00)", "-0.0", "2.4E+03", "1e-313", "3.125"},
		{"8,70", "1.234,50 €", "7,50-", "7,-", "- €", "1.234"}, {"$5", "$(1,200.00)", "$ -", "€7"}, {"15%", "7.5%", "-100%", "+2%"},
		{"true", "FALSE", "WAHR"}, {"2024-01-13", "13.01.2024", "01.02.24", "45304", "2024-01-13 00:00"},
		{"01/02/2024", "1/13/24", "13/01/1950", "2/3/2024 8:30 PM"}, {"8:30", "23:59:59.5"}, {"2024-01-13T08:30:00Z", "2024-01-13 08:30 +0100"},
		{"", " ", "n/a", "#N/A", "#NAME?", "x", "007", "1,2,3", "1e+300", "+4930123456"},
	}
	own := families[r.IntN(len(families))]
	cells := make([]string, 1+r.IntN(6))
	for i := range cells {
		from := own
		if r.IntN(5) == 0 {
			from = families[r.IntN(len(families))]
		}
		cells[i] = from[r.IntN(len(from))]
	}
	return cells
}

// If a random column can be read at all, it holds only values of its type and exceptions, and its previous
// type is at most widened. Writing it in its dialect and reading the file again gives the same values.
func TestRandomColumnsComeBack(t *testing.T) {
	r := random.New(t)
	types := []value.Type{
		value.TypeInteger, value.TypeDecimal, value.TypeBool, value.TypeDate, value.TypeTime, value.TypeTimestamp, value.TypeTimestampZ,
	}
	for range 1000 {
		cells, had := randomCells(r), types[r.IntN(len(types))]
		opt := typed([]Options{{}, {}, found(had), stated(had)}[r.IntN(4)])
		var f Format = CSV{}
		in := fileOf(strings.Join(cells, "|"))
		if r.IntN(4) == 0 {
			f, in = JSON{}, ""
			for i, cell := range cells {
				text, _ := json.Marshal(cell)
				if value.IsDecimal([]byte(cell)) || value.IsBool([]byte(cell)) {
					text = []byte(cell)
				}
				in += fmt.Sprintf("{\"id\":%d,\"v\":%s}\n", i, text)
			}
		}
		tab, err := f.Read(strings.NewReader(in), opt)
		if at := new(Error); errors.As(err, &at) && at.Line > 0 {
			continue
		}
		must.Do(t, err)

		typ := tab.Columns()[1].Type
		if opt.Found != nil && (!typ.HasExceptions() || had.Join(typ) != typ) {
			t.Fatalf("%q turns %v into %v", in, had, typ)
		}
		var values [][]byte
		must.Do(t, tab.Each(func(_ int, _, row []byte) error {
			enc, _ := table.Lookup(row, "v")
			if f == (CSV{}) && !typ.Fits(enc) && (opt.Types != nil || !typ.IsException(enc)) {
				t.Fatalf("%q: %s in a column of type %v", in, value.AppendJSON(nil, enc), typ)
			}
			values = append(values, append([]byte(nil), enc...))
			return nil
		}))
		if f != (CSV{}) || typ == value.TypeText {
			continue
		}

		dialect := tab.Dialect()
		out := writeCSV(t, tab, CSVOptions{Dialect: dialect})
		opt = typed(found(typ))
		opt.Layouts = dialect.Layouts()
		if dialect.Notations["v"].Decimal != "" {
			opt.Decimal = ','
		}
		again, err := ReadCSV(strings.NewReader(out), opt)
		if errors.Is(err, ErrDecimal) { // among integers, $1,200.00 becomes an ambiguous 1,200
			continue
		} else if err != nil {
			t.Fatalf("%q is written as %q: %v", in, out, err)
		}
		must.Do(t, again.Each(func(i int, _, row []byte) error {
			if enc, _ := table.Lookup(row, "v"); !value.Equal(enc, values[i]) {
				t.Fatalf("%q as %v is written as %q, and %s has become %s", in, typ, out, value.AppendJSON(nil, values[i]), value.AppendJSON(nil, enc))
			}
			return nil
		}))
	}
}
