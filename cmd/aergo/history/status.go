package history

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/drafts"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
	"aergo/worktree"
	"aergo/worktree/gitfiles"
)

// Status returns the command aergo status.
func (a Commands) Status() *cobra.Command {
	var short, withBranch bool
	c := &cobra.Command{
		Use:     "status",
		Short:   "Show the branch, uncommitted changes and conflicts",
		Aliases: []string{"st"},
		Args:    cli.ExpectArgs(0, 0),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, _ []string) error {
			if short && !a.UI.JSON {
				if copies := a.findConflictedCopies(ctx, r); len(copies) > 0 {
					a.UI.Warn("%s; %s", describeCopies(copies), copiesAdvice)
				}
				return a.shortStatus(ctx, r, withBranch)
			}
			return a.status(ctx, r)
		}),
	}
	c.Flags().BoolVar(&short, "short", false, "print one line for each changed file or table, as git does")
	c.Flags().BoolVarP(&withBranch, "branch", "b", false, "")
	return c
}

// StatusJSON is the state of a repository and of the working files beside it.
type StatusJSON struct {
	shape.Status
	Files   []worktree.FileStatus `json:"files,omitempty"`
	Behind  []worktree.StaleFile  `json:"files_behind,omitempty"` // files that lack others' changes
	Tables  []shape.DiffStat      `json:"tables,omitempty"`       // tables with pending changes
	Stale   string                `json:"stale,omitempty"`        // why the pending transactions no longer apply
	Remotes []repo.Distance       `json:"remotes,omitempty"`      // remotes that were ahead or behind when last fetched
	Missing bool                  `json:"missing,omitempty"`      // the head block is absent; only its hash is known
	// files in which a spreadsheet has damaged values
	Damaged []worktree.DamagedFile `json:"files_damaged,omitempty"`
	// files that have the name of a working file, but that aergo did not write and does not use
	InTheWay []worktree.UnwrittenFile `json:"files_in_the_way,omitempty"`
	// files that aergo follows through git, and neither reads nor writes
	InGit []gitfiles.File `json:"files_in_git,omitempty"`
	// Untracked lists new files, including the copies of working files that programs such as Dropbox create
	// on a conflict.
	Untracked []worktree.UntrackedFile `json:"untracked,omitempty"`
	// where file contents are stored, if not in the repository's own folder alone
	Volumes []string `json:"volumes,omitempty"`
	Away    []string `json:"volumes_away,omitempty"` // the local volumes that are missing
	Values  bool     `json:"values_in_volumes,omitempty"`
	// files in .aergo that a sync client has set aside, with the work of another machine
	ConflictedCopies []string `json:"conflicted_copies,omitempty"`
}

func (a Commands) status(ctx context.Context, r repo.API) error {
	copies := a.findConflictedCopies(ctx, r)
	if len(copies) > 0 && !a.UI.JSON { // first, since the rest may fail because of them
		a.UI.Advise(ui.Red, ui.Clean(describeCopies(copies)), copiesAdvice)
	}
	st, err := r.Status(ctx)
	if errors.Is(err, repo.ErrNewest) && !st.Head.IsZero() { // through a daemon, only the error is returned
		return a.printMissing(st)
	}
	if err != nil {
		return err
	}
	netStatus, err := networkStatusOf(ctx, r, st)
	if err != nil {
		return err
	}
	files, stale := tables.New(a.App).ReportFiles(ctx, r)
	if stale != nil && !errors.Is(stale, repo.ErrStale) {
		return stale
	}
	out := StatusJSON{Status: shape.OfStatus(st), Volumes: st.Volumes, Away: st.Away, Values: st.Values}
	out.Files, out.Behind, out.Damaged = files.Edited, files.Behind, files.Damaged
	out.InTheWay, out.InGit = files.InTheWay, files.InGit
	out.Network = netStatus
	out.ConflictedCopies = copies
	if out.Remotes, err = r.Distances(ctx); err != nil {
		return err
	}
	out.Untracked, err = tables.New(a.App).UntrackedFiles(ctx, r)
	if err != nil && stale == nil && !errors.Is(err, repo.ErrStale) { // staleness is reported below
		return err
	}
	if stale == nil && st.Pending > 0 && st.Pending <= tables.MaxCountedChanges {
		out.Tables, stale = tables.CountChanges(ctx, r, "", "", "")
		if stale != nil && !errors.Is(stale, repo.ErrStale) {
			return stale
		}
	}
	if stale != nil {
		out.Stale = stale.Error()
	}
	if a.UI.JSON {
		out.Commit = shape.StandIn(ctx, r, st.Head)
		return a.UI.PrintJSON(out)
	}
	a.printStatus(st, cli.CommitName(ctx, r, st.Head), out)
	a.printNetworkStatus(st, netStatus)
	for _, c := range files.Formulas {
		subject := "the formulas"
		if len(c.Formulas) == 0 {
			subject = "the formatting"
		}
		a.UI.Advise(ui.Red, "Conflict in "+subject+" of "+ui.Clean(c.Path), "run aergo conflicts")
	}
	tables.New(a.App).PrintFiles(files.Edited)
	tables.New(a.App).PrintBehind(files.Behind, string(st.Branch))
	tables.New(a.App).PrintInTheWay(files.InTheWay)
	tables.New(a.App).PrintInGit(files.InGit)
	if err := drafts.Mention(ctx, a.App); err != nil {
		return err
	}
	for _, paragraph := range tables.DescribeUntracked(out.Untracked) {
		a.printParagraph(paragraph)
	}
	if len(st.UnsentFiles) > 0 {
		a.UI.Printf("No remote has the private content of %s\n", ui.Clean(remote.NameFiles(st.UnsentFiles)))
	}
	if st.HasUnsentErasure {
		a.UI.Printf("An erasure has not reached origin, which still has the values: run aergo sync\n")
	}
	share.New(a.App).PrintUnexecuted(st.Unexecuted)
	share.New(a.App).PrintLacking(st.Lacking)
	a.printOutdated(st)
	return nil
}

