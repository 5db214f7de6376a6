package merges

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/branch"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/governance"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// FetchedJSON is the result of a fetch.
type FetchedJSON struct {
	Remote    string               `json:"remote"` // empty if the remote was given by its path
	Branches  []FetchedBranchJSON  `json:"branches"`
	Tags      []shape.Name         `json:"tags"`
	Conflicts []share.ConflictJSON `json:"conflicts"`
	Transfer  cli.TransferJSON     `json:"transfer"`
	Pruned    []shape.Name         `json:"pruned,omitempty"` // the branches that --prune has forgotten
	// Repaired lists locally damaged objects that were replaced with the remote's copies.
	Repaired []string `json:"repaired,omitempty"`
	// Rights is set if the remote has lost changes of its permissions.
	Rights *repo.RightsReport `json:"rights,omitempty"`
}

// FetchedBranchJSON is a branch of a remote after a fetch.
type FetchedBranchJSON struct {
	Name   string       `json:"name"`
	Before *object.Hash `json:"before"` // null for a new branch
	Block  object.Hash  `json:"block"`
}

func fetchedShape(f repo.FetchResult) FetchedJSON {
	out := FetchedJSON{
		Remote: string(f.Remote), Branches: []FetchedBranchJSON{}, Tags: cli.TagShapes(f.Tags),
		Conflicts: share.ConflictShapes(f.Conflicts), Transfer: cli.TransferShape(f.Transfer), Repaired: f.Repaired, Rights: f.Rights,
	}
	for _, b := range f.Branches {
		out.Branches = append(out.Branches, FetchedBranchJSON{string(b.Name), shape.Optional(b.Before), b.Head})
	}
	return out
}

// Fetch returns the command aergo fetch.
func (a Commands) Fetch() *cobra.Command {
	var depth uint64
	var all, everyRemote, withTags, prunes bool
	c := &cobra.Command{
		Use:   "fetch [REPOSITORY[:BRANCH]]",
		Short: "Download a remote's commits without merging them",
		Long: `Download a remote's branches and tags. Your own branches do not move; name the
fetched ones as REMOTE/BRANCH in log, diff and merge. The remote is origin,
unless you name another or have chosen one with aergo branch -u.

In a shallow clone, --depth and --unshallow also download older commits. If a
remote has pruned commits that you never fetched, --depth skips them.`,
		Example:           "  aergo fetch\n  aergo fetch ada:feature && aergo diff master ada/feature\n  aergo fetch --unshallow",
		Args:              cli.ExpectArgs(0, 2),
		ValidArgsFunction: a.Complete(share.RemoteNames),
		Annotations:       cli.LeavesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) error {
			remote, branch := share.New(a.App).RemoteAndBranch(args)
			deeper := all || c.Flags().Changed("depth")
			if deeper && branch != "" {
				return cli.Usagef("leave out :"+string(branch), "fetch: --depth and --unshallow apply to all branches of a remote")
			}
			if everyRemote && len(args) > 0 {
				return cli.Usagef("leave out --all or the remote", "fetch: --all takes no arguments")
			}
			if withTags { // any branch may have a tag
				branch = ""
			}
			req := repo.DeepenRequest{Remote: remote, Depth: depth}
			if all {
				req.Depth = repo.Unshallow
			}
			return a.WithRepository(c.Context(), func(r repo.API) error {
				tracked, err := share.New(a.App).DefaultRemote(c.Context(), r)
				if err != nil {
					return err
				}
				remotes := []string{cmp.Or(remote, tracked)}
				if everyRemote {
					remotes = share.RemoteNames(c.Context(), r)
				}
				for _, req.Remote = range remotes {
					if err := a.fetch(c.Context(), r, fetchOptions{req, branch, deeper, prunes}); err != nil {
						return err
					}
				}
				return nil
			})
		},
	}
	c.Flags().Uint64Var(&depth, "depth", 0, "fetch the last `N` commits of each branch in full")
	c.Flags().BoolVar(&all, "unshallow", false, "fetch the whole history")
	c.Flags().BoolVarP(&prunes, "prune", "p", false, "forget the branches that the remote has deleted")
	c.Flags().BoolVar(&everyRemote, "all", false, "")
	c.Flags().BoolVarP(&withTags, "tags", "t", false, "")
	c.MarkFlagsMutuallyExclusive("depth", "unshallow")
	return c
}

