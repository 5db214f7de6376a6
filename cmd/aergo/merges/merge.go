package merges

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// MergedJSON is the report of a merge.
type MergedJSON struct {
	Block       object.Hash       `json:"block"`
	Applied     uint64            `json:"applied"` // no-ops and resolved ones included
	Excluded    []shape.Exclusion `json:"excluded"`
	Already     uint64            `json:"already"`
	Inherited   uint64            `json:"inherited"`
	Resolved    uint64            `json:"resolved"`
	FastForward bool              `json:"fast_forward"`
	Target      string            `json:"target"`
	Source      *object.Hash      `json:"source,omitempty"`
	Height      uint64            `json:"height"`
	Noop        uint64            `json:"noop"`
	Dropped     uint64            `json:"dropped"`
	Forced      uint64            `json:"forced"`
	UpToDate    bool              `json:"up_to_date"`
	DryRun      bool              `json:"dry_run"`
	Overruled   []shape.Exclusion `json:"overruled"`
	Needs       []NeedJSON        `json:"needs,omitempty"`
	Open        uint64            `json:"open,omitempty"` // left out afterwards, and not decided
	// Doubled are rows that came though the target has them, under keys that are written differently.
	Doubled []shape.RowKey `json:"doubled,omitempty"`
	CellReportJSON
}

func mergedShape(m repo.MergeResult) MergedJSON {
	out := MergedJSON{
		Block: m.Block, Applied: m.Applied, Excluded: shape.OfExclusions(m.Excluded), Already: m.Already, Inherited: m.Inherited,
		Resolved: m.Resolved, FastForward: m.FastForward, Target: string(m.Target), Height: m.Height, Noop: m.Noop,
		Dropped: m.Dropped, Forced: m.Forced, UpToDate: m.UpToDate, DryRun: m.DryRun, Overruled: shape.OfExclusions(m.Overruled),
		Open: m.Open, CellReportJSON: cellReportShape(m),
	}
	if len(m.Needs) > 0 {
		out.Needs = needShapes(m.Needs)
	}
	for _, d := range m.Doubled {
		out.Doubled = append(out.Doubled, shape.RowKey{Table: d.Table, Key: shape.Key(d.Key)})
	}
	out.Source = shape.Optional(m.Source)
	return out
}

// mergeFlags are the options of every command that merges.
type mergeFlags struct {
	ours, theirs, strict bool
	message              string
}

func (m *mergeFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVarP(&m.message, "message", "m", "", "`MESSAGE` that says why")
	f.BoolVar(&m.strict, "strict", false, "change nothing and exit with 1 if the merge brings a conflict")
	f.BoolVar(&m.ours, "ours", false, "decide all conflicts in favour of this branch")
	f.BoolVar(&m.theirs, "theirs", false, "decide all conflicts in favour of the other side")
	c.MarkFlagsMutuallyExclusive("ours", "theirs", "strict")
}

func (m *mergeFlags) mode() object.Mode {
	switch {
	case m.ours:
		return object.ModeOurs
	case m.theirs:
		return object.ModeTheirs
	}
	return object.ModeExclude
}

// Merge returns the command aergo merge.
func (a Commands) Merge() *cobra.Command {
	var flags mergeFlags
	var req repo.MergeRequest
	var into string
	c := &cobra.Command{
		Use:   "merge REV",
		Short: "Bring a branch's transactions to the one that is checked out",
		Long: `Take every transaction that another branch has and this one lacks, each with its author's
signature, and run it again here. Numbers that both sides added to add up, changes of
different fields of a row both apply, and equal changes agree. Where both have written
different values the branch goes on showing its own, and the cell is open: aergo conflicts
lists it, and aergo resolve decides.`,
		Example:           "  aergo merge feature\n  aergo merge feature --dry-run\n  aergo merge master --into feature --strict",
		Args:              cli.ExpectArgs(1, 1),
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.Source, req.Mode, req.Strict, req.Message = args[0], flags.mode(), flags.strict, flags.message
			return a.merge(ctx, r, req, into)
		}),
	}
	flags.add(c)
	c.Flags().StringVar(&into, "into", "", "merge into `BRANCH`, not into what is checked out")
	c.Flags().BoolVarP(&req.DryRun, "dry-run", "n", false, "say what would happen and change nothing")
	_ = c.RegisterFlagCompletionFunc("into", a.Complete(cli.BranchNames))
	return c
}

