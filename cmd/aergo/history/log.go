package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

type logOptions struct {
	search repo.LogRequest
	graph  bool
	// excluded lists the blocks that excluded something, with what.
	excluded             bool
	patch, stat, oneline bool
}

// Log returns the command aergo log.
func (a Commands) Log() *cobra.Command {
	var o logOptions
	var since, until string
	c := &cobra.Command{
		Use:   "log [REV|REV..REV] [TABLE [KEY]]",
		Short: "List the blocks of a branch, newest first",
		Long: `List the blocks that a revision leads back to, newest first: those of its own chain, or
with --graph those that merges took in as well. With a table or a row only blocks that have
changed it, deletions included. A..B are the blocks of B that A does not have.

A revision is a branch, a tag, 4 or more digits of a block's hash, branch@height,
remote/branch, or @{n} for the head before the last n operations; ~n goes n blocks back.

Where delegates run the repository its branches are what is final, and never taken back. What they
have only accepted is under network/BRANCH.`,
		Example: `  aergo log
  aergo log -3 -p
  aergo log accounts ada
  aergo log master..feature --author ben --since "2 weeks ago"
  aergo log --graph -n 20`,
		Args:              cli.ExpectArgs(0, 3),
		ValidArgsFunction: a.Complete(cli.RevisionNames, cli.TableNames),
		RunE: func(c *cobra.Command, args []string) error {
			if o.search.Limit < 0 {
				return cli.Usagef("write a number of blocks", "log: -n %d is below 0", o.search.Limit)
			}
			var err error
			if o.search.Since, err = a.ParseTime(since); err != nil {
				return err
			}
			if o.search.Until, err = a.ParseTime(until); err != nil {
				return err
			}
			return a.log(c.Context(), args, o)
		},
	}
	f := c.Flags()
	f.IntVarP(&o.search.Limit, "limit", "n", 0, "list at most `N` blocks; -3 is -n 3")
	f.BoolVarP(&o.patch, "patch", "p", false, "show the rows that each block changed")
	f.BoolVar(&o.stat, "stat", false, "count the rows that each block changed, by table")
	f.BoolVar(&o.oneline, "oneline", false, "only the hash and the message of each")
	f.StringVar(&o.search.Author, "author", "", "only blocks with work by `NAME`, which may be part of a name")
	f.StringVar(&since, "since", "", "only blocks since `TIME`: 2026-01-31, 12h, 2 weeks ago")
	f.StringVar(&until, "until", "", "only blocks until `TIME`; a day counts from its beginning")
	f.BoolVar(&o.graph, "graph", false, "draw the graph of branches and merges")
	f.BoolVar(&o.excluded, "excluded", false, "list only blocks that excluded transactions, with each of those")
	c.MarkFlagsMutuallyExclusive("graph", "excluded", "patch", "stat", "oneline")
	return c
}

func (a Commands) log(ctx context.Context, args []string, o logOptions) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		if err := o.parseArgs(ctx, r, args); err != nil {
			return err
		}
		if chosen := o.search; o.graph && (chosen.Table+chosen.Author+chosen.Without != "" || !chosen.Since.IsZero() || !chosen.Until.IsZero()) {
			return cli.Usagef("leave out --graph", "log: a graph has all blocks that a revision leads back to")
		}
		err := a.Paged(ctx, func() error {
			switch {
			case o.graph:
				return a.logGraph(ctx, r, o)
			case o.excluded:
				return a.logExcluded(ctx, r, o)
			case o.patch || o.stat:
				return a.logChanges(ctx, r, o)
			}
			return a.logChain(ctx, r, o)
		})
		return cli.SuggestName(ctx, r, o.search.Rev, cli.RevisionNames, err)
	})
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
		return cli.Usagef("aergo log [REV] [TABLE [KEY]]", "log: too many arguments, beginning with %q", rest[2])
	case 2:
		o.search.Key = rest[1]
		fallthrough
	case 1:
		o.search.Table = rest[0]
	}
	return nil
}

// logChain lists the blocks of one chain, and says where it ends if that is not the root.
func (a Commands) logChain(ctx context.Context, r repo.API, o logOptions) error {
	var seen share.Boundary
	var t *ui.Table
	err := r.SearchLog(ctx, o.search, func(b repo.Block) error {
		seen.Pass(b)
		switch {
		case a.UI.JSON:
			return a.UI.PrintJSON(shape.OfBlock(b))
		case o.oneline:
			cells := logCells(b)
			a.UI.Printf("%s %s\n", a.UI.Strong(cells[0]), ui.Clean(cells[5]))
			return a.UI.Failed()
		case t == nil:
			t = a.UI.Table(logColumns(b)...)
		}
		t.Row(logRow(b)...)
		return a.UI.Failed()
	})
	if t != nil {
		t.Close()
	}
	if err == nil && o.search == (repo.LogRequest{Rev: o.search.Rev, Limit: o.search.Limit}) {
		share.New(a.App).NoteBoundary(seen, o.search.Limit)
	}
	return err
}

