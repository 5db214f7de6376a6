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
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// Show returns the command aergo show.
func (a Commands) Show() *cobra.Command {
	var patch bool
	var view tables.DiffView
	c := &cobra.Command{
		Use:               "show [REV]",
		Short:             "Show a commit, its authors, its conflicts and its changes",
		Example:           "  aergo show\n  aergo show master~1 --stat",
		Args:              cli.ExpectArgs(0, 1),
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			if a.UI.JSON && !patch && view == (tables.DiffView{}) { // programs expect one line
				view.None = true
			}
			return a.show(ctx, r, cli.Arg(args, 0), view)
		}),
	}
	c.Flags().BoolVarP(&patch, "patch", "p", false, "with --json, also print the rows that it changed")
	view.AddFlags(c)
	return c
}

func (a Commands) show(ctx context.Context, r repo.API, rev string, view tables.DiffView) error {
	b, err := r.Show(ctx, rev)
	if err != nil {
		return cli.SuggestName(ctx, r, rev, cli.RevisionNames, err)
	}
	if !a.UI.JSON && !b.StandsFor.IsZero() && (rev == "" || !strings.HasPrefix(b.ID.String(), rev)) {
		if b, err = r.Show(ctx, b.StandsFor.String()); err != nil {
			return err
		}
	}
	return a.Paged(ctx, func() error {
		if a.UI.JSON {
			err = a.UI.PrintJSON(shape.OfBlockDetails(b))
		} else {
			a.printBlock(ctx, r, b)
		}
		if err != nil || view.None || len(b.Parents) == 0 {
			return err
		}
		if !a.UI.JSON {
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

// printBlock prints the head of a commit. Only -v adds what a validator checks.
func (a Commands) printBlock(ctx context.Context, r repo.API, b repo.Block) {
	var parents []string
	for _, p := range b.Parents {
		parents = append(parents, cli.CommitName(ctx, r, p))
	}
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
	for _, o := range b.Orders {
		what := o.Kind.String()
		if !o.Source.IsZero() {
			what += " of " + cli.CommitName(ctx, r, o.Source)
		}
		if o.Mode != object.ModeExclude {
			what += " (" + o.Mode.String() + ")"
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
