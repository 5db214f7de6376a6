package places

import (
	"context"
	"errors"

	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/ops/access"
	"aergo/ops/backup"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/store/backend"
)

// Making a backup gives nobody a right. Yet its maker owns the repository in it, if that is their clone, or
// the successor that stands in for a host's repository. Such a backup is not copied as it is: the person who
// restores it makes a successor of their own.

// restoreTo is CopyTo for a backup.
func (s Source) restoreTo(ctx context.Context, address string, group int) (out Result, err error) {
	isFolder := !IsHost(address) && !backend.IsStore(address)
	c, _ := plumbing.ReadConfig(s.archive) // an encrypted one is opened only if it must be
	if !IsHost(s.archive.Manifest.Origin.Path) && !IsHost(address) && (isFolder || !isCloneBy(c)) {
		return s.copyExactly(ctx, address, group)
	}

	copyOn := func(from Source) (err error) {
		from.backedUp = s.archive.Manifest.Made
		out, err = from.CopyTo(ctx, address, group)
		return err
	}
	err = WithRepository(ctx, s.app, s.address, func(r *repo.Repo) error {
		opened := Source{app: s.app, address: s.address, repo: r}
		in := opened.inside()
		d, err := in.CurrentDirectory(ctx)
		switch {
		case err != nil:
			return err
		case backup.IsStandIn(s.archive, in.Config()):
			return opened.succeed(ctx, repo.Succession{IsShared: true, SkipsStandIn: true}, copyOn)
		case !isFolder && opened.isOthersClone(ctx, d):
			return opened.succeed(ctx, repo.Succession{IsShared: true}, copyOn)
		case IsHost(address):
			return copyOn(opened)
		}
		out, err = s.copyExactly(ctx, address, group)
		return err
	})
	out.Made = s.archive.Manifest.Made
	return out, err
}

// isOthersClone reports whether the repository, whose Directory is d, is the clone of another person who does
// not administer its origin.
func (s Source) isOthersClone(ctx context.Context, d *directory.Directory) bool {
	r := s.inside()
	return s.IsClone() && d.Upstream != nil && !plumbing.IsInChargeOfSource(d, r.Now()) && s.callerKey(ctx) != d.Owner.Key
}

// callerKey returns the user's key, which is zero if they have none.
func (s Source) callerKey(ctx context.Context) key.Public {
	r := s.inside()
	caller, _ := r.Signer(ctx, r.Opts.Identity)
	return caller.Identity.Key
}

// succeed calls fn with a temporary successor of the repository, which the user owns.
func (s Source) succeed(ctx context.Context, how repo.Succession, fn func(Source) error) error {
	return withScratch(ctx, s.app, s.address, func(files string, opts repo.Options) error {
		opts.Encrypt = s.inside().Cipher() != nil
		r, err := repo.Succeed(ctx, durable.Disk(files), opts, repo.AsRemote(s.repo), how)
		if err != nil {
			return err
		}
		return errors.Join(withSuccessor(ctx, Source{app: s.app, address: s.address, repo: r}, fn), r.Close())
	})
}

// tellRights says who has other rights in a copy at an address than in its original.
func (s Source) tellRights(ctx context.Context, address string) error {
	r, original := s.inside(), s.succeeds
	if original == nil && !IsHost(address) { // an exact copy
		return nil
	}
	if original == nil {
		var err error
		if original, err = r.CurrentDirectory(ctx); err != nil {
			return err
		}
	}
	caller := s.callerKey(ctx)
	if old := original.Owner; !IsHost(address) && old.Key != caller && original.Identity(old.Name) == nil {
		s.app.UI.Note("%s, who owns the original, has no access to the copy", old.Name)
	}
	if !access.Allows(original, caller, access.Administer, access.AllBranches, r.Now()) {
		s.app.UI.Warn("you administer the copy, though not the original; nobody else has gained a right")
	}
	isByCopying := s.succeeds == nil && original.Upstream != nil && !plumbing.IsInChargeOfSource(original, r.Now())
	if old := original.Owner; isByCopying && old.Key != caller {
		s.app.UI.Warn("%s administers the copy too, and owns the original only by having copied it; "+
			"to end that, run aergo directory grant %[1]s none --of %s", ui.Clean(old.Name), ui.Clean(address))
	}
	return nil
}
