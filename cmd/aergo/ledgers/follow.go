package ledgers

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"aergo/bridge/links"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/internal/lists"
)

func (a Commands) follow() *cobra.Command {
	return &cobra.Command{
		Use:   "follow [NAME...]",
		Short: "Advance links to the newest blocks of their ledgers",
		Long: `Advance the named links, or all links, to the newest block that each may follow.
If a ledger contradicts a block that was already followed, its link is frozen.
aergo daemon --links REPOSITORY follows links automatically.`,
		RunE: a.inClient(a.followAll),
	}
}

// followAll advances the named links to newer blocks of their ledgers. If names is empty, it advances all
// links for which that is possible. It continues after a failure, and returns the first error.
func (a Commands) followAll(ctx context.Context, c *links.Client, names []string) (first error) {
	if len(names) == 0 {
		all, err := c.Links(ctx)
		if err != nil {
			return err
		}
		for _, l := range all {
			if l.Address != "" && l.Kind != witness.DatabaseKind {
				names = append(names, l.Name)
			}
		}
	}

	for _, name := range names {
		err := a.followOne(ctx, c, name)
		if err != nil && first != nil {
			a.UI.Note("%s is stuck, too: %v", name, err)
		}
		first = cmp.Or(first, err)
	}
	return first
}

func (a Commands) followOne(ctx context.Context, c *links.Client, name string) error {
	was, err := c.Link(ctx, name)
	if err != nil {
		return err
	}
	l, err := c.Follow(ctx, was)
	if err != nil {
		return err
	}

	if outdated, err := c.CountOutdated(ctx, l); err != nil {
		a.UI.Note("the quotes from %s cannot be compared with their rows: %v", name, err)
	} else if outdated > 0 {
		a.UI.Note("%s has changed, deleted or erased %s; to update, run aergo quote %[1]s", name, cli.Count(outdated, "quoted row", ""))
	}
	if l.Block == was.Block {
		return a.printLink(ctx, c, l, "%s is up to date%s", name, formatPosition(l))
	}
	return a.printLink(ctx, c, l, "Followed %s from height %s, now%s", name, cli.Number(was.Height), formatPosition(l))
}

// ResumedJSON is a resumed link, with the messages that the other ledger has dropped.
type ResumedJSON struct {
	LinkJSON
	DroppedDeliveries []MessageJSON `json:"dropped_deliveries,omitempty"`
	DroppedAnswers    []MessageJSON `json:"dropped_answers,omitempty"`
}

func (a Commands) resume() *cobra.Command {
	var height uint64
	var flags trustFlags
	c := &cobra.Command{
		Use:   "resume NAME --height HEIGHT",
		Short: "Resume a frozen link, or accept a new owner",
		Long: `Resume a link from the last height at which the other ledger's history is
unchanged. Quotes from later blocks are marked as dropped, and calls refuse them
until they are renewed. You must be an administrator.

Messages that were delivered from dropped blocks are listed. If the other ledger
sends one of them again, relays do not deliver it.`,
		Example: "  aergo link resume acme --height 41",
		Args:    cli.ExpectArgs(1, 1),
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			wanted, err := flags.trust()
			if err != nil {
				return err
			}
			return a.withLink(ctx, args[0], func(client *links.Client, l *link.Link) error {
				if !c.Flags().Changed("height") {
					return missingHeightError(ctx, client, l)
				}
				return a.resumeLink(ctx, client, l, height, wanted)
			})
		},
	}
	c.Flags().Uint64Var(&height, "height", 0, "keep the quotes up to `HEIGHT`")
	flags.add(c)
	return c
}

