package worktree

import (
	"bytes"

	"aergo/format/workbook"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/worktree/draft"
	"aergo/worktree/record"
)

// writeInput is all that decides how a file gets its table's changes.
type writeInput struct {
	state     record.File
	edits     *edits        // the copy, the file, and how they differ
	base      importer.File // the copy, with the table's present columns
	changes   change.List   // the table's changes since the copy
	withheld  change.List   // earlier changes that the file lacks, because they are disputed
	past      *pastVersion  // the file as it was saved at the present commit, if known
	order     workbook.Order
	spellings [][]byte // see ReadSpellings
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
	state        record.File // with the new disputes and past copies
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
	d.state.RecordPast()
	if d.copied, d.notes, err = filetext.EditRows(in.base, in.changes, in.order); err != nil {
		return d, err
	}
	if d.copied, d.excerpt, err = expand(e.Copy, d.copied, in.changes); err != nil {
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
	own := filetext.OwnColumns{Renamed: e.Renamed, Lacking: e.Lacking, Misses: e.misses, KeepsMembers: in.state.KeepsMembers}
	file, err := filetext.WithTableColumns(in.state.Columns, e.Table, e.File, own)
	if err != nil {
		return d, err
	}
	file.TableSheets = in.base.TableSheets
	d.wrote, d.isRowPatch = file.Within(d.wrote), bytes.Equal(file.Data, e.Copy.Data)
	if d.file, d.notes, err = filetext.EditRows(file, d.wrote, in.order); err != nil {
		return d, err
	}
	if in.spellings != nil {
		d.file = draft.Respell(file, d.file, append([][]byte{e.File.Data}, in.spellings...))
		d.copied = draft.Respell(in.base, d.copied, append([][]byte{e.Copy.Data}, in.spellings...))
	}
	d.file, _, err = expand(e.File, d.file, in.changes)
	return d, err
}
