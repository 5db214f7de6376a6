package gateway

import (
	"encoding/hex"
	"errors"
	"slices"
	"strconv"

	"aergo/format"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/columnpage"
	"aergo/server/gateway/htmlform"
	"aergo/table"
	"aergo/table/keytext"
)

// changes returns at most so many rows that differ between two blocks, after skipping some, and whether there
// are more.
func (v *visit) changes(from, to, tableName string, skip, most int) (tables []cells.TableDiff, more bool, err error) {
	var list []repo.Difference
	err = v.repo.Diff(v.ctx, from, to, tableName, skipItems(skip, func(d repo.Difference, _ string) error {
		if more = len(list) == most; more {
			return errFull
		}
		list = append(list, d)
		return nil
	}))
	if err != nil && !errors.Is(err, errFull) {
		return nil, false, err
	}
	return cells.Diffs(list, v.g.opts.limits.diffColumns), more, nil
}

type diffView struct {
	From, To       string // as asked
	FromID, ToID   object.Hash
	Table          string
	Counts         []shape.DiffStat
	Changes        []cells.TableDiff
	Next, Previous string
	First          int
}

func (v *visit) diffPage() (answer, error) {
	m := diffView{From: v.query["from"], To: v.query["to"], Table: v.query["table"]}
	skip, err := v.resumeCounted("from", "to")
	if err != nil {
		return answer{}, err
	}
	from, to, err := v.diffEndpoints()
	if err != nil {
		return answer{}, err
	}
	if m.FromID, err = object.ParseHash(from); err != nil {
		return answer{}, err
	}
	if m.ToID, err = object.ParseHash(to); err != nil {
		return answer{}, err
	}
	var more bool
	if m.Changes, more, err = v.changes(from, to, m.Table, skip, v.g.opts.limits.changes); err != nil {
		return answer{}, err
	}
	if more {
		m.Next = cursor{[]string{from, to}, strconv.Itoa(skip + v.g.opts.limits.changes)}.String()
	}
	if skip == 0 {
		if m.Counts, err = v.diffCounts(from, to, m.Table); err != nil {
			return answer{}, err
		}
	}
	m.First = skip + 1
	return v.render(answer{}, "diff", pageFrame{Title: "Changes", Main: m})
}

type tableView struct {
	Table   string
	At      string // as asked
	Block   object.Hash
	Count   uint64
	From    string
	Columns []columnItem
	Rows    []rowItem
	Next    string
	Cursor  string           // of this page
	Skip    string           // columns, as asked
	Part    *columnpage.Part // nil if all columns are shown
}

type columnItem struct {
	Name string
	Type string
	Key  bool
}

type rowItem struct {
	Key   string // as people type it
	Cells []cells.Cell
}

func (v *visit) tablePage() (answer, error) {
	name := v.query["table"]
	m := tableView{Table: name, At: v.query["at"], From: v.query["from"], Cursor: v.query["cursor"], Skip: v.query["columns"]}
	place, err := v.resume("at")
	if err != nil {
		return answer{}, err
	}
	id, at, err := v.resolveAt("at")
	if err != nil {
		return answer{}, err
	}
	m.Block = id
	if m.Count, err = v.rowCount(name, at); err != nil {
		return answer{}, err
	}
	schema, err := v.schemaOf(name, at)
	if err != nil {
		return answer{}, err
	}
	from, err := v.startOf(name, at, place)
	if err != nil {
		return answer{}, err
	}
	last, err := v.readRows(&m, name, at, from, schema)
	if err != nil {
		return answer{}, err
	}
	if last != nil {
		m.Next = cursor{[]string{at}, hex.EncodeToString(last)}.String()
	}
	return v.render(answer{}, "table", pageFrame{Title: name, At: m.At, Page: "overview", Main: m})
}

func (v *visit) rowCount(name, at string) (uint64, error) {
	tables, err := v.repo.Tables(v.ctx, at)
	for _, t := range tables {
		if t.Name == name {
			return t.Rows, err
		}
	}
	return 0, err
}

