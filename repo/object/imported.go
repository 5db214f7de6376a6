package object

import "math"

// ExtensionImported holds the [Imported] of a batch or of a merge order. It is not critical, and no verdict
// depends on it.
const ExtensionImported = 8

// maxImportedText bounds each text of an Imported.
const maxImportedText = 256

// Imported says which commit of another version control system a batch or a merge repeats. Only the signer
// vouches for it.
type Imported struct {
	Commit string // its ID there
	Branch string // the branch for which it was imported; empty if it was reached only by a merge or a tag
	Author string
	// AuthoredMillis is when the author made the change, and CommittedMillis when it entered its branch.
	AuthoredMillis, CommittedMillis uint64
	// IsSelection is set if the import has taken only the files that were named.
	IsSelection bool
}

// AddTo returns a copy of extensions with i, or the extensions themselves if i is zero. The data is
//
//	[commit, branch, author, authored, committed, selection]
func (i Imported) AddTo(extensions []Extension) []Extension {
	if i == (Imported{}) {
		return extensions
	}
	data := AppendArray(nil, 6)
	for _, text := range [...]string{i.Commit, i.Branch, i.Author} {
		data = AppendText(data, text)
	}
	data = AppendBool(AppendUint(AppendUint(data, i.AuthoredMillis), i.CommittedMillis), i.IsSelection)

	return WithExtension(extensions, Extension{ID: ExtensionImported, Data: data})
}

// ImportedIn returns the Imported among extensions. It is zero if there is none, or one of another form.
func ImportedIn(extensions []Extension) (i Imported) {
	data, found := FindExtension(extensions, ExtensionImported)
	if !found {
		return i
	}
	r := NewReader(data)
	r.ArrayOf(6)
	i.Commit, i.Branch, i.Author = r.Text(maxImportedText), r.Text(maxImportedText), r.Text(maxImportedText)
	i.AuthoredMillis, i.CommittedMillis, i.IsSelection = r.UintMax(math.MaxInt64), r.UintMax(math.MaxInt64), r.bool()
	if r.End() != nil || i.Commit == "" {
		return Imported{}
	}
	return i
}
