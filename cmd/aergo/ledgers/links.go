// Package ledgers implements the commands that connect a repository to other ledgers: link, quote, messages,
// relay and split.
//
// Package bridge/links fetches and checks the proofs.
package ledgers

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/bridge/fetchers"
	"aergo/bridge/links"
	"aergo/bridge/relay"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/link"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// Commands are the commands of this package, for one process.
type Commands struct{ *cli.App }

// New returns the commands of this package for an app.
func New(a *cli.App) Commands { return Commands{a} }

// Link returns aergo link.
func (a Commands) Link() *cobra.Command {
	var offline bool
	c := &cobra.Command{
		Use:   "link",
		Short: "List and manage links to other ledgers",
		Long: `List the links to other ledgers: how far each is followed, since when, and why
any is stuck, with the command that fixes it. Each ledger is asked for its
newest block and its messages, and nothing is changed.

A link records whom to trust for another ledger. aergo quote then copies rows
from that ledger, with proofs that every clone checks. The subcommands commit at
once.`,
		Example: "  aergo link add acme aergo://acme.example/orders\n  aergo quote acme orders 4711\n  aergo link",
		Args:    cli.ExpectSubcommand,
		RunE:    a.inClient(func(ctx context.Context, c *links.Client, _ []string) error { return a.list(ctx, c, offline) }),
	}
	c.Flags().BoolVar(&offline, "offline", false, "do not contact the other ledgers")
	c.AddCommand(
		a.add(),
		a.check(),
		a.ticket(),
		a.set(),
		a.follow(),
		a.resume(),
		a.remove(),
		a.witness(),
	)
	return c
}

// WithClient runs fn with a client for the links of the current repository.
func (a Commands) WithClient(ctx context.Context, fn func(*links.Client) error) error {
	return a.WithRepository(ctx, func(r repo.API) error { return a.withClientOf(r, fn) })
}

// inClient returns a RunE that calls fn with such a client.
func (a Commands) inClient(fn func(ctx context.Context, c *links.Client, args []string) error) func(*cobra.Command, []string) error {
	return a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
		return a.withClientOf(r, func(c *links.Client) error { return fn(ctx, c, args) })
	})
}

func (a Commands) withClientOf(r repo.API, fn func(*links.Client) error) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	opts, done, err := a.Options(path)
	if err != nil {
		return err
	}
	defer done()

	c := fetchers.Client(r, opts)
	c.Getenv = a.Env.Getenv
	return errors.Join(fn(c), c.Close())
}

// withLink runs fn with a client and the named link.
func (a Commands) withLink(ctx context.Context, name string, fn func(*links.Client, *link.Link) error) error {
	return a.WithClient(ctx, func(c *links.Client) error {
		l, err := c.Link(ctx, name)
		if err != nil {
			return err
		}
		return fn(c, l)
	})
}

// LinkJSON describes a link and its status.
type LinkJSON struct {
	Name     string       `json:"name"`
	Kind     string       `json:"kind"`
	Address  string       `json:"address,omitempty"`
	Lineage  *object.Hash `json:"lineage,omitempty"`
	Branch   string       `json:"branch,omitempty"`
	Trust    string       `json:"trust"`
	Depth    uint64       `json:"depth,omitempty"`
	Delay    string       `json:"delay,omitempty"`
	MaxAge   string       `json:"max_age,omitempty"`
	Height   uint64       `json:"height"`
	Block    *object.Hash `json:"block,omitempty"`
	Time     time.Time    `json:"time,omitzero"`
	Followed time.Time    `json:"followed,omitzero"`
	Standing string       `json:"standing"`
	There    uint64       `json:"there,omitempty"`
	Why      string       `json:"why,omitempty"`
	Fix      string       `json:"fix,omitempty"`
	Quotes   uint64       `json:"quotes"`
	Dropped  uint64       `json:"dropped,omitempty"`
}

// linkShape returns the JSON form of a link with the status s.
func linkShape(ctx context.Context, c *links.Client, l *link.Link, s links.Status) (LinkJSON, error) {
	out := LinkJSON{
		Name: l.Name, Kind: l.Kind, Address: l.Address, Lineage: shape.Optional(l.Lineage), Branch: l.Branch, Trust: l.Trust,
		Depth: l.Depth, Delay: formatDuration(l.DelayMillis), MaxAge: formatDuration(l.MaxAgeMillis),
		Height: l.Height, Block: shape.Optional(l.ID), Time: timeFromMillis(l.TimeMillis), Followed: timeFromMillis(l.FollowedMillis),
		Standing: string(s.Condition), There: s.Height, Why: s.Why, Fix: s.Fix,
	}
	quotes, err := c.Quotes(ctx, l.Name)
	for _, q := range quotes {
		out.Quotes++
		if q.Dropped {
			out.Dropped++
		}
	}
	return out, err
}