func (a Commands) merge(ctx context.Context, r repo.API, req repo.MergeRequest, into string) error {
	if into != "" {
		name, err := ref.ParseName(into)
		if err != nil {
			return err
		}
		req.Into = name
	}
	a.CollectAt(cli.LavishGCPercent)
	m, err := r.Merge(ctx, req)
	if err != nil && !errors.Is(err, repo.ErrConflict) {
		return cli.SuggestName(ctx, r, req.Source, cli.RevisionNames, err)
	}
	about := mergeReport{what: req.Source, action: mergeWords(), refused: err != nil, into: into}
	if a.UI.IsTerminal && !a.UI.JSON && len(m.Excluded) > 0 && len(m.Cells) == 0 {
		return cmp.Or(a.printMergedWithConflicts(ctx, r, m, about), withStrictMergeHint(m, into, err))
	}
	shape.NameFields(ctx, r, m.Excluded)
	// A merge that is refused for its conflicts has a report all the same.
	return cmp.Or(a.printMerged(m, about), withStrictMergeHint(m, into, err))
}

// mergeReport describes the operation whose result is being printed.
type mergeReport struct {
	what     string // where they come from, as typed
	action   actionWords
	refused  bool   // nothing was changed
	into     string // the branch, if it is named and not what is checked out
	followed bool   // the branch here is at the answer of a push
}

// actionWords holds the words with which a report describes a merge, push, pick, replay or drop.
type actionWords struct{ past, base, into string }

// The words for each kind of merge.
func mergeWords() actionWords  { return actionWords{"Merged", "merge", "into"} }
func pushWords() actionWords   { return actionWords{"Pushed", "push", "into"} }
func pickWords() actionWords   { return actionWords{"Picked", "pick", "into"} }
func replayWords() actionWords { return actionWords{"Replayed", "replay", "on"} }
func dropWords() actionWords   { return actionWords{"Dropped", "drop", "on"} }

func (a Commands) printMerged(m repo.MergeResult, about mergeReport) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(mergedShape(m))
	}
	a.UI.Printf("%s\n", mergedLine(m, about))
	list := m.Excluded
	if a.UI.IsTerminal && len(m.Cells) > 0 { // the cells say the rest in words
		list = slices.DeleteFunc(slices.Clone(list), func(x repo.Exclusion) bool { return x.Reason.Conflict() })
	}
	cli.PrintExclusions(a.UI, list, cli.ExclusionRowsMax)
	a.printNeeds(m.Needs)
	a.printDecidedAndOpen(m, about)
	return nil
}

// printDecidedAndOpen ends the report of a merge: what was decided, and what is still open.
func (a Commands) printDecidedAndOpen(m repo.MergeResult, about mergeReport) {
	a.noteDoubled(m)
	a.printOverruled(m, about)
	a.printDecided(m, about)
	a.printOpenCells(m, about)
	a.printOpen(m, about)
}

// noteDoubled names rows that came though the target has them, under keys that are written differently.
func (a Commands) noteDoubled(m repo.MergeResult) {
	for _, d := range m.Doubled {
		a.UI.Note("two rows are %s, with keys that are written differently: aergo schema %s --merge-keys combines them",
			cli.RowName(d.Table, d.Key), d.Table)
	}
}

