package index

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/object"
)

// indexesFolder is the subfolder of the folder for derived data that holds the indexes.
const indexesFolder = "indexes"

// keptStates is the number of states for which an index keeps a file. Files on which these files build are
// kept in addition.
const keptStates = 8

// folder is the folder that holds the files of one index [Definition].
type folder struct {
	repo   *plumbing.Repository
	erased object.Hash   // hash of the erasures under which the files are built
	cipher *crypt.Cipher // nil unless the repository is encrypted
	id     object.Hash
	path   string
}

func folderOf(t *query.TableReader, d *Definition) folder {
	r, erased := t.Repository(), t.Version
	id := d.id(t.ID(), erased)
	path := filepath.Join(r.Opts.DerivedPath, indexesFolder, prefixOf(erased)+id.String()[:32])
	return folder{repo: r, erased: erased, cipher: r.Cipher(), id: id, path: path}
}

// prefixOf returns the prefix of the names of index folders. erased is a hash that identifies the erasures in
// effect.
func prefixOf(erased object.Hash) string { return erased.String()[:8] + "-" }

// removeErased removes the index folders that were built when the repository had a different set of erasures.
// Erasing data removes them too, but not on the other machines that share an object store.
func (f folder) removeErased() {
	root := filepath.Dir(f.path)
	found, _ := os.ReadDir(root)
	for _, e := range found {
		if !strings.HasPrefix(e.Name(), prefixOf(f.erased)) {
			_ = os.RemoveAll(filepath.Join(root, e.Name())) // Sweep retries on failure
		}
	}
}

// fileName is the parsed name of an index file.
type fileName struct {
	state object.Hash
	base  object.Hash // zero if the file has all entries
}

func (n fileName) String() string {
	if n.base.IsZero() {
		return n.state.String()
	}
	return n.state.String() + "-" + n.base.String()
}

// baseFile returns n if n names a file that holds a whole index. If that file holds only changes, it returns
// the name of the file with the whole index to which the changes apply.
func (n fileName) baseFile() fileName {
	if n.base.IsZero() {
		return n
	}
	return fileName{state: n.base}
}

func parseName(text string) (n fileName, ok bool) {
	state, base, isBased := strings.Cut(text, "-")
	var err error
	if n.state, err = object.ParseHash(state); err == nil && isBased {
		n.base, err = object.ParseHash(base)
	}
	return n, err == nil
}

func (f folder) pathOf(n fileName) string { return filepath.Join(f.path, n.String()) }

// seal returns a hash of the folder's ID and the file name n. A file stores this hash, so that it cannot be
// used in another folder or under another name.
func (f folder) seal(n fileName) object.Hash {
	return object.Sum(slices.Concat(f.id[:], n.state[:], n.base[:]))
}

// list returns the files, the newest first. A folder that cannot be read has none.
func (f folder) list() []fileName {
	found, _ := os.ReadDir(f.path)
	var names []fileName
	written := map[fileName]time.Time{}
	for _, e := range found {
		n, ok := parseName(e.Name())
		if info, err := e.Info(); ok && err == nil {
			names, written[n] = append(names, n), info.ModTime()
		}
	}
	slices.SortStableFunc(names, func(a, b fileName) int { return written[b].Compare(written[a]) })
	return names
}

func (f folder) open(n fileName) (*file, error) {
	return openFile(f.pathOf(n), f.seal(n), f.cipher)
}

// remove removes a file if possible. If that fails, as it does on Windows while the file is open, a later
// call removes it.
func (f folder) remove(n fileName) { _ = os.Remove(f.pathOf(n)) }

// createTemp creates a temporary file, which readers ignore. Its errors wrap ErrUnavailable.
func (f folder) createTemp() (billy.File, error) {
	if err := os.MkdirAll(f.path, 0o755); err != nil {
		return nil, unavailableError(err)
	}
	draft, err := os.CreateTemp(f.path, "draft")
	if err != nil {
		return nil, unavailableError(err)
	}
	return f.cipher.WrapFile(durable.FileOf(draft)), nil
}

func discard(draft billy.File) {
	_ = draft.Close()
	_ = os.Remove(draft.Name()) // Sweep retries on failure
}

// write writes the entries of an index to the temporary file draft, renames the file to n, and removes the
// oldest index files. Its errors wrap ErrUnavailable.
func (f folder) write(ctx context.Context, draft billy.File, n fileName, all entryIterator) error {
	err := errors.Join(writeFile(draft, f.seal(n), all), f.inheritPermissions(draft), draft.Close())
	if err == nil {
		err = os.Rename(draft.Name(), f.pathOf(n))
	}
	if err != nil {
		return unavailableError(err)
	}

	// An erasure is recorded first, and then removes all index files. So either the check below sees the
	// erasure, or the erasure sees the index file that was just written, and removes it.
	f.repo.RefreshErasures(ctx)
	if f.repo.ContentVersion() != f.erased {
		f.remove(n)
		return unavailableError(errors.New("values were erased while it was being built"))
	}

	f.removeErased()
	names := slices.DeleteFunc(f.list(), func(other fileName) bool { return other == n })
	f.removeAllExcept(append(names[:min(len(names), keptStates-1)], n))
	return nil
}

// inheritPermissions makes a temporary file readable for everyone who may read its folder.
func (f folder) inheritPermissions(draft billy.File) error {
	info, err := os.Stat(f.path)
	if err == nil {
		_ = os.Chmod(draft.Name(), info.Mode().Perm()&^0o111) // some file systems have no permissions
	}
	return err
}

// removeAllExcept removes all index files except the files in kept. If a kept file holds only changes, the
// file with the whole index to which they apply is kept too.
func (f folder) removeAllExcept(kept []fileName) {
	for _, n := range f.list() {
		if !slices.ContainsFunc(kept, func(k fileName) bool { return k == n || k.baseFile() == n }) {
			f.remove(n)
		}
	}
}
