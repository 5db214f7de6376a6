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
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/exchange"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// MergedJSON is the report of a merge.
type MergedJSON struct {
	Block       object.Hash       `json:"block"`
	Commit      object.Hash       `json:"commit,omitzero"` // set if aergo log lists Block by another hash
	Applied     uint64            `json:"applied"`         // includes no-ops and resolved transactions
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
	Open        uint64            `json:"open,omitempty"` // exclusions that remain unresolved afterwards
	// Doubled lists incoming rows that the target already has under a differently spelled key.
	Doubled []shape.RowKey `json:"doubled,omitempty"`
	// ChangedAnswers lists the first few calls that answer otherwise in the merge.
	ChangedAnswers []string                    `json:"changed_answers,omitempty"`
	Backfills      []exchange.Backfill         `json:"backfills,omitempty"`
	Settled        []exchange.Settlement       `json:"settled,omitempty"` // by the rules of columns
	Workbooks      []exchange.WorkbookConflict `json:"workbooks,omitempty"`
	CellReportJSON

	Incoming []IncomingJSON `json:"incoming,omitempty"`
	Unlisted uint64         `json:"unlisted,omitempty"` // transactions after the end of Incoming
}

// IncomingJSON is a run of consecutive transactions that a merge brings with the same verdict.
type IncomingJSON struct {
	First   string `json:"tx"`
	Count   uint64 `json:"count"`
	Verdict string `json:"verdict"`
	Author  string `json:"author"`
	Message string `json:"message"`
}

func mergedShape(m repo.MergeResult) MergedJSON {
	out := MergedJSON{
		Block: m.Block, Applied: m.Applied, Excluded: shape.OfExclusions(m.Excluded), Already: m.Already, Inherited: m.Inherited,
		Resolved: m.Resolved, FastForward: m.FastForward, Target: string(m.Target), Height: m.Height, Noop: m.Noop,
		Dropped: m.Dropped, Forced: m.Forced, UpToDate: m.UpToDate, DryRun: m.DryRun, Overruled: shape.OfExclusions(m.Overruled),
		Open: m.Open, CellReportJSON: cellReportShape(m), Unlisted: m.Unlisted, Needs: needShapes(m.Needs), Commit: m.StandsFor,
	}
	for _, run := range m.Incoming {
		out.Incoming = append(out.Incoming, IncomingJSON{shape.TxID(run.First), run.Count, run.Verdict.String(), run.Author.Name, run.Message})
	}
	for _, d := range m.Doubled {
		out.Doubled = append(out.Doubled, shape.RowKey{Table: d.Table, Key: shape.Key(d.Key)})
	}
	out.Backfills, out.Settled, out.Workbooks = m.Backfills, m.Settled, m.Workbooks
	out.ChangedAnswers = lists.Map(m.ChangedAnswers, shape.TxID)
	out.Source = shape.Optional(m.Source)
	return out
}

// mergeFlags are the options of every command that merges.
type mergeFlags struct {
	sides   sideFlags
	strict  bool
	message string
	forward repo.Forwarding

	holdsFailed bool
}

// addHoldFailed adds the option that keeps merge logic from stopping a merge.
func addHoldFailed(c *cobra.Command, value *bool) {
	c.Flags().BoolVar(value, "hold-failed", false, "if merge logic calls fail() on a change, let it wait and merge the rest")
}

// add adds the options. other names the side that is not local.
func (m *mergeFlags) add(c *cobra.Command, other string) {
	f := c.Flags()
	f.StringVarP(&m.message, "message", "m", "", "use `MESSAGE` as the commit message")
	f.BoolVar(&m.strict, "strict", false, "change nothing and exit with 1 if the merge would conflict")
	addHoldFailed(c, &m.holdsFailed)
	m.sides.add(c, "in every conflict, keep the value of your current branch", "in every conflict, take the value of "+other, "strict")
}

// addForward adds git's options about fast-forwarding.
func (m *mergeFlags) addForward(c *cobra.Command) {
	c.Flags().BoolVar(&m.forward.Never, "no-ff", false, "")
	c.Flags().BoolVar(&m.forward.Only, "ff-only", false, "")
	c.MarkFlagsMutuallyExclusive("no-ff", "ff-only")
}

