package hostcmd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/server/audit"
	"aergo/server/people"
)

func (a *commands) audit() *cobra.Command {
	var f audit.Filter
	var since, until string
	var csv bool
	c := &cobra.Command{
		Use:   "audit",
		Short: "Show the audit log of all repositories",
		Long: `Show a host's audit log, newest first: changes to people, teams, keys and grants
(access), pushes and commits (data), and actions on proposals (review).

--csv writes CSV that is safe to open in a spreadsheet, and --json writes one
line per event. If a repository cannot be read, an event says so and the exit
code is 1.`,
		Example: "  aergo daemon audit --who ben --since '2 weeks ago'\n  aergo daemon audit --kind access --csv >access.csv",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if csv && a.UI.JSON || f.Limit < 0 {
				return cli.Usagef("for example: aergo daemon audit --limit 100 --csv",
					"audit: --csv cannot be combined with --json, and --limit must not be negative")
			}
			if f.Since, err = a.ParseTime(since); err != nil {
				return err
			}
			if f.Until, err = a.ParseTime(until); err != nil {
				return err
			}
			return a.printTrail(c.Context(), f, csv)
		},
	}

	flags := c.Flags()
	flags.StringVar(&f.Who, "who", "", "list only events by or about `NAME`, or about @TEAM")
	flags.StringVar(&f.Repository, "repository", "", "list only repositories that match `PATTERN`, such as finance/*")
	flags.StringVar((*string)(&f.Kind), "kind", "", "list only events of `KIND`: access, data or review")
	flags.StringVar(&f.Verb, "verb", "", "list only events with `VERB`, such as grant, push or approve")
	flags.StringVar(&since, "since", "", "list only events since `TIME`: 2027-01-31, 12h, 2 weeks ago")
	flags.StringVar(&until, "until", "", "list only events before `TIME`")
	flags.IntVar(&f.Limit, "limit", 0, "list only the newest `N` events (default: all)")
	flags.BoolVar(&csv, "csv", false, "write CSV")
	return c
}

func (a *commands) printTrail(ctx context.Context, f audit.Filter, csv bool) error {
	h, err := a.open()
	if err != nil {
		return err
	}
	trail, err := audit.Read(ctx, people.Open(h.Root, people.Options{}), h, f)
	if err != nil {
		return err
	}

	switch {
	case csv:
		err = audit.WriteCSV(a.UI.Out, trail.Events)
	case a.UI.JSON:
		err = audit.WriteLines(a.UI.Out, trail.Events)
	default:
		out := a.UI.Table(ui.Column{Title: "WHEN"}, ui.Column{Title: "WHO"},
			ui.Column{Title: "REPOSITORY"}, ui.Column{Title: "VERB"}, ui.Column{Title: "WHAT"})
		for _, e := range trail.Events {
			out.Row(e.Time.Local().Format(time.DateTime), e.Who, e.Repository, cmp.Or(e.Verb, string(e.Kind)), e.What)
		}
		out.Close()
	}

	if err == nil && slices.ContainsFunc(trail.Events, func(e audit.Event) bool { return e.Kind == audit.Unreadable }) {
		a.UI.Note("some repositories cannot be read; run aergo fsck in their folders")
		return cli.ErrNo
	}
	return err
}
