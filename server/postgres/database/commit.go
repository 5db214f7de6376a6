package database

import (
	"context"
	"errors"
	"time"

	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/sql/pgschema"
	"aergo/sql/sqledit"
)

// CommitResult is the outcome of a commit.
type CommitResult struct {
	repo.PendingSummary
	Block object.Hash // the block with the changes; zero if they are pending
}

// CommitOptions say how a transaction is committed.
type CommitOptions struct {
	AsOne   bool   // write one aergo transaction, rather than one per row
	Message string // used if the Writer makes a block
	// Serializable requires everything that was read to be unchanged, not only the rows that are written.
	Serializable bool
	// ReadsCommitted says that the changes count even if the statements would now give other results.
	ReadsCommitted bool
	// Claims are logged with the keys of the written rows, for IsWrittenSince.
	Claims [][]byte
	// HoldsLocks is set if the client has asked for locks, and so relies on what it has read under them.
	HoldsLocks bool
	// Redo, if not nil, is called when a replay gives other answers. It runs the statements again, after the
	// transaction has restarted on a state that no other writer can change.
	Redo func() error
	// Queued, if not nil, is called once other writers can build on the changes, so that the locks of their
	// rows are no longer needed. That happens only in a network; see queue.go.
	Queued func()
}

// HasWork reports whether Commit has anything to write or to check.
func (t *Transaction) HasWork() bool {
	return t.HasChanges() || t.isInNetwork() && t.HasTriedToWrite()
}

// Commit writes the changes, if there are any.
func (t *Transaction) Commit(ctx context.Context, opts CommitOptions) (out CommitResult, err error) {
	if !t.HasWork() {
		return out, nil
	}
	if !t.HasChanges() {
		if err := t.confirmUnchanged(ctx, opts); err != nil {
			return out, err
		}
	}
	if !t.HasChanges() {
		return out, nil
	}
	if err := t.MayWrite(ctx); err != nil {
		return out, err
	}

	c := &commit{t: t, opts: opts, began: time.Now(), logged: t.db.Log.newCommit(t.Scope(), t.builtOn)}
	defer func() { t.db.Log.finish(c.logged, err == nil) }()
	c.opts.AsOne = opts.AsOne || !t.db.IsOwn
	c.opts.Serializable = opts.Serializable || t.Doubt() != ""
	change := Change{Branch: t.branch, Message: opts.Message, Write: func(s *edit.Script) error { return c.write(ctx, s) }, commit: c}
	if err := c.enqueue(ctx); err != nil {
		return out, err
	}

	for {
		out, err = t.db.Writer.Write(ctx, t.repo, change)
		if !errors.Is(err, errRejected) || judge(c.describe()) != verdictReplay {
			return out, err
		}
	}
}

// commit is a transaction while it is being written. The Writer may write it several times.
type commit struct {
	t      *Transaction
	opts   CommitOptions
	began  time.Time
	logged *loggedCommit

	isSmall         bool // see maxQueuedBytes
	isIndependent   bool // see Change.IsIndependent
	needsExactState bool // see Change.NeedsExactState
	attempts        int
}

// write implements Change.Write.
func (c *commit) write(ctx context.Context, s *edit.Script) error {
	t := c.t
	now, err := s.Base()
	if err != nil {
		return err
	}
	r, err := c.observe(ctx, now)
	if err != nil {
		return c.explain(ctx, now, err)
	}

	c.attempts++
	if v := judge(r); v == verdictFail {
		err = sqledit.ErrOvertaken
	} else if v == verdictReplay {
		err = t.runAgain(ctx, now, c.opts.Redo)
	}
	if err == nil {
		err = c.judgeLaterStates()
	}
	if err == nil {
		err = t.WriteTo(ctx, s, c.opts.AsOne)
	}
	if err != nil {
		return c.explain(ctx, now, err)
	}
	t.db.Log.add(c.logged, append(t.WrittenKeys(), c.opts.Claims...))
	return nil
}

// describe returns the part of the commit's race that is known without a look at the branch.
func (c *commit) describe() race {
	return race{
		readsCommitted: c.opts.ReadsCommitted, isSerializable: c.opts.Serializable, holdsLocks: c.opts.HoldsLocks,
		restsOnReads: c.t.RestsOnReads(), canRunAgain: c.opts.Redo != nil || c.t.CanReplay(),
		restsOnLost: c.t.db.Log.hasLost(c.logged), refusals: c.attempts, elapsed: time.Since(c.began),
	}
}

// observe returns the commit's race on the state now. It leaves out costly facts that cannot change the
// verdict.
func (c *commit) observe(ctx context.Context, now edit.Base) (r race, err error) {
	t := c.t
	r = c.describe()
	r.hasMoved = !t.IsOn(now)
	if r.hasMoved && !r.readsCommitted {
		r.hasSharedRows, _ = t.db.Log.findUnseen(t.seen, t.Scope(), t.WrittenKeys(), c.logged)
		r.hasSharedRows = r.hasSharedRows || t.HasSpilled() // its keys are not all known
	}
	if r.holdsLocks && t.isInNetwork() {
		if r.hasForeignWork, err = t.db.Log.findForeign(ctx, t.repo.Inside(), now, t.firstHeight); err != nil {
			return r, err
		}
	}
	if r.hasMoved && judge(r) == verdictWrite {
		r.hasChangedRows, err = t.CompareRows(now)
	}
	return r, err
}

// judgeLaterStates sets needsExactState. A delegate that applies the batch to a later state cannot replay it,
// and compares only the rows that it changes. So the judge is told the worst about all else.
func (c *commit) judgeLaterStates() error {
	if !c.t.isInNetwork() {
		return nil
	}
	keepsRow, err := c.t.KeepsWrittenRow()
	worst := race{
		isSerializable: c.opts.Serializable, holdsLocks: c.opts.HoldsLocks, hasMoved: true, hasForeignWork: true, hasChangedRows: keepsRow,
	}
	c.needsExactState = judge(worst) != verdictWrite
	return err
}

// explain returns the error that Postgres gives the loser of a race, if err comes from one. There the
// statement that breaks a constraint waits for the winner, and then fails with the constraint's name. Here
// the race shows only on the state now, as a rule's refusal or as an earlier query whose result has changed.
func (c *commit) explain(ctx context.Context, now edit.Base, err error) error {
	isRefused := errors.Is(err, edit.ErrBreaksRule) && !isViolation(err)
	if !isRefused && !(c.opts.ReadsCommitted && errors.Is(err, sqledit.ErrOvertaken)) {
		return err
	}
	if found := c.t.TryChanges(ctx, now); isViolation(found) {
		return found
	}
	return err
}

// isViolation reports whether err says, in Postgres' terms, which constraint a row breaks.
func isViolation(err error) bool {
	e, ok := errors.AsType[*pgschema.Error](err)
	return ok && e.Code[:2] == pgschema.CodeUnique[:2]
}

// runAgain replays the transaction on the state now. If an answer differs and redo is not nil, it restarts
// the transaction there, and calls redo.
func (t *Transaction) runAgain(ctx context.Context, now edit.Base, redo func() error) error {
	if err := t.Replay(ctx, now); redo == nil || !errors.Is(err, sqledit.ErrOvertaken) {
		return err
	}
	if err := t.Restart(now); err != nil {
		return err
	}
	return redo()
}