// Merge returns the command aergo merge.
func (a Commands) Merge() *cobra.Command {
	var flags mergeFlags
	var req repo.MergeRequest
	var into string
	c := &cobra.Command{
		Use:   "merge REV",
		Short: "Merge a branch into the current branch",
		Long: `Merge another branch by replaying the changes that this branch lacks, each with
its author's signature. Increments from both sides are summed, edits to
different fields of a row both apply, and equal texts agree. If both sides have
changed a number alike, the merge asks whether that is one change or two.

If both sides wrote different values to a cell, the merge still succeeds. The
branch keeps its own value and records a conflict. aergo conflicts lists the
conflicts, and aergo resolve resolves them.

--list shows the incoming changes in the order in which the merge decides them,
with the outcome of each. Add --dry-run to see that before you merge.`,
		Example:           "  aergo merge feature\n  aergo merge feature --dry-run --list\n  aergo merge master --into feature --strict",
		Args:              cli.ExpectArgs(1, 1),
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		Annotations:       cli.RefreshesFiles.Annotations(),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.Source, req.Strict, req.Message, req.Forward = args[0], flags.strict, flags.message, flags.forward
			req.HoldsFailed = flags.holdsFailed
			return a.merge(ctx, r, req, into, flags.sides)
		}),
	}
	flags.add(c, "REV")
	flags.addForward(c)
	c.Flags().StringVar(&into, "into", "", "merge into `BRANCH` instead of the current branch")
	c.Flags().BoolVarP(&req.DryRun, "dry-run", "n", false, "show what would happen, and change nothing")
	c.Flags().BoolVar(&req.List, "list", false, "list the incoming changes in order, with their outcomes")
	_ = c.RegisterFlagCompletionFunc("into", a.Complete(cli.BranchNames))
	return c
}

// modeInto returns the choice of sides for a merge into a named branch, which need not be the current one.
func modeInto(ctx context.Context, r repo.API, req repo.MergeRequest, s sideFlags) (object.Mode, error) {
	_, current, err := r.Branches(ctx)
	switch {
	case err != nil || req.Into == current || !s.local && !s.other:
		return s.mode(), err
	case req.Source == string(current) || req.Source == "HEAD":
		return s.sourceMode(), nil
	}
	return 0, cli.Usagef("run aergo checkout "+string(req.Into)+", and merge without --into",
		"merge: neither side is your current branch, so none is local")
}

func (a Commands) merge(ctx context.Context, r repo.API, req repo.MergeRequest, into string, sides sideFlags) error {
	req.Mode = sides.mode()
	if into != "" {
		name, err := ref.ParseName(into)
		if err != nil {
			return err
		}
		req.Into = name
		if req.Mode, err = modeInto(ctx, r, req, sides); err != nil {
			return err
		}
	}
	a.SetGCPercent(cli.LavishGCPercent)
	m, err := r.Merge(ctx, req)
	if err != nil && !errors.Is(err, repo.ErrConflict) {
		return cli.SuggestName(ctx, r, req.Source, cli.RevisionNames, err)
	}
	if err == nil {
		a.tryChoices(ctx, r, &m)
	}
	if err == nil && hasChosen(m) {
		defer a.noteKept(sides, "the values of "+string(m.Target), "the values of "+ui.Clean(req.Source))
	}
	about := mergeReport{source: req.Source, action: mergeWords(), refused: err != nil, into: into, names: cli.NewChangeNames(ctx, r)}
	if !a.UI.JSON {
		a.printIncoming(m, about.names)
	}
	if a.UI.IsTerminal && !a.UI.JSON && len(m.Excluded) > 0 && len(m.Cells) == 0 {
		return cmp.Or(a.printMergedWithConflicts(ctx, r, m, about), withStrictMergeHint(m, about, err))
	}
	shape.NameFields(ctx, r, m.Excluded)
	// A merge that is refused because of its conflicts still has a report.
	return cmp.Or(a.printMerged(m, about), withStrictMergeHint(m, about, err))
}

