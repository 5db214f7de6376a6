package edit

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"aergo/format"
	"aergo/format/locale"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// dateColumn is a column whose values are being converted to dates.
type dateColumn struct {
	seen    locale.Dates
	example []byte // a cell that is not in ISO 8601
	parser  locale.DateParser
}

// inferDateLayouts determines how the dates are written in each column that becomes a date column. It fails
// with format.ErrDateOrder if neither the cells nor the request show whether the day or the month comes
// first.
func (ch *schemaChanger) inferDateLayouts() error {
	stated, ok := locale.ParseOrder(ch.req.DateOrder)
	if !ok {
		return fmt.Errorf("%w: %.20q is neither dmy nor mdy", format.ErrDateOrder, ch.req.DateOrder)
	}
	ch.dates = map[string]*dateColumn{}
	for _, name := range ch.retyped {
		if c, _ := ch.next.Column(name); c.Type.IsDate() {
			ch.dates[name] = &dateColumn{}
		}
	}
	if len(ch.dates) == 0 {
		return nil
	}

	var cell []byte
	err := ch.eachRow(func(tuple, row []byte) error {
		for field, enc := range ch.cells(tuple, row) {
			c, _ := ch.next.For(string(field))
			if d := ch.dates[c.Name]; d != nil && c.Field() == string(field) && !c.Dropped {
				cell = value.AppendPlain(cell[:0], enc)
				if (d.seen.Observe(0, cell) || d.seen.ObserveNumber(0, cell)) && d.example == nil && !c.Type.Fits(enc) {
					d.example = slices.Clone(cell)
				}
			}
		}
		return nil
	})
	for _, name := range slices.Sorted(maps.Keys(ch.dates)) {
		if err == nil {
			err = ch.chooseDateLayout(name, stated)
		}
	}
	return err
}

// chooseDateLayout decides how a column's cells are parsed, and adds an example to the result.
func (ch *schemaChanger) chooseDateLayout(name string, order locale.Order) error {
	d := ch.dates[name]
	only := &d.seen.Only
	if order == locale.NoOrder {
		var agreed bool
		order, agreed = d.seen.Order()
		if !agreed {
			why := fmt.Sprintf("in %q, either the day or the month could come first", only[locale.NoOrder].First.Text)
			if day, month := only[locale.DayFirst], only[locale.MonthFirst]; day.N > 0 {
				why = fmt.Sprintf("%q has the day first, but %q has the month first", day.First.Text, month.First.Text)
			}
			return fmt.Errorf("table %s, column %s: %w: %s", ch.req.Table, name, format.ErrDateOrder, why)
		}
	}
	c, _ := ch.next.Column(name)
	d.parser = d.seen.Parser(c.Type, order)

	if only[locale.NoOrder].N > 0 { // prefer an ambiguous date, which would reveal a wrong order
		d.example = []byte(only[locale.NoOrder].First.Text)
	}
	if iso, ok := d.parser.AppendISO(nil, d.example); ok {
		ch.out.Read = append(ch.out.Read, fmt.Sprintf("column %s: converted %q to %s", name, d.example, iso))
	}
	return nil
}

// cells iterates over the fields of a row, followed by the key components that become dates.
func (ch *schemaChanger) cells(tuple, row []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(field, enc []byte) bool) {
		for field, enc := range table.Fields(row) {
			if !yield(field, enc) {
				return
			}
		}
		for i, name := range ch.next.Key {
			if ch.dates[name] == nil {
				continue
			}
			comps, err := rowkey.Decode(tuple)
			if err == nil && i < len(comps) && !yield([]byte(ch.fieldOf(name)), value.AppendText(nil, comps[i].String())) {
				return
			}
		}
	}
}

// dateKey converts a key component to ISO 8601 if its column becomes a date column, and otherwise returns it
// unchanged.
func (ch *schemaChanger) dateKey(name string, c rowkey.Component) rowkey.Component {
	if d := ch.dates[name]; d != nil {
		if iso, ok := d.parser.AppendISO(nil, []byte(c.String())); ok {
			return rowkey.Text(string(iso))
		}
	}
	return c
}
