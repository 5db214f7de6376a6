package mempool

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/state"
	"aergo/table/execution"
)

// LockRows takes the locks of the rows that a submission writes, for a call of SubmitLocked.
func LockRows(ctx context.Context, r *plumbing.Repository, s Submission) (release func(), err error) {
	locks := r.RowLocks()
	if locks == nil {
		return func() {}, nil
	}
	keys, err := listWrittenRows(ctx, r, s)
	if err != nil {
		return func() {}, nil //nolint:nilerr // SubmitLocked refuses it with a better error
	}
	return locks(ctx, s.Branch, keys, plumbing.RowLockWait)
}

// listWrittenRows returns the state keys of the rows that a submission declares to write.
func listWrittenRows(ctx context.Context, r *plumbing.Repository, s Submission) (keys [][]byte, _ error) {
	a, l, err := readUnverified(ctx, r, s)
	if err != nil {
		return nil, err
	}
	at, err := loadTip(ctx, r, l, s.Branch)
	if err != nil {
		return nil, err
	}
	declarer := branch.NewDeclarer(ctx, l.Runtime, l.State(at.head), l.Directory)
	add := func(access execution.Access) {
		if access.Mode != execution.Read && (access.Part == execution.PartRow || access.Part == execution.PartField) {
			keys = append(keys, bytes.Clone(access.Key))
		}
	}
	for _, chunk := range a.Chunks {
		names := l.Runtime.Prepare(chunk.Names)
		for i := range chunk.Transactions {
			if err := declarer.Declare(&chunk.Transactions[i], names, nil, add); err != nil {
				return nil, err
			}
		}
	}
	return sortKeys(keys), nil
}

func sortKeys(keys [][]byte) [][]byte {
	return slices.CompactFunc(slices.SortedFunc(slices.Values(keys), bytes.Compare), bytes.Equal)
}

// AreRowsChanged reports whether any row in keys differs between the state seen and the present state of a
// branch, or is written by a batch that waits for a block.
func AreRowsChanged(ctx context.Context, r *plumbing.Repository, name ref.Name, seen state.Tree, keys [][]byte) (bool, error) {
	now, err := BaseStateOf(ctx, r, name)
	if err != nil {
		return false, err
	}
	for i := 0; now.Changes != nil && i < len(keys); i++ {
		if _, ok := now.Changes.Get(string(keys[i])); ok {
			return true, nil
		}
	}
	if now.Head.Header.State == seen.Root() {
		return false, nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return false, err
	}
	err = checkSameRows(ctx, seen, l.State(now.Head), sortKeys(keys))
	return errors.Is(err, errOverlap), plumbing.Ignore(err, errOverlap)
}

// AwaitAccepted waits until the batches that a branch has accepted so far are final or refused.
func AwaitAccepted(ctx context.Context, r *plumbing.Repository, name ref.Name) error {
	p := Of(r)
	if !p.home.Capabilities().AwaitsFinality {
		_, err := SealSubmissions(ctx, p.home, name)
		return err
	}
	open, err := p.OpenOn(ctx, name)
	if err == nil && len(open) > 0 {
		_, err = Await(ctx, p.home, name, open[len(open)-1].Batch.ID, UntilFinal)
	}
	return err
}
