package callform

import (
	"context"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// History is the part of the repository API that is needed to read events.
type History interface {
	Resolve(ctx context.Context, rev string) (branch.Block, error)
	Events(ctx context.Context, req repo.EventsRequest, fn func(repo.TracedEvent) error) error
}

// Position is the start of a page of events. Pages go from newer to older events, so the position is a block
// and the number of its events, counted from its first, that remain to be shown.
type Position struct {
	Block object.Hash
	Left  int // 0 means all events of the block
}

// Request asks for a page of a contract's events. Its cost depends on the field Blocks, and not on the length
// of the history.
type Request struct {
	Contract shape.Interface
	From     Position
	Events   int // maximum number of events in the page
	Blocks   int // maximum number of blocks to scan
}

// Page is one page of a contract's events, newest first.
type Page struct {
	Events  []Event
	Next    *Position // nil at the beginning of the history
	Lacking bool      // the earlier events are missing from this partial clone
}

// Event is an event with the names of its values.
type Event struct {
	repo.TracedEvent
	Names []string // one per value; empty if the contract's current source does not name it
}

// NewestEvents returns one page of a list of contract events. An empty page can still be followed by another
// page.
func NewestEvents(ctx context.Context, h History, req Request) (Page, error) {
	var page Page
	at := req.From
	for looked := 0; looked < req.Blocks && len(page.Events) < req.Events; looked++ {
		b, err := h.Resolve(ctx, at.Block.String())
		if err != nil || b.Parent.IsZero() {
			return page, err
		}

		events, before, err := lastEvents(ctx, h, b, req.Contract, at.Left, req.Events-len(page.Events))
		if plumbing.IsLacking(err) {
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

// lastEvents returns the last events of the contract in block b, at most limit of them and newest first, and
// the number of events that precede them. If prefixLen is not 0, it ignores all events after the first
// prefixLen.
func lastEvents(
	ctx context.Context, h History, b branch.Block, c shape.Interface, prefixLen, limit int,
) (events []Event, before int, err error) {
	err = h.Events(ctx, repo.EventsRequest{At: b.ID.String(), After: b.Parent.String(), Contract: c.Name}, func(e repo.TracedEvent) error {
		if prefixLen > 0 && before+len(events) == prefixLen {
			return nil
		}
		events = append(events, Event{e, valueNames(c, e)})
		if len(events) > limit {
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
