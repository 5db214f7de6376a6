package history

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/object"
	"aergo/repo/shape"
)

type logOptions struct {
	search repo.LogRequest
	graph  bool
	// excluded restricts the log to the blocks in which a transaction was excluded, and lists these
	// exclusions.
	excluded             bool
	patch, stat, oneline bool
	reverse, noMerges    bool
	merges, firstParent  bool
	grep                 *regexp.Regexp // nil for any message
	decorate             bool
	pretty               *prettyFormat // nil without --format

	skipsForwards bool                    // leave out the merges that stand for another commit
	labels        map[object.Hash][]label // nil unless commits are decorated
}

// Log returns the command aergo log.
func (a Commands) Log() *cobra.Command {
	var o logOptions
	var since, until, grep string
	var format prettyFlags
	c := &cobra.Command{
		Use:   "log [REV|REV..REV] [TABLE [KEY]]",
		Short: "Show the commit history",
		Long: `List the commits that lead to a revision, newest first. A..B lists the commits
that B has and A lacks. With a table or a row, list only the commits that
changed it. See aergo help revisions for the ways to name a commit.

-S lists the commits that changed how often a table has a text. It reads each
row as its cells with commas between them. -i makes -S and --grep ignore case.

A push or a pull may make a merge where git would fast-forward. Such a merge is
listed only with --first-parent or --graph. --json lists the branch's own chain
as --first-parent does, unless you add --no-merges, --graph or --all. On a
terminal, -v adds each commit's number and how many changes it has.

In a network, branches hold only final commits. Commits that the delegates have
accepted but that are not yet final are on network/BRANCH.`,
		Example: `  aergo log
  aergo log -3 -p
  aergo log accounts ada
  aergo log master..feature --author ben --since "2 weeks ago"
  aergo log -S Basel --format "%h %as %an: %s"
  aergo log --graph -n 20`,
		Args:              cli.ExpectArgs(0, 3),
		ValidArgsFunction: a.Complete(cli.RevisionNames, cli.TableNames),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if o.search.Limit < 0 {
				return cli.Usagef("give a number of commits, as in aergo log -n 5", "log: -n %d is negative", o.search.Limit)
			}
			if o.search.Since, err = a.ParseTime(since); err != nil {
				return err
			}
			if o.search.Until, err = a.ParseTime(until); err != nil {
				return err
			}
			if o.grep, err = compileGrep(grep, o.search.IgnoresCase); err != nil {
				return err
			}
			if err := o.setFormat(c, format); err != nil {
				return err
			}
			o.search.Merged = !o.firstParent && !o.excluded && (!a.UI.JSON || o.graph || o.noMerges || o.search.AllRefs)
			o.skipsForwards = o.search.Merged && !o.graph && !a.UI.JSON
			if !c.Flags().Changed("decorate") {
				o.decorate = a.UI.IsTerminal
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.log(c.Context(), r, args, o) })
		},
	}
	c.Flags().StringVar(&since, "since", "", "list only commits since `TIME`: 2026-01-31, 12h, 2 weeks ago")
	c.Flags().StringVar(&until, "until", "", "list only commits until `TIME`; a date means its start")
	c.Flags().StringVar(&grep, "grep", "", "list only commits whose message matches the regular expression `TEXT`")
	format.add(c)
	o.addFlags(c)
	return c
}

// setFormat reads --format, and refuses the options that lack a value or cannot be combined with it.
func (o *logOptions) setFormat(c *cobra.Command, format prettyFlags) (err error) {
	switch {
	case c.Flags().Changed("search") && o.search.Text == "":
		return cli.Usagef("for example: aergo log -S Basel", "log: -S needs a text")
	case format.format == "oneline" || o.oneline && !format.isSet:
		o.oneline, format.format, format.isSet = true, "oneline", true
		_, err = format.parse() // for --date
	default:
		o.oneline = false
		o.pretty, err = format.parse()
	}
	if err == nil && o.excluded && (o.oneline || o.pretty != nil) {
		return cli.Usagef("leave one of the options out", "log: --excluded has a format of its own")
	}
	return err
}

