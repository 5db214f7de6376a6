package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/ops/admin"
	"aergo/ops/erase"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
)

// Directory gives access to the Directory of a remote repository. The holder of a key in it can read and
// change it from any machine, without a clone or a login on the host. The caller must close it.
type Directory struct {
	// Newest is the newest Directory that the remote repository has sent. All its blocks have been validated.
	Newest *directory.Directory
	// Certified is the newest Directory that the network's delegates have certified, and an ancestor of
	// Newest. It is nil if there is no network or no certificate yet.
	Certified *directory.Directory

	scratch *plumbing.Repository
	peer    *peer
}

// OpenDirectory fetches the Directory of the repository at a path or URL into scratch, an empty folder that
// the caller removes. It validates the Directory as a clone does. The error wraps lightclient.ErrSplit if the
// Directory does not descend from the Directory that the delegates have certified.
func OpenDirectory(ctx context.Context, scratch billy.Filesystem, opts plumbing.Options, address string) (_ *Directory, err error) {
	d := &Directory{}
	d.scratch, err = openScratch(scratch, opts)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close())
		}
	}()
	d.peer, err = connect(ctx, opts, address)
	if err != nil {
		return nil, err
	}
	return d, d.fetch(ctx)
}

// openScratch opens an empty folder as a repository that is to hold only a remote's Directory.
func openScratch(folder billy.Filesystem, opts plumbing.Options) (*plumbing.Repository, error) {
	return plumbing.OpenConfigured(folder, opts, plumbing.Config{Version: plumbing.FormatVersion})
}

// fetch receives the remote's Directory, and installs it as the Directory of the temporary repository
// d.scratch.
func (d *Directory) fetch(ctx context.Context) error {
	disk, err := d.scratch.OpenStore()
	if err != nil {
		return err
	}
	w, err := disk.Begin(ctx)
	if err != nil {
		return err
	}
	defer w.Rollback()
	var rc *Receiver
	d.Newest, rc, err = receiveDirectory(ctx, d.scratch, w, d.peer)
	if err != nil {
		return err
	}
	if d.Newest.Network() != nil {
		d.Certified, err = d.peer.certifiedDirectory(ctx, rc.Ledger, d.Newest)
		if err != nil {
			return err
		}
	}
	if err := w.Commit(ctx); err != nil {
		return err
	}
	c := plumbing.Config{
		Version:   plumbing.FormatVersion,
		Directory: d.Newest.Genesis,
		Head:      d.Newest.ID,
		Network:   d.Newest.Network() != nil,
	}
	c.Edition = d.scratch.Config().Edition
	if editions.Of(d.Newest.MadeBy).NeedsUpgrade {
		c.Edition = d.Newest.MadeBy
	}
	return d.configure(c)
}

// AssumeEdition makes d sign later changes under the given edition, if that is higher than its current
// edition. This is needed when the Directory has no block of that edition yet, so that the edition cannot be
// read from it. The remote still validates the changes by the remote's own edition.
func (d *Directory) AssumeEdition(edition uint64) error {
	c := d.scratch.Config()
	c.Edition = max(c.Edition, edition)
	return d.configure(c)
}

func (d *Directory) configure(c plumbing.Config) error {
	d.scratch.SetConfig(c)
	return plumbing.WriteConfig(d.scratch.FS, c)
}

// Folder returns the remote repository if it is in a folder or an object store, and nil if a daemon serves
// it.
func (d *Directory) Folder() *plumbing.Repository { return FolderOf(d.peer.remote) }

// Directory returns a description of the Directory.
func (d *Directory) Directory(ctx context.Context) (admin.DirectoryInfo, error) {
	return admin.Of(d.scratch).Directory(ctx)
}

