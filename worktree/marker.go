package worktree

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"aergo/internal/atomicfile"
	"aergo/repo/durable"
)

// Clones on different machines share nothing but the disk. So if a working file lies outside the folder of
// the clone that owns it, the owner is recorded beside the file, in a marker: .stock.csv.aergo for stock.csv.
// Every path to the file's folder leads to the same marker.
//
// The marker and the owning clone's private [record] hold the same random token. The token is replaced
// whenever the clone's stored copy of the file changes. So a matching token proves that a clone has the
// newest stored copy. A clone that was moved still matches. A clone that was restored from an older backup
// does not, although its path is the same: it would mistake the changes made to the file since then for new
// edits, and count them again.

const (
	markerSuffix   = ".aergo"
	markerAbout    = "This file says which clone keeps the file of the same name up to date. See: aergo help add"
	maxMarkerBytes = 1 << 20
)

// marker describes the owner of a working file, and holds the data that another clone needs to take the file
// over.
type marker struct {
	About   string       `json:"about"`
	Host    string       `json:"host"`
	Folder  string       `json:"folder"` // the clone's folder on that host
	Token   string       `json:"token"`
	Table   string       `json:"table"`
	Block   string       `json:"block,omitempty"` // the block whose table has the rows of the base, if any
	Reading ReadSettings `json:"reading"`
}

// claim is a clone's own record of its ownership of a working file. It holds a token that must match the
// token in the [marker], the small file beside the working file that names its owner.
type claim struct {
	Token string `json:"token,omitempty"`
	// Next is the token that is about to be written to the file's [marker]. It is saved here before the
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

// matches reports whether the ownership marker m has one of the tokens in c, which shows that this clone
// wrote it. m may be nil.
func (c claim) matches(m *marker) bool {
	return m != nil && m.Token != "" && (m.Token == c.Token || m.Token == c.Next)
}

// markerName returns the path of the hidden file that says which clone owns the named working file (see
// [marker]).
func markerName(name string) string { return siblingName(name, ".", markerSuffix) }

// readMarker returns a file's marker, which names the clone that owns the file, or nil if the file has no
// marker. For a damaged marker it returns an empty marker, which matches no clone's claim of ownership.
func (t *Tree) readMarker(name string) (*marker, error) {
	in, base, err := t.folder(name)
	var info fs.FileInfo
	if err == nil {
		info, err = os.Lstat(filepath.Join(in.Name(), markerName(base))) // most files have none
	}
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR), errors.Is(err, syscall.ENAMETOOLONG):
		return nil, nil
	case err != nil:
		return nil, err
	case !durable.IsFile(info) || info.Size() > maxMarkerBytes:
		return &marker{}, nil
	}

	data, err := in.ReadFile(markerName(base))
	if err != nil {
		return nil, err
	}
	m := &marker{}
	if json.Unmarshal(data, m) != nil {
		m = &marker{}
	}
	return m, nil
}

// newMarker returns a [marker] which says that the clone in folder owns a working file. The marker has no
// token yet. w is the file's recorded state, or nil while the file is being added.
func newMarker(folder string, w *fileState) marker {
	m := marker{About: markerAbout, Folder: folder}
	m.Host, _ = os.Hostname() // only shown to people
	if w != nil {
		m.Table = w.Table
		m.Reading = w.Reading
	}
	if w.base() != "" {
		m.Block = w.Shows.Block
	}
	return m
}

// base returns the name of the stored version of the file from which the user's edits start. It returns "" if
// there is no such version, or if it is being replaced.
func (w *fileState) base() string {
	if w == nil || w.Intent != nil {
		return ""
	}
	return w.Copy
}

// writeMarker writes the hidden file that says which clone owns the named working file ([marker]), with a new
// random token. If exclusive is set, it fails with fs.ErrExist if another clone has created the hidden file
// first.
func (t *Tree) writeMarker(name string, exclusive bool) error {
	in, base, err := t.folder(name)
	if err != nil {
		return err
	}
	w := t.record.Files[name]
	m := newMarker(t.root.Name(), w)
	m.Token = rand.Text()
	data, err := json.MarshalIndent(m, "", "\t")
	if err != nil {
		return err
	}
	data = append(data, '\n')

	t.setClaim(name, claim{Token: t.record.Claims[name].Token, Next: m.Token})
	if err := t.writeRecord(); err != nil {
		return err
	}
	if exclusive {
		err = createBeside(in, base, data)
	} else {
		err = t.replaceFile(in, markerName(base), data, nil)
	}
	if err != nil {
		return err
	}
	t.setClaim(name, claim{Token: m.Token, Base: w.base()})
	return t.writeRecord()
}

// createBeside creates a file's marker with the file's permissions, so that the same people can read both.
func createBeside(in *os.Root, name string, data []byte) error {
	info, err := in.Stat(name)
	if err != nil {
		return err
	}
	mode := info.Mode().Perm()&0o666 | 0o600
	f, err := in.OpenFile(markerName(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	atomicfile.Inherit(f, filepath.Join(in.Name(), name), info)
	_ = f.Chmod(mode) // some file systems have no permissions

	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, atomicfile.Remove(in, markerName(name)))
	}
	return nil
}

// removeMarker removes the [marker] that records which clone owns the named working file, if there is such a
// marker.
func (t *Tree) removeMarker(name string) error {
	in, base, err := t.folder(name)
	if err == nil {
		err = atomicfile.Remove(in, markerName(base))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (t *Tree) setClaim(name string, c claim) {
	if t.record.Claims == nil {
		t.record.Claims = map[string]claim{}
	}
	t.record.Claims[name] = c
}

// refreshMarkers rewrites each [marker] (the small file that names a working file's owner) that names this
// clone, if the marker no longer matches the clone's own record of that working file.
func (t *Tree) refreshMarkers() error {
	for _, name := range sortedPaths(t.record.Claims) {
		c, w := t.record.Claims[name], t.record.Files[name]
		m, _ := t.readMarker(name) // a disconnected disk must not block the other files
		if w == nil || !c.matches(m) || t.isCopyOfOwner(name, m) {
			continue
		}
		now := newMarker(t.root.Name(), w)
		if c.Next == "" && c.Base == w.base() && m.Folder == now.Folder && (m.Block != "" || now.Block == "") {
			continue
		}
		t.setClaim(name, claim{Token: m.Token})
		if err := t.writeMarker(name, false); err != nil {
			return err
		}
	}
	return nil
}

// releaseUnused gives up this clone's ownership of the files that it no longer tracks, and removes the hidden
// files that record the ownership ([marker]).
func (t *Tree) releaseUnused() error {
	for name, c := range t.record.Claims {
		if t.record.Files[name] != nil || c.Untracked {
			continue
		}
		m, _ := t.readMarker(name)
		// Keep the file's ownership [marker] if another clone also has the file inside its folder, since that
		// clone may not have read the marker yet. Without the marker, that clone would compare the file with
		// an outdated version.
		if c.matches(m) && !t.isCopyOfOwner(name, m) && t.enclosingOwner(name, true) == nil {
			if err := t.removeMarker(name); err != nil {
				return err
			}
		}
		delete(t.record.Claims, name)
	}
	return nil
}