// printIncoming prints the list that --list asks for.
func (a Commands) printIncoming(m repo.MergeResult, names cli.ChangeNames) {
	if len(m.Incoming) == 0 {
		return
	}

	t := a.UI.Table(ui.Column{Title: "CHANGE", Whole: true}, ui.Column{Title: "COUNT", Right: true},
		ui.Column{Title: "OUTCOME"}, ui.Column{Title: "AUTHOR"}, ui.Column{Title: "MESSAGE"})
	for _, run := range m.Incoming {
		subject, _, _ := strings.Cut(run.Message, "\n")
		outcome := run.Verdict.String()
		if run.Verdict == object.VerdictExcluded {
			outcome = "conflict"
		}
		t.Row(names.Of(run.First), cli.Number(run.Count), outcome, run.Author.Name, subject)
	}
	t.Close()
	if m.Unlisted > 0 {
		a.UI.Printf("and %s more\n", cli.Number(m.Unlisted))
	}
	a.UI.Printf("\n")
}

// mergeReport describes the operation whose result is being printed.
type mergeReport struct {
	source   string // the origin of the changes, as typed
	action   actionWords
	names    cli.ChangeNames
	refused  bool   // the operation was refused and changed nothing
	into     string // the target branch, if named explicitly
	followed bool   // after a push, the local branch moved to the result
	merged   bool   // the pushed branch has merged the result, and shows its own values
}

// checkoutFirst returns the start of a list of commands that must run on the target.
func (r mergeReport) checkoutFirst() string {
	if r.into == "" {
		return ""
	}
	return "aergo checkout " + r.into + ", then "
}

// actionWords holds the words with which a report describes a merge, push, pick, replay or drop.
type actionWords struct{ past, base, into string }

// These functions return the words that messages use for each kind of merge.
func mergeWords() actionWords  { return actionWords{"Merged", "merge", "into"} }
func pushWords() actionWords   { return actionWords{"Pushed", "push", "to"} }
func pickWords() actionWords   { return actionWords{"Cherry-picked", "cherry-pick", "onto"} }
func replayWords() actionWords { return actionWords{"Replayed", "replay", "on"} }
func dropWords() actionWords   { return actionWords{"Dropped", "drop", "on"} }

func (a Commands) printMerged(m repo.MergeResult, about mergeReport) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(mergedShape(m))
	}
	a.printMergedText(m, about)
	return nil
}

func (a Commands) printMergedText(m repo.MergeResult, about mergeReport) {
	a.UI.PrintWrapped("", ui.Plain, mergedLine(m, about))
	cli.PrintExclusions(a.UI, about.names, withoutShownCells(m.Excluded, m), cli.ExclusionRowsMax)
	a.printNeeds(m.Needs, about.names)
	a.printDecidedAndOpen(m, about)
}

// withoutShownCells removes from list the conflicts whose cells the report of the merge m already shows, so
// that no conflict is printed twice.
func withoutShownCells(list []repo.Exclusion, m repo.MergeResult) []repo.Exclusion {
	if len(m.Cells) == 0 {
		return list
	}
	isShown := map[repo.TxID]bool{}
	for _, c := range m.Cells {
		for _, x := range c.Others[:min(len(c.Others), shownMax)] {
			if x.Cause != "" {
				isShown[x.By.Transaction] = true
			}
		}
	}
	return lists.Filter(list, func(x repo.Exclusion) bool {
		return !x.Reason.Conflict() && x.Reason != object.ReasonDependent && (!isShown[x.Transaction] || isRevoked(x))
	})
}

// printDecidedAndOpen prints the end of a merge's report: the values that were discarded or reverted, and the
// conflicts that remain.
func (a Commands) printDecidedAndOpen(m repo.MergeResult, about mergeReport) {
	a.noteDoubled(m)
	a.noteSurprises(m, about.names)
	a.printOverruled(m, about)
	a.printDecided(m, about)
	a.printOpenCells(m, about)
	for _, c := range m.Workbooks {
		a.UI.PrintWrapped("", ui.Bold, ui.Clean(c.String()))
	}
	a.printRevoked(m, about)
	a.printOpen(m, about)
	if !m.DryRun && !about.refused {
		a.WarnIfMuted(max(m.Open, countOpen(m)))
	}
}