// missingHeightError returns the usage error for aergo link resume without --height. Its hint suggests a
// height if a suitable height can be found.
func missingHeightError(ctx context.Context, c *links.Client, l *link.Link) error {
	hint := fmt.Sprintf("run aergo link resume %s --height HEIGHT, at most %d: the number of the other ledger's last unchanged commit",
		l.Name, l.Height)
	if links.HasHistory(l) {
		switch kept, err := c.IntactHeight(ctx, l); {
		case err == nil:
			hint = fmt.Sprintf("all quotes up to height %d are still valid; run aergo link resume %s --height %[1]d", kept, l.Name)
		case errors.Is(err, links.ErrDropped):
			hint = c.AdviseResume(ctx, l)
		}
	}
	return cli.Usagef(hint, "link %s needs --height to resume", l.Name)
}

func (a Commands) resumeLink(ctx context.Context, c *links.Client, l *link.Link, height uint64, wanted link.Trust) error {
	l, err := c.Resume(ctx, l, height, wanted)
	if err != nil {
		return err
	}
	shown, err := linkShape(ctx, c, l, links.Status{Condition: links.Unasked})
	if err != nil {
		return err
	}
	dropped, err := c.FindDropped(ctx, l)
	if err != nil {
		return err
	}
	out := ResumedJSON{LinkJSON: shown}
	out.DroppedDeliveries = lists.Map(dropped.Deliveries, func(row message.Row) MessageJSON { return messageShape(l.Name, row, true) })
	out.DroppedAnswers = lists.Map(dropped.Answers, func(row message.Row) MessageJSON { return messageShape(l.Name, row, false) })

	if shown.Dropped > 0 {
		a.UI.Note("%s marked as dropped; aergo quote %s fetches the current rows", cli.Count(shown.Dropped, "quote is", "quotes are"), l.Name)
	}
	if a.UI.JSON {
		return a.UI.PrintJSON(out)
	}
	a.UI.Printf("Resumed %s%s\n", l.Name, formatPosition(l))
	a.printDropped(out.DroppedDeliveries, "Delivered from blocks that %s has dropped, and never delivered again:\n", l.Name)
	a.printDropped(out.DroppedAnswers, "Answered in blocks that %s has dropped, so their effect there is lost:\n", l.Name)
	return nil
}

func (a Commands) printDropped(messages []MessageJSON, heading, name string) {
	if len(messages) > 0 {
		a.UI.Printf(heading, name)
	}
	for i := range messages {
		a.UI.Printf("  %s\n", ui.Clean(messages[i].title()))
	}
}

func (a Commands) set() *cobra.Command {
	var address string
	var policy policyFlags
	c := &cobra.Command{
		Use: "set NAME", Short: "Change a link's address or follow policy", Args: cli.ExpectArgs(1, 1),
		Example: "  aergo link set acme --address aergo://new.acme.example/orders --max-age 1h",
		RunE: func(c *cobra.Command, args []string) error {
			return a.withLink(c.Context(), args[0], func(client *links.Client, l *link.Link) (err error) {
				was := *l
				if address != "" {
					l.Address, err = a.resolveAddress(address)
				}
				if err := cmp.Or(err, policy.apply(c, &l.Policy)); err != nil {
					return err
				}

				if *l == was {
					return a.printLink(c.Context(), client, l, "Link %s is unchanged", l.Name)
				}
				if err := client.Change(c.Context(), l); err != nil {
					return err
				}
				return a.printLink(c.Context(), client, l, "Changed link %s", l.Name)
			})
		},
	}
	c.Flags().StringVar(&address, "address", "", "fetch its proofs at `ADDRESS`")
	policy.add(c)
	return c
}

func (a Commands) remove() *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME [TABLE...]", Short: "Remove a link and its quotes, or only some quoted tables",
		Args: cli.ExpectArgs(1, -1),
		RunE: func(c *cobra.Command, args []string) error {
			return a.withLink(c.Context(), args[0], func(client *links.Client, l *link.Link) error {
				if err := client.Forget(c.Context(), l.Name, args[1:]...); err != nil {
					return err
				}
				if len(args) > 1 {
					return a.printLink(c.Context(), client, l, "Removed %s of %s", cli.Count(len(args)-1, "quoted table", ""), l.Name)
				}
				return a.printLink(c.Context(), client, l, "Removed link %s", l.Name)
			})
		},
	}
}
