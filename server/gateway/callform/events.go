package callform

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// History is as much of a repository as events are read from.
type History interface {
	Resolve(ctx context.Context, rev string) (branch.Block, error)
	Events(ctx context.Context, req repo.EventsRequest, fn func(repo.TracedEvent) error) error
}

// Position is where a page of events begins: in a block, of whose events the first ones are still to be
// shown.
type Position struct {
	Block object.Hash
	Left  int // 0 for all
}

// Request asks for a page of a contract's events. Its cost follows Blocks, and not the length of the history.
type Request struct {
	Contract shape.Interface
	From     Position
	Events   int // at most
	Blocks   int // that are looked at, at most
}

// Page is some events, the newest first.
type Page struct {
	Events  []Event
	Next    *Position // nil at the beginning of the history
	Lacking bool      // a partial clone does not have what comes before
}

// Event is an event with the names of its values.
type Event struct {
	repo.TracedEvent
	Names []string // one for each value; empty where the present source gives none
}

// NewestEvents returns a page of events. A page can be empty and still have a next one.
func NewestEvents(ctx context.Context, h History, req Request) (Page, error) {
	var page Page
	at := req.From
	for looked := 0; looked < req.Blocks && len(page.Events) < req.Events; looked++ {
		b, err := h.Resolve(ctx, at.Block.String())
		if err != nil || b.Parent.IsZero() {
			return page, err
		}

		events, before, err := lastEvents(ctx, h, b, req.Contract, at.Left, req.Events-len(page.Events))
		if errors.Is(err, repo.ErrBeyond) || errors.Is(err, repo.ErrLeftOut) || errors.Is(err, repo.ErrOtherTable) {
			page.Lacking = true
			return page, nil
		}
		if err != nil {
			return page, err
		}

		page.Events, at = append(page.Events, events...), Position{b.ID, before}
		if before == 0 {
			at.Block = b.Parent
		}
	}
	page.Next = &at
	return page, nil
}

// lastEvents returns the last ones among a block's first events, the newest first, and how many stand before
// them.
func lastEvents(
	ctx context.Context, h History, b branch.Block, c shape.Interface, first, most int,
) (events []Event, before int, err error) {
	err = h.Events(ctx, repo.EventsRequest{At: b.ID.String(), After: b.Parent.String(), Contract: c.Name}, func(e repo.TracedEvent) error {
		if first > 0 && before+len(events) == first {
			return nil
		}
		if events = append(events, Event{e, valueNames(c, e)}); len(events) > most {
			events, before = events[1:], before+1
		}
		return nil
	})
	slices.Reverse(events)
	return events, before, err
}

func valueNames(c shape.Interface, e repo.TracedEvent) []string {
	for _, declared := range c.Events {
		if declared.Event == e.Name && len(declared.Values) == len(e.Values) {
			return declared.Values
		}
	}
	return make([]string, len(e.Values))
}
