package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

// LedgerRequest asks for a new ledger.
type LedgerRequest struct {
	File *FoundingFile // the result of Load
	// Owner is the identity that owns the repository, if that is not the default signer of the
	// [plumbing.Options]. The signer then becomes an administrator, and still installs the contracts.
	Owner string
}

// InitFromFile is plumbing.Init for a ledger that is founded from a file. It writes nothing before the whole
// ledger has been built in memory.
func InitFromFile(ctx context.Context, fs billy.Filesystem, opts plumbing.Options, req LedgerRequest) (*plumbing.Repository, error) {
	if err := plumbing.CheckUnused(fs); err != nil {
		return nil, err
	}
	for _, place := range req.File.volumes {
		if err := blobstore.CheckLocation(ctx, place); err != nil {
			return nil, err
		}
	}
	author := opts.Identity
	opts.Identity = cmp.Or(req.Owner, opts.Identity)

	draft, err := plumbing.InitWith(ctx, memfs.New(), inMemory(opts), req.File.genesisSettings())
	if err != nil {
		return nil, err
	}
	defer func() { _ = draft.Close() }()
	if err := req.File.fill(ctx, draft, author); err != nil {
		return nil, err
	}

	r, err := plumbing.Create(ctx, fs, opts, copyInitializer{draft})
	if err != nil {
		return nil, err
	}
	for _, place := range req.File.volumes {
		if err := blobstore.Add(ctx, r, place); err != nil {
			return nil, errors.Join(fmt.Errorf("volume %s: %w", place, err), r.Close())
		}
	}
	return r, nil
}

// inMemory returns options that touch no file of the real repository.
func inMemory(opts plumbing.Options) plumbing.Options {
	return plumbing.Options{
		Actor: opts.Actor, Keys: opts.Keys, Identity: opts.Identity,
		Clock: opts.Clock, Random: opts.Random, Workers: opts.Workers,
	}
}

func (f *FoundingFile) genesisSettings() *directory.GenesisSettings {
	s := &directory.GenesisSettings{File: f.Hash(), Governor: f.Governor(), IntervalMillis: f.intervalMillis, Fields: f.fields}
	for _, c := range f.contracts {
		s.Contracts = append(s.Contracts, directory.ContractHash{Name: c.Name, Hash: object.Sum(c.source)})
	}
	return s
}

// fill applies the founding file to an empty ledger. The parameter author names the identity that sets the
// file's contracts and makes its calls.
func (f *FoundingFile) fill(ctx context.Context, r *plumbing.Repository, author string) error {
	owner, changes := r.Opts.Identity, f.directoryChanges()
	if author != owner {
		signer, err := r.Signer(ctx, author)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(f.members, func(m directory.Identity) bool { return m.Name == author }) {
			changes = append(changes, directory.Change{Add: &directory.Identity{Name: author, Kind: directory.Client, Key: signer.Identity.Key}})
		}
		changes = append(changes, directory.Change{Grant: &directory.Grant{Subject: author, Pattern: "*", May: directory.Admin}})
	}
	if _, err := ChangeDirectory(ctx, r, DirectoryChange{Changes: changes, Message: "The founding file"}); err != nil {
		return err
	}

	opts := r.Opts
	opts.Identity = author
	r = r.WithOptions(opts, r.Config())
	if err := f.install(ctx, r); err != nil {
		return err
	}
	if err := checkGovernor(ctx, r, f.Governor()); err != nil {
		return err
	}
	// The file from which the ledger is set up can never be corrected later. So test now the file's contract
	// calls that are meant for a network. These calls stay pending, and are not copied to the real
	// repository.
	network, err := NewNetwork(f.Network, DefaultSlot, 1)
	if err != nil {
		return err
	}
	return f.callForNetwork(ctx, r, []string{owner}, network.Seats)
}

// copyInitializer is the [plumbing.Initializer] that copies the blocks and the branch of draft, the
// repository that was built in memory.
type copyInitializer struct{ draft *plumbing.Repository }

func (c copyInitializer) Genesis(ctx context.Context, r *plumbing.Repository, w store.Writer, _ branch.Signer) (branch.Block, error) {
	var all []store.Info
	from := c.draft.Store
	if err := from.Each(ctx, func(i store.Info) error { all = append(all, i); return nil }); err != nil {
		return branch.Block{}, err
	}
	for _, i := range all {
		if err := copyObject(ctx, from, w, i); err != nil {
			return branch.Block{}, err
		}
	}

	config, err := c.draft.FreshConfig()
	if err != nil {
		return branch.Block{}, err
	}
	r.SetConfig(config)
	return branch.Chain{Objects: w}.Block(ctx, config.Directory)
}

func copyObject(ctx context.Context, from store.Reader, to store.Writer, i store.Info) error {
	data, err := from.Get(ctx, i.Hash)
	if err != nil {
		return err
	}
	if i.SealSizeBytes == 0 {
		return to.Put(i.Kind, i.Hash, data)
	}
	seal, err := from.Seal(ctx, i.Hash)
	if err != nil {
		return err
	}
	return to.PutSealed(i.Kind, i.Hash, data, seal)
}

func (c copyInitializer) Fill(ctx context.Context, r *plumbing.Repository, w store.Writer, _ *branch.Ledger, _ branch.Signer) error {
	b, err := c.draft.CurrentBranch(ctx)
	if err != nil {
		return err
	}
	if err := w.Commit(ctx); err != nil {
		return err
	}
	return r.SetFirstBranch(ctx, b)
}

// Abandon is called after a failure. It removes nothing, and leaves the folder's files for the next attempt.
// Without a configuration file, these files do not count as a repository.
func (copyInitializer) Abandon(billy.Filesystem) error { return nil }
