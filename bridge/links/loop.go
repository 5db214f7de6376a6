package links

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"aergo/contract/link"
	"aergo/internal/backoff"
)

// Task is work that is done for a link whenever its ledger may have changed.
type Task func(ctx context.Context, c *Client, l *link.Link) error

// Loop runs tasks for the links of one repository until it is stopped. Each task has a goroutine for each
// link, so a slow one holds up no other. Frozen links are skipped.
type Loop struct {
	// Client returns a new client that is not attached to the repository yet.
	Client func() *Client
	// Use attaches a client to the open repository for the duration of fn.
	Use    func(ctx context.Context, c *Client, fn func() error) error
	Chores []Task
	// Changed signals that the set of links may have changed. Without it the loop notices within seconds.
	Changed <-chan struct{}
	// OnResult is called when a link gets stuck or its error changes, and with nil when it recovers. The name
	// is empty if the links cannot be read. Several goroutines call it.
	OnResult func(name string, err error)
}

// How long a loop waits.
const (
	lookEvery  = 500 * time.Millisecond // for a ledger that cannot be watched, as a folder cannot
	retryEvery = 3 * time.Second
)

// roundsPerConnection bounds how long a connection keeps what has come over it.
const roundsPerConnection = 500

// Run works for the named links, or for all if none is named, until ctx ends.
func (p *Loop) Run(ctx context.Context, only ...string) {
	var all sync.WaitGroup
	defer all.Wait()

	running, trouble := map[string]context.CancelFunc{}, ""
	for c := p.Client(); ctx.Err() == nil; {
		names, err := p.names(ctx, c, only)
		trouble = p.report(ctx, "", trouble, err)
		for name, cancel := range running {
			if err == nil && !slices.Contains(names, name) {
				cancel()
				delete(running, name)
			}
		}
		for _, name := range names {
			if running[name] == nil {
				running[name] = p.start(ctx, &all, name)
			}
		}

		select {
		case <-p.Changed:
			_ = backoff.Sleep(ctx, lookEvery/5) // a busy repository changes all the time
		case <-time.After(retryEvery):
		case <-ctx.Done():
		}
	}
}

// names returns the links that there is work for.
func (p *Loop) names(ctx context.Context, c *Client, only []string) (names []string, err error) {
	err = p.Use(ctx, c, func() error {
		all, err := c.Links(ctx)
		for _, l := range all {
			if l.Frozen == "" && c.Kinds[l.Kind] != nil && c.Address(l) != "" && (len(only) == 0 || slices.Contains(only, l.Name)) {
				names = append(names, l.Name)
			}
		}
		return err
	})
	return names, err
}

func (p *Loop) start(ctx context.Context, all *sync.WaitGroup, name string) context.CancelFunc {
	ctx, cancel := context.WithCancel(ctx)
	for _, task := range p.Chores {
		all.Go(func() { p.repeat(ctx, name, task) })
	}
	return cancel
}

// report reports an error unless it equals the previous one, and returns its text for the next call.
func (p *Loop) report(ctx context.Context, name, before string, err error) (now string) {
	if err != nil {
		now = err.Error()
	}
	if now != before && (ctx.Err() == nil || errors.Is(err, ErrFrozen)) {
		p.OnResult(name, err)
	}
	return now
}

// repeat runs a task whenever the ledger of a link changes.
func (p *Loop) repeat(ctx context.Context, name string, task Task) {
	c := p.Client()
	defer func() { _ = c.Close() }() // nothing was written over its connections

	var changes uint64
	trouble := ""
	for round := 1; ctx.Err() == nil; round++ {
		var l *link.Link
		err := p.Use(ctx, c, func() (err error) {
			if l, err = c.Link(ctx, name); err != nil {
				return err
			}
			return task(ctx, c, l)
		})
		if err == nil {
			changes, err = c.await(ctx, l, changes) // the count is from before the task, so no change is missed
		}

		if trouble = p.report(ctx, name, trouble, err); err != nil || round%roundsPerConnection == 0 {
			_ = c.Close()
		}
		if err != nil {
			_ = backoff.Sleep(ctx, retryEvery)
		}
	}
}

// watcher is a repo.Remote that can say when it changes.
type watcher interface {
	Watch(ctx context.Context, known uint64) (uint64, error)
}

// await waits until the count of changes of a link's ledger is not the known one, or for a while, and returns
// it.
func (c *Client) await(ctx context.Context, l *link.Link, known uint64) (uint64, error) {
	if w, ok := c.remotes[c.Address(l)].(watcher); ok && l.DelayMillis+l.MaxAgeMillis == 0 { // blocks and quotes get old without any change
		if changes, err := w.Watch(ctx, known); !errors.Is(err, errors.ErrUnsupported) {
			return changes, err
		}
	}
	_ = backoff.Sleep(ctx, lookEvery)
	return 0, nil
}
