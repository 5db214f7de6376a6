package importer

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/importer/change"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/normalize"
	"aergo/table/rowname"
	"aergo/table/value"
)

// ErrMatch says that the lines of a list and the rows of a table do not match one to one.
var ErrMatch = problem.New("files.match", "cannot match the list with the table")

// Match says how the lines of a list find their rows, in place of the table's key.
type Match struct {
	// Columns must have the same values in a line and its row, apart from case and surrounding spaces.
	Columns []string
	// OnlyUpdates leaves out the lines that match no row, instead of adding them.
	OnlyUpdates bool
	// UpdatesAll lets a line update several rows.
	UpdatesAll bool
}

// RunMatched is like Run, for a list whose lines are matched with the rows by other columns than the key. It
// changes neither these columns nor the key of a row.
func RunMatched(ctx context.Context, api API, data []byte, req Request, by Match) (out Result, err error) {
	m := &matcher{Match: by, lines: map[string]*listLine{}}
	if m.table, err = Open(ctx, api, req.Table, ""); err != nil {
		return out, err
	}
	if err := m.readList(data, req); err != nil {
		return out, err
	}
	err = api.Rows(ctx, req.Table, "", query.ExpandRows(ctx, api, func(r query.Row) error { return m.matchRow(r, req.DeleteMissing) }))
	if err != nil {
		return out, err
	}
	if err := cmp.Or(m.addUnmatched(), req.Erased.check(&Edits{Table: m.table, File: m.file}, m.changes)); err != nil {
		return out, err
	}

	out.NewColumns = m.file.UnknownTo(m.table.Schema)
	isKnown := func(c format.Column) bool { return !slices.Contains(out.NewColumns, c.Name) }
	fresh := slices.DeleteFunc(slices.Clone(m.file.Rows.Columns()), isKnown)
	transactions := m.table.schemaTransaction(m.table.extendSchema(fresh, nil).schema)
	for i := range m.changes {
		spec, err := m.table.importedSpecOf(&m.changes[i])
		if err != nil {
			return out, err
		}
		transactions = append(transactions, []table.Spec{spec})
	}
	out.Added, out.Changed, out.Removed = m.changes.Count()
	out.Rows, out.Notes = uint64(m.file.Rows.Len()), append(m.file.Rows.Notes(), m.notes()...)
	if req.DryRun {
		out.Changes = m.changes[:min(len(m.changes), req.changeLimit())]
		return out, api.CheckApply(ctx, transactions)
	}
	out.PendingSummary, err = api.Apply(ctx, "import", transactions)
	return out, err
}

// matcher finds the changes that a list makes to a table.
type matcher struct {
	Match
	table   *Table
	file    File
	columns []string             // those of the file, by their names in the table
	order   []*listLine          // as in the file
	lines   map[string]*listLine // by matchText
	tuples  [][]byte             // the table's keys, ascending
	changes change.List

	blank, unmatched, totals, otherKeys int64 // lines that are left out, in whole or in part
}

// listLine is a line of a list.
type listLine struct {
	cells    map[string][]byte // by their names in the table; nil if blank
	row      *rowname.Name     // the last row that has matched
	isTotals bool              // it is no new row
}

func (m *matcher) readList(data []byte, req Request) (err error) {
	keyless := m.table.withoutKey()
	v := View{Columns: change.NamesIn(keyless.Schema)}
	if m.file, err = v.Read(keyless, ReadSettings{Format: req.Format, Order: req.Dates, once: &req}, data); err != nil {
		return err
	}
	inFile := m.file.Names.Reversed()
	for _, name := range m.Columns {
		if _, ok := m.table.Schema.Column(name); !ok || inFile[name] == "" {
			return hint.With(fmt.Errorf("%w: column %q must be in both the file and the table", edit.ErrColumns, name),
				"choose another column, or give it the same heading in the file")
		}
	}
	m.columns = slices.Sorted(maps.Keys(inFile))

	totals := m.file.Rows.TotalsLine()
	return m.file.Rows.Each(func(i int, _, row []byte) error {
		line := &listLine{cells: map[string][]byte{}, isTotals: totals > 0 && m.file.Rows.Line(i) >= totals && req.LastRow == 0}
		for name, as := range inFile {
			line.cells[name] = bytes.Clone(cellIn(row, as))
		}
		return m.addLine(line)
	})
}

func (m *matcher) addLine(line *listLine) error {
	text := m.matchText(line.cells)
	if text == "" {
		m.blank++
		return nil
	}
	other := m.lines[text]
	if other == nil {
		m.lines[text], m.order = line, append(m.order, line)
		return nil
	}
	for _, name := range m.columns {
		if !slices.Contains(m.Columns, name) && !normalize.SamePlain(other.cells[name], line.cells[name]) {
			return hint.With(fmt.Errorf("%w: two lines have %s, and differ in %s", edit.ErrColumns, m.describe(line), name),
				"match by a further column, or remove one of the lines")
		}
	}
	return nil
}

// matchText returns a text that is equal for the cells of a line and a row that match. It is "" if all
// compared cells are blank, since these match nothing.
func (m *matcher) matchText(cells map[string][]byte) string {
	parts := make([]string, len(m.Columns))
	for i, name := range m.Columns {
		if cells[name] == nil {
			continue
		}
		parts[i] = strings.ToLower(strings.TrimSpace(change.PlainText(cells[name])))
		if value.IsNumber(cells[name]) && strings.Contains(parts[i], ".") && !strings.Contains(parts[i], "e") {
			parts[i] = strings.TrimSuffix(strings.TrimRight(parts[i], "0"), ".")
		}
	}
	if strings.Join(parts, "") == "" {
		return ""
	}
	return fmt.Sprintf("%q", parts)
}

