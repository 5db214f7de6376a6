package plumbing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"aergo/branch/wal"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/oplog"
	"aergo/repo/ref"
)

// This file has the one rule that protects the work of Postgres clients: no change takes an acknowledged
// transaction off the branches, unless that is its purpose.
//
// aergo sql --serve answers COMMIT once the transaction is in the pool, where it lies among people's drafts.
// The pool marks it (branch.PendingBatch.Acknowledged), so the rule outlasts the server. A change may commit
// such a transaction, or move it with its branch. To discard it, the change sets DiscardsAcknowledged, and
// the user is told. The operation log records which changes added or discarded any, for Undo.

// ErrAcknowledged means that a change would take away transactions that Postgres clients have committed.
var ErrAcknowledged = problem.New("repo.acknowledged", "changes that Postgres clients have committed would be lost")

// clientEffect is the effect of a pool edit on acknowledged transactions.
type clientEffect string

const (
	clientsAdded     clientEffect = "added"
	clientsDiscarded clientEffect = "discarded"
)

// loggedPool is the state of a pool after an operation, as the operation log has it. The log's own fields are
// fixed, but it does not interpret this value, and earlier releases read only the position.
type loggedPool struct {
	wal.Position
	Clients  clientEffect `json:"clients,omitempty"`
	OpensRun bool         `json:"run,omitempty"` // only in an intent; see resident.go
}

// Acknowledge declares that the last pool edit of c adds transactions that a client has committed.
func (c *Change) Acknowledge() { c.Pools[len(c.Pools)-1].clients = clientsAdded }

// Note tells the user something, once the change has been applied.
func (c *Change) Note(format string, args ...any) {
	c.notes = append(c.notes, fmt.Sprintf(format, args...))
}

// checkAcknowledged fails with ErrAcknowledged if the branches would have fewer acknowledged transactions
// after c, and c does not say that it discards them.
func (c *Change) checkAcknowledged(ctx context.Context, op string) error {
	if c.AppendsOnly {
		return nil
	}
	var losers []*PoolEdit
	var before, after uint64
	for i := range c.Pools {
		p := &c.Pools[i]
		had, has, err := c.countAcknowledged(ctx, p)
		if err != nil {
			return err
		}
		before, after = before+had, after+has
		if has < had {
			losers = append(losers, p)
		}
	}
	if after >= before { // a rename moves them from one pool to another
		return nil
	}

	p := losers[0]
	if !c.DiscardsAcknowledged {
		return fmt.Errorf("%s on %s: %w", op, p.Branch, ErrAcknowledged)
	}
	p.clients = clientsDiscarded
	c.Note("%s no longer has %s that Postgres clients had committed; aergo undo brings their work back until a client writes again",
		p.Branch, CountOfChanges(before-after))
	return nil
}

// countAcknowledged returns the numbers of acknowledged transactions before and after an edit. It leaves out
// those of a stash, and edits that replace the transactions by their commit or by a new form.
func (c *Change) countAcknowledged(ctx context.Context, p *PoolEdit) (had, has uint64, _ error) {
	if p.From.Sealed == nil || p.From.Sealed.Block.IsZero() { // MovePending marks the pool that it overwrites
		had = p.From.Pending.CountAcknowledged()
	}
	has = p.Pending.CountAcknowledged()
	if had+has == 0 || p.Sealed != nil || p.IsRewrite || p.IsSettled || p.position != nil {
		return 0, 0, nil
	}

	if i := slices.IndexFunc(c.Branches, func(e RefEdit[ref.Branch]) bool { return e.New.Name == p.Branch }); i >= 0 {
		if e := c.Branches[i]; e.Old.ID == e.New.ID && !c.Discards { // a rebase, or a commit of some tables
			return 0, 0, nil
		}
		return had, has, nil
	}
	_, err := c.Repo.Refs.Branch(ctx, p.Branch)
	if errors.Is(err, ref.ErrNotFound) {
		return 0, 0, nil
	}
	return had, has, err
}

// CountOfChanges returns a number of changes in words, such as "1 change".
func CountOfChanges(n uint64) string {
	if n == 1 {
		return "1 change"
	}
	return fmt.Sprintf("%d changes", n)
}

// effectOnClients returns the effect that a logged operation has had on acknowledged transactions, if any.
func effectOnClients(e oplog.Entry) clientEffect {
	for _, ch := range e.Pools {
		var after loggedPool
		if json.Unmarshal(ch.After, &after) == nil && after.Clients != "" {
			return after.Clients
		}
	}
	if e.Verb == "sql" && slices.Contains(e.Args, "--serve") { // releases up to 0.6 mark nothing
		return clientsAdded
	}
	return ""
}

// checkNoClient refuses to undo a client's transaction, or the undo that has brought one back.
func checkNoClient(entries []oplog.Entry) error {
	i := slices.IndexFunc(entries, func(e oplog.Entry) bool { return effectOnClients(e) == clientsAdded })
	if i < 0 {
		return nil
	}
	return hint.With(fmt.Errorf("operation %d %w: it has changes that a Postgres client has committed", entries[i].N, ErrCannotUndo),
		"nothing was undone; aergo revert COMMIT reverses a commit or a merge, and keeps the clients' work; aergo log lists the commits")
}

// CommitFirst calls commit to prepare a commit on which c builds, and stores its objects. The commit becomes
// part of c only if c moves a branch. So a dry run, a refusal and a merge that brings nothing leave the refs
// and pools alone, and one undo takes back both. It must be called before Begin.
func (c *Change) CommitFirst(ctx context.Context, commit func(first *Change) error) (err error) {
	first := &Change{Repo: c.Repo}
	defer func() { err = errors.Join(err, first.rollback()) }()
	if _, _, err := first.Begin(ctx); err != nil {
		return err
	}
	if err := commit(first); err != nil {
		return err
	}
	c.firsts = append(c.firsts, first)
	return first.Writer.Commit(ctx)
}

// CommitsFirst reports whether CommitFirst has prepared the commit of a branch's pool.
func (c *Change) CommitsFirst(name ref.Name) bool {
	return slices.ContainsFunc(c.firsts, func(first *Change) bool { return first.Pools[0].Branch == name })
}

// joinFirsts adds the commits of CommitFirst to c. A branch that c moves on gets one edit for both steps.
func (c *Change) joinFirsts() {
	if len(c.Branches) == 0 {
		return
	}
	for _, first := range c.firsts {
		move := first.Branches[0]
		if i := slices.IndexFunc(c.Branches, func(e RefEdit[ref.Branch]) bool { return e.Old == move.New }); i >= 0 {
			c.Branches[i].Old = move.Old
		} else {
			c.Branches = append(c.Branches, move)
		}
		c.Pools = append(c.Pools, first.Pools...)
		c.notes = append(c.notes, first.notes...)
	}
}
