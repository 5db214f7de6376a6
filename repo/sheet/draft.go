package sheet

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5/util"

	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/mempool"
	"aergo/repo/object"
	"aergo/repo/plumbing"
	"aergo/repo/ref"
)

// version is that of a draft's file.
const version = 1

// draft is what one person has typed into the tables of one branch.
type draft struct {
	Version int    `json:"version"`
	Name    string `json:"name"`
	Key     string `json:"key"` // in hex
	// Sent is the batch that a commit has made of the draft. If the branch has it, the draft is over.
	Sent   object.Hash `json:"sent,omitzero"`
	SentTo ref.Name    `json:"sent_to,omitempty"` // the branch of a proposal, if it has gone there
	// Rows are in the order in which they were first edited, which is the order of their transactions.
	Rows []*draftRow `json:"rows"`
}

// draftRow is what is typed into one row.
type draftRow struct {
	Table string `json:"table"`
	ID    string `json:"id"` // see Row
	// Deleted is the block in which the author saw the row that he has deleted.
	Deleted object.Hash          `json:"deleted,omitzero"`
	Cells   map[string]draftCell `json:"cells,omitempty"` // by the field of their column
}

// draftCell is a value, and the block in which its author saw what it replaces.
type draftCell struct {
	Value []byte      `json:"value"`
	At    object.Hash `json:"at"`
}

// newPrefix begins the ID of a row that a draft adds.
const newPrefix = "new-"

func (r *draftRow) isNew() bool { return strings.HasPrefix(r.ID, newPrefix) }

// size is what the draft counts against MaxCells.
func (f *draft) size() (n int) {
	for _, r := range f.Rows {
		n += max(len(r.Cells), 1)
	}
	return n
}

func (d *Desk) isMine(f *draft) bool { return f.Key == hex.EncodeToString(d.Who.Key[:]) }

// fileOf is named by the branch's ID, which stays when the branch gets another name.
func (d *Desk) fileOf(who object.Identity) string {
	return path.Join(plumbing.DraftsFolder, d.filePrefix()+hex.EncodeToString(who.Key[:16])+".json")
}

func (d *Desk) filePrefix() string { return d.id.String()[:32] + "-" }

// files calls fn with the file of each draft on the branch.
func (d *Desk) files(fn func(name string, data []byte) error) error {
	if d.Who == (object.Identity{}) {
		return nil
	}
	names, err := durable.Names(d.folder, plumbing.DraftsFolder)
	if err != nil {
		return plumbing.Ignore(err, fs.ErrNotExist)
	}

	slices.Sort(names)
	for _, name := range names {
		if !strings.HasPrefix(name, d.filePrefix()) || path.Ext(name) != ".json" {
			continue
		}
		name = path.Join(plumbing.DraftsFolder, name)
		data, err := util.ReadFile(d.folder, name)
		if err == nil {
			err = fn(name, data)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // it was committed just now
			return err
		}
	}
	return nil
}

func parseDraft(name string, data []byte) (*draft, error) {
	f := &draft{}
	err := json.Unmarshal(data, f)
	switch {
	case err == nil && f.Version > version:
		return nil, fmt.Errorf("%s: %w: version %d, this program reads version %d", name, object.ErrLater, f.Version, version)
	case err != nil || len(f.Key) != 2*len(object.Identity{}.Key) || slices.Contains(f.Rows, nil):
		return nil, refusal{object.ErrMalformed, "the draft " + name + " is damaged", "remove that file from the repository's folder"}
	}
	return f, nil
}

// drafts returns the drafts on the branch.
func (d *Desk) drafts(ctx context.Context) (all []*draft, err error) {
	err = d.files(func(name string, data []byte) error {
		f, err := parseDraft(name, data)
		if err != nil {
			return err
		}
		all = append(all, f)
		return d.settle(ctx, f)
	})
	return all, err
}

// load returns the draft of who sits at the desk, which may be empty.
func (d *Desk) load() (*draft, error) {
	name := d.fileOf(d.Who)
	data, err := util.ReadFile(d.folder, name)
	if errors.Is(err, fs.ErrNotExist) {
		return &draft{Version: version, Name: d.Who.Name, Key: hex.EncodeToString(d.Who.Key[:])}, nil
	}
	if err != nil {
		return nil, err
	}
	return parseDraft(name, data)
}

// settle empties a draft that the branch has accepted. A commit that stopped half way would else count twice.
func (d *Desk) settle(ctx context.Context, f *draft) error {
	if f.Sent.IsZero() {
		return nil
	}
	status, err := mempool.Await(ctx, d.r, cmp.Or(f.SentTo, d.Branch), f.Sent, mempool.UntilNow)
	if err == nil && status.Refusal == "" {
		f.Rows = nil
	}
	return plumbing.Ignore(plumbing.Ignore(err, ref.ErrNotFound), mempool.ErrNoSubmission)
}

// change has fn change the draft of who sits at the desk, and makes that durable. If fn fails nothing changes.
func (d *Desk) change(ctx context.Context, fn func(f *draft) error) error {
	unlock, err := d.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()

	f, err := d.load()
	if err == nil {
		err = d.settle(ctx, f)
	}
	if err != nil {
		return err
	}

	f.Sent, f.SentTo = object.Hash{}, ""
	if err := fn(f); err != nil {
		return err
	}
	return d.save(f)
}

// lock keeps others from the draft of who sits at the desk: in this process, and on this machine.
func (d *Desk) lock(ctx context.Context) (unlock func(), err error) {
	name := d.fileOf(d.Who)
	done, err := d.cache.turn(ctx, object.Sum([]byte(name)))
	if err != nil || d.r.Opts.DerivedPath == "" {
		return done, err
	}

	var release func()
	file := filepath.Join(d.r.Opts.DerivedPath, filepath.FromSlash(name)+".lock")
	if err = os.MkdirAll(filepath.Dir(file), 0o777); err == nil {
		release, err = lock.NewFile(file, "a sheet").Acquire(ctx, nil)
	}
	if err != nil {
		done()
		return nil, err
	}
	return func() { release(); done() }, nil
}

// save writes a draft, or removes it if it is empty.
func (d *Desk) save(f *draft) error {
	name := d.fileOf(d.Who)
	if len(f.Rows) == 0 {
		return plumbing.Ignore(d.folder.Remove(name), fs.ErrNotExist)
	}

	data, err := json.Marshal(f)
	if err != nil {
		return err
	}
	if _, err := d.folder.Stat(plumbing.DraftsFolder); err != nil {
		if err := errors.Join(d.folder.MkdirAll(plumbing.DraftsFolder, 0o777), durable.Folder(d.folder, ".")); err != nil {
			return err
		}
	}
	return durable.Replace(d.folder, name, data, 0o666)
}

// Drop forgets the draft of who sits at the desk.
func (d *Desk) Drop(ctx context.Context) error {
	return d.change(ctx, func(f *draft) error {
		f.Rows = nil
		return nil
	})
}

// Stamp changes whenever the branch or a draft does. It costs less than a window.
func (d *Desk) Stamp(ctx context.Context) (string, error) {
	sum := sha256.New()
	sum.Write(d.head.ID[:])
	err := d.files(func(_ string, data []byte) error {
		sum.Write(data)
		return nil
	})
	if err == nil && d.Local {
		var now plumbing.Present
		if now, err = d.r.Present(ctx); err == nil && now.Pending != nil {
			fmt.Fprint(sum, now.Pending.Count())
		}
	}
	return hex.EncodeToString(sum.Sum(nil)[:12]), err
}