func (o *logOptions) addFlags(c *cobra.Command) {
	f := c.Flags()
	f.StringVarP(&o.search.Text, "search", "S", "", "list only commits that added or removed `TEXT`")
	f.IntVarP(&o.search.Limit, "limit", "n", 0, "list at most `N` commits; -3 is short for -n 3")
	f.BoolVarP(&o.patch, "patch", "p", false, "show the rows that each commit changed")
	f.BoolVar(&o.stat, "stat", false, "count the rows that each commit changed, by table")
	f.BoolVar(&o.oneline, "oneline", false, "print only the hash and message of each commit")
	f.StringVar(&o.search.Author, "author", "", "list only commits whose author's name contains `NAME`")
	f.BoolVar(&o.graph, "graph", false, "draw the graph of branches and merges")
	f.BoolVar(&o.excluded, "excluded", false, "list only commits that left out changes, with those changes")
	f.BoolVar(&o.reverse, "reverse", false, "list the selected commits oldest first")
	f.BoolVar(&o.noMerges, "no-merges", false, "list no merges")
	f.BoolVar(&o.merges, "merges", false, "")
	f.BoolVarP(&o.search.IgnoresCase, "regexp-ignore-case", "i", false, "")
	f.BoolVar(&o.firstParent, "first-parent", false, "list merges instead of the commits that they brought")
	f.BoolVar(&o.search.AllRefs, "all", false, "list the commits of all branches and tags")
	f.BoolVar(&o.decorate, "decorate", false, "name the branches and tags at each commit (default: on a terminal)")
	c.MarkFlagsMutuallyExclusive("graph", "excluded", "patch", "stat")
	for _, other := range []string{"oneline", "reverse", "no-merges", "merges", "grep", "search", "all"} {
		c.MarkFlagsMutuallyExclusive("excluded", other)
	}
	c.MarkFlagsMutuallyExclusive("graph", "reverse")
	c.MarkFlagsMutuallyExclusive("graph", "no-merges")
	c.MarkFlagsMutuallyExclusive("graph", "first-parent")
}

func (a Commands) log(ctx context.Context, r repo.API, args []string, o logOptions) error {
	if err := o.parseArgs(ctx, r, args); err != nil {
		return err
	}
	if (o.graph || o.excluded) && (o.hasFilters() || o.search.Without != "") {
		return cli.Usagef("leave out one of them", "log: --graph and --excluded cannot be combined with a range or a filter")
	}
	if (o.decorate || o.pretty.usesLabels()) && !a.UI.JSON {
		var err error
		if o.labels, err = loadLabels(ctx, r, o.skipsForwards); err != nil {
			return err
		}
	}
	err := a.Paged(ctx, func() error {
		switch {
		case o.excluded:
			return a.logExcluded(ctx, r, o)
		case o.patch || o.stat:
			return a.logChanges(ctx, r, o)
		}
		return a.logChain(ctx, r, o)
	})
	return cli.SuggestName(ctx, r, o.search.Rev, cli.RevisionNames, err)
}

// parseArgs reads the arguments, of which the first may be a revision or a table.
func (o *logOptions) parseArgs(ctx context.Context, r repo.API, args []string) error {
	if len(args) == 0 {
		return nil
	}
	rest := args[1:]
	if from, to, found := strings.Cut(args[0], ".."); found {
		o.search.Without, o.search.Rev = cmp.Or(from, "HEAD"), cmp.Or(to, "HEAD")
	} else if _, err := r.Resolve(ctx, args[0]); err == nil {
		o.search.Rev = args[0]
	} else if all := cli.TableNames(ctx, r); slices.Contains(all, args[0]) {
		rest = args
	} else {
		return cli.SuggestName(ctx, r, args[0], func(ctx context.Context, r repo.API) []string {
			return append(cli.RevisionNames(ctx, r), all...)
		}, err)
	}
	switch len(rest) {
	case 3:
		return cli.Usagef("usage: aergo log [REV] [TABLE [KEY]]", "log: too many arguments, starting with %q", rest[2])
	case 2:
		o.search.Key = rest[1]
		fallthrough
	case 1:
		o.search.Table = rest[0]
	}
	return nil
}

// logChain lists the selected blocks, and notes where the history of a shallow clone ends.
func (a Commands) logChain(ctx context.Context, r repo.API, o logOptions) error {
	var seen share.Boundary
	var lanes diagram.Lanes
	var t *ui.Table
	err := o.each(ctx, r, func(b repo.Block) error {
		seen.Pass(b)
		if a.UI.JSON {
			return a.UI.PrintJSON(shape.OfBlock(b))
		}
		if t == nil && !o.oneline && o.pretty == nil {
			t = a.UI.Table(a.logColumns(b, o)...)
		}

		switch {
		case o.graph:
			a.printInGraph(ctx, r, b, o, &lanes, t)
		case o.oneline:
			a.printOneline("", b, o)
		case o.pretty != nil:
			a.printPretty(ctx, r, b, o, "", "")
		default:
			for _, c := range b.Commits() {
				t.StyledRow(a.logRow(b, c, o)...)
			}
		}
		return a.UI.Failed()
	})
	if t != nil {
		t.Close()
	}
	if err == nil && !o.reverse && !o.noMerges && !o.hasFilters() && o.search.Without == "" {
		share.New(a.App).NoteBoundary(seen, o.search.Limit)
	}
	return err
}

