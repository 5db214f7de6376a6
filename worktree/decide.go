package worktree

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/format/formats"
	"aergo/format/workbook"
	"aergo/internal/hint"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
)

// writeInput is all that decides how a file gets its table's changes.
type writeInput struct {
	state     fileState
	edits     *edits        // the copy, the file, and how they differ
	base      importer.File // the copy, with the table's present columns
	changes   change.List   // the table's changes since the copy
	withheld  change.List   // earlier changes that the file lacks, because they are disputed
	past      *pastVersion  // the file as it was saved at the present commit, if known
	order     workbook.Order
	spellings [][]byte // see readSpellings
	discards  bool     // as in Cause
}

type pastVersion struct {
	data    []byte
	reading ReadSettings
}

// writeDecision is the new content of a file and of its copy. The copy has the table's rows, and the file
// differs from it by the user's edits alone.
type writeDecision struct {
	file, copied []byte
	reading      ReadSettings
	state        fileState // with the new disputes and past copies
	merged       change.MergeResult
	wrote        change.List // the changes of the file
	withheld     change.List
	kept         change.List // the table's deletions of rows that the file keeps
	notes        []string

	isRowPatch bool          // the new copy is the old one with some rows changed
	excerpt    importer.File // of the new copy, if only an excerpt was patched
}

func (in *writeInput) isUpToDate() bool {
	e := in.edits
	return len(in.changes)+len(e.unseen)+len(e.dropped) == 0 && bytes.Equal(in.base.Data, e.Copy.Data)
}

// decide merges the table's changes into the file. It uses neither the disk nor the repository.
func (in *writeInput) decide() (d writeDecision, err error) {
	e := in.edits
	if e.readErr != nil {
		return d, e.readErr
	}
	d = writeDecision{state: in.state, reading: in.base.Reading, kept: e.KeptRows(in.changes)}
	d.merged, d.withheld = in.mergeForWrite(&d.state)
	d.wrote = e.unseen.Then(d.merged.ForFile)
	d.state.recordPast()
	if d.copied, d.notes, err = editRows(in.base, in.changes, in.order); err != nil {
		return d, err
	}
	if d.copied, d.excerpt, err = expand(e.Copy, d.copied); err != nil {
		return d, err
	}
	if e.File.Rows != nil {
		return in.patchEdited(d)
	}

	d.isRowPatch = bytes.Equal(in.base.Data, e.Copy.Data)
	if in.past != nil {
		if !bytes.Equal(in.past.data, d.copied) {
			d.isRowPatch, d.excerpt = false, importer.File{}
		}
		d.copied, d.reading = in.past.data, in.past.reading
	}
	d.file = d.copied
	return d, nil
}

// patchEdited completes d for a file that the user has saved since the copy.
func (in *writeInput) patchEdited(d writeDecision) (writeDecision, error) {
	e := in.edits
	file, err := in.state.withTableColumns(e.Table, e.File, e)
	if err != nil {
		return d, err
	}
	d.wrote, d.isRowPatch = file.Within(d.wrote), bytes.Equal(file.Data, e.Copy.Data)
	if d.file, d.notes, err = editRows(file, d.wrote, in.order); err != nil {
		return d, err
	}
	if in.spellings != nil {
		d.file = respell(file, d.file, append([][]byte{e.File.Data}, in.spellings...))
		d.copied = respell(in.base, d.copied, append([][]byte{e.Copy.Data}, in.spellings...))
	}
	d.file, _, err = expand(e.File, d.file)
	return d, err
}

// editRows returns the file with some rows changed, and notes for the user. Except for CSV, it reads the
// result back to check that no other rows have changed.
func editRows(c importer.File, all change.List, order workbook.Order) (data []byte, notes []string, err error) {
	all = c.AsWritten(all)
	data, notes, err = c.Edit(all, order)
	if err != nil || len(all) == 0 || c.Reading.IsText() {
		return data, notes, err
	}
	now, err := c.Reread(data)
	if err != nil {
		return nil, nil, err
	}
	done, err := importer.Between(c, now)
	// If the file has no key column, a row in which most cells have changed is read as one removed row and
	// one added row.
	if err == nil && len(done) > len(all) && (!c.HidesKey() || len(done) > 2*len(all)) {
		err = hint.With(fmt.Errorf("%w: its rows cannot be updated individually", ErrPath),
			"save the data as CSV, and track that file instead: aergo add FILE --table TABLE")
	}
	return data, notes, err
}

// withTableColumns returns a version of the file in which columns are renamed, added and dropped to match the
// table's current columns. Columns that the user has left out stay out, and columns that the user has renamed
// keep their names.
func (w *fileState) withTableColumns(t *importer.Table, c importer.File, e *edits) (importer.File, error) {
	schema := t.Schema
	shape, has := format.Shape{Names: map[string]string{}, Drop: droppedIn(c)}, c.Names.Reversed()
	for i, name := range schema.Key {
		has[name] = c.Rows.Columns()[i].Name
	}
	now := importer.View{Columns: change.NamesIn(schema)}
	for _, column := range schema.Columns {
		switch old := has[column.Name]; {
		case old == "" && (w.Columns[column.Field()] == "" || e.misses(column.Name)):
			shape.Add = append(shape.Add, column.Name)
		case slices.Contains(e.Renamed, importer.ColumnRename{From: column.Name, To: old}):
			now.Columns[column.Field()] = old
		case old != "" && old != column.Name:
			shape.Names[old] = column.Name
		}
	}
	if w.keepsMembers && formats.IsJSON(c.Format) {
		shape.Add = nil
	}
	if shape.IsNone() {
		return c.WithRoomFor(schema, e.Lacking), nil
	}

	data, err := formats.Reshape(c.Reading.Format, c.Data, c.Rows, shape, c.Options)
	if err != nil {
		return c, err
	}
	now.Reading = c.Reading.Renamed(shape.Names)
	if c, err = now.ReadOwn(t, data); err != nil {
		return c, err
	}
	return c.WithRoomFor(schema, e.Lacking), nil
}
