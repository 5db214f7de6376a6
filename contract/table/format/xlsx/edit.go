package xlsx

import (
	"bytes"
	"io"
	"slices"
	"strings"

	"aergo/contract/table/format"
	"aergo/contract/value"
	"aergo/repo/state/key"
)

// Edit returns a workbook with some rows of a table changed: what formulas calculate, other sheets and all looks stay.
// New rows come below the others. rows is what Read has made of file with the options, sorted.
func Edit(file []byte, rows *format.Table, changes []format.Change, opt format.Options) ([]byte, error) {
	p, err := patchOf(file, rows, opt)
	if err != nil {
		return nil, err
	}
	columns := rows.Columns()
	for i := range changes {
		c := &changes[i]
		row, there := rows.Find(c.Tuple)
		if there && c.Removed {
			p.gone[rows.Line(row)] = true
			continue
		}
		cells := map[int][]byte{}
		for _, f := range c.Fields {
			at := slices.IndexFunc(columns, func(k format.Column) bool { return !k.Key && k.Name == f.Name })
			if at < 0 {
				return nil, format.Because(format.ErrHeader, "no column is called %q", f.Name)
			}
			if err := check(c.Tuple, f.Name, f.After); err != nil {
				return nil, err
			}
			cells[columns[at].Position+1] = f.After
		}
		if there && !c.Added {
			p.cells[rows.Line(row)] = cells
			continue
		}
		comps, err := key.Decode(c.Tuple)
		if err != nil {
			return nil, err
		}
		for i, comp := range comps {
			if columns[i].Position < 0 { // the file does not show this key
				continue
			}
			if cells[columns[i].Position+1], err = format.ValueOf(nil, comp); err != nil {
				return nil, err
			}
		}
		p.added = append(p.added, cells)
	}
	var out bytes.Buffer
	err = p.write(&out)
	return out.Bytes(), err
}

// Reshape returns a workbook whose table has other columns. Else it is as Edit.
func Reshape(file []byte, rows *format.Table, s format.Shape, opt format.Options) ([]byte, error) {
	p, err := patchOf(file, rows, opt)
	if err != nil {
		return nil, err
	}
	next := 0
	for _, c := range rows.Columns() {
		next = max(next, c.Position+1)
		switch {
		case s.Names[c.Name] != "":
			p.set(p.first, c.Position+1, value.AppendText(nil, s.Names[c.Name]))
			if err := p.renameColumn(c.Name, s.Names[c.Name]); err != nil {
				return nil, err
			}
		case slices.Contains(s.Drop, c.Name):
			for row := p.first; row <= p.last; row++ {
				p.set(row, c.Position+1, nil)
			}
		}
	}
	for i, name := range s.Add {
		p.set(p.first, next+i+1, value.AppendText(nil, name))
	}
	var out bytes.Buffer
	err = p.write(&out)
	return out.Bytes(), err
}

// patchOf finds the table on its sheet.
func patchOf(file []byte, rows *format.Table, opt format.Options) (*patch, error) {
	b, err := openBook(io.NewSectionReader(bytes.NewReader(file), 0, int64(len(file))))
	if err != nil {
		return nil, err
	}
	chosen, err := b.choose(opt)
	if err != nil {
		return nil, err
	}
	probe, err := format.NewSheet(opt)
	if err != nil {
		return nil, err
	}
	p := newPatch(b, chosen)
	err = b.rows(chosen, func(n int, cells []format.SheetCell) (bool, error) {
		if p.first == 0 && (n == opt.HeaderRow || opt.HeaderRow == 0 && probe.HasKey(cells)) {
			p.first, p.last = n, n
		}
		p.end = n
		return true, nil
	})
	for i := range rows.Len() {
		p.last = max(p.last, rows.Line(i))
	}
	return p, err
}

// renameColumn has the spreadsheet's own tables call a column as the cell above it does: else they count as damaged.
func (p *patch) renameColumn(old, name string) error {
	for _, part := range p.book.besides(p.sheet) {
		if !strings.Contains(part, "/tables/") {
			continue
		}
		text, err := p.book.part(p.changed, part)
		if err != nil {
			return err
		}
		p.changed[part] = replaceAll(text, `<(?:\w+:)?tableColumn [^>]*name="([^"]*)"`, func(now string) string {
			if now == string(escape(old)) {
				return string(escape(name))
			}
			return now
		})
	}
	return nil
}

// editor writes a table into a workbook that is there. On a sheet that has the table already it changes the cells
// that differ, row by row as the keys say.
type editor struct {
	*patch
	out     io.Writer
	columns []format.Column
	values  *format.Values
	places  []int             // of the columns on the sheet, from 1
	old     map[string]oldRow // by key
	err     error
}

