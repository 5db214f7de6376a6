package worktree

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"aergo/format"
	"aergo/format/keyless"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
)

// A file has one owner: only one clone reads edits from it and writes changes into it, under one name.
//
// Edits are the difference between the file and the clone's own base. Suppose that two clones have the base
// 100, and the file is changed to 95. Each subtracts 5, one of them writes 90, the other takes that for a new
// sale, and so on for ever. Appended rows of a table without a key multiply in the same way.
//
// The owner is the clone that the file's marker names (marker.go). Without a marker it is the nearest clone
// that has the file in its own folder and tracks it, so such files need no marker. A file with hard links has
// several folders, and carries a tag itself (hardlink.go).

// ErrOwned reports that a clone may not use a file, because another clone does or may have done so.
var ErrOwned = problem.New("files.owned", "a working file can belong to only one clone")

// OwnerError explains why a clone may not use a file. It matches ErrOwned.
type OwnerError struct {
	Path    string
	Reason  string
	Problem OwnerProblem
	IsNew   bool // the file is not a working file of this clone

	owner *marker // nil if the owner is unknown
}

// OwnerProblem distinguishes the cases of an OwnerError that need different advice.
type OwnerProblem int

// The problems.
const (
	OtherOwner  OwnerProblem = iota // the file can be taken over
	Unconfirmed                     // the file has no marker yet, and another clone may have counted its edits
	UnknownBase                     // a takeover cannot tell the file's edits from the table's changes
)

func (e *OwnerError) Error() string { return e.Reason }

// Unwrap returns ErrOwned.
func (e *OwnerError) Unwrap() error { return ErrOwned }

// ownedBy returns the error for a file that belongs to the clone that m describes.
func (t *Tree) ownedBy(name string, m *marker) error {
	reason := fmt.Sprintf("it is a working file of the clone in %s on %s, and its edits would count twice", m.Folder, m.Host)
	switch {
	case m.Folder == "":
		reason = fmt.Sprintf("%s, which records the clone that uses it, is damaged", markerName(filepath.Base(name)))
	case t.isThisClone(m):
		reason = "this clone used it under another path, or before being restored or replaced, so its edits could count twice"
	}
	return &OwnerError{Path: name, Reason: reason, owner: m}
}

// isThisClone reports whether a marker names the host and the folder of this clone.
func (t *Tree) isThisClone(m *marker) bool {
	here := newMarker(t.root.Name(), nil)
	return m.Host == here.Host && m.Folder == here.Folder
}

// checkOwner returns an OwnerError unless this clone owns a file or may claim it. It changes nothing.
func (t *Tree) checkOwner(name string) error {
	name = pathOf(name)
	m, err := t.readMarker(name)
	if err != nil {
		return err
	}
	c := t.record.Claims[name]
	if m != nil && (!c.matches(m) || t.isCopyOfOwner(name, m)) {
		return t.ownedBy(name, m)
	}
	if _, err := t.stat(name); err != nil {
		return nil //nolint:nilerr // a missing file has no edits
	}

	if m == nil {
		if owner := t.enclosingOwner(name, t.record.Files[name] == nil); owner != nil {
			return t.ownedBy(name, owner)
		}
		if c.Token != "" {
			reason := markerName(filepath.Base(name)) + ", which records the clone that uses it, is missing, so its edits could count twice"
			return &OwnerError{Path: name, Reason: reason}
		}
	}
	if err := t.checkLinkTag(name); err != nil {
		return err
	}
	if c.Lost {
		return &OwnerError{Path: name, Reason: "another clone has used it, so its edits could count twice"}
	}
	return nil
}

// acquire makes sure that this clone owns a file before it stages or writes it. confirmed is set if the user
// has named the file.
func (t *Tree) acquire(ctx context.Context, name string, confirmed bool) error {
	name = pathOf(name)
	w, c := t.record.Files[name], t.record.Claims[name]
	_, missing := t.stat(name)
	if err := t.checkOwner(name); err != nil {
		if errors.Is(err, ErrOwned) && w != nil && c == (claim{}) {
			t.setClaim(name, claim{Lost: true})
			return errors.Join(err, t.writeRecord())
		}
		return err
	}
	if missing != nil {
		if !isExternal(name) && c.Lost { // the file is about to be written from the table
			delete(t.record.Claims, name)
		}
		return nil
	}

	if t.needsMarker(name) {
		if w != nil && !confirmed {
			if err := t.checkUncounted(ctx, name); err != nil {
				return err
			}
		}
		if err := t.claimFile(ctx, name); err != nil {
			return err
		}
	}
	return t.tagLinked(ctx, name)
}

// needsMarker reports whether a file outside the clone's folder has no marker yet.
func (t *Tree) needsMarker(name string) bool {
	if !isExternal(name) {
		return false
	}
	m, err := t.readMarker(name)
	return m == nil && err == nil
}