// noteDoubled prints a note for each incoming row that the target already has under a differently spelled
// key.
func (a Commands) noteDoubled(m repo.MergeResult) {
	for _, d := range m.Doubled {
		a.UI.Note("%s exists twice, with keys that are spelled differently; to combine them, run aergo schema %s --merge-keys",
			cli.RowName(d.Table, d.Key), d.Table)
	}
}

func (a Commands) noteSurprises(m repo.MergeResult, names cli.ChangeNames) {
	for _, s := range m.Settled {
		text := s.String()
		if m.DryRun {
			text = s.Forecast()
		}
		a.UI.PrintWrapped("", ui.Plain, text)
	}
	for _, b := range m.Backfills {
		a.UI.Note("%s", ui.Clean(b.String()))
	}
	for _, tx := range m.ChangedAnswers {
		a.UI.Note("call %s has another answer or other events in the merge; aergo why %[1]s shows the call", names.Of(tx))
	}
}

// printOpen prints the number of the target's unresolved conflicts, if it has more than the report has
// listed.
func (a Commands) printOpen(m repo.MergeResult, about mergeReport) {
	switch {
	case m.Open <= countOpen(m):
	case about.action == pushWords():
		a.UI.Printf("%s on the remote\n", describeUnresolved(m.Open))
	case about.into != "":
		a.UI.Advise(ui.Red, describeUnresolved(m.Open), "run aergo conflicts --at "+about.into)
	default:
		a.PrintUnresolved(m.Open)
	}
}

// countOpen counts the transactions with unresolved conflicts that the report of a merge names.
func countOpen(m repo.MergeResult) uint64 {
	n := uint64(len(m.Overruled))
	for _, x := range m.Excluded {
		if isOpen(x) {
			n++
		}
	}
	return n
}

// isOpen reports whether an exclusion still needs a person's decision.
func isOpen(x repo.Exclusion) bool {
	return !x.Decided && x.Reason != object.ReasonOurs && x.Reason != object.ReasonSuperseded
}

// describeUnresolved counts transactions with unresolved conflicts. Each may conflict in several cells.
func describeUnresolved(n uint64) string {
	return cli.Count(n, "change has", "changes have") + " unresolved conflicts"
}

// PrintUnresolved says that n transactions have unresolved conflicts, and how to list them.
func (a Commands) PrintUnresolved(n uint64) { a.PrintGroups(n, 0) }

// PrintGroups is like PrintUnresolved, if some of the n transactions are known to wait only with another.
func (a Commands) PrintGroups(n, dependents uint64) {
	a.UI.Advise(ui.Red, describeUnresolved(n-dependents)+describeDependents(dependents), "run aergo conflicts")
}

func describeDependents(n uint64) string {
	if n == 0 {
		return ""
	}
	return ", and " + cli.Count(n, "later change waits", "later changes wait") + " too"
}

// WarnIfMuted reports n transactions with unresolved conflicts although --quiet hides the report. A conflict
// does not fail a command, so it would otherwise go unnoticed.
func (a Commands) WarnIfMuted(n uint64) {
	if n > 0 && a.UI.IsMuted() {
		a.UI.Warn("%s; run aergo conflicts", describeUnresolved(n))
	}
}

// printMergedWithConflicts is the terminal variant of printMerged for a merge with exclusions. It names the
// writer of each conflicting value, and suggests the next command.
func (a Commands) printMergedWithConflicts(ctx context.Context, r repo.API, m repo.MergeResult, about mergeReport) error {
	a.UI.Printf("%s\n\n", mergedLine(m, about))
	list, err := r.InTheWay(ctx, m, cli.ExclusionRowsMax)
	if err != nil {
		return err
	}
	printLeftOut(a.UI, about.names, list, len(m.Excluded))
	a.printDecidedAndOpen(m, about)
	a.UI.Printf("\n%s\n", nextStepHint(m, about))
	return nil
}

// nextStepHint suggests the command to run after a merge with exclusions.
func nextStepHint(m repo.MergeResult, about mergeReport) string {
	if m.DryRun || about.refused {
		into := about.into
		if into != "" {
			into = " --into " + into
		}
		return "To merge now and resolve the conflicts later, run aergo merge " + ui.Clean(about.source) + into
	}
	return "For details, run aergo why " + about.names.Of(m.Excluded[0].Transaction)
}