// logChanges lists blocks, each with the rows that it changed or, with --stat, their counts.
func (a Commands) logChanges(ctx context.Context, r repo.API, o logOptions) error {
	n := 0
	return o.each(ctx, r, func(b repo.Block) error {
		n++
		switch {
		case a.UI.JSON:
			if err := a.UI.PrintJSON(shape.OfBlock(b)); err != nil {
				return err
			}
		case o.pretty != nil:
			a.printPretty(ctx, r, b, o, "", "")
		default:
			a.printHeadline(b, o, n > 1)
		}
		if err := a.UI.Failed(); err != nil || len(b.Parents) == 0 {
			return err
		}
		if len(b.Parents) > 1 && o.skipsForwards && !b.LacksMerged { // as in git, its commits show these rows
			return nil
		}
		if o.pretty != nil && o.pretty.isNamed && !a.UI.JSON {
			a.UI.Printf("\n")
		}
		err := a.printChanges(ctx, r, b, o)
		if errors.Is(err, repo.ErrBeyond) && o.search.Merged {
			a.UI.Note(noteNoRows)
			return nil
		}
		return err
	})
}

const noteNoRows = "this shallow clone lacks the rows before this commit; to see its changes, run aergo fetch --unshallow"

func (a Commands) printChanges(ctx context.Context, r repo.API, b repo.Block, o logOptions) error {
	before, after := b.Parents[0].String(), b.ID.String()
	r = tables.New(a.App).HideBookkeeping(r)
	if o.search.Text != "" && o.search.Table == "" { // git too shows only the files that match
		r = tables.OnlyTables(r, b.FoundIn)
	}
	if o.stat {
		_, err := tables.New(a.App).DiffStat(ctx, r, before, after, o.search.Table)
		return err
	}
	show := tables.OnlyRow(o.search.Key, tables.New(a.App).PrinterBetween(ctx, r, before, after))
	return r.Diff(ctx, before, after, o.search.Table, repo.WholeDifferences(ctx, r, show))
}

// logExcluded lists the blocks that excluded transactions, each with its exclusions.
func (a Commands) logExcluded(ctx context.Context, r repo.API, o logOptions) error {
	n, names := 0, cli.NewChangeNames(ctx, r)
	var seen share.Boundary
	err := r.Log(ctx, o.search.Rev, 0, func(b repo.Block) error {
		seen.Pass(b)
		if len(b.Excluded) == 0 {
			return nil
		}
		if o.search.Limit > 0 && n == o.search.Limit {
			return errListed
		}
		n++
		if a.UI.JSON {
			return a.UI.PrintJSON(shape.OfBlockExclusions(b))
		}
		a.printBlockExclusions(b, names, o, n > 1)
		return a.UI.Failed()
	})
	if errors.Is(err, errListed) {
		return nil
	}
	if err == nil {
		share.New(a.App).NoteBoundary(seen, 0)
	}
	if err == nil && n == 0 && !a.UI.JSON {
		a.UI.Note("no commit on this branch has left out a change")
	}
	return err
}

// errListed stops a walk once the limit of -n is reached.
var errListed = errors.New("listed")

// printBlockExclusions prints a block, and below it a line for each transaction that it excluded. If apart is
// set, an empty line comes first.
func (a Commands) printBlockExclusions(b repo.Block, names cli.ChangeNames, o logOptions, apart bool) {
	a.printHeadline(b, o, apart)
	authors := map[object.Hash]string{}
	for _, x := range b.Batches {
		authors[x.ID] = x.Author.Name
	}
	t := a.UI.Table(ui.Column{}, ui.Column{}, ui.Column{}, ui.Column{}, ui.Column{})
	for _, x := range b.Excluded {
		row := ""
		if x.Table != "" {
			row = merges.RowOf(x.Table, x.Key)
		}
		t.Row("  "+names.Of(x.Transaction), authors[x.Transaction.Batch], cli.ReasonText(x), a.UI.Named(row), x.Field)
	}
	t.Close()
}
