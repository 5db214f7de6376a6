package ref

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/durable"
	"aergo/repo/object"
)

var (
	// ErrNotFound is wrapped when a ref does not exist.
	ErrNotFound = problem.New("ref.not-found", "not found")
	// ErrExists is wrapped when a ref to be created already exists.
	ErrExists = problem.New("ref.exists", "already exists")
	// ErrConflict is wrapped when a ref does not have the value that the caller expected.
	ErrConflict = problem.New("ref.conflict", "was changed by another command")
	// ErrDamaged is wrapped when a file's content differs from any that a Store would write. The message
	// names the file.
	ErrDamaged = problem.New("ref.damaged", "damaged")
)

// Store holds the refs of one repository. It is safe for concurrent use, and caches nothing. Each method does
// a handful of operations on small files.
//
// The Set methods take the record old that they replace. If old is zero, the ref must not exist yet
// (ErrExists otherwise). If not, the ref must equal old (ErrConflict if it differs, ErrNotFound if it is
// missing), and old and new must have the same name. When Set or Delete returns nil, the change is durable.
// After a filesystem error, the ref is intact, with either its old or its new value.
type Store struct {
	fs billy.Filesystem

	change sync.Mutex    // held by a writer throughout its compare-and-set
	edited map[Name]bool // names edited since the last Edited; guarded by change; nil if not tracked

	files   sync.RWMutex // held by a writer only while it changes directory entries
	changes uint64       // counts renames and removals by this Store; guarded by files
}

// NewStore returns the store in the root of fs, whose folders are made when they are needed. On disk, fs must
// be osfs.New(dir, osfs.WithBoundOS()): the files of other osfs variants have no Sync method, so nothing
// would be durable.
func NewStore(fs billy.Filesystem) *Store { return &Store{fs: fs} }

// NewObserved is like NewStore, but the store tracks the edited refs for Edited.
func NewObserved(fs billy.Filesystem) *Store { return &Store{fs: fs, edited: map[Name]bool{}} }

// Edited returns the names of the branches and tags that were, or may have been, set or deleted through the
// Store since the last call. The names are sorted and unique.
func (s *Store) Edited() []Name {
	s.change.Lock()
	defer s.change.Unlock()
	names := slices.Sorted(maps.Keys(s.edited))
	clear(s.edited)
	return names
}

// Changes returns a number that grows with each change through this Store. While it stays the same, earlier
// reads still hold, except for changes by other processes.
func (s *Store) Changes() uint64 {
	s.files.RLock()
	defer s.files.RUnlock()
	return s.changes
}

// markEdited records that a ref is about to be edited. The caller holds s.change.
func (s *Store) markEdited(path string) {
	folder, name, _ := strings.Cut(path, "/")
	if s.edited != nil && (folder == branchesFolder || folder == tagsFolder) {
		if name, err := OfFile(name); err == nil {
			s.edited[name] = true
		}
	}
}

// Branch returns a branch, or an error that wraps ErrNotFound, ErrBadName or ErrDamaged.
func (s *Store) Branch(ctx context.Context, name Name) (Branch, error) {
	return Get(ctx, s, Branch{Name: name})
}

// Branches returns all branches, sorted by name. A damaged file does not hide the others: the result holds
// every intact branch, and the error names every damaged file.
func (s *Store) Branches(ctx context.Context) ([]Branch, error) {
	return list(ctx, s, branchesFolder, func(n Name) Branch { return Branch{Name: n} })
}

// SetBranch replaces old by new; see Store.
func (s *Store) SetBranch(ctx context.Context, old, new Branch) error {
	return set(ctx, s, Durable, old, new)
}

// DeleteBranch removes a branch that must be exactly old.
func (s *Store) DeleteBranch(ctx context.Context, old Branch) error {
	return remove(ctx, s, old)
}

// Tag returns a tag, or an error that wraps ErrNotFound, ErrBadName or ErrDamaged.
func (s *Store) Tag(ctx context.Context, name Name) (Tag, error) {
	return Get(ctx, s, Tag{Name: name})
}

// Tags returns all tags, sorted by name. It treats damaged files as Branches does.
func (s *Store) Tags(ctx context.Context) ([]Tag, error) {
	return list(ctx, s, tagsFolder, func(n Name) Tag { return Tag{Name: n} })
}

// SetTag replaces the tag old with the tag new. See [Store] for the conditions of such an update.
func (s *Store) SetTag(ctx context.Context, old, new Tag) error {
	return set(ctx, s, Durable, old, new)
}

// DeleteTag removes a tag that must be exactly old.
func (s *Store) DeleteTag(ctx context.Context, old Tag) error { return remove(ctx, s, old) }

// RemoteBranch returns a branch of a remote, or an error that wraps ErrNotFound,
// ErrBadName or ErrDamaged.
func (s *Store) RemoteBranch(ctx context.Context, remote, name Name) (RemoteBranch, error) {
	return Get(ctx, s, RemoteBranch{Remote: remote, Name: name})
}