// ChangeDirectory signs changes locally, and submits them to the repository. It returns the errors of
// admin.ChangeDirectory, or mempool.ErrNotSubmittable if the repository accepts no submissions.
func (d *Directory) ChangeDirectory(ctx context.Context, req admin.DirectoryChange) (admin.DirectoryChangeResult, error) {
	to, ok := d.peer.remote.(admin.Governor)
	if !ok {
		return admin.DirectoryChangeResult{}, fmt.Errorf("%q: %w", d.peer.address, mempool.ErrNotSubmittable)
	}
	if req.Owner != "" {
		return admin.DirectoryChangeResult{}, hint.With(
			fmt.Errorf("directory: %w: the owner's key can only be changed in the repository's own folder",
				plumbing.ErrNotPermitted),
			"run the command on the machine that has the repository, in its folder")
	}

	out, err := d.signAndSubmit(ctx, to, req)
	if errors.Is(err, directory.ErrInvalid) { // a Directory's first block does not show the edition, whose rules the change broke
		for _, c := range req.Changes {
			if why := d.Newest.Allows(editions.Latest, c); why != nil {
				return out, why
			}
		}
	}
	// A proposed change of the network's settings is voted on by the delegates. If a governor has chosen the
	// delegates, the Directory does not list them, so retry with the delegates' keys from the last
	// certificate.
	isProposal := slices.ContainsFunc(req.Changes, func(c directory.Change) bool { return c.Propose != nil })
	if f := d.peer.attestation.Finality; isProposal && f != nil && mayBeVoterError(err) {
		out, err = d.signAndSubmit(ctx, to, admin.WithVoters(req, d.Newest, f.Last.Keys))
	}
	if err != nil || !isProposal && !slices.ContainsFunc(req.Changes, func(c directory.Change) bool { return c.Ballot != nil }) {
		return out, err
	}

	// Fetch the updated Directory, since the caller shows the votes next.
	if err := d.peer.refresh(ctx); err != nil {
		return out, err
	}
	return out, d.fetch(ctx)
}

// mayBeVoterError reports whether a proposed amendment that was refused with err could be valid if it listed
// different voters.
func mayBeVoterError(err error) bool {
	return errors.Is(err, directory.ErrBadChange) || errors.Is(err, directory.ErrInvalid)
}

// sign signs a change whose message lists the remote's erasures, as a change in its own folder would.
func (d *Directory) sign(ctx context.Context, req admin.DirectoryChange) (mempool.Submission, error) {
	l, err := admin.RefreshedLedger(ctx, d.scratch)
	if err != nil {
		return mempool.Submission{}, err
	}
	accepted, err := readFreshErasures(ctx, d.scratch, l, d.peer.remote.Objects(), d.peer.refs.Tags)
	if err != nil {
		return mempool.Submission{}, err
	}
	author, err := d.scratch.Signer(ctx, cmp.Or(req.As, d.scratch.Opts.Identity))
	if err != nil {
		return mempool.Submission{}, err
	}
	req.Message = erase.List(ctx, l, branch.CommitRequest{Author: author, Message: req.Message, Now: d.scratch.Now()}, accepted, nil)
	return admin.Of(d.scratch).SignDirectory(ctx, req)
}

// signAndSubmit signs a change and submits it. It retries as long as concurrent changes conflict with it.
func (d *Directory) signAndSubmit(ctx context.Context, to admin.Governor, req admin.DirectoryChange) (admin.DirectoryChangeResult, error) {
	for {
		s, err := d.sign(ctx, req)
		if err != nil {
			return admin.DirectoryChangeResult{}, err
		}
		out, err := to.Govern(ctx, s)
		if branch.FaultOf(err) != branch.FaultDirectoryConflict {
			return out, err
		}
		// A concurrent change conflicts with this one. Fetch that change, and sign again on top of it.
		was := d.Newest.ID
		if err := errors.Join(d.peer.refresh(ctx), ctx.Err()); err != nil {
			return admin.DirectoryChangeResult{}, err
		}
		if d.peer.refs.Directory == was {
			return admin.DirectoryChangeResult{}, err
		}
		if err := d.fetch(ctx); err != nil {
			return admin.DirectoryChangeResult{}, err
		}
	}
}

// Close closes the connection.
func (d *Directory) Close() error {
	var err error
	if d.peer != nil {
		err = d.peer.remote.Close()
	}
	return errors.Join(err, d.scratch.Close())
}
