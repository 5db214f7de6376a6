package links

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"aergo/contract/link"
	"aergo/internal/backoff"
	"aergo/internal/wake"
)

// Task is work that is done for a link whenever its ledger may have changed.
type Task func(ctx context.Context, c *Client, l *link.Link) error

// Loop runs tasks for the links of one repository until it is stopped. Each task has a goroutine per link, so
// a slow task delays no other. Frozen links are skipped.
type Loop struct {
	// Client returns a new client that is not attached to the repository yet.
	Client func() *Client
	// Use attaches a client to the open repository for the duration of fn.
	Use    func(ctx context.Context, c *Client, fn func() error) error
	Chores []Task
	// Changed signals that the set of links may have changed. Without it the loop notices within seconds.
	Changed <-chan struct{}
	// OnResult is called when a link starts failing or its error changes, and with a nil error when it
	// recovers. The name is empty if the links cannot be read. It is called from several goroutines.
	OnResult func(name string, err error)
}

// The intervals at which a Loop polls and retries.
const (
	pollInterval  = 500 * time.Millisecond // for a ledger that cannot be watched, such as a folder
	retryInterval = 3 * time.Second
)

// roundsPerConnection is the number of iterations of a [Loop] after which the connection to a linked ledger
// is reopened, to release the data that the connection has cached.
const roundsPerConnection = 500

// Run runs the tasks for the named links, or for all links if none is named, until ctx is done.
func (p *Loop) Run(ctx context.Context, only ...string) {
	var all sync.WaitGroup
	defer all.Wait()

	running, lastError := map[string]context.CancelFunc{}, ""
	for c := p.Client(); ctx.Err() == nil; {
		names, err := p.activeLinks(ctx, c, only)
		lastError = p.report(ctx, "", lastError, err)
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

		if wake.Await(ctx, p.Changed, retryInterval) {
			_ = backoff.Sleep(ctx, pollInterval/5) // debounce, since a busy repository changes constantly
		}
	}
}

// activeLinks returns the names of the links that are not frozen and have a supported kind and an address. If
// only is not empty, other names are omitted.
func (p *Loop) activeLinks(ctx context.Context, c *Client, only []string) (names []string, err error) {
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

// report calls OnResult unless err has the same text as the previous error, and returns that text for the
// next call.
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
	defer func() { _ = c.Close() }() // the connections were only read from

	var changes uint64
	lastError := ""
	for round := 1; ctx.Err() == nil; round++ {
		var l *link.Link
		err := p.Use(ctx, c, func() (err error) {
			if l, err = c.Link(ctx, name); err != nil {
				return err
			}
			return task(ctx, c, l)
		})
		if err == nil {
			changes, err = c.awaitChange(ctx, l, changes) // changes predates the task, so no change is missed
		}

		lastError = p.report(ctx, name, lastError, err)
		if err != nil || round%roundsPerConnection == 0 {
			_ = c.Close()
		}
		if err != nil {
			_ = backoff.Sleep(ctx, retryInterval)
		}
	}
}

// watcher is a repo.Remote that can wait for its next change.
type watcher interface {
	Watch(ctx context.Context, known uint64) (uint64, error)
}

// awaitChange waits until the change counter of a link's ledger differs from known, and returns the counter.
// If the ledger cannot be watched, it sleeps for pollInterval and returns 0.
func (c *Client) awaitChange(ctx context.Context, l *link.Link, known uint64) (uint64, error) {
	if w, ok := c.node.(watcher); ok {
		return awaitNode(ctx, w, l, known)
	}
	if w, ok := c.remotes[c.Address(l)].(watcher); ok && l.DelayMillis+l.MaxAgeMillis == 0 { // time alone can create work
		if changes, err := w.Watch(ctx, known); !errors.Is(err, errors.ErrUnsupported) {
			return changes, err
		}
	}
	_ = backoff.Sleep(ctx, pollInterval)
	return 0, nil
}

// awaitNode is awaitChange for a nearby ledger. It also returns after a while, to look at the steps under way
// and at the time, and to notice that the node has stopped.
func awaitNode(ctx context.Context, node watcher, l *link.Link, known uint64) (uint64, error) {
	patience := retryInterval
	if l.DelayMillis+l.MaxAgeMillis > 0 {
		patience = pollInterval
	}
	brief, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	changes, err := node.Watch(brief, known)
	if brief.Err() != nil {
		return known, nil
	}
	return changes, err
}
