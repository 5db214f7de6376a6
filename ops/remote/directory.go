package remote

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/ops/admin"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo/editions"
)

// Directory is the Directory of a repository elsewhere. The owner of a key in it can read and change it from
// any machine, and needs neither a clone nor an account on that one. The caller closes it.
type Directory struct {
	// Newest is the newest Directory that the repository has shown. All of its blocks have been checked.
	Newest *directory.Directory
	// Certified is the newest one that the network's delegates have certified; nil if no network runs the
	// repository, or they have certified nothing yet. Newest descends from it.
	Certified *directory.Directory

	scratch *plumbing.Repository
	at      *peer
}

// OpenDirectory gets the Directory of a repository, by its path or its address, and checks it as a clone
// does, and against what the delegates have certified. It is stored in scratch, an empty folder that the
// caller removes. The error wraps lightclient.ErrSplit if it does not descend from the certified one.
func OpenDirectory(ctx context.Context, scratch billy.Filesystem, opts plumbing.Options, address string) (_ *Directory, err error) {
	d := &Directory{}
	if d.scratch, err = plumbing.OpenConfigured(scratch, opts, plumbing.Config{Version: plumbing.FormatVersion}); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close())
		}
	}()
	if d.at, err = connect(ctx, opts, address); err != nil {
		return nil, err
	}
	return d, d.take(ctx)
}

// take receives the Directory, so that the scratch repository has it as its own.
func (d *Directory) take(ctx context.Context) error {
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
	if d.Newest, rc, err = takeDirectory(ctx, d.scratch, w, d.at); err != nil {
		return err
	}
	if d.Newest.Network() != nil {
		if d.Certified, err = d.at.certified(ctx, rc.Ledger, d.Newest); err != nil {
			return err
		}
	}
	if err := w.Commit(ctx); err != nil {
		return err
	}
	c := plumbing.Config{Version: plumbing.FormatVersion, Directory: d.Newest.Genesis, Head: d.Newest.ID, Network: d.Newest.Network() != nil}
	if c.Edition = d.scratch.Config().Edition; editions.Of(d.Newest.MadeBy).NeedsUpgrade {
		c.Edition = d.Newest.MadeBy
	}
	return d.configure(c)
}

// AssumeEdition makes later changes be signed for an edition that the Directory does not show yet, since it
// has no block of that edition. The repository judges them by its own.
func (d *Directory) AssumeEdition(edition uint64) error {
	c := d.scratch.Config()
	c.Edition = max(c.Edition, edition)
	return d.configure(c)
}

func (d *Directory) configure(c plumbing.Config) error {
	d.scratch.SetConfig(c)
	return plumbing.WriteConfig(d.scratch.FS, c)
}

// Directory describes it.
func (d *Directory) Directory(ctx context.Context) (admin.DirectoryInfo, error) {
	return admin.Directory(ctx, d.scratch)
}

// ChangeDirectory signs changes here, and submits them to the repository. The errors are those of
// admin.ChangeDirectory; or it wraps ErrNotSubmittable if the repository accepts no submissions.
func (d *Directory) ChangeDirectory(ctx context.Context, req admin.DirectoryChange) (admin.DirectoryChanged, error) {
	to, ok := d.at.from.(admin.Governor)
	if !ok {
		return admin.DirectoryChanged{}, fmt.Errorf("%q: %w", d.at.address, mempool.ErrNotSubmittable)
	}
	if req.Owner != "" {
		return admin.DirectoryChanged{}, fmt.Errorf("directory: %w: the owner's key can only be changed in the repository's own folder", plumbing.ErrNotPermitted)
	}
	for {
		s, err := admin.SignDirectory(ctx, d.scratch, req)
		if err != nil {
			return admin.DirectoryChanged{}, err
		}
		out, err := to.Govern(ctx, s)
		if branch.FaultOf(err) != branch.FaultDirectoryConflict {
			return out, err
		}
		// Somebody has changed the same since it was shown: the change goes on top of that.
		was := d.Newest.ID
		if err := errors.Join(d.at.ask(ctx), ctx.Err()); err != nil {
			return admin.DirectoryChanged{}, err
		}
		if d.at.refs.Directory == was {
			return admin.DirectoryChanged{}, err
		}
		if err := d.take(ctx); err != nil {
			return admin.DirectoryChanged{}, err
		}
	}
}

// Close closes the connection.
func (d *Directory) Close() error {
	var err error
	if d.at != nil {
		err = d.at.from.Close()
	}
	return errors.Join(err, d.scratch.Close())
}
