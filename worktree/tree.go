package worktree

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"aergo/internal/pieces"
	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/crypt"
	"aergo/table/normalize"
	"aergo/worktree/contents"
	"aergo/worktree/disk"
	"aergo/worktree/draft"
	"aergo/worktree/filename"
	"aergo/worktree/gitfiles"
	"aergo/worktree/journal"
	"aergo/worktree/owner"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// ErrUntracked is wrapped when a file is not tracked.
var ErrUntracked = problem.New("files.untied", "file is not tracked")

// ErrEdited is wrapped when a working file has edits that are in the way.
var ErrEdited = problem.New("files.edited", "the working file has uncommitted edits")

// Errors about working files. They originate in package importer.
var (
	ErrDisputed = change.ErrDisputed
	ErrZeros    = normalize.ErrZeros
	ErrKey      = importer.ErrKey
)

// ReadSettings holds the settings for reading a file.
type ReadSettings = importer.ReadSettings

// A clone gives each part of a [Tree] the repository, the folder, and what is known of the files in it.
type clone struct {
	api      *journal.Journal
	disk     *disk.Folder
	contents *contents.Store
	record   *record.Record
	owner    *owner.Guard
	tracking *tracking.Files

	repository string // the repository's folder
}

// Tree manages the working files of one repository. It is not safe for concurrent use. Several processes may
// use the same files, and wait for each other.
type Tree struct {
	// Sharing applies to all workbooks that the tree stages.
	Sharing Sharing
	// CheckWorkbook, unless it is nil, may refuse a new workbook before it is read.
	CheckWorkbook func(path string) error

	*clone
	git    *gitfiles.Followed
	drafts *draft.Builder

	comparer *comparer
	finder   *finder
	plain    *plainFiles
	forms    *formPlanner
	saver    *saver

	newTexts          newTexts
	isOnEncryptedHost bool
	release           func() // ends hold; nobody should have to wait while the user is asked
}

// Open returns the working files beside a repository, given the open repository and its folder. command is
// shown to processes that wait for the lock.
func Open(api repo.API, repository, command string) (*Tree, error) {
	return openTree(api, repository, command, false)
}

// With opens the working files as Open does, calls fn with them, and closes them.
func With(api repo.API, repository, command string, fn func(t *Tree) error) error {
	t, err := Open(api, repository, command)
	if err != nil {
		return err
	}
	return errors.Join(fn(t), t.Close())
}

// OpenToRepair is like Open, but leaves a damaged list of files to CheckCopies and RepairCopies.
func OpenToRepair(api repo.API, repository, command string) (*Tree, error) {
	return openTree(api, repository, command, true)
}

