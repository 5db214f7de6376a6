package daemon

import (
	"cmp"
	"context"
	"errors"
	"time"

	"aergo/net/replica"
	"aergo/ops/mempool"
)

// AwaitCurrent implements database.Node.
func (g *pgClient) AwaitCurrent(ctx context.Context) error {
	return g.awaitNode(ctx, (*replica.Node).AwaitCurrent)
}

// AwaitSettled implements database.Node.
func (g *pgClient) AwaitSettled(ctx context.Context) error {
	return g.awaitNode(ctx, (*replica.Node).AwaitSettled)
}

// awaitNode calls await, and fails if that takes longer than a healthy network would.
func (g *pgClient) awaitNode(ctx context.Context, await func(*replica.Node, context.Context) error) error {
	m := g.d.networks.await(ctx, g.repository)
	if m == nil {
		return explainNodeError(replica.ErrStopped)
	}
	errLate := errors.New("the other delegates have not answered")
	ctx, cancel := context.WithTimeoutCause(ctx, max(healthWait, 2*offerRounds*m.node.RoundDuration()), errLate)
	defer cancel()

	err := await(m.node, ctx)
	if err != nil && errors.Is(context.Cause(ctx), errLate) {
		return &mempool.BusyError{Reason: cmp.Or(g.Doubt(), "this node may be behind: "+errLate.Error()), RetryAfter: time.Second}
	}
	return explainNodeError(err)
}

// Doubt implements database.Node.
func (g *pgClient) Doubt() string { return g.d.networks.findDoubt(g.repository) }

// findDoubt returns why a repository may lack final commits of its network, or "" if no reason is known.
func (n *networkSet) findDoubt(name string) string {
	watcher := n.monitorOf(name)
	if watcher == nil {
		return ""
	}
	if why := watcher.WhyBehind(); why != "" {
		return why
	}
	m := n.lookup(name)
	if m != nil {
		if err := m.node.CheckVersions(); err != nil {
			return "this node may be behind: " + err.Error()
		}
	}
	if m == nil || !m.node.IsConfirmed() {
		return "this node may be behind: it has not caught up with the delegates since it started"
	}
	if watcher.IsCutOff() {
		return "this node may be behind: it reaches too few delegates"
	}
	return ""
}

// firstAnswerWait is how long a command waits for a node that has just started to hear from the delegates.
const firstAnswerWait = 3 * time.Second

// awaitFirstAnswer lets a node catch up that has just started and reaches the delegates. It reports whether
// it has waited.
func (n *networkSet) awaitFirstAnswer(ctx context.Context, name string) bool {
	m, watcher := n.lookup(name), n.monitorOf(name)
	if m == nil || m.node.IsConfirmed() || watcher == nil || watcher.IsCutOff() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, firstAnswerWait)
	defer cancel()
	_ = m.node.AwaitCurrent(ctx) // the caller reports that the node is behind
	return true
}

// warnIfBehind tells the user of a command if the node may lack final commits.
func (d *delegatedRepo) warnIfBehind(ctx context.Context) {
	d.daemon.networks.awaitFirstAnswer(ctx, d.name)
	if why, note := d.daemon.networks.findDoubt(d.name), d.Inside().Opts.Note; why != "" && note != nil {
		note(why)
	}
}