// oldRow is a row that the sheet has.
type oldRow struct {
	number int
	cells  []format.SheetCell
}

// newEditor opens a workbook. A sheet that is not there is made.
func newEditor(out io.Writer, before *io.SectionReader, name string, columns []format.Column, values *format.Values) (format.RowWriter, error) {
	b, err := openBook(before)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(b.sheets, func(s sheet) bool { return strings.EqualFold(s.name, name) })
	if at < 0 {
		return newSheetWriter(out, b, name, columns, values)
	}
	e := &editor{patch: newPatch(b, b.sheets[at]), out: out, columns: columns, values: values, old: map[string]oldRow{}}
	if err := e.read(format.Options{Key: format.KeyNames(columns)}); err != nil {
		return nil, err
	}
	if e.places == nil {
		return nil, format.Because(format.ErrSheet, "sheet %q has no row with the names of the key's columns", name)
	}
	return e, nil
}

// read finds the table on the sheet.
func (e *editor) read(opt format.Options) error {
	probe, err := format.NewSheet(opt)
	if err != nil {
		return err
	}
	var keys []int
	return e.book.rows(e.sheet, func(n int, cells []format.SheetCell) (bool, error) {
		e.end = n
		if e.places == nil {
			if probe.HasKey(cells) {
				e.first, e.last = n, n
				keys = e.header(cells)
			}
			return true, nil
		}
		var parts []string
		for _, at := range keys {
			parts = append(parts, at0(cells, at).Text)
		}
		id := strings.Join(parts, "\x00")
		if strings.Trim(id, "\x00") == "" || format.IsTotal(parts[0]) {
			return true, nil
		}
		if _, twice := e.old[id]; twice {
			return false, &format.Error{Line: n, Err: format.Because(format.ErrDuplicate, "key %s stands on the sheet twice", parts)}
		}
		e.old[id], e.last = oldRow{n, cells}, n
		return true, nil
	})
}

// header finds the columns on the sheet, and gives new ones a place behind them.
func (e *editor) header(cells []format.SheetCell) (keys []int) {
	next := len(cells) + 1
	for _, c := range e.columns {
		place := 1 + slices.IndexFunc(cells, func(cell format.SheetCell) bool { return strings.TrimSpace(cell.Text) == c.Name })
		if place == 0 {
			place = next
			next++
			e.set(e.first, place, value.AppendText(nil, c.Name))
		}
		e.places = append(e.places, place)
		if c.Key {
			keys = append(keys, place)
		}
	}
	return keys
}

// at0 returns the cell of a column, from 1.
func at0(cells []format.SheetCell, column int) format.SheetCell {
	if column > len(cells) {
		return format.SheetCell{IsEmpty: true}
	}
	return cells[column-1]
}

// WriteRow implements format.RowWriter.
func (e *editor) WriteRow(tuple, row []byte) error {
	if e.err == nil {
		e.err = e.compare(tuple, row)
	}
	return e.err
}

func (e *editor) compare(tuple, row []byte) error {
	values, err := e.values.Of(tuple, row)
	if err != nil {
		return err
	}
	comps, err := key.Decode(tuple)
	if err != nil {
		return err
	}
	parts := make([]string, len(comps))
	for i, c := range comps {
		parts[i] = c.String()
	}
	id := strings.Join(parts, "\x00")
	old, found := e.old[id]
	delete(e.old, id)
	cells := map[int][]byte{}
	for i, enc := range values {
		if err := check(tuple, e.columns[i].Name, enc); err != nil {
			return err
		}
		switch {
		case !found:
			cells[e.places[i]] = bytes.Clone(enc)
		case !sameCell(at0(old.cells, e.places[i]), enc):
			e.set(old.number, e.places[i], bytes.Clone(enc))
		}
	}
	if !found {
		e.added = append(e.added, cells)
	}
	return nil
}

// sameCell says whether a cell of the sheet holds a value.
func sameCell(c format.SheetCell, enc []byte) bool {
	plain := value.AppendPlain(nil, enc)
	if kind := value.KindOf(enc); kind == value.KindAbsent || kind == value.KindNull || len(plain) == 0 {
		return c.Text == ""
	}
	if c.Text == string(plain) {
		return !c.IsEmpty
	}
	number, err := value.ParsePlain(nil, value.TypeDecimal, []byte(c.Text))
	return err == nil && !c.IsText && value.Equal(number, enc)
}

// Close implements format.RowWriter.
func (e *editor) Close() error {
	if e.err == nil && e.out != nil {
		for _, old := range e.old {
			e.gone[old.number] = true
		}
		e.err = e.write(e.out)
		e.out = nil
	}
	return e.err
}