// fetchOptions describe the fetch from one remote.
type fetchOptions struct {
	repo.DeepenRequest
	branch          ref.Name // empty for all
	deepens, prunes bool
}

func (a Commands) fetch(ctx context.Context, r repo.API, o fetchOptions) (err error) {
	var f repo.FetchResult
	if o.deepens {
		f, err = r.Deepen(ctx, o.DeepenRequest)
	} else {
		f, err = r.Fetch(ctx, o.Remote, o.branch)
	}
	a.warnOfRights(f.Rights, string(f.Remote))
	if err != nil {
		return hintOrigin("", err)
	}
	var gone []ref.RemoteBranch
	if o.prunes && o.branch == "" { // as in git, only among the branches that were asked for
		if gone, err = r.PruneRemote(ctx, o.Remote); err != nil {
			return err
		}
	}

	if a.UI.JSON {
		out := fetchedShape(f)
		for _, b := range gone {
			out.Pruned = append(out.Pruned, shape.Name{Name: string(b.Name), Block: b.Head, Deleted: true})
		}
		return a.UI.PrintJSON(out)
	}
	a.noteFetched(f)
	t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{})
	for _, b := range f.Branches {
		name := string(b.Name)
		if f.Remote != "" {
			name = string(f.Remote) + "/" + name
		}
		switch {
		case b.Before.IsZero():
			t.Row(name, cli.CommitName(ctx, r, b.Head), "new")
		case b.Before != b.Head:
			t.Row(name, cli.CommitName(ctx, r, b.Head), "was "+cli.CommitName(ctx, r, b.Before))
		}
	}
	for _, b := range gone {
		t.Row(string(b.Remote+"/"+b.Name), b.Head.Short(), "deleted")
	}
	for _, tag := range f.Tags {
		t.Row(string(tag.Name), cli.CommitName(ctx, r, tag.Block), "new tag")
	}
	t.Close()
	a.UI.Printf("Fetched %s in %s\n", cli.Count(f.Transfer.Blocks, "commit", ""), cli.Count(f.Transfer.Objects, "object", ""))
	return nil
}

// warnOfRights says which permissions a remote had lost, if any, and what has become of them.
func (a Commands) warnOfRights(report *repo.RightsReport, name string) {
	for _, line := range report.Lines(name) {
		a.UI.Warn("%s", line)
	}
	if report != nil && len(report.Lost) > 0 && report.Refusal == "" {
		a.UI.Note("aergo sync sends them back")
	} else if report != nil && len(report.Lost) > 0 {
		a.UI.Note("this clone cannot send them back: %s", report.Refusal)
	}
}

// noteFetched prints a note for each local damage that the fetch repaired, and for each tag that the two
// sides disagree on.
func (a Commands) noteFetched(f repo.FetchResult) {
	for _, line := range f.Repaired {
		a.UI.Note("repaired %s", line)
	}
	for _, c := range f.Conflicts {
		a.UI.Note("%s", describeTagConflict(c))
	}
}

func describeTagConflict(c repo.TagConflict) string {
	if c.Ours.IsZero() {
		return fmt.Sprintf("the remote refused tag %s: you may not write it", c.Name)
	}
	return fmt.Sprintf("tag %s was not updated: it points to %s here and to %s on the remote", c.Name, c.Ours.Short(), c.Theirs.Short())
}

// formatTags returns the number and the names of tags, as in "2 tags: v1, v2".
func formatTags(tags []ref.Tag) string {
	names := lists.Map(tags, func(t ref.Tag) string { return string(t.Name) })
	return cli.Count(len(names), "tag", "") + ": " + strings.Join(names, ", ")
}

// PulledJSON is the report of a pull.
type PulledJSON struct {
	MergedJSON
	Fetched FetchedJSON `json:"fetched"`
}

