package contracts

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/contract/languages"
	"aergo/internal/backoff"
	"aergo/repo"
	"aergo/repo/shape"
)

// Events returns the command aergo events.
func (a Commands) Events() *cobra.Command {
	var req repo.EventsRequest
	follow := false
	c := &cobra.Command{
		Use:   "events [CONTRACT[.EVENT]]",
		Short: "Show the events that contracts have emitted",
		Long: `Show the events that contracts have emitted, oldest first. With --json, each
event has a place. --after PLACE resumes after it, so that a restarted program
gets every event exactly once. PLACE can also be a commit's hash. A shallow
clone starts at its oldest complete commit, and says so.`,
		Example: "  aergo events bank.transferred\n  aergo events --follow --json",
		Args:    cli.ExpectArgs(0, 1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			if len(args) > 0 {
				req.Contract, req.Event, _ = languages.CutName(args[0])
			}
			return a.events(ctx, r, req, follow)
		}),
	}
	a.RevisionFlag(c, &req.At, "show the events up to `REV`")
	c.Flags().StringVar(&req.After, "after", "", "start after the event at `PLACE`")
	c.Flags().BoolVarP(&follow, "follow", "f", false, "keep running, and show new events as they come")
	return c
}

// followEvery is how often --follow checks for new blocks.
const followEvery = 500 * time.Millisecond

func (a Commands) events(ctx context.Context, r repo.API, req repo.EventsRequest, follow bool) error {
	head := ""
	for {
		now, err := r.Resolve(ctx, cmp.Or(req.At, "HEAD"))
		if err != nil {
			return err
		}
		if now.ID.String() != head {
			head = now.ID.String()
			if err := a.printEvents(ctx, r, &req); err != nil {
				return err
			}
		}
		if err := a.UI.Flush(); err != nil || !follow { // deliver the events before waiting for more
			return err
		}
		if err := backoff.Sleep(ctx, followEvery); err != nil {
			return err
		}
	}
}

// printEvents prints the requested events, and advances req.After past them. If req.After is set, events that
// a shallow clone lacks are an error. Otherwise the clone prints the events that it has, with a note.
func (a Commands) printEvents(ctx context.Context, r repo.API, req *repo.EventsRequest) error {
	each := func(e repo.TracedEvent) error {
		req.After = e.Place
		return a.UI.Result(shape.OfTracedEvent(e), "%s  %s  %s\n", cli.FormatTime(e.Time), e.Transaction, cli.EventLine(e.Event))
	}
	err := r.Events(ctx, *req, each)
	if req.After != "" || !errors.Is(err, repo.ErrBeyond) {
		return err
	}

	a.UI.Note("this shallow clone lacks the older events; aergo fetch --unshallow fetches them")
	req.Partly = true
	return r.Events(ctx, *req, each)
}
