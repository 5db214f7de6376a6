package plumbing

import (
	"context"
	"errors"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// Init makes a new repository in fs: a Directory owned by the identity, and the branch
// master with an empty root block.
func Init(ctx context.Context, fs billy.Filesystem, opts Options) (*Repository, error) {
	return Create(ctx, fs, opts, firstCreation{})
}

// DefaultBranch is the branch that a new repository begins with.
const DefaultBranch ref.Name = "master"

// Creation writes the first contents of a repository: an empty ledger, a clone or a replica.
type Creation interface {
	// Genesis writes the first block of the Directory.
	Genesis(ctx context.Context, r *Repository, w store.Writer, owner branch.Signer) (branch.Block, error)
	// Fill writes the first objects, commits them, and sets the first refs.
	Fill(ctx context.Context, r *Repository, w store.Writer, l *branch.Ledger, owner branch.Signer) error
	// Abandon cleans up the folder after a failure.
	Abandon(fs billy.Filesystem) error
}

// Create makes a repository's folder. The configuration is written last: until then there
// is no repository.
func Create(ctx context.Context, fs billy.Filesystem, opts Options, creation Creation) (_ *Repository, err error) {
	if err := CheckUnused(fs); err != nil {
		return nil, err
	}
	r, err := OpenConfigured(fs, opts, Config{Version: firstVersion, Owner: opts.Identity})
	if err != nil {
		return nil, err
	}
	unlock, err := r.Acquire(ctx)
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	defer unlock()
	defer func() {
		if err != nil {
			err = errors.Join(err, r.Close(), creation.Abandon(fs))
		}
	}()
	if err := r.whole(ctx, changeLock, func() error { return r.create(ctx, creation) }); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Repository) create(ctx context.Context, creation Creation) error {
	if err := CheckUnused(r.FS); err != nil { // again, now under the lock
		return err
	}
	owner, err := r.Signer(ctx, r.Opts.Identity)
	if err != nil {
		return err
	}
	disk, err := r.OpenStore()
	if err != nil {
		return err
	}
	w, err := disk.Begin(ctx)
	if err != nil {
		return err
	}
	defer w.Rollback()
	block, err := creation.Genesis(ctx, r, w, owner)
	if err != nil {
		return err
	}
	c := r.Config()
	c.Directory = block.ID
	r.SetConfig(c)
	dir, err := directory.Load(ctx, w, block.ID)
	if err != nil {
		return err
	}
	l := r.NewLedger(disk, dir)
	if editions.Of(l.Edition).NamedInHeader { // aergo 0.1 will not read the blocks either
		c.FitVersion()
		r.SetConfig(c)
		store.InColumns(w)
	}
	if err := creation.Fill(ctx, r, w, l, owner); err != nil {
		return err
	}
	if err := r.FitConfig(ctx, l.Chain); err != nil {
		return err
	}
	if err := WriteConfig(r.FS, r.Config()); err != nil {
		return err
	}
	r.loaded.Store(l) // Ledger replaces it if the blocks have brought another edition
	return nil
}

// firstCreation is the Creation of a repository with an empty ledger.
type firstCreation struct{}

func (firstCreation) Genesis(_ context.Context, r *Repository, w store.Writer, owner branch.Signer) (branch.Block, error) {
	nonce, err := r.Nonce()
	if err != nil {
		return branch.Block{}, err
	}
	c := r.Config()
	c.raiseEdition(r.firstEdition()) // a copy begins with that of its blocks instead
	r.SetConfig(c)
	return branch.PutGenesis(w, owner, nonce, r.Now(), nil)
}

func (firstCreation) Fill(ctx context.Context, r *Repository, w store.Writer, l *branch.Ledger, owner branch.Signer) error {
	nonce := r.Now()
	// A root block is not known before its branch's id, nor the id before the block:
	// the id of a branch that begins with a block of its own covers the zero hash.
	id := object.BranchID(l.Directory.Genesis, object.Hash{}, string(DefaultBranch), nonce)
	root, err := l.PutRoot(ctx, w, id, r.Now(), owner)
	if err != nil {
		return err
	}
	if err := w.Commit(ctx); err != nil {
		return err
	}
	// An Init that was stopped may have set the refs already.
	before, err := r.Refs.Branch(ctx, DefaultBranch)
	if err = Ignore(err, ref.ErrNotFound); err != nil {
		return err
	}
	b := ref.Branch{Name: DefaultBranch, ID: id, Root: root.ID, Head: root.ID, Nonce: nonce}
	if err := r.Refs.SetBranch(ctx, before, b); err != nil {
		return err
	}
	h, err := r.Refs.Head(ctx)
	if err = Ignore(err, ref.ErrNotFound); err != nil {
		return err
	}
	return r.Refs.SetHead(ctx, h, ref.Head{Branch: DefaultBranch})
}

// Abandon leaves the files to the next Init: without a configuration they are no repository.
func (firstCreation) Abandon(billy.Filesystem) error { return nil }
