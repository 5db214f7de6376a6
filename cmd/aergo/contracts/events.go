package contracts

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/contract/languages"
	"aergo/repo"
	"aergo/repo/shape"
)

func (a Commands) Events() *cobra.Command {
	var req repo.EventsRequest
	follow := false
	c := &cobra.Command{
		Use:   "events [CONTRACT[.EVENT]]",
		Short: "Show the events that contracts have emitted",
		Long: `Show the events that contracts have emitted, the earliest first. With --json each event has a
place: --after PLACE resumes after it, so that a program which has stopped misses none and gets
none twice. PLACE may be the id of a block. A shallow clone begins at its boundary, and says so.`,
		Example: "  aergo events bank.transferred\n  aergo events --follow --json",
		Args:    cli.Wants(0, 1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 {
				req.Contract, req.Event, _ = languages.CutName(args[0])
			}
			return a.events(c.Context(), req, follow)
		},
	}
	c.Flags().StringVar(&req.At, "at", "", "up to `REV`")
	c.Flags().StringVar(&req.After, "after", "", "start after the event at `PLACE`")
	c.Flags().BoolVarP(&follow, "follow", "f", false, "keep running, and show new events as they come")
	_ = c.RegisterFlagCompletionFunc("at", a.Complete(cli.RevisionNames))
	return c
}

// followEvery is how often it is looked for new blocks.
const followEvery = 500 * time.Millisecond

func (a Commands) events(ctx context.Context, req repo.EventsRequest, follow bool) error {
	return a.WithRepository(ctx, func(r repo.Door) error {
		head := ""
		for {
			now, err := r.Resolve(ctx, cli.NonEmpty(req.At, "HEAD"))
			if err != nil {
				return err
			}
			if now.ID.String() != head {
				head = now.ID.String()
				if err := a.printEvents(ctx, r, &req); err != nil {
					return err
				}
			}
			if !follow {
				return nil
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(followEvery):
			}
		}
	})
}

// printEvents prints the events that are asked for, and moves the request behind them. Whoever has named a place counts on
// missing none behind it; all others get what a shallow clone knows.
func (a Commands) printEvents(ctx context.Context, r repo.Door, req *repo.EventsRequest) error {
	each := func(e repo.TracedEvent) error {
		req.After = e.Place
		return a.printEvent(e)
	}
	err := r.Events(ctx, *req, each)
	if req.After != "" || !errors.Is(err, repo.ErrBeyond) {
		return err
	}

	a.UI.Note("this shallow clone cannot tell the events before its boundary: aergo fetch --unshallow brings them")
	req.Partly = true
	return r.Events(ctx, *req, each)
}

func (a Commands) printEvent(e repo.TracedEvent) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(shape.OfTracedEvent(e))
	}
	return a.UI.Printf("%s  %s  %s\n", cli.When(e.Time), e.Transaction, cli.EventLine(e.Event))
}
