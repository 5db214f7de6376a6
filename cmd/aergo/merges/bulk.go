package merges

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/choices"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
)

// bulkFlags are the options of resolve that concern many conflicts.
type bulkFlags struct {
	all, byRule, dryRun bool
	column, author      string
}

func (b *bulkFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.BoolVar(&b.all, "all", false, "resolve the conflicts in all tables")
	f.StringVar(&b.column, "column", "", "without KEY, resolve only the conflicts in `COLUMN`")
	f.StringVar(&b.author, "author", "", "without KEY, resolve only the conflicts in which `NAME` wrote a side")
	f.BoolVar(&b.byRule, "by-rule", false, "without KEY, choose what the column's rule says; see aergo schema")
	f.BoolVarP(&b.dryRun, "dry-run", "n", false, "without KEY, only count what would be resolved")
}

// isGiven reports whether one of the options is given, even if it is empty.
func (*bulkFlags) isGiven(c *cobra.Command) bool {
	return slices.ContainsFunc([]string{"all", "column", "author", "by-rule", "dry-run"}, c.Flags().Changed)
}

// request returns the request for the arguments, which name at most a table, and for the choice in one.
func (b *bulkFlags) request(c *cobra.Command, args []string, one repo.ResolveRequest) (repo.BulkRequest, error) {
	req := repo.BulkRequest{
		Table: cli.Arg(args, 0), Column: b.column, Author: b.author, ByRule: b.byRule, DryRun: b.dryRun,
		Side: one.Side, Of: one.Of, Once: one.Once, Both: one.Both, Always: one.Always, Rest: one.Rest, RunsAgain: one.RunsAgain,
		Message: one.Message, SparesOwn: one.SparesOwn,
	}
	isEmpty := func(name string) bool { return c.Flags().Changed(name) && c.Flags().Lookup(name).Value.String() == "" }
	var problem string
	switch {
	case len(args) > 1 || one.Schema || c.Flags().Changed("new-key"):
		problem = "--all, --column, --author, --by-rule and --dry-run are for many rows, and go with no KEY, --new-key, --schema or --file"
	case len(args) == 1 && req.Table == "" || isEmpty("column") || isEmpty("author"):
		problem = "the name of a table, column or author is empty"
	case req.Table == "" && req.Column == "" && req.Author == "" && !b.all:
		problem = "name a table and a key, only a table, or --all"
	case !req.HasOneChoice():
		problem = "name a table and a key; or give exactly one of the choices, such as --keep-local, --take-other or --of NAME"
	default:
		return req, nil
	}
	return req, cli.Usagef("aergo conflicts lists the conflicts", "%s: %s", c.CommandPath(), problem)
}

// ResolvedAllJSON is the result of aergo resolve for many conflicts.
type ResolvedAllJSON struct {
	Branch          string                   `json:"branch"`
	Block           object.Hash              `json:"block,omitzero"`
	Height          uint64                   `json:"height,omitempty"`
	DryRun          bool                     `json:"dry_run"`
	Resolved        uint64                   `json:"resolved"`
	Columns         []exchange.ConflictCount `json:"columns"`
	Left            uint64                   `json:"left"`
	Why             string                   `json:"why,omitempty"`
	DiscardedValues uint64                   `json:"discarded_values"`
	Discarded       exchange.Size            `json:"discarded,omitzero"`
	Applied         exchange.Size            `json:"applied,omitzero"`
	TakenBack       exchange.Size            `json:"taken_back,omitzero"`
	MovedCount      uint64                   `json:"moved_count,omitempty"`
	Moved           []MovedRowJSON           `json:"moved,omitempty"`
	Split           *SplitJSON               `json:"split,omitempty"`
	Open            uint64                   `json:"open,omitempty"`
}

func (a Commands) resolveAll(ctx context.Context, r repo.API, req repo.BulkRequest) error {
	done, err := r.DecideAll(ctx, req)
	if err != nil {
		return err
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(ResolvedAllJSON{
			string(done.Branch), done.Block, done.Height, done.DryRun, done.Count(), done.Resolved, done.Left, done.Why,
			done.Values, done.Discarded, done.Applied, done.TakenBack, done.Moved, movesShape(done.Moves), splitShape(done.Split), done.Open,
		})
	}
	a.printResolvedAll(&done)
	if !done.TakenBack.IsZero() && done.Open > done.Left {
		a.UI.Note("changes that were taken back now wait; --apply-rest keeps their other rows; to preview discarding them, run %s",
			choices.BulkCommand(exchange.ConflictCount{Table: req.Table, Column: req.Column}, "--keep-local --dry-run"))
	}
	return nil
}

