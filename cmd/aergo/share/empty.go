package share

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"aergo/branch"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/places"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/net/rpc"
	"aergo/net/transfer"
	"aergo/ops/remote"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/ref"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket/site"
)

// PushToEmpty makes the first push to an empty folder or object store, or to a repository that the owner of
// this one has created and never used. That gets the pushed branch, as by aergo share or aergo create. For
// any other remote, PushToEmpty returns failure, the error of the ordinary push.
func (a Commands) PushToEmpty(ctx context.Context, req repo.PushRequest, failure error) (out repo.PushResult, _ error) {
	err := a.WithFolder(ctx, func(r *repo.Repo) error {
		b, err := r.Inside().OnBranch(req.From).CurrentBranch(ctx)
		if err != nil {
			return err
		}
		to := a.findDestination(r, cmp.Or(req.Remote, string(repo.DefaultRemote)))
		if to.Remote == "" || req.Branch != "" && req.Branch != b.Name {
			return failure
		}
		// A remote that had branches is not new, but perhaps on a disk that is not mounted.
		if known, err := r.Inside().Refs.RemoteBranches(ctx, to.Remote); err != nil || len(known) > 0 {
			return cmp.Or(err, places.HintMoved(to.Remote, failure))
		}
		to.Branches = []ref.Name{b.Name}
		if err := a.fill(ctx, r, to, failure); err != nil {
			return err
		}

		out = repo.PushResult{Remote: to.Remote, Branch: b.Name, Created: true}
		out.Target, out.Source, out.Block = b.Name, b.Head, b.Head
		return nil
	})
	return out, err
}

// fill copies a branch to an empty remote, or returns failure if that is not empty.
func (a Commands) fill(ctx context.Context, r *repo.Repo, to sharing.Destination, failure error) error {
	d, err := r.Inside().CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	to.IsFork = d.Upstream != nil
	isNamed := r.Inside().Config().Remotes[to.Remote] != ""

	switch {
	case backend.IsStore(to.Address): // every mistyped path is empty there
		if !isNamed || !errors.Is(failure, repo.ErrNoRepository) {
			return failure
		}
	case places.IsHost(to.Address):
		return a.fillHost(ctx, r, to, failure)
	default:
		if err := a.vacate(ctx, r, to, d.Owner.Key, failure); err != nil {
			return err
		}
	}
	if err := a.move(ctx, r, to, durable.KeepGroup); err != nil {
		return err
	}

	option := ""
	if to.Remote != repo.DefaultRemote {
		option = " --remote " + string(to.Remote)
	}
	if strings.HasPrefix(to.Address, site.Scheme) {
		a.UI.Note("once a web server publishes that folder, anybody can clone its URL")
	} else {
		a.UI.Note("%s is now a shared folder; to let others push there, run aergo invite NAME%s", ui.Clean(to.Address), option)
	}
	if to.IsFork {
		return track(ctx, r, to)
	}
	return nil
}

// fillHost is fill for a host, which decides whether its repository is unused.
func (a Commands) fillHost(ctx context.Context, r *repo.Repo, to sharing.Destination, failure error) error {
	if !errors.Is(failure, branch.ErrForeign) {
		return failure
	}
	err := a.createAt(ctx, to.Address, remote.Part(r.Inside(), to.Branches[0]))
	if errors.Is(err, transfer.ErrTaken) || errors.Is(err, transfer.ErrNoCreator) {
		return failure
	}
	if err != nil {
		return err
	}
	return track(ctx, r, to)
}

// track records a new copy as a remote, with its branch.
func track(ctx context.Context, r *repo.Repo, to sharing.Destination) error {
	if err := r.AddRemote(ctx, to.Remote, to.Address); err != nil && !errors.Is(err, repo.ErrRemoteExists) {
		return err
	}
	_, err := r.Fetch(ctx, string(to.Remote), "")
	return err
}

// findDestination returns the name and address of a remote, given either. A new address gets the name origin,
// or none if that is taken.
func (a Commands) findDestination(r *repo.Repo, typed string) sharing.Destination {
	remotes := r.Inside().Config().Remotes
	if address, ok := remotes[ref.Name(typed)]; ok {
		return sharing.Destination{Remote: ref.Name(typed), Address: address}
	}
	address, err := a.Address(typed)
	for name := range remotes {
		if remotes[name] == address {
			return sharing.Destination{Remote: name, Address: address}
		}
	}
	if err != nil || remotes[repo.DefaultRemote] != "" || typed == string(repo.DefaultRemote) {
		return sharing.Destination{}
	}
	return sharing.Destination{Remote: repo.DefaultRemote, Address: address}
}

// vacate returns nil if r may move to a folder, after it has removed an unused repository there.
func (a Commands) vacate(ctx context.Context, r *repo.Repo, to sharing.Destination, owner directory.Key, failure error) error {
	entries, err := os.ReadDir(to.Address)
	own := filepath.Join(to.Address, cli.RepositoryFolder)
	if _, unserved := os.Lstat(filepath.Join(own, rpc.SocketFile)); err != nil || unserved == nil {
		return failure
	}

	unfit := cmp.Or(a.checkNotSynced(to.Address), sharing.CheckMove(ctx, r.Inside(), to))
	if len(entries) == 0 {
		return unfit
	}
	if unfit != nil {
		return failure
	}

	opts, done, err := a.Options(own)
	if err != nil {
		return err
	}
	defer done()
	other, err := repo.Open(cli.OpenFolder(own), opts)
	if err != nil {
		return failure
	}
	isRemoved, err := sharing.RemoveUnused(ctx, other.Inside(), owner)
	if err := errors.Join(err, other.Close()); err != nil || !isRemoved {
		return cmp.Or(err, failure)
	}
	return os.RemoveAll(own)
}
