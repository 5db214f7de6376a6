// Package renumber finds transactions that would reach another row than their author meant, because a
// contract call that runs again gives its new row another key:
//
//	ours:   t1: call bill(Ash)       creates invoices/1
//	theirs: t2: call bill(Birch)     creates invoices/1, and invoices/2 when it runs again
//	        t3: call settle(1, 900)  would book Birch's payment on Ash's invoice
//
// A row is identified by the call that created it. So the check follows each row that t3 used back to its
// creator t2, which an earlier merge may have brought, and compares both runs of both transactions.
//
// If the creator's run on either side is missing from the history, or has been erased, the row is identified
// by the fields that t3 leaves alone: here the customer.
//
// It decides only whether a command makes a block. Validation never runs it.
package renumber

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/keytext"
	"aergo/table/migration"
)

// ErrOtherRow is wrapped by every [Error].
var ErrOtherRow = problem.New("renumber.other-row", "a change would reach another row than its author meant")

// Error describes the first transaction that would reach another row.
type Error struct {
	Tx     branch.TxID
	Before object.Hash // the source's last block without Tx
	Later  []*Error    // the other such transactions

	commit    object.Hash // the block with Tx if that has nothing else, and otherwise zero
	was, now  string      // the row's state keys; now is empty if its call has not created it here
	isUnknown bool        // the history that would tell is missing
}

func (e *Error) Error() string {
	return fmt.Sprintf("%v: %s.%d, made after commit %s, %s",
		ErrOtherRow, cmp.Or(e.commit, e.Tx.Batch).Short(), e.Tx.Index, e.Before.Short(), e.describeKeys())
}

func (e *Error) Unwrap() error { return ErrOtherRow }

func (e *Error) describeKeys() string {
	if e.isUnknown {
		return "uses " + keytext.NameRow(e.was) + ", which differs here, and the commits that would identify that row are missing or erased"
	}
	if e.now == "" {
		return "uses " + keytext.NameRow(e.was) + ", but the call that created that row does not create it here"
	}
	return "uses " + keytext.NameRow(e.was) + ", but that row becomes " + keytext.NameRow(e.now)
}

// Row returns the state key by which the transaction's author knew the row.
func (e *Error) Row() string { return e.was }

// Reason says what is wrong with the transaction. It quotes keys, but no value of a cell.
func (e *Error) Reason() string { return "it " + e.describeKeys() }

// Checker runs the check on the blocks of a ledger.
type Checker struct {
	Ledger *branch.Ledger
	// IsLacking recognizes the errors for history that a partial clone lacks.
	IsLacking func(error) bool
}

// CheckMerge returns an *Error if the block made, which merges source into target, applies a transaction to
// another row than source did. It executes nothing unless a table that calls write gains or loses
// rows.
func (c Checker) CheckMerge(ctx context.Context, target, source, made branch.Block) error {
	j, err := c.newJob(ctx, source, made)
	if err != nil {
		return err
	}
	creates, err := j.hasNewRow(target, made, anyRow)
	if err == nil && !creates {
		creates, err = j.hasNewRow(j.fork, source, anyRow)
	}
	if err == nil && !creates { // the source may have deleted its new row, which an earlier merge has brought
		creates, err = j.hasNewRow(made, target, anyRow)
	}
	if err != nil || !creates && !j.hasGaps {
		return err
	}
	if err := j.readIncoming(made); err != nil {
		return err
	}
	astray, err := j.findAstray()
	if err != nil {
		return err
	}
	more, err := j.findAstrayAtMarks()
	if err != nil {
		return err
	}
	return joinErrors(append(astray, more...))
}

// joinErrors returns the first of all, with the others attached, or nil.
func joinErrors(all []*Error) error {
	if len(all) == 0 {
		return nil
	}
	all[0].Later = all[1:]
	return all[0]
}

