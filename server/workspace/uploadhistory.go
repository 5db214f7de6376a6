package workspace

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"aergo/format"
	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/importer/change"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/server/gateway/cells"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/table/normalize"
	"aergo/table/rowname"
	"aergo/table/value"
	"aergo/worktree/tracking"
	"aergo/worktree/upload"
)

// maxListed limits the changed rows, the conflicts, and the values that are put back, in a preview.
const maxListed = 200

// clashJSON is a cell or a row that an upload changes after somebody else has.
type clashJSON struct {
	Table   string    `json:"table,omitempty"`
	Key     string    `json:"key,omitempty"`
	Row     string    `json:"row,omitempty"`    // its name
	Column  string    `json:"column,omitempty"` // empty for a whole row
	InFile  string    `json:"in_file"`
	InTable string    `json:"in_table"`
	By      string    `json:"by,omitempty"` // who changed the table, if that is known
	Time    time.Time `json:"time,omitzero"`
}

// conflictJSON is a upload.Conflict.
type conflictJSON struct {
	ID   string        `json:"id"`
	Side tracking.Side `json:"side,omitempty"`
	clashJSON
	Deleted string       `json:"deleted,omitempty"` // the side that lacks the row: "file" or "table"
	FreeKey string       `json:"free_key,omitempty"`
	Form    string       `json:"form,omitempty"`
	Scope   upload.Scope `json:"scope,omitempty"`
}

// describeHistory adds to a preview its conflicts, and the changes that take back what somebody has done.
func (j *uploadJob) describeHistory(done upload.Result) error {
	pasts := map[string]*tablePast{}
	for _, t := range done.Tables {
		if t.Made {
			continue
		}
		past := j.newTablePast(t.Table, done)
		if err := past.read(j); err != nil {
			return err
		}
		pasts[t.Table] = past
		j.describeReturns(past)
	}
	if past := pasts[j.plan.Table]; past != nil && past.formats.Schema != nil && j.plan.IsForeign {
		j.out.IsKeyless = hiddenkey.Is(past.formats.Schema.Key)
		names := lists.Map(past.formats.Schema.Columns, func(c table.Column) string { return c.Name })
		j.out.Matchable = slices.DeleteFunc(names, func(name string) bool { return name == hiddenkey.Column })
	}

	for _, c := range done.Conflicts {
		if c.Side == "" {
			j.out.Unsettled++
		}
		if len(j.out.Conflicts) < maxListed {
			j.out.Conflicts = append(j.out.Conflicts, j.describeConflict(c, pasts[c.Table]))
		}
	}
	return nil
}

func (j *uploadJob) describeConflict(c upload.Conflict, past *tablePast) conflictJSON {
	out := conflictJSON{ID: c.ID, Side: c.Side, Form: c.Form, Scope: c.Scope, Deleted: c.Cell.Deleted, FreeKey: c.FreeKey}
	if past == nil {
		return out
	}
	if row, err := j.visit.Repository().Get(j.visit.Context(), c.Table, c.Name.Key, j.out.Head.String()); err == nil { // in the file's formats
		c.Name = past.formats.RowName(row.Key, slices.DeleteFunc(row.Fields, func(f value.Field) bool { return f.Name == c.Cell.Field }))
	}
	out.clashJSON = past.describe(c.Tuple, c.Name, format.FieldChange{Name: c.Cell.Field, Before: c.InTable, After: c.InFile})
	if c.Cell.Field == "" {
		out.InFile, out.InTable = c.Cell.File, c.Cell.Table
	}
	if last := past.newest[cellID{string(c.Tuple), c.Cell.Field}]; last != nil {
		out.By, out.Time = j.visit.PersonName(last.Author.Name), last.Time
	}
	return out
}

func (j *uploadJob) describeReturns(past *tablePast) {
	for _, c := range past.changes {
		fields := c.Fields
		if c.Added {
			fields = []format.FieldChange{{}}
		}
		for _, f := range fields {
			by := past.undone[cellID{string(c.Tuple), f.Name}]
			if by == nil {
				continue
			}
			j.out.Returned++
			if len(j.out.Returns) == maxListed {
				continue
			}
			out := past.describe(c.Tuple, nameChangedRow(j.visit, j.out.Head, past.table, c), f)
			out.By, out.Time = j.visit.PersonName(by.Author.Name), by.Time
			if names := past.authors[cellID{string(c.Tuple), f.Name}]; names != nil {
				out.By = j.visit.PersonName(strings.Join(names, ", "))
			}
			if c.Added {
				out.InFile, out.InTable = "there", "deleted"
			}
			j.out.Returns = append(j.out.Returns, out)
		}
	}
}

// cellID identifies a cell by its encoded key and its column, or a row if the column is empty.
type cellID struct{ tuple, column string }

