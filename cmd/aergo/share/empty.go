package share

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/net/rpc"
	"aergo/ops/sharing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/ref"
)

// PushToEmpty makes the first push to an empty folder, or to a repository that the owner of this one has
// created and never used. That becomes a shared folder with the pushed branch, as by aergo share. For any
// other remote, PushToEmpty returns failure, the error of the ordinary push.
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
		to.Branches = []ref.Name{b.Name}
		if err := a.vacate(ctx, r, to, failure); err != nil {
			return err
		}
		if err := a.move(ctx, r, to, durable.KeepGroup); err != nil {
			return err
		}

		out = repo.PushResult{Remote: to.Remote, Branch: b.Name, Created: true}
		out.Target, out.Source, out.Block = b.Name, b.Head, b.Head
		a.UI.Note("%s is now a shared folder; to let others push there, run aergo share add NAME KEY", ui.Clean(to.Address))
		return nil
	})
	return out, err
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
func (a Commands) vacate(ctx context.Context, r *repo.Repo, to sharing.Destination, failure error) error {
	entries, err := os.ReadDir(to.Address)
	own := filepath.Join(to.Address, cli.RepositoryFolder)
	if _, unserved := os.Lstat(filepath.Join(own, rpc.SocketFile)); err != nil || unserved == nil {
		return failure
	}
	l, err := r.Inside().Ledger(ctx)
	if err != nil {
		return err
	}

	unfit := sharing.CheckMove(ctx, r.Inside(), to)
	if unfit == nil && l.Directory.Upstream != nil { // its permissions would no longer follow its origin
		unfit = cli.WithHint("this is a clone; to copy it there, run aergo clone --no-files . "+ui.Clean(cli.ShellWord(to.Address)), failure)
	}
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
	isRemoved, err := sharing.RemoveUnused(ctx, other.Inside(), l.Directory.Owner.Key)
	if err := errors.Join(err, other.Close()); err != nil || !isRemoved {
		return cmp.Or(err, failure)
	}
	return os.RemoveAll(own)
}
