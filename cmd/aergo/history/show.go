package history

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/personname"
	"aergo/repo/shape"
)

// Show returns the command aergo show.
func (a Commands) Show() *cobra.Command {
	var patch bool
	var view tables.DiffView
	var format prettyFlags
	c := &cobra.Command{
		Use:   "show [REV|REV:FILE]",
		Short: "Show a commit and its changes, or a file at a commit",
		Long: `Show a commit, its authors, its conflicts and its changes. For a tag, also show
its message.

REV:FILE prints a file as it was at that commit, a table as CSV, or the list of
a folder's files. Paths begin at the top of the repository, or with ./ here.`,
		Example:           "  aergo show\n  aergo show master~1 --stat\n  aergo show v1:prices.xlsx > old.xlsx",
		Args:              cli.ExpectArgs(0, 1),
		ValidArgsFunction: a.completeShown,
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			pretty, err := format.parse()
			if err != nil {
				return err
			}
			if rev, name, ok := cutRevision(ctx, r, cli.Arg(args, 0)); ok {
				if !view.ShowsCells() || len(view.Ignored) > 0 || pretty != nil {
					return cli.Usagef("leave out the options, or :"+ui.Clean(name), "show: the options are for a commit, not a file")
				}
				return a.showFile(ctx, r, rev, name)
			}
			if a.UI.JSON && !patch && view.ShowsCells() { // programs expect one line
				view.None = true
			}
			return a.show(ctx, r, cli.Arg(args, 0), view, pretty)
		}),
	}
	c.Flags().BoolVarP(&patch, "patch", "p", false, "with --json, also print the rows that it changed")
	tables.New(a.App).AddViewFlags(c, &view)
	format.add(c)
	return c
}

func (a Commands) show(ctx context.Context, r repo.API, rev string, view tables.DiffView, pretty *prettyFormat) error {
	b, err := r.Show(ctx, rev)
	if err != nil {
		return cli.SuggestName(ctx, r, rev, cli.RevisionNames, err)
	}
	if !a.UI.JSON && !b.StandsFor.IsZero() && (rev == "" || !strings.HasPrefix(b.ID.String(), rev)) {
		tag := b.Tag
		if b, err = r.Show(ctx, b.StandsFor.String()); err != nil {
			return err
		}
		b.Tag = tag
	}
	o := logOptions{pretty: pretty, patch: !view.None, skipsForwards: true}
	if pretty.usesLabels() {
		if o.labels, err = loadLabels(ctx, r, true); err != nil {
			return err
		}
	}
	return a.Paged(ctx, func() error {
		switch {
		case a.UI.JSON:
			err = a.printBlockJSON(ctx, r, b)
		case pretty != nil:
			a.printPretty(ctx, r, b, o, "", "")
		default:
			a.printBlock(ctx, r, b)
		}
		if err != nil || view.None || len(b.Parents) == 0 {
			return err
		}
		if !a.UI.JSON && (pretty == nil || len(pretty.parts) > 0) {
			a.UI.Printf("\n")
		}
		printer := tables.New(a.App)
		if b.StandsFor.IsZero() { // otherwise its hash was typed, and it may have nothing else
			r = printer.HideBookkeeping(r)
		}
		_, err = printer.PrintChanges(ctx, r, tables.Comparison{From: b.Parents[0].String(), To: b.ID.String()}, view)
		if errors.Is(err, repo.ErrBeyond) && !a.UI.JSON {
			a.UI.Note(noteNoRows)
			return nil
		}
		return err
	})
}

func (a Commands) printBlockJSON(ctx context.Context, r repo.API, b repo.Block) error {
	details, err := shape.ReadBlockDetails(ctx, r, b)
	if err != nil {
		return err
	}
	return a.UI.PrintJSON(details)
}

// printBlock prints the head of a commit. Only -v adds what a validator checks.
func (a Commands) printBlock(ctx context.Context, r repo.API, b repo.Block) {
	parents := lists.Map(b.Parents, func(p object.Hash) string { return cli.CommitName(ctx, r, p) })
	t := a.UI.Table(ui.Column{}, ui.Column{})
	t.Row("commit", b.ID.String())
	t.Row("number", cli.Number(b.Height))
	t.Row("parents", strings.Join(parents, " "))
	if a.UI.Verbose {
		t.Row("time", b.Time.Format(time.RFC3339))
		t.Row("signer", cli.FormatIdentity(b.Producer))
		t.Row("rows hash", b.State.String())
	}
	if b.Steps > 0 {
		t.Row("steps", cli.Number(b.Steps))
	}
	t.Close()
	if b.Tag != nil {
		a.PrintSigned("tag "+b.Tag.Name, b.Tag.Tagger, b.Tag.Time, b.Tag.Message)
	}
	for _, o := range b.Orders {
		what := o.Kind.String()
		if !o.Source.IsZero() {
			what += " of " + cli.CommitName(ctx, r, o.Source)
		}
		if o.Mode != object.ModeExclude {
			what += " (" + o.Mode.String() + ")"
		}
		if b.IsOnBehalf(o) {
			what, o.Signer = what+" by "+ui.Clean(personname.Show(o.Signer.Name))+", signed", b.Producer
		}
		a.PrintSigned(what, o.Signer, o.Time, o.Message)
	}

	names, firsts := cli.NewChangeNames(ctx, r), make([]repo.Exclusion, len(b.Batches))
	for i, x := range b.Batches {
		firsts[i].Transaction.Batch = x.ID
	}
	names.Load(firsts)
	for i, x := range b.Batches {
		what := "change " + names.Of(firsts[i].Transaction)
		if x.Total > 1 {
			what = fmt.Sprintf("changes %s to .%d", names.Of(firsts[i].Transaction), x.Total-1)
		}
		if x.Transactions != x.Total {
			what = cli.Number(x.Transactions) + " of the " + what
		}
		a.PrintSigned(what, x.Author, x.Time, x.Message)
	}
	if len(b.Excluded) == 0 {
		return
	}
	a.UI.Printf("\n")
	cli.PrintExclusions(a.UI, names, b.Excluded, 0)
}
