package record

import (
	"fmt"
	"maps"

	"aergo/format/form"
	"aergo/format/frame"
	"aergo/format/workbook"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/worktree/contents"
)

// Form is the recorded state of a file's form.
type Form struct {
	// Shared names the version of the form, as stored in the repository, from which this clone's stored copy
	// of the file derives. It is empty if there is no such version: the file existed before it was tracked,
	// or before repositories stored forms.
	Shared string `json:"shared,omitempty"`
	// Replaced is a digest of the form that aergo has overwritten in the file. It is kept until the user
	// saves the file with the new form. For a workbook, the field Earlier lists the overwritten forms
	// instead, oldest first (see package book).
	Replaced string        `json:"replaced,omitempty"`
	Earlier  []EarlierForm `json:"earlier,omitempty"`
	Book
}

// OutdatedForm is a value of Form.Shared that matches the hash of no form stored in the repository. The
// next write of the file therefore applies the form that is currently stored.
const OutdatedForm = "outdated"

// Book is the recorded state of one version of a workbook's form, which is everything in the workbook
// except the values of its tables.
type Book struct {
	// Details holds the changes to cells, formats, sheets and charts that the repository shares with all
	// clones. It lists only the changes that this version of the workbook includes.
	Details form.Details `json:"details,omitempty"`
	// Outline records the sheets, rows and columns that were added, removed, renamed or moved. It is nil as
	// long as all of them have their original addresses.
	Outline workbook.Outline `json:"outline,omitempty"`
	// Tables lists the workbook's tables other than its main table, according to the form shared in the
	// repository.
	Tables []string `json:"tables,omitempty"`
}

// EarlierForm is a version of a workbook's form (its content other than table values) that aergo has
// overwritten since the user last saved the workbook.
type EarlierForm struct {
	Book
	Shared   string `json:"shared"`   // as in Form
	Snapshot string `json:"snapshot"` // the name of a stored content with a workbook.Snapshot in JSON
	// Version is the version identifier that was stored in the workbook before the form was replaced, and
	// Next is the identifier stored afterwards.
	Version string `json:"version,omitempty"`
	Next    string `json:"next"`
}

// Layout is the recorded state of a file's layout: the order of its rows, how its values are written,
// and the text around its rows (its frame).
//
// The repository holds one layout that all clones share. Adding a file stores the file's differences from
// that layout, and aergo writes the file in that layout. The bytes of a file without edits therefore follow
// from the repository alone, and are the same in all clones.
type Layout struct {
	importer.Adoption
	// Shared and SharedFrame are the digests of the layout and the frame (the content around the rows), as
	// the repository stores them for all clones. The stored version of the file named by Copy is known to
	// have this layout and frame.
	Shared      string `json:"shared,omitempty"`
	SharedFrame string `json:"shared_frame,omitempty"`
	Copy        string `json:"copy,omitempty"`
	// SharedSpelling is the digest of the same layout without its row order, or empty if it is unknown.
	SharedSpelling string `json:"shared_spelling,omitempty"`
	// Earlier holds, by field, hashes of the values that aergo has replaced in the file's frame since the
	// user last saved the file. The frame is the text around the rows (see package frame).
	Earlier map[string][]string `json:"earlier,omitempty"`

	// Proven names the last copy that was found to follow from its table and layout; see worktree/rebuilt.go.
	Proven string `json:"proven,omitempty"`
}

// HasLayout reports whether the stored version of the working file is known to have the layout l.
func (w *File) HasLayout(l *importer.Layout) bool {
	return w.Layout.Copy == w.Copy && w.Layout.Shared == l.Digest()
}

// HasOtherDecimals reports whether the file's numbers may have other trailing zeros than the table and the
// layout l give them.
func (s *Layout) HasOtherDecimals(l *importer.Layout) bool {
	return s.Spelling && (s.Copy == "" || s.Shared != l.Digest() && s.SharedSpelling != l.SpellingDigest())
}

// maxEarlierValues is how many replaced values of one field are remembered.
const maxEarlierValues = 8

// RecordFrame remembers the hashes of the values that aergo has overwritten in the content around a file's
// rows, such as its title or footer (see [frame.Frame]).
func (s *Layout) RecordFrame(before, after frame.Frame) {
	earlier := map[string][]string{}
	maps.Copy(earlier, s.Earlier)
	for _, field := range frame.Changed(before, after) {
		kept := earlier[field][:min(len(earlier[field]), maxEarlierValues-1)]
		earlier[field] = append([]string{contents.Name(before[field])}, kept...)
	}
	s.Earlier = earlier
}

// Saved records how a file's copy relates to its saved versions.
type Saved struct {
	// Digest stands for the versions that the repository had when the file's copy was Copy.
	Digest string `json:"digest,omitempty"`
	Copy   string `json:"copy,omitempty"`
	From   string `json:"from,omitempty"`  // the id of the version from which the copy was made
	Clock  uint64 `json:"clock,omitempty"` // the highest of these versions
	// Replaced names the list of what patches have replaced in a large text file; see replaced.go.
	Replaced string `json:"replaced,omitempty"`
	// IsDue is set if no version has the copy's bytes, as after a crash. The file then counts as changed.
	IsDue bool `json:"due,omitempty"`
	// IsMerged is set if the copy was merged from the bytes of several commits; see draft/merged.go.
	IsMerged bool `json:"merged,omitempty"`
}

// Includes reports whether the copy descends from a version, so that adding the file replaces that.
func (s Saved) Includes(v filetext.Version) bool { return v.Clock <= s.Clock || v.ID() == s.From }

// SavedOf returns the Saved of a copy that follows from the given versions.
func SavedOf(versions []filetext.Version, copyName, from string) Saved {
	if len(versions) == 0 {
		return Saved{}
	}
	var ids []byte
	for _, v := range versions {
		ids = fmt.Appendln(ids, v.ID(), v.IsEmpty())
	}
	return Saved{Digest: contents.Name(ids), Copy: copyName, From: from, Clock: versions[0].Clock}
}

// Merge records the check of a merged workbook against the saved version of each side (see
// [workbook.Merge]). Every clone checks for itself, until somebody adds the workbook again. The version that
// they save then lists the conflicts that they have not resolved.
type Merge struct {
	Versions string           `json:"versions,omitempty"` // as Saved.Digest
	Copy     string           `json:"copy,omitempty"`     // the copy that has been checked
	Formulas workbook.Changes `json:"formulas,omitempty"` // the formulas in conflict, as that copy has them
	Parts    []string         `json:"parts,omitempty"`    // the other things in conflict; see filetext.Choice
	Commit   string           `json:"commit,omitempty"`   // a commit that has the sides' versions
	Files    []string         `json:"files,omitempty"`    // these versions, as written beside the workbook
	People   []string         `json:"people,omitempty"`   // who has saved them
}
