package relay

import (
	"context"
	"fmt"
	"sync"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
)

// Task returns the task that relays for a link in a links.Loop. emit is called, never concurrently, for each
// message that is carried and each report that is new.
func Task(emit func(Report)) links.Task {
	var mu sync.Mutex
	before := map[string]map[string]bool{} // fingerprints of the previous round's reports, by link

	return func(ctx context.Context, c *links.Client, l *link.Link) error {
		if err := c.Fetch(ctx); err != nil {
			return err
		}
		reports, err := (&Relay{Link: l.Name}).runRound(ctx, c)

		mu.Lock()
		defer mu.Unlock()
		now := map[string]bool{}
		for _, r := range reports {
			if r.Message == nil {
				return r.Trouble
			}
			said := fmt.Sprint(r.Message.Text("id"), r.IsCarried, r.Waits, r.Repeats, r.Trouble)
			now[said] = true
			if !before[l.Name][said] {
				emit(r)
			}
		}
		before[l.Name] = now
		return err
	}
}

// IfAlways wraps a task so that it runs only for links that are marked for relaying by daemons; see
// SetAlways.
func IfAlways(task links.Task) links.Task {
	return func(ctx context.Context, c *links.Client, l *link.Link) error {
		channel, err := c.Record(ctx, message.Channels, lang.OfText(l.Name))
		if err != nil || !channel["relayed"].IsTrue() {
			return err
		}
		return task(ctx, c, l)
	}
}

// AtOrigin wraps a task so that, if the repository is a clone, the task works on the remote repository from
// which it was cloned.
func AtOrigin(task links.Task) links.Task {
	return func(ctx context.Context, c *links.Client, l *link.Link) (err error) {
		if c.Remote, err = c.FindOrigin(ctx); err != nil {
			return err
		}
		return task(ctx, c, l)
	}
}

// SetAlways sets whether daemons carry the messages of the named link automatically.
func SetAlways(ctx context.Context, c *links.Client, name string, always bool) error {
	return c.Submit(ctx, "Say who relays for "+name, links.RelayCall(name, always))
}
