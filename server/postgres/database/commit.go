package database

import (
	"context"
	"errors"

	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/sql/sqledit"
)

// CommitResult is the outcome of a commit.
type CommitResult struct {
	repo.PendingSummary
	Block object.Hash // the block with the changes; zero if they are pending
	Split bool        // the changes were split into several ledger transactions
}

// CommitOptions say how a transaction is committed.
type CommitOptions struct {
	sqledit.WriteOptions
	Message string // used if the Writer makes a block
	// Claims are logged with the keys of the written rows, for IsWrittenSince.
	Claims [][]byte
	// HoldsLocks is set if the client has asked for locks, and so relies on what it has read under them.
	HoldsLocks bool
	// Redo, if not nil, is called when the transaction conflicts with a concurrent commit. It runs the
	// statements again, after the transaction has restarted on a state that no other writer can change.
	Redo func() error
}

// Commit writes the changes, if there are any.
func (t *Transaction) Commit(ctx context.Context, opts CommitOptions) (out CommitResult, err error) {
	if !t.HasChanges() {
		return out, nil
	}
	if err := t.MayWrite(ctx); err != nil {
		return out, err
	}

	writeOpts := opts.WriteOptions
	writeOpts.AsOne = writeOpts.AsOne || !t.db.IsOwn
	writeOpts.Guarded = !t.db.IsOwn && t.repo.IsDelegated() // a delegate may apply it to a later state

	log, commit, split := t.db.Log, new(loggedCommit), false
	defer log.finish(commit)
	attempts, checksLocks := 0, opts.HoldsLocks && writeOpts.Guarded
	write := func(s *edit.Script) (err error) {
		attempts++
		runsAgain := attempts > 1
		if checksLocks && !runsAgain {
			if runsAgain, err = t.hasOtherNodeWritten(ctx, s); err != nil {
				return err
			}
		}
		if !runsAgain {
			writeOpts.Serializable = writeOpts.Serializable || !opts.ReadsCommitted && t.IsWrittenSince(t.WrittenKeys())
			split, err = t.WriteTo(ctx, s, writeOpts)
		}
		if runsAgain || errors.Is(err, sqledit.ErrOvertaken) && opts.Redo != nil {
			split, err = t.redo(ctx, s, writeOpts, opts.Redo)
		}
		if err != nil {
			return err
		}
		log.add(commit, t.Scope(), append(t.WrittenKeys(), opts.Claims...))
		return nil
	}
	change := Change{Branch: t.branch, Message: opts.Message, Write: write, IsSerializable: opts.Serializable || checksLocks}
	for {
		out, err = t.db.Writer.Write(ctx, t.repo, change)
		if !errors.Is(err, errRejected) || attempts >= maxAttempts {
			out.Split = split
			return out, err
		}
	}
}

// hasOtherNodeWritten reports whether the state of s has a block that another node of the network has made
// since the transaction began, or a batch that it has passed on to this one. The clients of that node have
// not seen this one's locks.
func (t *Transaction) hasOtherNodeWritten(ctx context.Context, s *edit.Script) (bool, error) {
	now, err := s.Base()
	if err != nil {
		return false, err
	}
	in := t.repo.Inside()
	own, err := in.Signer(ctx, in.Config().Owner)
	if errors.Is(err, key.ErrNoKey) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	for b := now.Head; b.Height > t.firstHeight; {
		if b.Producer.Key != own.Identity.Key {
			return true, nil
		}
		body, err := now.Ledger.Body(ctx, b)
		if err != nil {
			return false, err
		}
		if t.db.Log.hasForeign(body.Entries) {
			return true, nil
		}
		if b, err = now.Ledger.Block(ctx, b.Parent); err != nil {
			return false, err
		}
	}
	return false, nil
}

// maxAttempts limits how often a transaction is submitted when concurrent submissions keep conflicting with
// it.
const maxAttempts = 16

// redo restarts the transaction on the state on which the script s is based, calls run to repeat the
// transaction's statements, and writes the resulting changes to s. Without run, the statements are replayed,
// and must give the results that the client has seen.
func (t *Transaction) redo(ctx context.Context, s *edit.Script, writeOpts sqledit.WriteOptions, run func() error) (split bool, err error) {
	now, err := s.Base()
	if err != nil {
		return false, err
	}
	if run == nil {
		if err := t.Rebase(now, t.Position()); err != nil {
			return false, err
		}
		return t.WriteTo(ctx, s, writeOpts)
	}
	if err := t.Rebase(now, sqledit.Savepoint{}); err != nil {
		return false, err
	}
	if err := run(); err != nil || !t.HasChanges() {
		return false, err
	}
	return t.WriteTo(ctx, s, writeOpts)
}