// printParagraph prints a heading, and the indented lines below it in red, as git shows untracked files.
func (a Commands) printParagraph(paragraph string) {
	for line := range strings.SplitSeq(paragraph, "\n") {
		if item, ok := strings.CutPrefix(line, "  "); ok {
			a.UI.PrintWrapped("  ", ui.Red, item)
		} else {
			a.UI.PrintWrapped("", ui.Plain, line)
		}
	}
}

// printOutdated says who can upgrade a repository of an edition that is no longer written.
func (a Commands) printOutdated(st repo.Status) {
	o := st.Outdated
	if o == nil {
		return
	}
	how := "Before it can change, " + ui.Clean(o.Advice())
	if o.Unasked {
		how = fmt.Sprintf("Your next change upgrades it to edition %d", repo.NewEdition)
	}
	a.UI.PrintWrapped("", ui.Plain, fmt.Sprintf("This repository uses edition %d, which aergo reads but no longer writes", o.Edition))
	a.UI.PrintWrapped("", ui.Plain, how)
}

// printMissing reports a missing head block, as in a folder that was copied during a commit. For status this
// is a result, not an error; commands that need the block fail.
func (a Commands) printMissing(st repo.Status) error {
	return a.UI.Result(StatusJSON{Status: shape.OfStatus(st), Missing: true}, `On %s, whose newest commit %s is missing
Was this folder copied while it was in use?
To go back to the newest commit that is here, run aergo fsck --repair
To make complete copies, use aergo backup
`, st.Branch+st.Tag, st.Head.Short())
}

// networkStatusOf returns the block that the delegates have accepted for the current branch, or nil if the
// repository has no network.
func networkStatusOf(ctx context.Context, r repo.API, st repo.Status) (*shape.FinalityStatus, error) {
	n, err := r.Network(ctx)
	if errors.Is(err, directory.ErrNoNetwork) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	out := &shape.FinalityStatus{Running: n.Running, Accepted: st.Head, Height: st.Height}
	for _, b := range n.Branches {
		if b.Name == st.Branch {
			out.Accepted, out.Height = b.Accepted, b.AcceptedHeight
		}
	}
	return out, nil
}

func (a Commands) printNetworkStatus(st repo.Status, s *shape.FinalityStatus) {
	if s == nil {
		return
	}
	text := "This repository is run by delegates; the commit above is final"
	if s.Height > st.Height {
		text += "; accepted but not yet final: " + s.Accepted.Short() + ", commit #" + cli.Number(s.Height)
	}
	a.UI.PrintWrapped("", ui.Plain, text)
	if !s.Running {
		a.UI.Advise(ui.Yellow, "No daemon is running here, so this copy does not receive new commits", "run aergo daemon")
	}
}