func openTree(api repo.API, repository, command string, isRepairing bool) (*Tree, error) {
	folder, err := disk.Open(filepath.Dir(repository))
	if err != nil {
		return nil, err
	}
	store, err := contents.Open(folder.Root, repository, func() (*crypt.Cipher, error) { return repo.CipherOf(context.Background(), api) })
	if err != nil {
		return nil, errors.Join(err, folder.Close())
	}

	t := newTree(api, folder, store, repository, command)
	t.record.IsUnderRepair, t.isOnEncryptedHost = isRepairing, crypt.HostAbove(repository) != ""
	if err := t.load(context.Background()); err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

func newTree(api repo.API, folder *disk.Folder, store *contents.Store, repository, command string) *Tree {
	c := &clone{api: journal.New(api), disk: folder, contents: store, repository: repository}
	t := &Tree{clone: c, comparer: &comparer{clone: c}, release: func() {}}
	t.comparer.DropAll()
	c.record = record.New(folder, store, t.comparer, repository, command)
	c.owner = owner.New(c.api, folder, c.record)
	c.tracking = tracking.New(c.api, c.record)

	t.git = gitfiles.New(c.api, folder, c.record, c.tracking, t.update)
	t.drafts = draft.New(c.api, store, c.record, c.tracking)
	t.newTexts = newTexts{clone: c, comparer: t.comparer}
	t.finder = &finder{c, t.comparer}
	t.plain = &plainFiles{c}
	t.forms = &formPlanner{c, t.comparer}
	t.saver = &saver{clone: c, drafts: t.drafts, comparer: t.comparer, forms: t.forms}
	return t
}

// load reads the record, and gives up the files that have become git's.
func (t *Tree) load(ctx context.Context) error {
	if err := t.record.Load(); err != nil {
		return err
	}
	return t.git.Refresh(ctx)
}

// Git returns the files that the clone leaves to git.
func (t *Tree) Git() *gitfiles.Followed { return t.git }

// Close closes the folders, and leaves the repository open.
func (t *Tree) Close() error { return errors.Join(t.disk.Close(), t.contents.Close()) }

// HasFiles reports whether the clone has a record of any file.
func (t *Tree) HasFiles() bool { return t.record.HasFiles() }

// update calls fn while holding the lock that guards the clone's record of its working files. It rereads that
// record first, and saves it afterwards unless fn fails.
func (t *Tree) update(ctx context.Context, fn func() error) error {
	t.contents.Scale = pieces.ScaleIn(ctx)
	defer t.api.KeepReads()()
	if t.contents.IsInMemory() {
		return t.updateInMemory(fn)
	}
	release, err := t.record.Lock(ctx)
	if err != nil {
		return err
	}
	defer release()
	defer t.disk.Begin()()
	defer t.owner.Begin()()

	if err := t.reload(ctx); err != nil {
		return err
	}
	t.record.MarkChanged()
	if err := t.git.Refresh(ctx); err != nil {
		return err
	}
	if err := t.record.ResolveIntents(ctx, t.api); err != nil {
		return err
	}
	if err := fn(); err != nil {
		return errors.Join(err, t.releaseAfterFailure())
	}
	if err := t.owner.ReleaseUnused(); err != nil {
		return err
	}
	return t.owner.SaveRecord()
}

// updateInMemory is update for a tree that no other process sees. It needs no lock, and writes no record.
func (t *Tree) updateInMemory(fn func() error) error {
	clear(t.comparer.cache)
	clear(t.disk.WhenRead)
	err := fn()
	for _, w := range t.record.AllFiles() {
		w.Past = nil // nothing is checked out again
	}
	return errors.Join(err, t.record.Prune())
}

// hold keeps other processes from the files until t.release is called, so that several steps see one state.
// Meanwhile the repository is asked for its position only after an operation of the tree's own.
func (t *Tree) hold(ctx context.Context) error {
	unlock, err := t.record.Lock(ctx)
	if err != nil {
		return err
	}
	stop := t.api.KeepPosition()
	t.release = sync.OnceFunc(func() {
		stop()
		unlock()
	})
	return nil
}

// atomically calls stage, and takes back its operations and their record if it fails. Staging checks what it
// can beforehand, but may take several operations, of which a later one can fail.
func (t *Tree) atomically(ctx context.Context, stage func() error) error {
	var before []byte
	hasBegun := false
	t.record.KeepsContents = true
	defer func() { t.record.KeepsContents = false }()
	isUndone, err := t.api.Try(ctx, stage, func() { before, hasBegun = t.record.Text(), true })
	if !isUndone || !hasBegun {
		return err
	}
	return errors.Join(err, t.record.GoBack(before, errors.Is(err, ErrDisputed)))
}

// reload is like load, but keeps the cached edits that were found by comparing the working files with their
// stored copies. It keeps them only if the repository is still at comparedAt, and neither the files nor the
// clone's record of them have changed.
func (t *Tree) reload(ctx context.Context) error {
	at, found, seen, text := t.comparer.comparedAt, t.comparer.cache, maps.Clone(t.disk.WhenRead), t.record.Text()
	t.comparer.comparedAt = nil
	if err := t.record.Load(); err != nil || at == nil || !bytes.Equal(text, t.record.Text()) || len(t.record.Claims) > 0 {
		return err
	}
	now, err := t.api.Now(ctx)
	if err != nil || now != *at {
		return err
	}
	for name, e := range found {
		stamp, err := t.disk.Stamp(name)
		w := t.record.Files[name]
		isPlain := w != nil && w.Intent == nil && len(t.record.OtherTables(filename.Path(name))) == 0
		if err == nil && stamp == seen[filename.Path(name)] && isPlain && e.File.Rows != nil {
			t.comparer.cache[name], t.disk.WhenRead[filename.Path(name)] = e, stamp
		}
	}
	return nil
}

// releaseAfterFailure cleans up after a failed command that has marked files as owned by this clone. It
// removes the ownership markers of the files that the command did not add.
func (t *Tree) releaseAfterFailure() error {
	if len(t.record.Claims) == 0 {
		return nil
	}
	if err := t.record.Load(); err != nil {
		return err
	}
	t.record.MarkChanged()
	if err := t.owner.ReleaseUnused(); err != nil {
		return err
	}
	return t.record.Write()
}

// consistentTries is how often readConsistent rereads a file that looks edited, in case another process
// was rewriting it.
const consistentTries = 5

// readConsistent calls the function read, which compares working files with their recorded state and reports
// whether all are unchanged. Meanwhile another process may rewrite a file and then its recorded state. That
// looks like an edit, or like a missing stored copy of the file. In that case read is called again.
func (t *Tree) readConsistent(ctx context.Context, read func() (same bool, err error)) error {
	t.contents.Scale = pieces.ScaleIn(ctx)
	defer t.api.KeepReads()()
	defer t.disk.Begin()()
	defer t.owner.Begin()()
	for tries := 1; ; tries++ {
		if err := t.record.ResolveIntents(ctx, t.api); err != nil {
			return err
		}
		if err := t.finder.detectRenames(ctx); err != nil {
			return err
		}
		same, err := read()
		if same && err == nil || ctx.Err() != nil || tries == consistentTries || !t.record.IsReplaced(ctx) {
			return err
		}
		if err := t.load(ctx); err != nil {
			return err
		}
	}
}

// sortedPaths returns the paths of the tracked files in order.
func sortedPaths[T any](of map[string]T) []string { return slices.Sorted(maps.Keys(of)) }
