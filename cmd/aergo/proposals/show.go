package proposals

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/choices"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// proposalCommand returns a subcommand that loads the proposal which the first argument names, and calls show
// with it and the remaining arguments.
func (a Commands) proposalCommand(
	use, short string, most int, show func(ctx context.Context, r repo.API, at place, d *proposal.Details, more []string) error,
) *cobra.Command {
	var w remoteFlags
	c := &cobra.Command{
		Use: use, Short: short, Args: cli.ExpectArgs(0, most), ValidArgsFunction: a.Complete(proposalNumbers, cli.TableNames),
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			return a.withProposal(ctx, w, cli.Arg(args, 0), func(r repo.API, at place, d *proposal.Details) error {
				return a.Paged(ctx, func() error { return show(ctx, r, at, d, args[min(len(args), 1):]) })
			})
		},
	}
	w.readFlags(c)
	return c
}

func (a Commands) diff() *cobra.Command {
	var view tables.DiffView
	c := a.proposalCommand("diff NUMBER [TABLE]", "Show a proposal's changes, cell by cell", 2,
		func(ctx context.Context, r repo.API, _ place, d *proposal.Details, more []string) error {
			of := tables.Comparison{From: d.Base.String(), To: d.Head.String(), Table: cli.Arg(more, 0)}
			_, err := tables.New(a.App).PrintChanges(ctx, r, of, view)
			return err
		})
	tables.New(a.App).AddViewFlags(c, &view)
	tables.New(a.App).AddFormatFlag(c)
	return c
}

func (a Commands) show() *cobra.Command {
	c := a.proposalCommand("show [NUMBER]", "Show a proposal, its commits, and its discussion", 1,
		func(ctx context.Context, r repo.API, at place, d *proposal.Details, _ []string) error {
			if a.UI.JSON {
				return a.UI.PrintJSON(shape.OfProposalDetails(*d))
			}

			changes, err := changeLines(ctx, r, d)
			if err != nil {
				return err
			}
			discards, err := discardLines(ctx, r, d)
			if err != nil {
				return err
			}
			next, err := a.nextLines(ctx, r, at, d)
			if err != nil {
				return err
			}
			head := []string{
				fmt.Sprintf("Proposal %d: %s", d.Number, d.Title),
				fmt.Sprintf("%s asks to merge %s, at %s, into %s: %s", d.Author, d.From, d.Commit().Short(), d.Into, d.Standing()),
			}
			a.printParagraphs(head, changes, discards, conflictLines(d), d.Notes(), eventLines(d), next)
			return nil
		})
	c.Aliases = []string{"view"}
	c.Flags().BoolP("comments", "c", false, "") // gh needs it for the discussion
	return c
}

func (a Commands) printParagraphs(all ...[]string) {
	var out []string
	for _, lines := range all {
		for i := range lines {
			lines[i] = ui.Clean(lines[i])
		}
		if len(lines) > 0 {
			out = append(out, strings.Join(lines, "\n"))
		}
	}
	a.UI.Tell("%s\n", strings.Join(out, "\n\n"))
}

// changeLines lists the commits that a proposal brings, and counts its rows.
func changeLines(ctx context.Context, r repo.API, d *proposal.Details) (lines []string, err error) {
	if _, err := r.Resolve(ctx, d.Head.String()); err != nil {
		return []string{"Its commits are not in this clone: " + err.Error()}, ctx.Err()
	}
	batches := lists.Map(d.Commits, func(c proposal.Commit) object.Hash { return c.Batch })
	commits, err := r.CommitsOf(ctx, batches)
	if err != nil {
		return nil, err
	}
	for i, c := range d.Commits {
		lines = append(lines, fmt.Sprintf("  %s  %s: %s (%s)",
			commits[i].Short(), c.By(), cli.FirstLine(c.Message), cli.Transactions(c.Transactions)))
	}

	for _, s := range d.Statements {
		lines = append(lines, strings.Split("  recorded: "+s.String(), "\n")...)
	}

	counts, err := tables.CountChanges(ctx, r, d.Base.String(), d.Head.String(), "")
	for _, c := range counts {
		lines = append(lines, "  "+c.Table+": "+tables.RowsChanged(c))
		if columns := tables.ColumnsChanged(c); columns != "" {
			lines = append(lines, "    "+columns)
		}
	}
	return lines, err
}

// discardLines lists the commits of the target that the merge would discard, wholly or in part.
func discardLines(ctx context.Context, r repo.API, d *proposal.Details) ([]string, error) {
	if len(d.Discards) == 0 {
		return nil, nil
	}
	batches := lists.Map(d.Discards, func(x proposal.Discard) object.Hash { return x.Batch })
	commits, err := r.CommitsOf(ctx, batches)
	if err != nil {
		return nil, err
	}

	lines := []string{fmt.Sprintf("Merging would discard this work on %s, against which a conflict was resolved:", d.Into)}
	for i, x := range d.Discards {
		lines = append(lines, fmt.Sprintf("  %s  %s: %s (%s)", commits[i].Short(), x.By(), cli.FirstLine(x.Message), x.Size()))
	}
	return lines, nil
}

func conflictLines(d *proposal.Details) (lines []string) {
	if d.Conflicts == 0 {
		return nil
	}

	lines = append(lines, fmt.Sprintf("%s in conflict with %s:", cli.Count(d.Conflicts, "transaction is", "transactions are"), d.Into))
	for i := range d.Cells {
		c := &d.Cells[i]
		switch {
		case len(c.Key) > 0:
			lines = append(lines, "  "+choices.Title(c))
		case c.Summary != "":
			lines = append(lines, "  "+c.Table+": "+c.Summary)
		case c.Table != "":
			lines = append(lines, "  "+c.Table+" "+c.Field)
		}
	}
	return lines
}

func eventLines(d *proposal.Details) (lines []string) {
	for i := range d.Events {
		e := &d.Events[i]
		line := fmt.Sprintf("%s  %s %s", cli.FormatTime(e.Time), e.Name, e.Deed())
		if caveat := e.Caveat(); caveat != "" {
			line += " (" + caveat + ")"
		}

		lines = append(lines, line)
		for text := range strings.Lines(e.Text) {
			lines = append(lines, "    "+strings.TrimRight(text, "\r\n"))
		}
	}
	return lines
}
