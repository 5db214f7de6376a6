// Package record keeps what a clone knows of its working files, and shares with no other clone. Above all
// that is each file's copy: the file as it last matched its table, from which the user's edits start.
package record

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"

	"aergo/format/keyless"
	"aergo/internal/hint"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/worktree/contents"
	"aergo/worktree/disk"
)

// A Record is the [State] of a clone, with the contents that it names. It changes only under its lock.
type Record struct {
	State
	// IsUnderRepair makes Load accept a damaged file, and set IsLost.
	IsUnderRepair, IsLost bool
	// KeepsContents is set while an earlier state may come back; see GoBack.
	KeepsContents bool

	disk     *disk.Folder
	contents *contents.Store
	cache    Cache
	lock     lock.Lock
	isLocked bool

	text         []byte // the file as it was last read or written
	isAsLoaded   bool   // State follows from text alone, so it need not be parsed again
	settledBytes int64  // the size of the files whose sightings were settled, but not saved
	parsed       map[string]parsedFile
	storedKeys   *keyless.Snapshot // what StoreRowKeys has last stored
	storedRows   string            // the name of storedKeys
}

// A Cache holds what follows from the copies of files, and is told when that no longer holds.
type Cache interface {
	Drop(name string)
	DropAll()
}

// New returns an empty record. command is shown to processes that wait for its lock.
func New(folder *disk.Folder, store *contents.Store, cache Cache, repository, command string) *Record {
	return &Record{
		State: State{Version: versionWhole, Files: map[string]*File{}}, disk: folder, contents: store, cache: cache,
		lock: lock.NewFile(filepath.Join(repository, contents.Folder, lockFile), command), parsed: map[string]parsedFile{},
	}
}

// The record's files, and the versions of their format.
const (
	FileName = "files.json" // in contents.Folder
	lockFile = "lock"       // in contents.Folder
	// The format of FileName has the version versionWhole until the content of a working file is first
	// stored in pieces, which release 0.3 cannot read. From then on it has versionWithPieces.
	versionWhole      = 1
	versionWithPieces = 2
)

// State is a clone's private state about its working files. It is never shared with other clones.
type State struct {
	Version int                 `json:"version"`
	None    bool                `json:"none,omitempty"`    // this clone has no working files
	Files   map[string]*File    `json:"files"`             // by path
	Plain   map[string]*File    `json:"plain,omitempty"`   // the plain files, by path
	Exports map[string]Export   `json:"exports,omitempty"` // exported files, by absolute path
	Outputs map[string][]Output `json:"outputs,omitempty"` // by absolute path, without links
	Erased  []string            `json:"erased,omitempty"`  // tags of the erasures already purged from the steps
	Claims  map[string]Claim    `json:"claims,omitempty"`  // claims on files that other clones can reach, by path
	Git     *Git                `json:"git,omitempty"`
	// Handouts are the commits at which each table was exported, newest first.
	Handouts map[string][]Handout `json:"handouts,omitempty"`
}

