package draft

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"aergo/format/datamerge"
	"aergo/format/docversion"
	"aergo/format/form"
	"aergo/format/formats"
	"aergo/format/linemerge"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/worktree/filename"
	"aergo/worktree/record"
)

// Draft is a workbook that is about to be written, with the new [record.File] of each of its tables.
type Draft struct {
	filetext.Draft
	Tables           []Table // the Parts with their states
	isMerged         bool    // see buildMerged
	OverridesAliases bool    // see filetext.OverridesAlias
}

// Table is one table of a [Draft], a workbook that is about to be written.
type Table struct {
	*filetext.Part
	Name  string
	State *record.File
}

// NewTable returns a table whose part is read by the view of its state.
func NewTable(name string, state *record.File, shown *importer.Table, file importer.File) Table {
	return Table{&filetext.Part{View: &state.View, Shown: shown, File: file}, name, state}
}

// Add adds a table to the draft.
func (d *Draft) Add(t Table) { d.Tables, d.Parts = append(d.Tables, t), append(d.Parts, t.Part) }

// DescribeOthers returns the messages to print when a workbook is first written, including one for each table
// besides its main one.
func (d *Draft) DescribeOthers() []string {
	notes := d.Notes
	for _, table := range d.Tables[1:] {
		notes = append(notes, fmt.Sprintf("its sheet %q holds table %s", table.State.Reading.Sheet, table.State.Table))
	}
	return notes
}

// Share updates the file states of d's tables to record that the workbook being written consists of
// FormDigest plus the separately stored changes in details. FormDigest is the version of the workbook that is
// stored in the repository.
func (d *Draft) Share(sharedForm string, details form.Details) {
	state := record.Book{Details: details, Outline: d.Outline}
	for i, table := range d.Tables {
		table.State.Past = nil // past copies have the old form
		if i > 0 {
			state.Tables = append(state.Tables, table.State.Table)
		}
	}
	slices.Sort(state.Tables)
	d.Tables[0].State.Form.Shared, d.Tables[0].State.Form.Book = sharedForm, state
}

// WithoutRemains returns the draft's file without the marks of conflicts, which each clone makes for itself,
// and without the texts that patching has replaced in a workbook. original is the file before patching.
func (d *Draft) WithoutRemains(original []byte) (data []byte, err error) {
	name, data := d.Tables[0].Name, d.Data()
	if !filename.IsWorkbook(name) {
		return data, nil
	}
	for i := 0; i < len(d.Tables) && formats.MayHaveMarks(filename.Format(name), data); i++ {
		if data, err = d.Tables[i].File.WithMarks(nil); err != nil {
			return nil, err
		}
		if err := d.Reread(data); err != nil {
			return nil, err
		}
	}
	if bytes.Equal(data, original) {
		return data, nil
	}
	kind, _ := formats.Workbook(filename.Format(name)) // it is a workbook
	return kind.DropCopies(data)
}

// StampIfCounting gives a workbook a new version stamp if aergo has written into a table with counters. Only
// the stamp tells a colleague's sale from an equal one in a window that still has the earlier file.
func (d *Draft) StampIfCounting() error {
	counts := func(part Table) bool {
		return len(part.State.Since) > 0 && len(change.CountersOf(part.Shown.Schema).Columns) > 0
	}
	if !filename.IsWorkbook(d.Tables[0].Name) || !slices.ContainsFunc(d.Tables, counts) {
		return nil
	}
	data, err := docversion.Renew(d.Data())
	d.Tables[0].File.Data = data
	return err
}

// WithEdits returns the draft with the edits that lead from copied to file, or nil unless that has exactly
// the rows of file.
func (d *Draft) WithEdits(copied, file []byte) []byte {
	main := d.Tables[0]
	versions := linemerge.Versions{Base: copied, Ours: file, Theirs: d.Data()}
	merged, _, err := datamerge.MergeLinesFirst("file."+filename.Format(main.Name), versions, datamerge.Options{})
	if err != nil || merged.Conflicts() > 0 {
		return nil
	}
	var both [2]importer.File
	for i, data := range [][]byte{file, merged.Ours()} {
		if both[i], err = main.State.ReadOwn(main.Shown, data); err != nil {
			return nil
		}
	}
	if differ, err := importer.Between(both[0], both[1]); err != nil || len(differ) > 0 || !maps.Equal(both[0].Names, both[1].Names) {
		return nil
	}
	// An editor may still save the earlier form over this one.
	if d := form.Compare(both[0].File, both[1].File, both[0].Names, both[1].Names); d.Changed {
		main.State.Form.Replaced = d.Before
	}
	main.State.Layout.RecordFrame(both[0].Frame(), both[1].Frame())
	return both[1].Data
}
