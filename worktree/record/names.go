package record

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/worktree/filename"
)

// Names returns the sorted names of the files with rows.
func (r *State) Names() []string { return slices.Sorted(maps.Keys(r.Files)) }

// OtherTables returns the sorted names under which the tables of the workbook at path are tracked, except for
// its main table. Each of these tables counts as a working file of its own.
func (r *Record) OtherTables(path string) (names []string) {
	if !filename.IsWorkbook(path) {
		return nil
	}
	isElsewhere := func(name string) bool { return name == path || filename.Path(name) != path }
	names = slices.DeleteFunc(slices.Collect(maps.Keys(r.Files)), isElsewhere)
	slices.Sort(names)
	return names
}

// WithOtherTables returns a list that begins with name, the name of a working file. If that file is a
// workbook, the names of its further tables follow (see OtherTables).
func (r *Record) WithOtherTables(name string) []string {
	return append([]string{name}, r.OtherTables(name)...)
}

// TablesOf returns the tables that some working files show.
func (r *Record) TablesOf(names []string) []string {
	return lists.Map(names, func(name string) string { return r.Files[name].Table })
}

// Forget removes the record of a working file, and the records of its other tables.
func (r *Record) Forget(name string) {
	r.isAsLoaded = false
	for _, name := range r.WithOtherTables(name) {
		delete(r.Files, name)
		delete(r.Plain, name)
		r.cache.Drop(name)
	}
}

// Move gives a file and its other tables a new path, and returns its state.
func (r *Record) Move(from, to string) *File {
	w := r.Files[from]
	for _, name := range r.WithOtherTables(from) {
		r.Files[to+strings.TrimPrefix(name, from)] = r.Files[name]
	}
	r.Forget(from)
	delete(r.disk.WhenRead, from)
	return w
}

// HasLocalNames reports whether the repository has yet to learn of a rename.
func (r *Record) HasLocalNames() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.Files)), func(w *File) bool { return w.RenamedFrom != "" })
}

// IsMovable reports whether aergo can follow a rename of a file: the file has a row in the table of tracked
// files, and no ownership marker ties the file to its name.
func (r *Record) IsMovable(name string) bool {
	return filename.HasTrackingRow(name) && r.Claims[name] == Claim{}
}

// IsPrivate reports whether a name belongs to a workbook that shares only rows; see [File.IsPrivate].
func (r *Record) IsPrivate(name string) bool {
	w := r.Files[filename.Path(name)]
	return w != nil && w.IsPrivate
}

// SharesOnlyRows reports whether the repository has no form, layout or version of this clone's file.
func (r *Record) SharesOnlyRows(name string) bool {
	return filename.IsExternal(name) || r.IsPrivate(name)
}

// TrackedSpelling returns the working file of which name is another spelling, or "".
func (r *Record) TrackedSpelling(name string) string {
	for _, files := range []map[string]*File{r.Files, r.Plain} {
		for other := range files {
			if r.disk.IsOtherSpelling(name, other) {
				return other
			}
		}
	}
	return ""
}

// Respell returns the name under which a file is tracked, or else the name that its folder lists.
func (r *Record) Respell(name string) string {
	if r.StateOf(name) != nil {
		return name
	}
	if tracked := r.TrackedSpelling(name); tracked != "" {
		return tracked
	}

	listed := name
	for _, e := range r.disk.List(filename.Parent(name)) {
		other := filename.Join(filename.Parent(name), e.Name())
		if other == name {
			return name
		}
		if r.disk.IsOtherSpelling(name, other) {
			listed = other
		}
	}
	return listed
}

// SetClaim replaces the claim on a file.
func (r *Record) SetClaim(name string, c Claim) {
	lists.Put(&r.Claims, name, c)
}

// AllFiles returns the records of the files with rows and of the plain files.
func (r *State) AllFiles() map[string]*File {
	all := map[string]*File{}
	maps.Copy(all, r.Plain)
	maps.Copy(all, r.Files)
	return all
}

// StateOf returns the record of a file of either kind, or nil.
func (r *State) StateOf(name string) *File { return cmp.Or(r.Files[name], r.Plain[name]) }

// Claim is a clone's own record of its ownership of a working file. It holds a token that must match the
// token in the [owner.Marker], the small file beside the working file that names its owner.
type Claim struct {
	Token string `json:"token,omitempty"`
	// Next is the token that is about to be written to the file's [owner.Marker]. It is saved here before the
	// marker is written, so that this record still matches the marker after a crash.
	Next string `json:"next,omitempty"`
	Base string `json:"base,omitempty"` // the copy for which the token was made
	// Lost is set once another clone has owned the file. The stored version of the file that Base names is
	// outdated from then on, even if that clone disappears.
	Lost bool `json:"lost,omitempty"`
	// Untracked is set if the user has stopped tracking a file that lies in this clone's folder but is owned
	// by another clone.
	Untracked bool `json:"untracked,omitempty"`
}

// HasFiles reports whether there is a record of any file.
func (r *State) HasFiles() bool { return len(r.Files)+len(r.Plain) > 0 }