// RemoteBranches returns all branches of one remote, sorted by name. It treats damaged files as Branches
// does.
func (s *Store) RemoteBranches(ctx context.Context, remote Name) ([]RemoteBranch, error) {
	if err := remote.CheckPart(); err != nil {
		return nil, err
	}
	return list(ctx, s, s.locate(remotesFolder+"/"+string(remote)),
		func(n Name) RemoteBranch { return RemoteBranch{Remote: remote, Name: n} })
}

// AllRemoteBranches returns the branches of all remotes, by remote and name. As with Branches, a damaged
// file does not hide the others.
func (s *Store) AllRemoteBranches(ctx context.Context) (all []RemoteBranch, err error) {
	remotes, err := s.Remotes(ctx)
	for _, remote := range remotes {
		branches, failed := s.RemoteBranches(ctx, remote)
		all, err = append(all, branches...), errors.Join(err, failed)
	}
	return all, err
}

// Remotes returns the names of the remotes that have at least one branch here, sorted.
func (s *Store) Remotes(ctx context.Context) ([]Name, error) {
	folders, err := s.entries(ctx, remotesFolder)
	if err != nil {
		return nil, err
	}
	var remotes []Name
	for _, folder := range folders {
		files, err := s.names(ctx, remotesFolder+"/"+folder)
		if err != nil {
			return nil, err
		}
		isRef := func(file string) bool { return !s.isStray(remotesFolder+"/"+folder, file) }
		if name := Name(unescape(folder)); name.CheckPart() == nil && slices.ContainsFunc(files, isRef) {
			remotes = append(remotes, name)
		}
	}
	slices.Sort(remotes)
	return remotes, nil
}

// SetRemoteBranch changes a remote-tracking branch from the value old to the value new. See [Store] for the
// rules of such a change.
func (s *Store) SetRemoteBranch(ctx context.Context, old, new RemoteBranch) error {
	return set(ctx, s, Durable, old, new)
}

// DeleteRemoteBranch removes a remote-tracking branch, provided that its current value equals old.
func (s *Store) DeleteRemoteBranch(ctx context.Context, old RemoteBranch) error {
	return remove(ctx, s, old)
}

// Head returns the checked-out branch or tag. The error wraps ErrNotFound in a new repository, or ErrDamaged.
func (s *Store) Head(ctx context.Context) (Head, error) {
	h, err := Get(ctx, s, Head{})
	if errors.Is(err, ErrNotFound) {
		err = hint.With(err, "run aergo fsck --repair to restore it from the operation log")
	}
	return h, err
}

// SetHead changes HEAD from old to new. It fails unless HEAD currently equals old; see [Store].
func (s *Store) SetHead(ctx context.Context, old, new Head) error {
	return set(ctx, s, Durable, old, new)
}

// Clean removes the temporary files of interrupted changes, and returns their number. The caller holds the
// repository's lock.
func (s *Store) Clean(ctx context.Context) (int, error) {
	s.change.Lock()
	defer s.change.Unlock()
	folders, err := s.folders(ctx)
	if err != nil {
		return 0, err
	}

	removed := 0
	for _, folder := range append([]string{"."}, folders...) {
		infos, err := s.readDir(folder)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return removed, fmt.Errorf("clean refs: %w", err)
		}
		for _, info := range infos {
			if !strings.HasPrefix(info.Name(), tempPrefix) || info.IsDir() {
				continue
			}
			if err := s.unlink(folder + "/" + info.Name()); err != nil {
				return removed, fmt.Errorf("clean refs: %w", err)
			}
			removed++
		}
	}
	return removed, nil
}

// folders returns the folders of branches, of tags and of each remote.
func (s *Store) folders(ctx context.Context) ([]string, error) {
	folders := []string{branchesFolder, tagsFolder}
	remotes, err := s.entries(ctx, remotesFolder)
	for _, name := range remotes {
		folders = append(folders, remotesFolder+"/"+name)
	}
	return folders, err
}

// Get reads the stored ref that has the same name as the record want.
func Get[R Record[R]](ctx context.Context, s *Store, want R) (R, error) {
	var none R
	// Callers pass the zero Head to read HEAD, so accept it although it is not a valid record.
	if err := want.check(); err != nil && want.path() != headFile {
		return none, err
	}
	if err := ctx.Err(); err != nil {
		return none, fmt.Errorf("%s: %w", want.label(), err)
	}
	rec, err := getAt(s, want.path(), want)
	if err != nil {
		if file := s.locate(want.path()); file != want.path() {
			return getAt(s, file, want)
		}
	}
	return rec, err
}