// Pull returns the command aergo pull.
func (a Commands) Pull() *cobra.Command {
	var flags mergeFlags
	c := &cobra.Command{
		Use:   "pull [REPOSITORY[:BRANCH]]",
		Short: "Fetch a remote's branch and merge it",
		Long: `Fetch a branch from another repository and merge it into the current branch.
REPOSITORY is a remote, a path or an address, and defaults to origin. BRANCH
defaults to the name of the current branch. aergo branch -u changes both.`,
		Example:           "  aergo pull origin:master\n  aergo pull ../ada:feature\n  aergo pull",
		Args:              cli.ExpectArgs(0, 2),
		ValidArgsFunction: a.Complete(share.RemoteNames),
		Annotations:       cli.RefreshesFiles.Annotations(),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			args, err := share.New(a.App).PullArguments(ctx, r, args)
			if err != nil {
				return err
			}
			remote, branch := share.New(a.App).RemoteAndBranch(args)
			return a.pull(ctx, r, args, flags.sides, repo.PullRequest{
				Remote: remote, Branch: branch, Mode: flags.sides.mode(), Strict: flags.strict, Message: flags.message, Forward: flags.forward,
				HoldsFailed: flags.holdsFailed,
			})
		}),
	}
	flags.add(c, "the remote")
	flags.addForward(c)
	return c
}

func (a Commands) pull(ctx context.Context, r repo.API, args []string, sides sideFlags, req repo.PullRequest) error {
	a.SetGCPercent(cli.LavishGCPercent)
	p, err := r.Pull(ctx, req)
	a.warnOfRights(p.Fetched.Rights, string(p.Fetched.Remote))
	if err != nil && !errors.Is(err, repo.ErrConflict) {
		return hintOrigin(req.Remote, err)
	}
	if err == nil && hasChosen(p.MergeResult) {
		defer a.noteKept(sides, "your values, like --keep-local", "the remote's values, like --take-other")
	}
	if err == nil {
		a.tryChoices(ctx, r, &p.MergeResult)
	}
	if p.IsApart {
		defer a.UI.Warn("%s has all your changes, but has other rows; run aergo sync %[1]s", formatTarget(args))
	}
	if a.UI.JSON {
		return cmp.Or(a.UI.PrintJSON(PulledJSON{mergedShape(p.MergeResult), fetchedShape(p.Fetched)}), err)
	}
	shape.NameFields(ctx, r, p.Excluded)
	a.noteFetched(p.Fetched)
	about := mergeReport{source: formatTarget(args), action: mergeWords(), refused: err != nil, names: cli.NewChangeNames(ctx, r)}
	return cmp.Or(a.printMerged(p.MergeResult, about), withStrictMergeHint(p.MergeResult, about, err))
}

// hintOrigin adds a hint on how to add the remote origin, if err says that this default remote does not
// exist.
func hintOrigin(remote string, err error) error {
	if (remote == "" || remote == "origin") && errors.Is(err, repo.ErrNoRepository) {
		return cli.WithDefaultHint("aergo remote lists the remotes; to add one, run aergo remote add origin REPOSITORY; "+
			"to publish this repository, run aergo share FOLDER or aergo create ADDRESS", err)
	}
	return err
}

// hintFunds adds a hint to the error of a push whose fee cannot be paid. The usual hint names --price, which
// is only for uncommitted changes.
func hintFunds(err error) error {
	if errors.Is(err, governance.ErrFunds) {
		return cli.WithHint("your commits are still here; get tokens for the key that aergo directory key prints, and push again", err)
	}
	return err
}

// formatTarget returns the repository and branch as the user typed them, or "origin" if there are no
// arguments.
func formatTarget(args []string) string { return ui.Clean(cmp.Or(strings.Join(args, " "), "origin")) }

// PushedJSON is the report of a push.
type PushedJSON struct {
	MergedJSON
	Remote     string                  `json:"remote"` // empty if the remote was given by its path
	Created    bool                    `json:"created"`
	LocalMoved bool                    `json:"local_moved"`
	Tags       []shape.Name            `json:"tags"`
	Conflicts  []share.ConflictJSON    `json:"conflicts"`
	Transfer   cli.TransferJSON        `json:"transfer"`
	Left       string                  `json:"left,omitempty"` // the remote ref where the push waits for the owner to merge it
	Proposals  []shape.UpdatedProposal `json:"proposals,omitempty"`
	Rights     *repo.RightsReport      `json:"rights,omitempty"`
}