// printDistance prints how many commits the branch is ahead of and behind a remote, and how to catch up.
func (a Commands) printDistance(d repo.Distance) {
	commits := func(n uint64) string {
		if n == repo.DistanceBlocks {
			return cli.Number(n) + " commits or more"
		}
		return cli.Count(n, "commit", "")
	}

	switch {
	case d.Left:
		who, _, _ := strings.Cut(d.Name, "/")
		a.UI.Advise(ui.Yellow, who+" pushed "+commits(d.Behind)+" for you to merge", "run aergo merge "+d.Name)
	case d.OnlyConflicts && d.Behind == 0:
		a.UI.Advise(ui.Plain, d.Name+" shows other values for the conflicts", "run aergo conflicts")
	case d.OnlyConflicts:
		a.UI.Advise(ui.Plain, commits(d.Behind)+" behind "+d.Name+", which shows other values for the conflicts", "run aergo conflicts")
	case d.Behind == 0:
		a.UI.Advise(ui.Plain, commits(d.Ahead)+" ahead of "+d.Name, "run aergo push")
	case d.Ahead == 0:
		a.UI.Advise(ui.Plain, commits(d.Behind)+" behind "+d.Name, "run aergo pull")
	default:
		a.UI.Advise(ui.Plain, commits(d.Ahead)+" ahead of "+d.Name+" and "+cli.Number(d.Behind)+" behind", "run aergo pull, then aergo push")
	}
}

func (a Commands) printStatus(st repo.Status, commit string, more StatusJSON) {
	head, height := a.UI.Paint(ui.Yellow, commit), cli.Number(st.Height)
	if st.Tag != "" {
		a.UI.Printf("On tag %s, read-only, at %s, commit #%s\n", a.UI.Strong(string(st.Tag)), head, height)
		a.UI.Printf("To make changes, start a branch here: aergo checkout -b NAME\n")
		return
	}

	a.UI.Printf("On branch %s at %s, commit #%s\n", a.UI.Strong(string(st.Branch)), head, height)
	for _, d := range more.Remotes {
		a.printDistance(d)
	}
	a.printUncommitted(st, more)
	if st.Open > 0 {
		merges.New(a.App).PrintGroups(st.Open, st.Dependents)
	}
	a.printVolumes(st)
	a.printPendingElsewhere(st.Others)
}

func (a Commands) printUncommitted(st repo.Status, more StatusJSON) {
	switch {
	case more.Stale != "": // submissions move the branch despite pending changes
		a.UI.PrintWrapped("", ui.Red, "The branch has changed, and "+more.Stale)
		if st.Acknowledged > 0 {
			a.UI.Printf("Postgres clients have committed some of them. To keep those that apply, run aergo stash and aergo stash pop\n")
		} else {
			a.UI.Printf("To set them aside, run aergo stash. To discard them, run aergo restore\n")
		}
	case st.Acknowledged > 0:
		a.UI.Advise(ui.Green, "Uncommitted changes, "+cli.Number(st.Acknowledged)+" of them by Postgres clients",
			"run aergo diff or aergo commit -m MESSAGE")
	case len(more.Tables) > 0 || st.Pending > tables.MaxCountedChanges:
		a.UI.Advise(ui.Green, "Uncommitted changes", "run aergo diff or aergo commit -m MESSAGE")
	case st.Pending > 0:
		a.UI.Advise(ui.Plain, "Uncommitted changes leave every row as it is", "run aergo commit -m MESSAGE or aergo restore")
	case len(more.Files) > 0:
		a.UI.Printf("No uncommitted changes in tables\n")
	default:
		a.UI.Printf("No uncommitted changes\n")
	}

	var items []ui.Item
	for _, t := range more.Tables {
		text := tables.DescribeRows(t)
		if t.Table == repo.TrackedFilesTable {
			text = tables.RowsChanged(t)
		}
		if t.Schema && t.Added+t.Changed+t.Removed > 0 { // a schema change counts as a change too
			text += ", schema changed"
		}
		items = append(items, ui.Item{Name: cli.TableTitle(t.Table), Text: text})
	}
	a.UI.PrintItems(ui.Green, items)
}

// printVolumes says where file contents are stored, unless that is the repository's own folder alone.
func (a Commands) printVolumes(st repo.Status) {
	if len(st.Volumes) > 0 || st.Values {
		what, places := "File contents are stored", st.Volumes
		if st.Values {
			what = "File contents and long values of tables are stored"
		}
		if len(places) == 0 {
			places = []string{"the volume of the repository's own folder"}
		}
		a.UI.Advise(ui.Plain, what+" in "+strings.Join(places, ", "), "see aergo store volumes")
	}
	for _, place := range st.Away {
		a.UI.Advise(ui.Red, "Volume "+place+" is missing", "reconnect it, or rebuild it with aergo store repair "+place)
	}
}

func (a Commands) printPendingElsewhere(others map[ref.Name]uint64) {
	if len(others) == 0 {
		return
	}
	names := lists.Map(slices.Sorted(maps.Keys(others)), ref.Name.String)
	a.UI.PrintWrapped("", ui.Plain, "Uncommitted changes on other branches: "+strings.Join(names, ", "))
}
