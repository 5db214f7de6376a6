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
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo/durable"
	"aergo/table/hiddenkey"
)

// A working file has one owner: only one clone reads edits from the file and writes changes into it, and
// under only one file name.
//
// The reason is that a clone computes edits as the difference between the file and the clone's own stored
// copy. Suppose that a counter is 100 in the copies of two clones, and the user changes it to 95 in the file.
// Each clone subtracts 5, so one clone writes 90 to the file. The other clone takes that for a new edit by
// the user, and so on for ever. Appended rows of a table without a key multiply in the same way.
//
// The owner is the clone that is named in the marker, a hidden file beside the working file (marker.go).
// Without a marker, the owner is the nearest clone that has the file in its own folder and tracks it, so such
// files need no marker. A file with hard links is in several folders, so the file itself carries a tag
// (hardlink.go).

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

// The kinds of problem that an [OwnerError] reports about a working file.
const (
	OtherOwner  OwnerProblem = iota // the file can be taken over
	Unconfirmed                     // the file has no marker yet, and another clone may have counted its edits
	UnknownBase                     // a takeover cannot tell the file's edits from the table's changes
	LeftToGit                       // see GitFiles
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

// isThisClone reports whether m, the record of which clone owns a working file, names the host and the folder
// of this clone.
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
	info, err := t.stat(name)
	if err != nil {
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
	if err := t.checkLinkTag(name, info); err != nil {
		return err
	}
	if c.Lost {
		return &OwnerError{Path: name, Reason: "another clone has used it, so its edits could count twice"}
	}
	return nil
}

// acquire makes sure that this clone owns a working file, before the clone imports the file's edits or writes
// the file. confirmed is set if the user has named the file explicitly.
func (t *Tree) acquire(ctx context.Context, name string, confirmed bool) error {
	name = pathOf(name)
	w, c := t.record.Files[name], t.record.Claims[name]
	info, missing := t.stat(name)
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
	t.tagLinked(ctx, name, info)
	return nil
}

// needsMarker reports whether a working file outside the clone's folder still lacks its marker, the small
// file beside it that says which clone owns it.
func (t *Tree) needsMarker(name string) bool {
	if !isExternal(name) {
		return false
	}
	m, err := t.readMarker(name)
	return m == nil && err == nil
}

// claimFile creates the [marker] that names this clone as the owner of a working file. It fails if another
// clone creates the marker first. Other failures, as in a read-only folder, are tolerated unless two clones
// that add the same edit would change the table twice.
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

// accumulates reports whether turning the same edit of a file into transactions twice can change the table
// twice. That is the case if the table has counters, or has no key column of its own.
func (t *Tree) accumulates(ctx context.Context, tableName string) bool {
	schema, _ := t.api.Schema(ctx, tableName, "") // callers read the table next, and report any error
	return schema != nil && (hiddenkey.Is(schema.Key) || len(change.CountersOf(schema).Columns) > 0)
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

// HasUnclaimedEdits reports whether there may be edits in a file that lacks the marker that says which clone
// owns it, because it was added before aergo wrote such markers. Such edits are checked against the table, so
// it is best to pull before adding them.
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

// enclosingOwner searches the folders that contain the named file, innermost first, for another clone that
// tracks the file. It returns a marker for the first such clone, or nil. It searches above this clone's
// folder only if above is set.
func (t *Tree) enclosingOwner(name string, above bool) *marker {
	file := t.absolute(name)
	for folder := filepath.Dir(file); ; folder = filepath.Dir(folder) {
		c := t.survey.cloneIn(t.root, folder)
		if c.isThis && !above {
			return nil
		}
		if rel, err := filepath.Rel(folder, file); err == nil {
			other, rel := c.record, filepath.ToSlash(rel)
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

// isCopyOfOwner reports whether this clone matches the ownership marker m of a file only because it is a copy
// of the owning clone, in the folder m.Folder. If that folder no longer has the marker's token, the owning
// clone was moved here, not copied.
func (t *Tree) isCopyOfOwner(name string, m *marker) bool {
	return !isSameFile(m.Folder, t.root.Name()) && recordIn(m.Folder).Claims[name].matches(m)
}

// recordIn returns the private state ([record]) that the clone in folder keeps about its working files. The
// result is empty if that state is missing or cannot be read.
func recordIn(folder string) (r record) {
	name := filepath.Join(folder, ".aergo", ownFolder, recordFile)
	if info, err := os.Stat(name); err != nil || !durable.IsFile(info) {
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

// fileIdentities finds out which file on the disk each name leads to, once and only if anybody asks.
type fileIdentities struct {
	waiting []string                    // the names that are not looked up yet
	byInode map[uint64][]identifiedFile // one list on systems without inodes
}

type identifiedFile struct {
	name string
	info fs.FileInfo
}

// newFileIdentities begins with the files that a clone tracks.
func newFileIdentities(t *Tree) *fileIdentities {
	return &fileIdentities{sortedPaths(t.record.Files), map[uint64][]identifiedFile{}}
}

func (f *fileIdentities) add(name string) { f.waiting = append(f.waiting, name) }

// otherName returns a different path to the same file as name, among the known ones. It returns "" if there
// is none. A file that cannot be reached is no other file.
func (t *Tree) otherName(name string, known *fileIdentities) string {
	for _, other := range known.waiting {
		if info, err := os.Stat(t.absolute(other)); err == nil {
			inode, _ := inodeOf(info)
			known.byInode[inode] = append(known.byInode[inode], identifiedFile{other, info})
		}
	}
	known.waiting = nil

	own, err := os.Stat(t.absolute(name))
	if err != nil {
		return ""
	}
	inode, _ := inodeOf(own)
	for _, other := range known.byInode[inode] {
		if other.name != name && os.SameFile(own, other.info) {
			return other.name
		}
	}
	return ""
}