func (a Commands) printResolvedAll(done *repo.BulkDecision) {
	count := cli.Count(done.Count(), "conflict", "")
	if done.DryRun {
		a.UI.Printf("Would resolve %s on %s\n", count, done.Branch)
	} else {
		a.UI.Printf("Resolved %s on %s as %s\n", count, done.Branch, done.Block.Short())
	}
	printCounts(a.UI, done.Resolved)
	if done.Split == nil {
		a.UI.PrintWrapped("", ui.Plain, "This "+choices.DescribeBulk(done))
	}
	a.printSplit(done.Split)
	a.printMoves(done.Moves)
	if more := done.Moved - uint64(len(done.Moves)); more > 0 {
		a.UI.Printf("and %s\n", cli.Count(more, "more row", ""))
	}
	if done.Left > 0 {
		a.UI.Warn("%s", strings.TrimSuffix("the choice does not fit "+cli.Count(done.Left, "conflict, which stays", "conflicts, which stay")+
			": "+ui.Clean(done.Why), ": "))
	}
	if done.Open > 0 {
		a.PrintUnresolved(done.Open)
	}
}

// maxCountLines bounds the lines of a summary that was not asked for.
const maxCountLines = 40

// printCounts prints the numbers of conflicts by table and column.
func printCounts(s *ui.Streams, counts []exchange.ConflictCount) {
	t := s.Table(ui.Column{}, ui.Column{}, ui.Column{}, ui.Column{})
	for _, c := range counts {
		t.Row("  "+c.Table, c.Subject(), cli.Number(c.Count), strings.Join(c.Authors, ", "))
	}
	t.Close()
}

// printSummary begins a long list of conflicts with their counts, and says how to resolve many at once.
func (a Commands) printSummary(counts []exchange.ConflictCount, maxLines int) {
	a.UI.Printf("%s by table and column:\n", cli.Count(choices.Total(counts), "conflict", ""))
	printCounts(a.UI, counts[:min(len(counts), maxLines)])
	if more := len(counts) - maxLines; more > 0 {
		a.UI.Printf("  and %s; aergo conflicts --summary lists all\n", cli.Count(more, "more column", ""))
	}
}

// adviseBulk says how to resolve the largest pile of conflicts at once, and how to avoid those in columns of
// times. The argument before lists the commands that must come first.
func (a Commands) adviseBulk(counts []exchange.ConflictCount, before string) {
	if largest := findLargest(counts); choices.Total(counts) >= choices.LongList && largest.Count > 1 {
		option := "--take-other"
		switch {
		case largest.Rule != "":
			option = "--by-rule"
		case largest.NewRows == largest.Count, largest.Equal == largest.Count:
			option = "--both"
		case len(largest.Authors) > 1:
			option = "--of " + ui.Clean(cli.ShellWord(largest.Authors[0]))
		}
		a.UI.Note("to preview one choice for many, run %s%s", before, choices.BulkCommand(largest, option+" --dry-run"))
		if largest.Equal > 1 {
			a.UI.Note("--both counts both of two equal changes, and --once counts them once; with --always, later merges do not ask")
		}
	}
	for _, c := range counts {
		if choices.LacksRule(c) {
			a.UI.Note("to let the later time win in %s, now and in later merges, run %s%s, then aergo commit -m Rule, then %s",
				ui.Clean(c.Column), before, choices.RuleCommand(c), choices.BulkCommand(c, "--by-rule"))
			return
		}
	}
}

func findLargest(counts []exchange.ConflictCount) (largest exchange.ConflictCount) {
	for _, c := range counts {
		if c.Count > largest.Count && !c.IsSchema {
			largest = c
		}
	}
	return largest
}

// authorsInConflict completes the names of those who have written a side of a conflict.
func authorsInConflict(ctx context.Context, r repo.API) (names []string) {
	counts, _ := r.CountConflicts(ctx, repo.OpenCellsRequest{}) // completion cannot report errors
	for _, c := range counts {
		names = append(names, c.Authors...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}