// mergedLine returns the one-line summary of a merge.
func mergedLine(m repo.MergeResult, about mergeReport) string {
	overruled := overruledPart(m, about)
	switch {
	case m.UpToDate && overruled != "":
		return fmt.Sprintf("Already up to date: %s has merged %s, %s", m.Target, about.source, overruled)
	case m.UpToDate:
		return fmt.Sprintf("Already up to date: %s has all of %s", m.Target, about.source)
	}

	nothingDone := m.DryRun || about.refused
	done := about.action.past
	if nothingDone {
		done = "Would " + about.action.base
	}
	what, outcome := "", ""
	switch about.action {
	case mergeWords():
		what, outcome = ui.Clean(about.source)+" ", describeRows(m)
	case pushWords():
		outcome = describeRows(m)
	case dropWords():
		what, m.Dropped = cli.Changes(m.Dropped)+" ", 0
	default:
		what = cli.Changes(m.Applied) + " "
	}
	line := fmt.Sprintf("%s %s%s %s", done, what, about.action.into, m.Target)
	switch {
	case nothingDone:
	case m.FastForward && about.action == mergeWords():
		line = fmt.Sprintf("Fast-forwarded %s to %s", m.Target, m.Commit().Short())
	case m.FastForward:
		line += ", fast-forward to " + m.Commit().Short()
	default:
		line += " as " + m.Commit().Short()
	}

	parts := append([]string{line + outcome}, mergedCounts(m)...)
	if overruled != "" {
		parts = append(parts, overruled)
	}
	line = strings.Join(parts, ", ")
	if !nothingDone && slices.ContainsFunc(m.Excluded, isOpen) && (overruled == "" || about.action == pushWords()) {
		line += "; run aergo conflicts"
	}
	return line
}

// describeRows returns a colon and what a merge has changed in its target, or "" if that is unknown. For a
// large merge it counts the transactions.
func describeRows(m repo.MergeResult) string {
	switch n := m.Rows; {
	case n != nil:
		return ": " + tables.DescribeRows(shape.DiffStat{Added: n.Added, Changed: n.Changed, Removed: n.Removed, Schema: n.HasColumns})
	case m.Applied > query.FewChanges:
		return ": " + cli.Changes(m.Applied)
	}
	return ""
}

// mergedCounts describes the transactions of a merge that did not simply apply.
func mergedCounts(m repo.MergeResult) (parts []string) {
	for _, part := range []struct {
		n    uint64
		word string
	}{
		{m.Resolved, "resolved by merge logic"}, {m.Forced, "forced"}, {m.Already, "already merged"},
		{m.Inherited, "in conflict from an earlier merge"}, {m.Dropped, "that the other side has discarded or replaced"},
	} {
		if part.n > 0 {
			parts = append(parts, cli.Number(part.n)+" "+part.word)
		}
	}
	if len(m.Excluded) == 0 {
		return parts
	}

	if !slices.ContainsFunc(m.Excluded, isOpen) { // the merge has chosen a side
		return append(parts, cli.Number(len(m.Excluded))+" discarded")
	}
	dependents := countDependents(m)
	return append(parts, cli.Number(len(m.Excluded)-dependents)+" in conflict"+describeDependents(uint64(dependents)))
}

// countDependents counts the exclusions of a merge that only wait with another of them.
func countDependents(m repo.MergeResult) (n int) {
	isListed, inLarge := map[repo.TxID]bool{}, 0
	for _, c := range m.Cells {
		for _, x := range c.Others {
			if int(x.DependentCount) > len(x.Dependents) { // only the first are listed
				inLarge += int(x.DependentCount)
			}
			for _, later := range x.Dependents {
				if later.By != nil {
					isListed[later.By.Transaction] = true
				}
			}
		}
	}
	for _, x := range m.Excluded {
		if x.Reason == object.ReasonDependent || isListed[x.Transaction] {
			n++
		}
	}
	if n == len(m.Excluded) { // their leader has waited before, or is discarded
		return 0
	}
	return max(n, min(inLarge, len(m.Excluded)-len(m.Cells)))
}