// logChanges lists blocks, each with the rows that it has changed or with their number.
func (a Commands) logChanges(ctx context.Context, r repo.API, o logOptions) error {
	n := 0
	return r.SearchLog(ctx, o.search, func(b repo.Block) error {
		n++
		if !a.UI.JSON {
			a.printHeadline(b, n > 1)
		} else if err := a.UI.PrintJSON(shape.OfBlock(b)); err != nil {
			return err
		}
		if err := a.UI.Failed(); err != nil || len(b.Parents) == 0 {
			return err
		}
		before, after := b.Parents[0].String(), b.ID.String()
		if o.stat {
			_, err := tables.New(a.App).DiffStat(ctx, r, before, after, o.search.Table)
			return err
		}
		return r.Diff(ctx, before, after, o.search.Table, repo.WholeDifferences(ctx, r, tables.New(a.App).PrintDifferencesOf(o.search.Key)))
	})
}

// logColumns returns the columns of blocks like b: where delegates make them, with what is final.
func logColumns(b repo.Block) []ui.Column {
	columns := []ui.Column{
		{Title: "BLOCK"}, {Title: "HEIGHT", Right: true}, {Title: "TIME"}, {Title: "AUTHOR"}, {Title: "TXS", Right: true}, {Title: "MESSAGE"},
	}
	if b.Final != nil {
		columns = slices.Insert(columns, 2, ui.Column{Title: "FINAL"})
	}
	return columns
}

func logRow(b repo.Block) []string {
	switch {
	case b.Final == nil:
		return logCells(b)
	case *b.Final:
		return slices.Insert(logCells(b), 2, "yes")
	}
	return slices.Insert(logCells(b), 2, "not yet")
}

func logCells(b repo.Block) []string {
	author, message := authorAndMessage(b)
	var n uint64
	for _, x := range b.Batches {
		n += x.Transactions
	}
	if len(b.Excluded) > 0 {
		message += " (" + cli.Number(len(b.Excluded)) + " excluded)"
	}
	return []string{b.ID.Short(), cli.Number(b.Height), cli.FormatTime(b.Authored()), author, cli.Number(n), message}
}

// mergedFrom returns what a merge took in, if its message is the default one: "Merge feature into master".
func mergedFrom(message string) (name string, found bool) {
	words := strings.Fields(message)
	if len(words) != 4 || words[0] != "Merge" || words[2] != "into" {
		return "", false
	}
	return words[1], true
}

// authorAndMessage returns the author and the message that a log shows for a block. For a merge with the
// default message they are those of the merged commits.
func authorAndMessage(b repo.Block) (author, message string) {
	if len(b.Parents) == 0 {
		return b.Producer.Name, "root"
	}
	if b.Upgrade > 0 {
		return b.Producer.Name, "Upgrade to edition " + cli.Number(b.Upgrade)
	}
	author = b.Producer.Name
	if len(b.Batches) > 0 {
		author, message = b.Batches[0].Author.Name, cli.FirstLine(b.Batches[0].Message)
	}
	if len(b.Orders) == 0 {
		return author, message
	}
	order := b.Orders[0]
	from, usual := mergedFrom(order.Message)
	if !usual || len(b.Batches) == 0 {
		return order.Signer.Name, cli.FirstLine(order.Message)
	}
	last := b.Batches[len(b.Batches)-1]
	message = cli.FirstLine(last.Message)
	if more := len(b.Batches) - 1; more > 0 {
		message += " and " + cli.Count(more, "commit", "") + " more"
	}
	if !isHash(from) { // a branch's name says something
		message = "Merge " + from + ": " + message
	}
	var authors []string
	for _, x := range b.Batches {
		if !slices.Contains(authors, x.Author.Name) {
			authors = append(authors, x.Author.Name)
		}
	}
	if len(authors) > 2 {
		authors = append(authors[:2], "...")
	}
	return strings.Join(authors, ", "), message
}

func isHash(name string) bool { return len(name) >= 8 && strings.Trim(name, "0123456789abcdef") == "" }

// logExcluded lists the blocks that excluded something, each with what.
func (a Commands) logExcluded(ctx context.Context, r repo.API, o logOptions) error {
	n := 0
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
		a.printLeftOutBy(b, n > 1)
		return a.UI.Failed()
	})
	if errors.Is(err, errListed) {
		return nil
	}
	if err == nil {
		share.New(a.App).NoteBoundary(seen, 0)
	}
	if err == nil && n == 0 && !a.UI.JSON {
		a.UI.Note("no block here excluded anything")
	}
	return err
}

// errListed ends a walk that has listed as many blocks as were asked for.
var errListed = errors.New("listed")

// printHeadline prints a block on one line, apart from what is above it.
func (a Commands) printHeadline(b repo.Block, apart bool) {
	if apart {
		a.UI.Printf("\n")
	}
	cells := logCells(b)
	a.UI.Printf("%s  height %s, %s, %s: %s\n", a.UI.Strong(cells[0]), cells[1], cells[2], ui.Clean(cells[3]), ui.Clean(cells[5]))
}

// printLeftOutBy prints a block, and below it a line for each transaction that it excluded.
func (a Commands) printLeftOutBy(b repo.Block, apart bool) {
	a.printHeadline(b, apart)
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
		t.Row("  "+x.Transaction.String(), authors[x.Transaction.Batch], x.Reason.String(), row, x.Field)
	}
	t.Close()
}