// readRows fills a page of a table in, and returns the last key if the table goes on.
func (v *visit) readRows(m *tableView, name, at string, from []byte, schema *table.Schema) (last []byte, err error) {
	type read struct{ tuple, data []byte }
	var rows []read
	var scan format.ColumnScan
	full := false
	err = v.repo.RowsFrom(v.ctx, name, at, from, func(row repo.Row) error {
		if full = len(rows) == v.g.opts.limits.rows; full {
			return errFull
		}
		rows = append(rows, read{slices.Clone(row.Tuple), slices.Clone(row.Data)})
		return scan.Observe(row.Tuple, row.Data)
	})
	if err != nil && !errors.Is(err, errFull) {
		return nil, err
	}
	columns := scan.Columns(schema.Key)
	if len(schema.Columns) > 0 && len(schema.Key) > 0 {
		columns = format.SchemaColumns(schema)
	}
	columns, m.Part = columnpage.PartOf(columns, m.Skip, v.g.opts.limits.columns)
	place := map[string]int{}
	keys := 0
	for i, c := range columns {
		m.Columns = append(m.Columns, columnItem{c.Name, c.Type.String(), c.Key})
		if c.Key {
			keys++
		} else {
			place[c.Name] = i
		}
	}
	for _, row := range rows {
		comps, err := rowkey.Decode(row.tuple)
		if err != nil {
			return nil, err
		}
		item := rowItem{Key: keytext.Format(comps), Cells: make([]cells.Cell, len(columns))}
		for i, c := range comps[:min(len(comps), keys)] {
			item.Cells[i] = cells.Cell{Text: cells.Line(c.String()), Kind: c.Type().String()}
		}
		for _, f := range table.FieldList(row.data) {
			if i, ok := place[f.Name]; ok {
				item.Cells[i] = cells.Of(f.Enc)
			}
		}
		m.Rows = append(m.Rows, item)
	}
	if full {
		last = rows[len(rows)-1].tuple
	}
	return last, nil
}

type rowView struct {
	Table, Key, At string
	Block          object.Hash
	Fields         []blameItem
	Branch         string           // that a form changes; empty for none
	Inputs         []htmlform.Field // its fields
	Form           string           // names this showing of a form with counters
}

type blameItem struct {
	repo.FieldBlame
	Cell cells.Cell
}

func (v *visit) rowPage() (answer, error) {
	name, key := v.query["table"], v.query["key"]
	id, at, err := v.resolveAt("at")
	if err != nil {
		return answer{}, err
	}
	row, err := v.repo.Get(v.ctx, name, key, at)
	if err != nil {
		return answer{}, err
	}
	blamed, err := v.repo.Blame(v.ctx, name, key, at)
	if isMissingFromClone(err) {
		blamed, err = nil, nil
		for _, f := range row.Fields {
			blamed = append(blamed, repo.FieldBlame{Field: f.Name, Value: f.Enc})
		}
	}
	if err != nil {
		return answer{}, err
	}
	m := rowView{Table: name, Key: keytext.Format(row.Key), At: v.query["at"], Block: id}
	for _, b := range blamed {
		m.Fields = append(m.Fields, blameItem{b, cells.Full(b.Value)})
	}
	if b, known := v.branchOrHome(m.At); known && v.mayEdit() {
		m.Branch = string(b.Name)
		for _, f := range row.Fields {
			if in, ok := htmlform.Input(f.Name, f.Enc); ok {
				m.Inputs = append(m.Inputs, in)
			}
		}
	}
	if schema, err := v.schemaOf(name, at); err == nil { // which a partial clone may lack
		place := htmlform.ColumnOrder(schema)
		slices.SortStableFunc(m.Fields, func(a, b blameItem) int { return place[a.Field] - place[b.Field] })
		if m.Branch != "" {
			m.Inputs = htmlform.RowFields(m.Inputs, schema, row.Fields)
		}
	}
	if slices.ContainsFunc(m.Inputs, func(f htmlform.Field) bool { return f.Counts }) {
		m.Form = htmlform.NewID()
	}
	return v.render(answer{transient: m.Form != ""}, "row",
		pageFrame{Title: name + "/" + cells.Line(m.Key), At: m.At, Page: "overview", Main: m})
}