// getAt is Get for the file in which the ref is expected.
func getAt[R Record[R]](s *Store, file string, want R) (R, error) {
	var none R
	text, err := s.read(file)
	if errors.Is(err, os.ErrNotExist) {
		return none, fmt.Errorf("%s: %w", want.label(), ErrNotFound)
	}
	if err != nil {
		return none, fmt.Errorf("%s: %w", want.label(), err)
	}
	rec, err := decode[R](text)
	if err == nil && rec.path() != want.path() {
		err = fmt.Errorf("it holds %s", rec.label()) // the file is a copy of another ref
	}
	if errors.Is(err, object.ErrLater) {
		return none, fmt.Errorf("ref file %s: %w", file, err)
	}
	if err != nil {
		return none, fmt.Errorf("ref file %s is %w: %w", file, ErrDamaged, err)
	}
	return rec, nil
}

// list reads all refs in a folder, each file once. It skips refs that were deleted after the folder was read.
func list[R Record[R]](ctx context.Context, s *Store, folder string, named func(Name) R) ([]R, error) {
	files, err := s.names(ctx, folder)
	if err != nil {
		return nil, err
	}
	filesOf := make(map[Name][]string, len(files)) // a name may be there escaped, too
	for _, file := range files {
		if name, err := OfFile(file); err == nil {
			filesOf[name] = append(filesOf[name], file)
		}
	}

	isRef := func(file string) bool { return !s.isStray(folder, file) }
	records := make([]R, 0, len(filesOf))
	var damaged []error
	for _, name := range slices.Sorted(maps.Keys(filesOf)) {
		switch rec, err := Get(ctx, s, named(name)); {
		case err == nil:
			records = append(records, rec)
		case errors.Is(err, ErrNotFound), !slices.ContainsFunc(filesOf[name], isRef): // it is no ref, or no longer
		case errors.Is(err, ErrDamaged):
			damaged = append(damaged, err)
		default:
			return nil, err
		}
	}
	return records, errors.Join(damaged...)
}

// entries is like names, but leaves out temporary and stray files.
func (s *Store) entries(ctx context.Context, folder string) ([]string, error) {
	names, err := s.names(ctx, folder)
	return slices.DeleteFunc(names, func(file string) bool { return s.isStray(folder, file) }), err
}

// names returns the sorted names in a folder, or nil if the folder does not exist.
func (s *Store) names(ctx context.Context, folder string) ([]string, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("list %s: %w", folder, err)
	}
	s.files.RLock()
	defer s.files.RUnlock()
	names, err := durable.Names(s.fs, folder)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("list %s: %w", folder, err)
	}
	slices.Sort(names)
	return names, nil
}

// Edit is like the Set methods, with a choice of syncing. If new is zero it deletes the ref, durably.
func Edit[R Record[R]](ctx context.Context, s *Store, how Syncing, old, new R) error {
	var none R
	if new == none {
		return remove(ctx, s, old)
	}
	return set(ctx, s, how, old, new)
}

// Overwrite durably stores a record, whatever its file holds.
func Overwrite[R Record[R]](s *Store, new R) error {
	if err := new.check(); err != nil {
		return err
	}
	s.change.Lock()
	defer s.change.Unlock()
	return write(s, Durable, new)
}

// set replaces the record old with new, provided that the stored record still equals old (compare-and-set).
func set[R Record[R]](ctx context.Context, s *Store, how Syncing, old, new R) error {
	if err := new.check(); err != nil {
		return err
	}
	s.change.Lock()
	defer s.change.Unlock()
	if err := expect(ctx, s, old, new); err != nil {
		return err
	}
	return write(s, how, new)
}

// write stores a valid record. The caller holds s.change.
func write[R Record[R]](s *Store, how Syncing, new R) error {
	s.markEdited(new.path())
	if err := s.replace(s.locate(new.path()), encode(new), how); err != nil {
		return fmt.Errorf("write %s: %w", new.label(), err)
	}
	return nil
}

// remove deletes a ref if it has the value old.
func remove[R Record[R]](ctx context.Context, s *Store, old R) error {
	if err := old.check(); err != nil {
		return err
	}
	s.change.Lock()
	defer s.change.Unlock()
	if err := expect(ctx, s, old, old); err != nil {
		return err
	}
	s.markEdited(old.path())
	if err := s.unlink(s.locate(old.path())); err != nil {
		return fmt.Errorf("delete %s: %w", old.label(), err)
	}
	return nil
}

// expect checks the precondition for replacing the record old by new. It returns nil if the stored ref with
// the name of new equals old, or if there is no such ref and old is zero.
func expect[R Record[R]](ctx context.Context, s *Store, old, new R) error {
	var none R
	if old != none && old.path() != new.path() {
		return fmt.Errorf("%s: %w: expected %s", new.label(), ErrConflict, old.label())
	}
	current, err := Get(ctx, s, new)
	switch {
	case old == none && errors.Is(err, ErrNotFound):
		return nil
	case err != nil:
		return err
	case old == none:
		return fmt.Errorf("%s: %w", new.label(), ErrExists)
	case current != old:
		return fmt.Errorf("%s: %w", new.label(), ErrConflict)
	}
	return nil
}
