package history

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/drafts"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
	"aergo/repo/worktree"
)

func (a Commands) Status() *cobra.Command {
	return &cobra.Command{
		Use:     "status",
		Short:   "Show what is checked out and what is pending",
		Aliases: []string{"st"},
		Args:    cli.Wants(0, 0),
		RunE:    func(c *cobra.Command, _ []string) error { return a.status(c.Context()) },
	}
}

// StatusJSON is the state of a repository and of the working files beside it.
type StatusJSON struct {
	shape.Status
	Files   []worktree.Edited `json:"files,omitempty"`
	Behind  []worktree.Behind `json:"files_behind,omitempty"` // that do not show yet what others have changed
	Tables  []shape.DiffStat  `json:"tables,omitempty"`       // that pending transactions change
	Stale   string            `json:"stale,omitempty"`        // why the pending transactions no longer apply
	Remotes []repo.Distance   `json:"remotes,omitempty"`      // whose branch of this name is elsewhere, as last seen
	Missing bool              `json:"missing,omitempty"`      // the block at head is not here, and no more than its name is known
	Volumes []string          `json:"volumes,omitempty"`      // where what files hold lies, if not in the repository's own folder alone
	Away    []string          `json:"volumes_away,omitempty"` // of these, those on this machine that are not there
	Values  bool              `json:"values_in_volumes,omitempty"`
}

// statusTransactions is how many pending transactions status looks at to count the rows that they change.
const statusTransactions = 10_000

func (a Commands) status(ctx context.Context) error {
	return a.WithRepository(ctx, func(r repo.Door) error {
		st, err := r.Status(ctx)
		if errors.Is(err, repo.ErrNewest) && !st.Head.IsZero() { // a daemon that is asked says the error alone
			return a.printMissing(st)
		}
		if err != nil {
			return err
		}
		standing, err := standingOf(ctx, r, st)
		if err != nil {
			return err
		}
		files, behind, stale := tables.Of(a.App).EditedFiles(ctx, r)
		if stale != nil && !errors.Is(stale, repo.ErrStale) {
			return stale
		}
		out := StatusJSON{Status: shape.OfStatus(st), Files: files, Behind: behind, Volumes: st.Volumes, Away: st.Away, Values: st.Values}
		out.Network = standing
		if out.Remotes, err = r.Distances(ctx); err != nil {
			return err
		}
		if stale == nil && st.Pending > 0 && st.Pending <= statusTransactions {
			if out.Tables, stale = tables.CountChanges(ctx, r, "", "", ""); stale != nil && !errors.Is(stale, repo.ErrStale) {
				return stale
			}
		}
		if stale != nil {
			out.Stale = stale.Error()
		}
		if a.UI.JSON {
			return a.UI.PrintJSON(out)
		}
		if err := a.printStatus(st, out); err != nil {
			return err
		}
		if err := a.printStanding(st, standing); err != nil {
			return err
		}
		if err := errors.Join(tables.Of(a.App).PrintFiles(files), tables.Of(a.App).PrintBehind(behind, string(st.Branch))); err != nil {
			return err
		}
		if err := drafts.Mention(ctx, a.App); err != nil {
			return err
		}
		if st.Height == 0 && st.Pending == 0 {
			if err := tables.Of(a.App).PrintNew(ctx, r); err != nil {
				return err
			}
		}
		if err := share.Of(a.App).PrintUnexecuted(st.Unexecuted); err != nil {
			return err
		}
		if err := share.Of(a.App).PrintLacking(st.Lacking); err != nil {
			return err
		}
		return a.printOutdated(st)
	})
}

// printOutdated says what an earlier edition lacks, and who ends that.
func (a Commands) printOutdated(st repo.Status) error {
	o := st.Outdated
	if o == nil {
		return nil
	}
	how := "Its owner ends that with: aergo upgrade"
	switch {
	case len(o.Missing) > 0:
		how = "Each delegate votes to end that with: aergo upgrade. Votes are missing of " + ui.Clean(strings.Join(o.Missing, ", "))
	case o.Network:
		how = "Each delegate votes to end that with: aergo upgrade"
	case o.Clone:
		how = "First where it was cloned from, then here, its owner ends that with: aergo upgrade"
	}
	return a.UI.Printf("This repository is of edition %d: with three or more people, an open conflict can cost a value\n%s\n", o.Edition, how)
}

// printMissing says what a folder lacks that was copied while somebody committed. That is an answer, as the others of
// status are; whatever needs the block fails.
func (a Commands) printMissing(st repo.Status) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(StatusJSON{Status: shape.OfStatus(st), Missing: true})
	}
	return a.UI.Printf(`On %s, whose newest block %s is missing
Was this folder copied while it was in use? To go back to the newest block that is here: aergo fsck --repair
Copies that have all: aergo backup
`, st.Branch+st.Tag, st.Head.Short())
}