// Push returns the command aergo push.
func (a Commands) Push() *cobra.Command {
	var flags mergeFlags
	var edits branchEditFlags
	var o pushOptions
	c := &cobra.Command{
		Use:   "push [REPOSITORY[:BRANCH]]",
		Short: "Send your commits to a remote, which merges them",
		Long: `Send the current branch to another repository, which merges it into its own
branch, or creates that branch. Unlike in git, you need not pull first.
REPOSITORY is a remote, a path or an address, and defaults to origin. BRANCH
defaults to the name of the current branch.

With a space instead of the colon, as in git, aergo push origin master sends
your branch master, whichever branch is checked out. Tags travel with their
commits. If the branch has an open proposal, that gets the commits too.

An empty folder or object store takes the first push, and becomes a shared
folder. So does a new repository of your own, which can also be on a host.

In a shared folder, you sign the merge yourself if you may write to every
branch. Otherwise the push waits there for someone who may, and the command
fails; see aergo share.

--dry-run tries the merge on your machine and sends nothing. It does not check
whether you may push.

--delete and --rename change the remote's branch instead, if you may push to it.
Protected branches and those of open proposals stay. Only an administrator can
use --delete-anyway on a branch that is not their own.`,
		Example:           "  aergo push origin:master\n  aergo push ../ada:from-bob --strict\n  aergo push\n  aergo push --delete origin:feature",
		Args:              cli.ExpectArgs(0, 2),
		ValidArgsFunction: a.Complete(share.RemoteNames),
		Annotations:       cli.RefreshesFiles.Annotations(),
	}
	c.RunE = a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
		remote, branch := share.New(a.App).RemoteAndBranch(args)
		edit, err := edits.parse(c, branch)
		if err != nil {
			return err
		}
		if edit != nil {
			return a.editRemoteBranch(ctx, r, remote, *edit)
		}
		if o.all || o.tags {
			if remote == "" {
				remote, err = share.New(a.App).DefaultRemote(ctx, r)
			}
		} else if args, err = share.New(a.App).PushArguments(ctx, r, args); err == nil {
			remote, branch = share.New(a.App).RemoteAndBranch(args)
		}
		if err != nil {
			return err
		}
		o.args, o.sides = args, flags.sides
		return a.pushAsTyped(ctx, r, o, repo.PushRequest{
			Remote: remote, Branch: branch, Mode: flags.sides.sourceMode(), Strict: flags.strict, Message: flags.message,
			HoldsFailed: flags.holdsFailed,
		})
	})
	flags.add(c, "the remote")
	edits.add(c)
	c.Flags().BoolVarP(&o.dryRun, "dry-run", "n", false, "show what would happen, and send nothing")
	c.Flags().BoolVarP(&o.tracks, "set-upstream", "u", false, "")
	c.Flags().BoolVar(&o.all, "all", false, "")
	c.Flags().BoolVar(&o.tags, "tags", false, "")
	c.MarkFlagsMutuallyExclusive("tags", "all")
	c.MarkFlagsMutuallyExclusive("tags", "dry-run")
	return c
}

