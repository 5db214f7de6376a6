package share

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/ref"
)

// An Upstream is the branch of a remote that a local branch tracks.
type Upstream struct{ Local, Remote, Branch ref.Name }

// String returns the name of the remote's branch as a revision.
func (u Upstream) String() string { return string(u.Remote + "/" + u.Branch) }

// IsDefault reports whether u is the branch of the same name on origin.
func (u Upstream) IsDefault() bool { return u.Remote == repo.DefaultRemote && u.Branch == u.Local }

// UpstreamAmong returns the upstream of a branch. Its remote need not exist.
func UpstreamAmong(remotes []repo.RemoteInfo, local ref.Name) Upstream {
	for _, x := range remotes {
		for _, t := range x.Trackers {
			if t.Local == local {
				return Upstream{local, x.Name, t.Tracked}
			}
		}
	}
	return Upstream{local, repo.DefaultRemote, local}
}

// FindUpstream returns the upstream of a branch, or of the checked-out one if local is empty.
func FindUpstream(ctx context.Context, r repo.API, local ref.Name) (Upstream, error) {
	remotes, err := r.Remotes(ctx)
	if err == nil && local == "" {
		_, local, err = r.Branches(ctx)
	}
	return UpstreamAmong(remotes, local), err
}

// Track makes u.Local track u, unless it does already.
func Track(ctx context.Context, r repo.API, u Upstream) error {
	now, err := FindUpstream(ctx, r, u.Local)
	if err != nil || now.Remote == u.Remote && now.Branch == u.Branch {
		return err
	}
	_, err = r.SetUpstream(ctx, u.Local, u.String())
	return err
}

// SuggestTracking says how to make u.Local track u, unless it does already. It is for git's options that
// set an upstream in passing. Scripts have them from releases in which they chose none, and the next push of
// such a script must not go elsewhere.
func SuggestTracking(ctx context.Context, out *ui.Streams, r repo.API, u Upstream) {
	now, err := FindUpstream(ctx, r, u.Local)
	if err == nil && (now.Remote != u.Remote || now.Branch != u.Branch) {
		out.Note("%s still tracks %s; to change that, run aergo branch -u %s %[1]s", u.Local, now.String(), u.String())
	}
}

// RemoteBranchNames completes the names of fetched branches.
func RemoteBranchNames(ctx context.Context, r repo.API) (names []string) {
	all, _ := r.Remotes(ctx)
	for _, x := range all {
		for _, b := range x.Branches {
			names = append(names, string(x.Name+"/"+b.Name))
		}
	}
	return names
}

// PullArguments fills in the REPOSITORY and BRANCH that the user has left out, from the current branch's
// upstream. It leaves the defaults out.
func (a Commands) PullArguments(ctx context.Context, r repo.API, args []string) ([]string, error) {
	u, applies, err := a.findUpstreamFor(ctx, r, args)
	switch {
	case err != nil || !applies:
		return args, err
	case u.Branch == u.Local:
		return []string{string(u.Remote)}, nil
	}
	return []string{string(u.Remote + ":" + u.Branch)}, nil
}

// PushArguments is like PullArguments for a command that pushes. Like git, it refuses an upstream of another
// name: many people track master only to pull from it.
func (a Commands) PushArguments(ctx context.Context, r repo.API, args []string) ([]string, error) {
	u, applies, err := a.findUpstreamFor(ctx, r, args)
	switch {
	case err != nil || !applies:
		return args, err
	case u.Branch == u.Local:
		return []string{string(u.Remote)}, nil
	}
	command := fmt.Sprintf("aergo %s %s:", a.CommandName, u.Remote)
	return nil, cli.Usagef(fmt.Sprintf("name the branch to push to: %s%s, or %[1]s%[3]s", command, u.Branch, u.Local),
		"%s: branch %s tracks %s, which has another name", a.CommandName, u.Local, u)
}

// findUpstreamFor returns the current branch's upstream, and whether it was chosen and the arguments leave
// room for it.
func (a Commands) findUpstreamFor(ctx context.Context, r repo.API, args []string) (u Upstream, applies bool, _ error) {
	remote, branch := a.RemoteAndBranch(args)
	if branch != "" {
		return u, false, nil
	}
	remotes, err := r.Remotes(ctx)
	if err != nil || !slices.ContainsFunc(remotes, func(x repo.RemoteInfo) bool { return len(x.Trackers) > 0 }) {
		return u, false, err
	}
	_, current, err := r.Branches(ctx)
	u = UpstreamAmong(remotes, current)
	return u, !u.IsDefault() && cmp.Or(ref.Name(remote), u.Remote) == u.Remote, err
}

// DefaultRemote returns the remote of the current branch's upstream, or "" if none was chosen.
func (a Commands) DefaultRemote(ctx context.Context, r repo.API) (string, error) {
	u, applies, err := a.findUpstreamFor(ctx, r, nil)
	if !applies {
		return "", err
	}
	return string(u.Remote), err
}