// CheckPick is like CheckMerge for a cherry-pick or a replay, where the source of a batch is the block that
// it was signed on.
func (c Checker) CheckPick(ctx context.Context, made branch.Block) error {
	body, err := c.Ledger.Body(ctx, made)
	if err != nil {
		return err
	}
	isChecked := map[object.Hash]bool{} // in a range of commits, the last one covers the others
	for _, e := range slices.Backward(body.Entries) {
		if isChecked[e.Batch] {
			continue
		}
		batch, err := c.Ledger.Batch(ctx, e.Batch)
		if err != nil {
			return err
		}
		originals := batch.Originals()
		if len(originals) > 0 { // the call was signed again, and means what it meant at first
			batch, err = c.Ledger.Batch(ctx, originals[0].Batch)
		}
		if err != nil {
			return err
		}
		j, err := c.newBatchJob(ctx, batch, made)
		if err != nil {
			return err
		}
		j.seen = isChecked
		if len(originals) > 0 {
			j.incoming[batch.ID] = []object.Run{{First: originals[0].Index, Count: 1}}
			j.seen = map[object.Hash]bool{}
		} else if err := j.readIncoming(made); err != nil {
			return err
		}
		if err := j.check(); err != nil {
			return err
		}
	}
	return nil
}

// CheckPending implements branch.Ledger.CheckCalls.
func (c Checker) CheckPending(ctx context.Context, was, now branch.Batch) error {
	head, err := c.Ledger.Block(ctx, now.Mark.Block)
	if err != nil {
		return err
	}
	j, err := c.newBatchJob(ctx, was, head)
	if err != nil {
		return err
	}
	j.incoming[was.ID] = []object.Run{{Count: was.Count}}
	j.ours = append(j.ours, stretch{batch: now, skipped: now.Count - was.Count})

	err = j.check()
	if found, ok := errors.AsType[*Error](err); ok {
		why := object.Exclusion{Index: found.Tx.Index, Reason: object.ReasonContract, Found: []byte(found.Reason())}
		return &branch.ExcludedError{Exclusions: []object.Exclusion{why}}
	}
	return err
}

// KeepsKeys reports whether the rows that the calls of head have created are known to have the same keys in
// next, which contains head.
func (c Checker) KeepsKeys(ctx context.Context, head, next branch.Block) (bool, error) {
	if next.Parent == head.ID {
		return true, nil
	}
	j, err := c.newJob(ctx, head, next)
	if err != nil {
		return false, err
	}
	differ, err := j.keysDiffer(head)
	return err == nil && !differ && !j.hasGaps, err
}

// ChangesKeys reports whether a row that a call of head has created is known to have another key in next,
// which contains head.
func (c Checker) ChangesKeys(ctx context.Context, head, next branch.Block) (bool, error) {
	j, err := c.newJob(ctx, head, next)
	if err != nil {
		return false, err
	}
	differ, err := j.keysDiffer(head)
	return differ && !j.hasGaps, err
}

// keysDiffer reports whether a call on theirs, which ends with head, creates other rows on ours.
func (j *job) keysDiffer(head branch.Block) (bool, error) {
	if creates, err := j.hasNewRow(j.fork, head, anyRow); err != nil || !creates {
		return false, err
	}

	var uses []use
	for i := range j.theirs {
		footprints, err := j.trace(&j.theirs[i])
		if j.noteGap(err) != nil {
			return false, err
		}
		for _, f := range footprints {
			if f.isCall && len(f.created) > 0 {
				uses = append(uses, use{creator: f, user: f})
			}
		}
	}
	here, err := j.traceOurs(uses)
	differs := func(u use) bool { return !slices.Equal(u.creator.created, here[u.creator.tx].created) }
	return slices.ContainsFunc(uses, differs), err
}

// errFound ends a search.
var errFound = errors.New("found")

func anyRow(string) bool { return true }

// hasNewRow reports whether to has a wanted row that from lacks, in a table that calls write.
func (j *job) hasNewRow(from, to branch.Block, isWanted func(row string) bool) (bool, error) {
	for _, name := range j.tables {
		has, err := state.Differs(j.ctx, j.Ledger.State(from), j.Ledger.State(to), migration.RowSpan(name), func(k, before, _ []byte) bool {
			return before == nil && isWanted(string(k))
		})
		if has {
			return true, nil
		}
		if j.noteGap(err) != nil {
			return false, err
		}
	}
	return false, nil
}

// commitOf returns id if it names an ordinary commit, which aergo log lists by that hash. Otherwise it
// returns zero.
func (j *job) commitOf(id object.Hash) object.Hash {
	if body, err := j.Ledger.BodyOf(j.ctx, id); err != nil || len(body.Entries) != 1 || len(body.Orders) > 0 {
		return object.Hash{}
	}
	return id
}
