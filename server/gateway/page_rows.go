package gateway

import (
	"cmp"
	"errors"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/plumbing"
	"aergo/ops/recalc"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/htmlform"
	"aergo/table/keytext"
	"aergo/table/value"
)

type rowView struct {
	Table, Key, At string
	Title          cells.RowTitle
	IsOld          bool // the row is shown at a tag or a commit
	Block          object.Hash
	IsDeleted      bool
	Fields         []blameItem
	Edits          []editItem
	Skip, Next     int              // how many newer edits this page leaves out, and the next; Next is 0 on the last
	Branch         string           // the branch that the edit form changes; empty if there is no form
	Inputs         []htmlform.Field // the fields of the edit form
}

type blameItem struct {
	repo.FieldBlame
	Cell cells.Cell
}

type editItem struct {
	display.RowEdit
	Cells []cells.FieldDiff
}

// rowEdits is the number of commits that a row's page lists.
const rowEdits = 100

// readRow fills in a row's fields and history. A deleted row has only a history.
func (v *Visit) readRow(m *rowView) (row repo.Row, err error) {
	at := m.Block.String()
	row, getErr := v.repo.Get(v.ctx, m.Table, m.Key, at)
	m.IsDeleted = errors.Is(getErr, repo.ErrNoRow)
	if getErr != nil && !m.IsDeleted {
		return row, getErr
	}
	revision := v.Formats(at)
	formats, err := revision.Table(v.ctx, m.Table)
	if err != nil {
		return row, err
	}
	edits, hasOlder, err := revision.RowHistory(v.ctx, m.Table, m.Key, "", m.Skip+rowEdits)
	if err != nil && !plumbing.IsLacking(err) {
		return row, err
	}
	if hasOlder {
		m.Next = len(edits)
	}

	tuple := rowkey.Append(nil, row.Key...)
	for _, e := range edits[min(m.Skip, len(edits)):] {
		item := editItem{RowEdit: e}
		for _, f := range e.Fields {
			item.Cells = append(item.Cells, cells.FieldDiffOf(formats.Column(f.Name).Format(tuple), f))
		}
		m.Edits = append(m.Edits, item)
	}
	switch {
	case m.IsDeleted && len(edits) == 0:
		return row, getErr
	case m.IsDeleted:
		last := lists.Map(edits[0].Fields, func(f repo.FieldDifference) value.Field { return value.Field{Name: f.Name, Enc: f.Old} })
		m.Title = cells.TitleOf(formats, []rowkey.Component{rowkey.Text(m.Key)}, last)
		m.Title.Key = m.Key
		return row, nil
	}

	m.Key = keytext.Format(row.Key)
	m.Title = cells.TitleOf(formats, row.Key, row.Fields)
	return row, v.readFields(m, row, formats)
}

func (v *Visit) readFields(m *rowView, row repo.Row, formats *display.Table) error {
	blamed, err := v.repo.Blame(v.ctx, m.Table, m.Key, m.Block.String())
	if plumbing.IsLacking(err) {
		blamed = lists.Map(row.Fields, func(f value.Field) repo.FieldBlame { return repo.FieldBlame{Field: f.Name, Value: f.Enc} })
		err = nil
	}
	results, tuple := v.results(m.Table, m.Block.String()), rowkey.Append(nil, row.Key...)
	for i := 0; results != nil && i < len(formats.Schema.Columns); i++ { // a new row has no stored results
		name := formats.Schema.Columns[i].Name
		isListed := slices.ContainsFunc(blamed, func(b repo.FieldBlame) bool { return b.Field == name })
		if !isListed && results.Result(tuple, name).State == recalc.Computed {
			blamed = append(blamed, repo.FieldBlame{Field: name})
		}
	}
	for _, b := range blamed {
		format, cell := formats.Column(b.Field).Format(tuple), cells.Full(b.Value)
		if format != (display.Format{}) {
			cell = cells.InFormat(format, b.Value)
		}
		m.Fields = append(m.Fields, blameItem{b, cell.Current(format, results.Result(tuple, b.Field))})
	}
	return err
}

func (v *Visit) rowPage() (Answer, error) {
	name := v.query["table"]
	id, at, err := v.resolveAt("at")
	if err != nil {
		return Answer{}, err
	}
	m := rowView{Table: name, Key: v.query["key"], At: v.query["at"], Block: id}
	if m.Skip, err = v.numberParam("skip", 0, 1<<30); err != nil {
		return Answer{}, err
	}
	row, err := v.readRow(&m)
	if err != nil {
		return Answer{}, err
	}
	b, isBranch := v.Branch(m.At)
	m.IsOld = !isBranch
	if isBranch && v.MayEdit() && !m.IsDeleted {
		m.Branch = string(b.Name)
		for _, f := range row.Fields {
			if in, ok := htmlform.Input(f.Name, f.Enc); ok {
				m.Inputs = append(m.Inputs, in)
			}
		}
	}
	if schema, err := v.schemaOf(name, at); err == nil { // a partial clone may lack the schema
		place := htmlform.ColumnOrder(schema)
		slices.SortStableFunc(m.Fields, func(a, b blameItem) int { return place[a.Field] - place[b.Field] })
		if m.Branch != "" {
			m.Inputs = htmlform.RowFields(m.Inputs, schema, row.Fields)
		}
	}
	m.Inputs = slices.DeleteFunc(m.Inputs, func(in htmlform.Field) bool {
		return slices.ContainsFunc(m.Fields, func(f blameItem) bool { return f.Field == in.Name && f.Cell.Formula != "" })
	})
	return v.render(Answer{transient: len(m.Inputs) > 0}, "row",
		pageFrame{Title: name + " / " + cmp.Or(m.Title.Name, cells.Line(m.Key)), At: m.At, Page: "overview", Main: m})
}