// standingOf returns where the delegates of a repository have the branch that is checked out; nil if it has none.
func standingOf(ctx context.Context, r repo.Door, st repo.Status) (*shape.Standing, error) {
	n, err := r.Network(ctx)
	if errors.Is(err, directory.ErrNoNetwork) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	out := &shape.Standing{Running: n.Running, Accepted: st.Head, Height: st.Height}
	for _, b := range n.Branches {
		if b.Name == st.Branch {
			out.Accepted, out.Height = b.Accepted, b.AcceptedHeight
		}
	}
	return out, nil
}

func (a Commands) printStanding(st repo.Status, s *shape.Standing) error {
	if s == nil {
		return nil
	}
	said := "Delegates run this repository, and that block is final"
	if s.Height > st.Height {
		said += "; accepted and not final yet: block " + s.Accepted.Short() + ", height " + cli.Number(s.Height)
	}
	if err := a.UI.Printf("%s\n", said); err != nil || s.Running {
		return err
	}
	return a.UI.Printf("No daemon runs here, so this copy does not follow the delegates. Start one: aergo daemon\n")
}

// distanceWords says how far a remote is, and what to type.
func distanceWords(d repo.Distance) string {
	blocks := func(n uint64) string {
		if n == repo.DistanceBlocks {
			return cli.Number(n) + " blocks or more"
		}
		return cli.Count(n, "block", "")
	}
	switch {
	case d.Left:
		who, _, _ := strings.Cut(d.Name, "/")
		return who + " has pushed " + blocks(d.Behind) + ", which wait for you: aergo merge " + d.Name
	case d.Behind == 0:
		return blocks(d.Ahead) + " ahead of " + d.Name + ": aergo push"
	case d.Ahead == 0:
		return blocks(d.Behind) + " behind " + d.Name + ": aergo pull"
	}
	return blocks(d.Ahead) + " ahead of " + d.Name + " and " + cli.Number(d.Behind) + " behind: aergo pull, then aergo push"
}

func (a Commands) printStatus(st repo.Status, more StatusJSON) error {
	if st.Tag != "" {
		return a.UI.Printf("On tag %s, read-only, at block %s, height %s\nTo make changes, start a branch here: aergo checkout -b NAME\n",
			st.Tag, st.Head.Short(), cli.Number(st.Height))
	}
	if err := a.UI.Printf("On branch %s at block %s, height %s\n", st.Branch, st.Head.Short(), cli.Number(st.Height)); err != nil {
		return err
	}
	pending := "Nothing is pending"
	if st.Pending > 0 {
		pending = cli.Transactions(st.Pending) + " pending: aergo diff, aergo commit -m MESSAGE"
	}
	if more.Stale != "" { // a submission waits for nobody's pending work
		pending = cli.Transactions(st.Pending) + " pending, on which others have gone ahead: " + ui.Clean(more.Stale) +
			"\nTo put what is pending aside: aergo stash. To drop it: aergo restore"
	}
	for _, d := range more.Remotes {
		if err := a.UI.Printf("%s\n", ui.Clean(distanceWords(d))); err != nil {
			return err
		}
	}
	if err := a.UI.Printf("%s\n", pending); err != nil {
		return err
	}
	for _, t := range more.Tables {
		if err := a.UI.Printf("  %s: %s\n", ui.Clean(t.Table), tables.RowsChanged(t)); err != nil {
			return err
		}
	}
	if st.Open > 0 {
		if err := a.UI.Printf("%s: aergo excluded\n", merges.LeftOpen(st.Open)); err != nil {
			return err
		}
	}
	if len(st.Volumes) > 0 || st.Values {
		what, places := "What files hold lies", st.Volumes
		if st.Values {
			what = "What files hold and long values of tables lie"
		}
		if len(places) == 0 {
			places = []string{"the volume of the repository's own folder"}
		}
		if err := a.UI.Printf("%s in %s: aergo store volumes\n", what, ui.Clean(strings.Join(places, ", "))); err != nil {
			return err
		}
	}
	for _, place := range st.Away {
		if err := a.UI.Printf("Volume %s is not there: bring it back, or begin it anew with aergo store repair %s\n", ui.Clean(place), ui.Clean(place)); err != nil {
			return err
		}
	}
	return a.pendingElsewhere(st.Others)
}

func (a Commands) pendingElsewhere(others map[ref.Name]uint64) error {
	if len(others) == 0 {
		return nil
	}
	if err := a.UI.Printf("Pending on other branches:\n"); err != nil {
		return err
	}
	t := a.UI.Table(ui.Column{}, ui.Column{Right: true})
	for _, name := range cli.SortedNames(others) {
		t.Row("  "+string(name), cli.Number(others[name]))
	}
	return t.Close()
}
