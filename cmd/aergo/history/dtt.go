package history

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/diagram"
	"aergo/repo/shape"
)

// DTT returns the command aergo dtt.
func (a Commands) DTT() *cobra.Command {
	var svg string
	var workers int
	c := &cobra.Command{
		Use:   "dtt [REV]",
		Short: "Show which transactions of a commit run in parallel",
		Long: `Show the Deterministic Transaction Tree of a commit: which transactions run in
sequence and which can run in parallel. The result is the same for any number of
workers. Costs are in units that are equal on every machine.

Two transactions share a row if one changes it and the other reads or writes it,
so their order matters. At a cut, the commit records intermediate values, so
that dependent transactions can start early.

--svg draws a timeline from left to right, with one lane for each worker.`,
		Example:           "  aergo dtt\n  aergo dtt master~1 --svg tree.svg --workers 4",
		Args:              cli.ExpectArgs(0, 1),
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		RunE: func(c *cobra.Command, args []string) error {
			if workers < 1 || workers > diagram.WorkersMax {
				return cli.Usagef("for example: aergo dtt --svg tree.svg --workers 4",
					"--workers: %d is not between 1 and %d", workers, diagram.WorkersMax)
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.dtt(c.Context(), r, cli.Arg(args, 0), svg, workers) })
		},
	}
	c.Flags().StringVar(&svg, "svg", "", "draw the tree into `FILE`")
	c.Flags().IntVar(&workers, "workers", 8, "draw the timeline for `N` workers")
	return c
}

func (a Commands) dtt(ctx context.Context, r repo.API, rev, svg string, workers int) error {
	s, err := r.Schedule(ctx, rev)
	if err != nil {
		return err
	}
	if err := tables.New(a.App).CheckOutput(ctx, r, svg); err != nil {
		return err
	}
	if svg != "" {
		path, err := a.Path(svg)
		if err != nil {
			return err
		}
		if err := cli.WriteFile(path, func(w io.Writer) error { return diagram.Draw(w, s, workers) }); err != nil {
			return err
		}
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(shape.OfSchedule(s))
	}
	a.printSchedule(s)
	if svg != "" {
		a.UI.Printf("Wrote the drawing to %s\n", ui.Clean(svg))
	}
	return nil
}

func (a Commands) printSchedule(s repo.Schedule) {
	a.printFigures(s)
	if s.Transactions == 0 {
		return
	}
	if len(s.Root.Children) == 0 {
		a.UI.Printf("\n%s\n", singleLeafReason(s))
		return
	}
	v := diagram.NewView(s)
	if len(v.Hot) > 0 {
		a.UI.Printf("\n")
		t := a.UI.Table(ui.Column{}, ui.Column{Title: "TRANSACTIONS", Right: true}, ui.Column{Title: "SHARED ROW"},
			ui.Column{Title: "FIELD"})
		for _, row := range v.Hot {
			t.Row(v.Letters[row.ScheduleRow], cli.Number(row.Transactions), diagram.ShortRowName(row.ScheduleRow), strings.Join(row.Fields, ", "))
		}
		t.Close()
	}
	a.UI.Printf("\n")
	t := a.UI.Table(ui.Column{Title: "SUBTREE"}, ui.Column{Title: "SIZE", Right: true},
		ui.Column{Title: "WORK", Right: true}, ui.Column{Title: "PATH", Right: true}, ui.Column{Title: "SHARED ROWS"})
	for _, l := range v.Lines {
		t.Row(l.Prefix+l.Label, cli.Number(l.Count), cli.Number(l.Cost), cli.Number(l.Span), l.Note)
	}
	t.Close()
}

// printFigures prints the statistics of a block's transaction tree: its size, critical path and speed-up.
func (a Commands) printFigures(s repo.Schedule) {
	t := a.UI.Table(ui.Column{}, ui.Column{})
	t.Row("commit", s.Block.Short()+" (#"+cli.Number(s.Height)+")")
	meeting := ""
	if s.Meeting > 0 {
		meeting = " (" + cli.Number(s.Meeting) + " share rows with others)"
	}
	t.Row("transactions", cli.Number(s.Transactions)+meeting)
	if s.Transactions > 0 {
		t.Row("work", cli.Count(s.Work, "unit", "")+" of cost, the same on every machine")
	}
	if len(s.Root.Children) > 0 {
		t.Row("tree",
			fmt.Sprintf("%s of transactions, %s, depth %d", cli.Count(s.Leaves, "group", ""), cli.Count(s.Cuts, "cut", ""), s.Depth))
		t.Row("critical path", fmt.Sprintf("%s in sequence; speed-up at most %.2fx", cli.Count(s.CriticalPath, "unit", ""), s.Bound()))
		var list []string
		for _, workers := range []int{2, 4, 8, 16} {
			list = append(list, fmt.Sprintf("%.1fx with %d", float64(s.Work)/float64(max(s.Makespan[workers], 1)), workers))
		}
		t.Row("speed-up", strings.Join(list, ", ")+" workers")
	}
	t.Close()
}

// singleLeafReason explains why a block's transactions do not run in parallel.
func singleLeafReason(s repo.Schedule) string {
	if s.Transactions == 1 {
		return "There is only one transaction, so nothing runs in parallel."
	}
	if len(s.Hot) == 0 {
		return "The commit runs in sequence: it is too small to run in parallel."
	}
	at := ui.Clean(diagram.HotName(s.Hot[0].ScheduleRow))
	if s.Hot[0].Transactions == s.Transactions {
		return fmt.Sprintf("The commit runs in sequence: all %s transactions touch %s.", cli.Number(s.Transactions), at)
	}
	return fmt.Sprintf("The commit runs in sequence: it is too small to run in parallel. %s of %s transactions touch %s.",
		cli.Number(s.Hot[0].Transactions), cli.Number(s.Transactions), at)
}