// printOpen says what is open on the target if that is more than the report has named.
func (a Commands) printOpen(m repo.MergeResult, about mergeReport) {
	named := uint64(len(m.Overruled))
	for _, x := range m.Excluded {
		if isOpen(x) {
			named++
		}
	}
	if m.Open <= named {
		return
	}
	switch open := LeftOpen(m.Open); {
	case about.action == pushWords():
		a.UI.Printf("%s there\n", open)
	case about.into != "":
		a.UI.Printf("%s: aergo conflicts --at %s\n", open, about.into)
	default:
		a.UI.Printf("%s: aergo conflicts\n", open)
	}
}

// isOpen reports whether a merge leaves it to people to decide about what it has excluded.
func isOpen(x repo.Exclusion) bool {
	return !x.Decided && x.Reason != object.ReasonOurs && x.Reason != object.ReasonSuperseded
}

// listCommand is the command that lists what a report leaves out: by a merge that said which side is right it
// is decided.
func listCommand(list []repo.Exclusion) string {
	if slices.ContainsFunc(list, isOpen) {
		return "aergo conflicts"
	}
	return "aergo excluded --all"
}

// LeftOpen says how much merges have left out that nobody has decided.
func LeftOpen(n uint64) string {
	if n == 1 {
		return "1 change is left open"
	}
	return cli.Number(n) + " changes are left open"
}

// printMergedWithConflicts is printMerged for people at a terminal when something was left out: it says
// whose work stood in the way, and what to type next.
func (a Commands) printMergedWithConflicts(ctx context.Context, r repo.API, m repo.MergeResult, about mergeReport) error {
	a.UI.Printf("%s\n\n", mergedLine(m, about))
	list, err := r.InTheWay(ctx, m, cli.ExclusionRowsMax)
	if err != nil {
		return err
	}
	printLeftOut(a.UI, list, len(m.Excluded))
	a.printDecidedAndOpen(m, about)
	a.UI.Printf("\n%s\n", nextStepHint(m, about))
	return nil
}

// nextStepHint is what to type after a merge that left something out.
func nextStepHint(m repo.MergeResult, about mergeReport) string {
	if m.DryRun || about.refused {
		into := about.into
		if into != "" {
			into = " --into " + into
		}
		return "next: aergo merge " + ui.Clean(about.what) + into + " to take what applies; the rest is kept, excluded"
	}
	return "next: aergo excluded show " + m.Excluded[0].Transaction.String()
}

// mergedLine is the report in one line.
func mergedLine(m repo.MergeResult, about mergeReport) string {
	overruled := overruledPart(m, about)
	if m.UpToDate {
		if overruled != "" {
			return fmt.Sprintf("Nothing to do: %s has decided all of %s, %s", m.Target, about.what, overruled)
		}
		return fmt.Sprintf("Nothing to do: %s has all of %s", m.Target, about.what)
	}
	nothingDone := m.DryRun || about.refused
	n, done := m.Applied, about.action.past
	if about.action == dropWords() {
		n, m.Dropped = m.Dropped, 0
	}
	if nothingDone {
		done = "Would " + about.action.base
	}
	line := fmt.Sprintf("%s %s %s %s", done, cli.Transactions(n), about.action.into, m.Target)
	switch {
	case nothingDone:
	case m.FastForward:
		line += " by moving it to " + m.Block.Short()
	default:
		line += " as " + m.Block.Short()
	}
	var rest []string
	for _, part := range []struct {
		n    uint64
		word string
	}{
		{m.Resolved, "resolved"}, {m.Forced, "forced"}, {m.Already, "here already"},
		{m.Inherited, "excluded there already"}, {m.Dropped, "dropped there"},
	} {
		if part.n > 0 {
			rest = append(rest, cli.Number(part.n)+" "+part.word)
		}
	}
	if n := uint64(len(m.Excluded)); n > 0 {
		excluded := cli.Number(n) + " excluded"
		if !nothingDone {
			excluded += ": " + listCommand(m.Excluded)
		}
		rest = append(rest, excluded)
	}
	if overruled != "" {
		rest = append(rest, overruled)
	}
	return strings.Join(append([]string{line}, rest...), ", ")
}