func (a Commands) push(ctx context.Context, r repo.API, o pushOptions, req repo.PushRequest) error {
	push, args, dryRun := r.Push, o.args, o.dryRun
	if dryRun {
		push = r.PreviewPush
	}
	done := a.UI.Waiting("waiting for " + formatTarget(args)) // merging, or the delegates' vote, takes time
	p, err := push(ctx, req)
	done()
	a.warnOfRights(p.Rights, cmp.Or(req.Remote, "origin"))
	if mayBeEmpty(err) && !dryRun {
		p, err = share.New(a.App).PushToEmpty(ctx, req, err)
	}
	if err == nil && o.tracks && !dryRun && p.Left == "" {
		a.suggestTracking(ctx, r, req.From, p)
	}
	if err == nil && hasChosen(p.MergeResult) {
		defer a.noteKept(o.sides, "the remote's values and discarded yours, like --take-other", "your values, like --keep-local")
	}
	if errors.Is(err, context.Canceled) && !dryRun {
		return cli.WithHint("the remote may have merged your commits; check with aergo fetch, or push again, which is safe", err)
	}
	if errors.Is(err, repo.ErrNotPermitted) && cli.LacksKey(err) { // the missing key is the owner's
		return cli.WithHint("send the output of aergo directory key to the owner, who then runs aergo directory add NAME --key KEY --grant write", err)
	}
	if errors.Is(err, branch.ErrForeign) {
		return cli.WithDefaultHint("only clones of one repository can push to each other; to publish this one, run aergo share NEW-FOLDER", err)
	}
	if err != nil && !errors.Is(err, repo.ErrConflict) {
		return hintFunds(hintOrigin(req.Remote, err))
	}
	defer a.printProposals(p)
	if p.Behind != nil {
		defer a.UI.Warn("the push is done, but your branch lacks its result until you run aergo pull: %v", p.Behind)
	}
	if a.UI.JSON {
		out := PushedJSON{
			mergedShape(p.MergeResult), string(p.Remote), p.Created, p.LocalMoved, cli.TagShapes(p.Tags),
			share.ConflictShapes(p.Conflicts), cli.TransferShape(p.Transfer), p.Left, shape.OfUpdatedProposals(p.Proposals), p.Rights,
		}
		return cmp.Or(a.UI.PrintJSON(out), err, pushWaitingError(p, formatTarget(args)))
	}
	for _, c := range p.Conflicts {
		a.UI.Note("%s", describePushedTag(c))
	}
	if p.Left != "" {
		return pushWaitingError(p, formatTarget(args))
	}
	if err == nil {
		a.tryChoices(ctx, r, &p.MergeResult)
	}
	a.printPushed(p, cli.NewChangeNames(ctx, r), formatTarget(args), err != nil)
	return err
}

// printProposals says which proposals a push has updated, and warns of those that it has missed.
func (a Commands) printProposals(p repo.PushResult) {
	for _, u := range p.Proposals {
		if u.Failure != "" {
			a.UI.Warn("%s; run aergo propose to add them", ui.Clean(u.String()))
		} else if !a.UI.JSON {
			a.UI.Printf("%s\n", u.String())
		}
	}
}

// pushWaitingError returns an error if a push has arrived in a shared folder but was not merged into its
// branch, and nil otherwise.
func pushWaitingError(p repo.PushResult, where string) error {
	if p.Left == "" {
		return nil
	}

	hint := fmt.Sprintf("ask the owner to run aergo merge %s there on branch %s, or aergo branch %[2]s %[1]s if the branch is new; "+
		"pushes by people who may write to every branch are merged at once", p.Left, p.Branch)
	return cli.WithHint(hint, fmt.Errorf("%w %s: it waits in %s as %s, because you may not sign merges there",
		remote.ErrWaits, p.Branch, where, p.Left))
}

func (a Commands) printPushed(p repo.PushResult, names cli.ChangeNames, where string, refused bool) {
	about := mergeReport{source: where, action: pushWords(), refused: refused, followed: !refused && (p.LocalMoved || p.Block == p.Source)}
	about.names, about.merged = names, p.LocalMerged && !p.LocalMoved
	created, pushed := "Created", "Pushed"
	if p.DryRun {
		created, pushed = "Would create", "Would push"
	}
	switch {
	case p.Created && !refused:
		if p.Remote != "" { // the user may have omitted the branch
			where = string(p.Remote + ":" + p.Branch)
		}
		if p.LocalMoved {
			defer a.UI.Note("fast-forwarded your branch to %s", p.Commit().Short())
		}
		a.UI.Printf("%s %s at %s\n", created, where, p.Commit().Short())
		return
	case p.UpToDate && len(p.Overruled) == 0 && len(p.Tags) > 0:
		a.UI.Printf("%s %s; %s has everything else\n", pushed, formatTags(p.Tags), where)
		return
	case p.UpToDate && len(p.Overruled) == 0:
		a.UI.Printf("Already up to date: %s has all your commits\n", where)
		return
	case p.UpToDate:
		a.UI.Printf("Already up to date: %s has merged all your commits, %s\n", where, overruledPart(p.MergeResult, about))
		a.printOverruled(p.MergeResult, about)
		a.printOpenCells(p.MergeResult, about)
		a.printRevoked(p.MergeResult, about)
		return
	}
	a.printMergedText(p.MergeResult, about)
	if p.LocalMoved && !p.LocalMerged {
		a.UI.Note("fast-forwarded your branch to %s", p.Commit().Short())
	}
}