func timeFromMillis(millis uint64) time.Time {
	if millis == 0 {
		return time.Time{}
	}
	return time.UnixMilli(int64(millis)).UTC()
}

// formatDuration formats a duration in the syntax of options, such as 1h or 10m. It returns "" for 0.
func formatDuration(millis uint64) string {
	if millis == 0 {
		return ""
	}
	text := (time.Duration(millis) * time.Millisecond).String()
	return strings.TrimSuffix(strings.NewReplacer("h0m0s$", "h", "m0s$", "m").Replace(text+"$"), "$")
}

func (a Commands) list(ctx context.Context, c *links.Client, offline bool) error {
	shown, err := describeLinks(ctx, c, offline)
	if err != nil {
		return err
	}
	if len(shown) == 0 {
		a.UI.Note("there are no links; add one with aergo link add NAME ADDRESS")
	}
	a.printList(shown)
	return nil
}

// CheckLinks returns the links of the command's repository, as aergo link lists them.
func (a Commands) CheckLinks(ctx context.Context) (all []LinkJSON, err error) {
	err = a.WithClient(ctx, func(c *links.Client) error {
		all, err = describeLinks(ctx, c, false)
		return err
	})
	return all, err
}

func describeLinks(ctx context.Context, c *links.Client, offline bool) (shown []LinkJSON, err error) {
	all, err := c.Links(ctx)
	if err != nil {
		return nil, err
	}
	for _, l := range all {
		status := links.Status{Condition: links.Unasked}
		switch {
		case !offline:
			status = relay.Diagnose(ctx, c, l)
		case l.Frozen != "":
			status = links.Status{Condition: links.Frozen, Why: l.Frozen, Fix: "an administrator can run aergo link resume " + l.Name}
		}
		one, err := linkShape(ctx, c, l, status)
		if err != nil {
			return nil, err
		}
		shown = append(shown, one)
	}
	return shown, nil
}

// printList prints a line for each link, and below them why some are stuck.
func (a Commands) printList(all []LinkJSON) {
	t := a.UI.Table(
		ui.Column{Title: "link"}, ui.Column{Title: "height", Right: true}, ui.Column{Title: "since"}, ui.Column{Title: "follows"},
		ui.Column{Title: "quotes", Right: true}, ui.Column{Title: "standing"},
	)
	var below strings.Builder
	for _, l := range all {
		since, status := "", l.Standing
		if !l.Followed.IsZero() {
			since = cli.FormatTime(l.Followed)
		}
		if l.Standing == string(links.Behind) {
			status = cli.Count(l.There-l.Height, "block", "") + " behind"
		}
		t.Item(l, l.Name, cli.Number(l.Height), since, formatPolicy(l), cli.Number(l.Quotes), status)

		if l.Why != "" {
			fmt.Fprintf(&below, "%s is stuck: %s\n  %s\n", l.Name, ui.Clean(l.Why), ui.Clean(l.Fix))
		}
		if l.Dropped > 0 {
			fmt.Fprintf(&below, "%s has %s from dropped blocks; to update, run aergo quote %[1]s\n", l.Name, cli.Count(l.Dropped, "quote", ""))
		}
	}
	t.Close()
	if !a.UI.JSON {
		a.UI.Printf("%s", below.String())
	}
}

func formatPolicy(l LinkJSON) string {
	var waits []string
	if l.Depth > 0 {
		waits = append(waits, cli.Count(l.Depth, "block", ""))
	}
	if l.Delay != "" {
		waits = append(waits, l.Delay)
	}
	if len(waits) == 0 {
		return "at once"
	}
	return "after " + strings.Join(waits, " and ")
}

// printLink prints the result of a command that changed a link: the link with --json, and otherwise the
// formatted message.
func (a Commands) printLink(ctx context.Context, c *links.Client, l *link.Link, format string, args ...any) error {
	if !a.UI.JSON {
		a.UI.Printf(format+"\n", args...)
		return nil
	}
	shown, err := linkShape(ctx, c, l, links.Status{Condition: links.Unasked})
	if err != nil {
		return err
	}
	return a.UI.PrintJSON(shown)
}