func (m *matcher) describe(line *listLine) string {
	parts := lists.Map(m.Columns, func(name string) string { return fmt.Sprintf("%s %.60q", name, change.PlainText(line.cells[name])) })
	return strings.Join(parts, " and ")
}

// matchRow adds the change of one of the table's rows.
func (m *matcher) matchRow(r query.Row, deletes bool) (err error) {
	if r.Key, err = key.Decode(r.Tuple); err != nil {
		return err
	}
	c := format.Change{Tuple: bytes.Clone(r.Tuple)}
	m.tuples = append(m.tuples, c.Tuple)
	cells, err := m.cellsOf(r)
	if err != nil {
		return err
	}
	line := m.lines[m.matchText(cells)]
	if line == nil {
		if deletes {
			for _, f := range table.FieldList(r.Data) {
				c.Fields = append(c.Fields, format.FieldChange{Name: f.Name, Before: bytes.Clone(f.Enc)})
			}
			c.Removed = true
			m.changes = append(m.changes, c)
		}
		return nil
	}

	name := rowname.Of(m.table.Schema, r.Key, table.FieldList(r.Data))
	if line.row != nil && !m.UpdatesAll {
		return fmt.Errorf("%w: the line with %s matches the rows %s and %s", ErrMatch, m.describe(line), line.row, name)
	}
	line.row = &name
	for _, column := range m.columns {
		before, after := cells[column], line.cells[column]
		isSame := normalize.SamePlain(before, after) || isLostIn(m.file.Format, value.TypeAny, before, after)
		if isSame || slices.Contains(m.Columns, column) || after == nil && format.IsUnnamed(column) {
			continue
		}
		if slices.Contains(m.table.Schema.Key, column) {
			m.otherKeys++
			continue
		}
		c.Fields = append(c.Fields, format.FieldChange{Name: column, Before: bytes.Clone(before), After: after})
	}
	if change.HasEffect(&c) {
		m.changes = append(m.changes, c)
	}
	return nil
}

// cellsOf returns the cells of a row, with those of its key.
func (m *matcher) cellsOf(r query.Row) (cells map[string][]byte, err error) {
	cells = map[string][]byte{}
	for _, name := range m.columns {
		cells[name] = cellIn(r.Data, name)
	}
	for i, part := range r.Key[:min(len(r.Key), len(m.table.Schema.Key))] {
		if cells[m.table.Schema.Key[i]], err = format.ValueOf(nil, part); err != nil {
			return nil, err
		}
	}
	return cells, nil
}

// addUnmatched adds a row for each line that has matched none, unless it lacks a key.
func (m *matcher) addUnmatched() error {
	last := ""
	if len(m.tuples) > 0 {
		last = change.KeyText(m.tuples[len(m.tuples)-1])
	}
	nextKey, isAdded := hiddenkey.KeysAfter(last), map[string]bool{}
	for _, line := range m.order {
		if line.row != nil {
			continue
		}
		if line.isTotals {
			m.totals++
			continue
		}
		c := format.Change{Added: true, Tuple: m.keyOf(line, nextKey)}
		if m.OnlyUpdates || c.Tuple == nil {
			m.unmatched++
			continue
		}
		if _, isTaken := slices.BinarySearchFunc(m.tuples, c.Tuple, bytes.Compare); isTaken || isAdded[string(c.Tuple)] {
			return hint.With(
				fmt.Errorf("%w: the line with %s is new, but another row has its key %s", edit.ErrColumns, m.describe(line), change.KeyText(c.Tuple)),
				"correct the line, or only update rows")
		}
		isAdded[string(c.Tuple)] = true
		for _, name := range m.columns {
			if line.cells[name] != nil && !slices.Contains(m.table.Schema.Key, name) {
				c.Fields = append(c.Fields, format.FieldChange{Name: name, After: line.cells[name]})
			}
		}
		m.changes = append(m.changes, c)
	}
	return nil
}

// keyOf returns the encoded key of a line's new row, or nil if the line has none.
func (m *matcher) keyOf(line *listLine, nextKey func() string) (tuple []byte) {
	if hiddenkey.Is(m.table.Schema.Key) {
		return key.Append(nil, key.Text(nextKey()))
	}
	for _, name := range m.table.Schema.Key {
		if line.cells[name] == nil {
			return nil
		}
		column, _ := m.table.Schema.Column(name)
		part, ok := format.KeyOf(column.Type, line.cells[name])
		if !ok {
			return nil
		}
		tuple = key.Append(tuple, part)
	}
	return tuple
}

func (m *matcher) notes() (notes []string) {
	if m.blank > 0 {
		notes = append(notes, fmt.Sprintf("left out %s without %s", words.Count(m.blank, "line", ""), strings.Join(m.Columns, " or ")))
	}
	if m.unmatched > 0 {
		why := ""
		if !m.OnlyUpdates {
			why = ", since a new row needs " + strings.Join(m.table.Schema.Key, " and ")
		}
		notes = append(notes, fmt.Sprintf("left out %s without a matching row%s", words.Count(m.unmatched, "line", ""), why))
	}
	if m.totals > 0 {
		notes = append(notes, fmt.Sprintf("left out %s with totals", words.Count(m.totals, "line", "")))
	}
	if m.otherKeys > 0 {
		notes = append(notes, fmt.Sprintf("ignored %s in which the file differs from the table", words.Count(m.otherKeys, "key", "")))
	}
	return notes
}