// Load reads the clone's record of its working files from disk, and clears the cache of edits that were found
// in these files.
func (r *Record) Load() error {
	data, err := r.contents.ReadFile(FileName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	loaded := r.State
	if isKnown := r.isAsLoaded && bytes.Equal(data, r.text); err == nil && !isKnown {
		loaded = State{Files: map[string]*File{}}
		err = json.Unmarshal(data, &loaded)
	}
	r.IsLost = errors.Is(err, crypt.ErrSegment) || errors.As(err, new(*json.SyntaxError))
	if r.IsLost && r.IsUnderRepair {
		return nil
	}
	if r.IsLost {
		return hint.With(fmt.Errorf("list of working files: %w: %w", object.ErrMalformed, err), "run aergo fsck --repair")
	}
	if err == nil && loaded.Version > versionWithPieces {
		err = fmt.Errorf("list of working files: %w: it has version %d, but this aergo reads version %d",
			object.ErrLater, loaded.Version, versionWithPieces)
	}
	if err == nil {
		r.State, r.text, r.isAsLoaded = loaded, data, true
		r.cache.DropAll()
		clear(r.disk.WhenRead)
	}
	return err
}

// Write writes the file that records the state of the working files. Unlike owner.Guard.SaveRecord, it does
// not update the files' ownership markers, and removes no stored contents.
func (r *Record) Write() error {
	if r.contents.IsInMemory() {
		return nil
	}
	if err := r.contents.MakeFolder(); err != nil {
		return err
	}
	if r.contents.HasPieces {
		r.Version = versionWithPieces
	}
	data, err := json.Marshal(r.State) // most commands read it, so it has no indentation
	if err != nil {
		return err
	}
	data = append(data, '\n')
	if now, err := r.contents.ReadFile(FileName); err != nil || !bytes.Equal(now, data) { // reading is cheaper than a sync
		if err := r.contents.WriteFile(FileName, data); err != nil {
			return err
		}
	}
	r.text = data
	return nil
}

// IsReplaced reports whether the file that records the state of the working files (FileName) has changed on
// disk since r read it. It first waits briefly for any writer to finish.
func (r *Record) IsReplaced(ctx context.Context) bool {
	if !r.contents.HasFolder() {
		return false
	}
	waitCtx, done := context.WithTimeout(ctx, writerTimeout)
	defer done()
	release, err := r.acquire(waitCtx, nil)
	if err == nil { // without the lock (no permission, or a slow holder), read anyway
		defer release()
	}
	now, err := r.contents.ReadFile(FileName)
	return (err == nil || errors.Is(err, fs.ErrNotExist)) && !bytes.Equal(now, r.text)
}

// Lock waits for the lock, which a process holds while it changes the record or a working file.
func (r *Record) Lock(ctx context.Context) (release func(), _ error) {
	if err := r.contents.MakeFolder(); err != nil {
		return nil, err
	}
	return r.acquire(ctx, nil)
}

// acquire takes the lock, unless r has it already.
func (r *Record) acquire(ctx context.Context, waiting func(holder string)) (release func(), _ error) {
	if r.isLocked {
		return func() {}, nil
	}
	unlock, err := r.lock.Acquire(ctx, waiting)
	if err != nil {
		return nil, err
	}
	r.isLocked = true
	return func() {
		r.isLocked = false
		unlock()
	}, nil
}

// Text returns the record as it was last read or written.
func (r *Record) Text() []byte { return r.text }

// MarkChanged makes the next load parse the record, even if the file is the same.
func (r *Record) MarkChanged() { r.isAsLoaded = false }

// GoBack gives the files the states that they have in text, an earlier result of Text. With
// keepsReported it remembers the present disputes as reported.
func (r *Record) GoBack(text []byte, keepsReported bool) error {
	var old State
	if text != nil {
		if err := json.Unmarshal(text, &old); err != nil {
			return err
		}
	}
	for name, w := range old.Files {
		if now := r.Files[name]; now != nil && keepsReported {
			w.Reported = now.Disputed
		}
		w.Intent = nil
	}
	r.Plain = old.Plain
	clear(r.Files)
	maps.Copy(r.Files, old.Files)
	r.cache.DropAll()
	return r.Write()
}

// Prune removes the contents that no file uses any more.
func (r *Record) Prune() error {
	if r.KeepsContents {
		return nil
	}
	used := map[string]bool{}
	for _, w := range r.AllFiles() {
		w.MarkUsed(used)
	}
	return r.contents.RemoveUnused(used)
}

// writerTimeout bounds how long a reader waits for a process that writes files.
const writerTimeout = time.Second

// ReadIn returns the private state ([State]) that the clone in folder keeps about its working files. The
// result is empty if that state is missing or cannot be read.
func ReadIn(folder string) (r State) {
	name := filepath.Join(folder, ".aergo", contents.Folder, FileName)
	if info, err := os.Stat(name); err != nil || !durable.IsFile(info) {
		return State{}
	}
	data, err := os.ReadFile(name)
	if err != nil || json.Unmarshal(data, &r) != nil {
		return State{}
	}
	return r
}