// claimFile creates a file's marker. A read-only folder is tolerated if it does no harm when two clones stage
// the same edit.
func (t *Tree) claimFile(ctx context.Context, name string) error {
	err := t.writeMarker(name, true)
	if err == nil {
		return nil
	}
	if errors.Is(err, fs.ErrExist) {
		return &OwnerError{Path: name, Reason: "another clone is adding it right now"}
	}
	delete(t.record.Claims, name)
	if w := t.record.Files[name]; w != nil && t.accumulates(ctx, w.Table) {
		return hint.With(fmt.Errorf("%w: cannot write the marker file that records which clone uses it: %w", ErrPath, err),
			"check that you may write to the file's folder")
	}
	return nil
}

// accumulates reports whether an edit changes a table again when it is staged twice.
func (t *Tree) accumulates(ctx context.Context, tableName string) bool {
	schema, _ := t.api.Schema(ctx, tableName, "") // callers read the table next, and report any error
	return schema != nil && (keyless.Is(schema.Key) || len(change.CountersOf(schema).Columns) > 0)
}

// checkUncounted is called before a clone first claims a file that was added by a release without ownership
// markers. It returns an OwnerError if the file and the table have both changed a counter, or both have new
// rows without a key, since another clone may then have staged the file's edits already.
func (t *Tree) checkUncounted(ctx context.Context, name string) error {
	if !t.accumulates(ctx, t.record.Files[name].Table) {
		return nil
	}
	e, err := t.edits(ctx, name)
	if err != nil || len(e.Changes) == 0 {
		return err
	}
	tableChanges, err := e.Table.Beyond(ctx, e.Copy, importer.TableChanges{})
	if err != nil {
		return err
	}

	mine, counters := e.Changes.ByKey(), change.CountersOf(e.Table.Schema).Columns
	hasNewRows := e.File.HidesKey() && slices.ContainsFunc(e.Changes, func(c format.Change) bool { return c.Added })
	both := tableChanges.Where(func(c *format.Change, f *format.FieldChange) bool {
		return counters[f.Name] && change.FieldIn(mine[string(c.Tuple)], f.Name) != nil
	})
	if !slices.ContainsFunc(both, func(c format.Change) bool { return len(c.Fields) > 0 || c.Added && hasNewRows }) {
		return nil
	}
	reason := "the table has similar changes, so another clone may already have added this file's edits"
	return &OwnerError{Path: name, Reason: reason, Problem: Unconfirmed}
}

// HasUnclaimedEdits reports whether a file that was added before there were markers may have been edited.
// Such edits are checked against the table, so it is best to pull before staging them.
func (t *Tree) HasUnclaimedEdits() bool {
	for name := range t.Touched() {
		if t.record.Claims[name] == (claim{}) && t.needsMarker(name) {
			return true
		}
	}
	return false
}

// absolute returns the absolute path of a working file.
func (t *Tree) absolute(name string) string {
	if isExternal(name) {
		return name
	}
	return filepath.Join(t.root.Name(), filepath.FromSlash(name))
}

// enclosingOwner returns the nearest other clone that has a file in its own folder and tracks it, or nil. It
// looks above this clone's folder only if above is set.
func (t *Tree) enclosingOwner(name string, above bool) *marker {
	file := t.absolute(name)
	for folder := filepath.Dir(file); ; folder = filepath.Dir(folder) {
		isHere := isSameFile(folder, t.root.Name())
		if isHere && !above {
			return nil
		}
		if rel, err := filepath.Rel(folder, file); err == nil && !isHere {
			other, rel := recordIn(folder), filepath.ToSlash(rel)
			if w := other.Files[rel]; w != nil && !other.Claims[rel].Lost {
				m := newMarker(folder, w)
				return &m
			}
		}
		if folder == filepath.Dir(folder) {
			return nil
		}
	}
}

// isCopyOfOwner reports whether this clone matches a marker only because it is a copy of the clone that the
// marker names. If that folder no longer has the token, the clone was moved.
func (t *Tree) isCopyOfOwner(name string, m *marker) bool {
	return !isSameFile(m.Folder, t.root.Name()) && recordIn(m.Folder).Claims[name].matches(m)
}

// recordIn returns the record of another clone. It is empty if the folder has none that can be read.
func recordIn(folder string) (r record) {
	name := filepath.Join(folder, ".aergo", ownFolder, recordFile)
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return record{}
	}
	data, err := os.ReadFile(name)
	if err != nil || json.Unmarshal(data, &r) != nil {
		return record{}
	}
	return r
}

// isSameFile reports whether two paths lead to one file or folder.
func isSameFile(a, b string) bool {
	first, err := os.Stat(a)
	if err != nil {
		return false
	}
	second, err := os.Stat(b)
	return err == nil && os.SameFile(first, second)
}

// otherName returns a different path to the same file as name, among the files that this clone tracks and the
// paths in names. It returns "" if there is none.
func (t *Tree) otherName(name string, names []string) string {
	for _, other := range slices.Concat(sortedPaths(t.record.Files), names) {
		if other != name && isSameFile(t.absolute(name), t.absolute(other)) {
			return other
		}
	}
	return ""
}