// tablePast finds out who made the changes of a table that an upload meets.
type tablePast struct {
	table   string
	formats *display.Table
	changes change.List
	rows    map[string]*format.Change // the changes, by key
	added   map[object.Hash]string    // in a table with hidden keys: the keys of the added rows, by their contents

	newest  map[cellID]*query.FieldBlame // has an entry for each conflict: the last change there
	undone  map[cellID]*query.FieldBlame // the last change that replaced the file's value, or deleted its row
	authors map[cellID][]string          // of that change of a cell, and of the later ones

	deletion query.RowChange // the last cell of the deleted row that is being read
	deleted  []format.FieldChange
}

func (j *uploadJob) newTablePast(table string, done upload.Result) *tablePast {
	past := &tablePast{
		table: table, formats: formatsAt(j.visit, j.out.Head, table), changes: done.Previews[table].Changes,
		added: map[object.Hash]string{}, newest: map[cellID]*query.FieldBlame{}, undone: map[cellID]*query.FieldBlame{},
		authors: map[cellID][]string{},
	}
	past.rows = past.changes.ByKey()
	for _, c := range done.Conflicts {
		if c.Table == table {
			past.newest[cellID{string(c.Tuple), c.Cell.Field}] = nil
		}
	}
	if schema := past.formats.Schema; schema != nil && hiddenkey.Is(schema.Key) {
		for _, c := range past.changes {
			if c.Added {
				past.added[sumCells(c.Fields)] = string(c.Tuple)
			}
		}
	}
	return past
}

// sumCells returns a hash of the new values of a row.
func sumCells(fields []format.FieldChange) object.Hash {
	var lines [][]byte
	for _, f := range fields {
		if text := cellText(f.After); f.After != nil && text != "" {
			lines = append(lines, []byte(f.Name+"\x00"+text))
		}
	}
	slices.SortFunc(lines, bytes.Compare)
	return object.Sum(bytes.Join(lines, []byte{0}))
}

// maxPastCells limits the changes of cells that a preview reads from a table's history, newest first.
const maxPastCells = 500_000

func (p *tablePast) read(j *uploadJob) error {
	if len(p.changes)+len(p.newest) == 0 {
		return nil
	}
	count := 0
	req := query.ChangesRequest{Table: p.table, Rev: j.out.Head.String()}
	err := query.Changes(j.visit.Context(), j.visit.Repository().Inside(), req, func(c query.RowChange) error {
		count++
		if count > maxPastCells {
			return errEnough
		}
		p.observe(c)
		return nil
	})
	p.endDeletion()
	if plumbing.IsLacking(err) {
		return nil
	}
	return plumbing.Ignore(err, errEnough)
}

// observe notes an earlier change of a cell.
func (p *tablePast) observe(c query.RowChange) {
	tuple := string(rowkey.Append(nil, c.Key...))
	cell, row := cellID{tuple, c.Field}, cellID{tuple: tuple}
	for _, id := range []cellID{cell, row} {
		if last, isWanted := p.newest[id]; isWanted && last == nil {
			p.newest[id] = &c.FieldBlame
		}
	}

	if c.Kind == query.Removed && len(p.added) > 0 {
		if c.Commit != p.deletion.Commit || tuple != string(rowkey.Append(nil, p.deletion.Key...)) {
			p.endDeletion()
		}
		p.deletion, p.deleted = c, append(p.deleted, format.FieldChange{Name: c.Field, After: bytes.Clone(c.Before)})
	}

	planned := p.rows[tuple]
	if planned == nil || planned.Removed {
		return
	}
	if planned.Added && c.Kind == query.Removed {
		p.undone[row] = cmp.Or(p.undone[row], &c.FieldBlame)
	}
	f := change.FieldIn(planned, c.Field)
	if f == nil || planned.Added || c.Kind != query.Changed || p.undone[cell] != nil {
		return
	}
	if !slices.Contains(p.authors[cell], c.Author.Name) {
		p.authors[cell] = append(p.authors[cell], c.Author.Name)
	}
	if normalize.SamePlain(c.Before, f.After) || cellText(c.Before)+cellText(f.After) == "" {
		p.undone[cell] = &c.FieldBlame
	}
}

// endDeletion notes whether the file adds the deleted row again, under a new hidden key.
func (p *tablePast) endDeletion() {
	if tuple, ok := p.added[sumCells(p.deleted)]; ok && len(p.deleted) > 0 {
		p.undone[cellID{tuple: tuple}] = cmp.Or(p.undone[cellID{tuple: tuple}], new(p.deletion.FieldBlame))
	}
	p.deleted = nil
}

// describe returns a change of a cell in the formats of the table's file.
func (p *tablePast) describe(tuple []byte, name rowname.Name, f format.FieldChange) clashJSON {
	texts := p.formats.Column(f.Name).Format(tuple).Contrast(f.After, f.Before)
	out := clashJSON{
		Table: p.table, Key: name.Key, Row: cells.Line(name.WithKey()), Column: f.Name,
		InFile: cells.Line(texts[0]), InTable: cells.Line(texts[1]),
	}
	if name.HidesKey {
		out.Row = cells.Line(name.Title)
	}
	return out
}
