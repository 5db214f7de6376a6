package merges

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
)

// pushOptions are the arguments of a push, and the options that its request lacks.
type pushOptions struct {
	args              []string
	sides             sideFlags
	dryRun, all, tags bool
	tracks            bool
}

// suggestTracking says how to track the branch that local was pushed to.
func (a Commands) suggestTracking(ctx context.Context, r repo.API, local ref.Name, p repo.PushResult) {
	if p.Remote != "" {
		share.SuggestTracking(ctx, a.UI, r, share.Upstream{Local: local, Remote: p.Remote, Branch: p.Branch})
	}
}

// pushAsTyped sends the branches or tags that the arguments and options name.
func (a Commands) pushAsTyped(ctx context.Context, r repo.API, o pushOptions, req repo.PushRequest) error {
	switch {
	case o.all && req.Branch != "":
		return cli.Usagef("usage: aergo push --all [REPOSITORY]", "push: --all takes no branch")
	case o.all:
		return a.pushAll(ctx, r, o, req)
	case o.tags && req.Branch == "":
		return a.pushTags(ctx, r, o, req, "")
	case len(o.args) == 2:
		tags, err := r.Tags(ctx)
		if err != nil {
			return err
		}
		if name := req.Branch; slices.ContainsFunc(tags, func(t ref.Tag) bool { return t.Name == name }) && !o.dryRun {
			req.Branch, o.args = "", o.args[:1]
			return a.pushTags(ctx, r, o, req, name)
		}
		if req.From, req.Branch, err = chooseBranchToPush(ctx, r, o.args[0], o.args[1]); err != nil {
			return err
		}
	}
	if err := a.push(ctx, r, o, req); err != nil || !o.tags {
		return err
	}
	sent, err := r.PushTags(ctx, req.Remote, "") // the push has sent all that it can
	return cmp.Or(err, unsentTagsError(sent.Unsent))
}

// chooseBranchToPush returns the local and the remote branch of "push REPOSITORY BRANCH". As in git, typed
// may also be HEAD or LOCAL:REMOTE.
func chooseBranchToPush(ctx context.Context, r repo.API, repository, typed string) (from, to ref.Name, _ error) {
	all, current, err := r.Branches(ctx)
	if err != nil {
		return "", "", err
	}
	nameOf := func(text string) ref.Name {
		if text == "HEAD" {
			return current
		}
		return ref.Name(strings.TrimPrefix(text, "refs/heads/"))
	}

	local, remote, isPair := strings.Cut(typed, ":")
	from = nameOf(local)
	switch {
	case isPair && (local == "" || remote == ""):
		return "", "", cli.Usagef("to delete the remote's branch, run aergo push --delete origin BRANCH", "push: %q lacks a branch", typed)
	case from != "" && !slices.ContainsFunc(all, func(b ref.Branch) bool { return b.Name == from }):
		return "", "", noBranchToPushError(all, repository, from)
	case isPair:
		return from, nameOf(remote), nil
	}
	return from, from, nil
}

// noBranchToPushError refuses the push of a branch that is not among all, and suggests the nearest.
func noBranchToPushError(all []ref.Branch, repository string, typed ref.Name) error {
	names := lists.Map(all, func(b ref.Branch) string { return string(b.Name) })
	advice := "to send the current branch under that name, run aergo push " + ui.Clean(cli.ShellWord(repository+":"+string(typed)))
	if meant, ok := ui.Suggest(string(typed), names); ok {
		advice = "did you mean " + meant + "?"
	}
	return cli.WithHint(advice, fmt.Errorf("push: branch %s: %w", ui.Clean(string(typed)), ref.ErrNotFound))
}

// pushAll pushes each branch, and stops at the first failure.
func (a Commands) pushAll(ctx context.Context, r repo.API, o pushOptions, req repo.PushRequest) error {
	all, _, err := r.Branches(ctx)
	if err != nil {
		return err
	}
	for _, b := range all {
		if b.Name == plumbing.ProposalsBranch {
			continue
		}
		req.From, o.args = b.Name, []string{cmp.Or(req.Remote, string(repo.DefaultRemote)) + ":" + string(b.Name)}
		if err := a.push(ctx, r, o, req); err != nil {
			return err
		}
	}
	return nil
}

// pushTags sends one tag, or all if only is empty. A remote keeps commits only on branches, so a tag of the
// current commit takes the branch along if the remote lacks that commit.
func (a Commands) pushTags(ctx context.Context, r repo.API, o pushOptions, req repo.PushRequest, only ref.Name) error {
	sent, err := r.PushTags(ctx, req.Remote, only)
	if err != nil {
		return hintOrigin(req.Remote, err)
	}
	st, err := r.Status(ctx)
	if err != nil {
		return err
	}
	if st.Branch != "" && slices.ContainsFunc(sent.Unsent, func(t ref.Tag) bool { return t.Block == st.Head }) {
		if err := a.push(ctx, r, o, req); err != nil {
			return err
		}
		sent, err = r.PushTags(ctx, req.Remote, only)
		return cmp.Or(err, unsentTagsError(sent.Unsent))
	}

	if len(sent.Tags)+len(sent.Conflicts)+len(sent.Unsent) == 0 && !a.UI.JSON {
		a.UI.Printf("Already up to date: %s lacks no tag\n", formatTarget(o.args))
	}
	if len(sent.Tags) > 0 && !a.UI.JSON {
		a.UI.Printf("Pushed %s\n", formatTags(sent.Tags))
	}
	if a.UI.JSON {
		err = a.UI.PrintJSON(PushedJSON{
			MergedJSON: mergedShape(repo.MergeResult{UpToDate: true}), Remote: string(sent.Remote),
			Tags: cli.TagShapes(sent.Tags), Conflicts: share.ConflictShapes(sent.Conflicts),
		})
	}
	if len(sent.Conflicts) > 0 {
		err = cli.WithHint("a tag never moves; give yours another name with aergo tag NAME REV",
			fmt.Errorf("%w: %s", repo.ErrConflict, describePushedTag(sent.Conflicts[0])))
	}
	return cmp.Or(err, unsentTagsError(sent.Unsent))
}

// describePushedTag is describeTagConflict for a conflict that the remote has reported.
func describePushedTag(c repo.TagConflict) string {
	if !c.Ours.IsZero() {
		c.Ours, c.Theirs = c.Theirs, c.Ours
	}
	return describeTagConflict(c)
}

func unsentTagsError(tags []ref.Tag) error {
	if len(tags) == 0 {
		return nil
	}
	return cli.WithHint("a tag travels with the branch that has its commit: run aergo push origin BRANCH",
		fmt.Errorf("push: %w on the remote, for %s", repo.ErrNoRevision, formatTags(tags)))
}

// mayBeEmpty reports whether a push or a pull has failed as it does if the remote is empty.
func mayBeEmpty(err error) bool {
	return errors.Is(err, repo.ErrNoRemote) || errors.Is(err, repo.ErrNoRepository) || errors.Is(err, branch.ErrForeign)
}
