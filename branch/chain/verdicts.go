package chain

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/state"
)

// VerdictTree holds the verdict of every transaction that a branch has seen. Its root is Header.Account.
//
// A batch is cut into spans of verdictSpan transactions, so that the tree's values stay small. A key consists
// of the height of the block on which the batch was signed (8 bytes, big-endian), the batch's ID, and the
// span's number (4 bytes, big-endian). The value lists, in ascending order, the span's ranges of transactions
// with the same verdict ([object.Run]). A transaction that is in none of these ranges has no verdict on the
// branch.
type VerdictTree struct{ state.Tree }

const (
	verdictSpan    = 4096
	verdictKeySize = 8 + object.HashSize + 4

	usualValueBytes = 5 // typical size of a value with one short run
)

// verdictKey returns the key in the verdict tree for one span of a batch, that is, for one group of
// verdictSpan consecutive transactions.
func verdictKey(markHeight uint64, batch object.Hash, span uint64) []byte {
	return appendVerdictKey(make([]byte, 0, verdictKeySize), markHeight, batch, span)
}

func appendVerdictKey(k []byte, markHeight uint64, batch object.Hash, span uint64) []byte {
	k = binary.BigEndian.AppendUint64(k, markHeight)
	k = append(k, batch[:]...)
	return binary.BigEndian.AppendUint32(k, uint32(span))
}

// splitVerdictKey is the inverse of verdictKey.
func splitVerdictKey(k []byte) (markHeight uint64, batch object.Hash, span uint64, err error) {
	if len(k) != verdictKeySize {
		return 0, object.Hash{}, 0, fmt.Errorf("verdict tree: %w: key of %d bytes", object.ErrMalformed, len(k))
	}
	return binary.BigEndian.Uint64(k), object.Hash(k[8 : 8+object.HashSize]), uint64(binary.BigEndian.Uint32(k[8+object.HashSize:])), nil
}

// splitSpans divides a batch's transactions into spans of verdictSpan transactions each. Each [object.Run], a
// range of transactions with the same verdict, is cut where it crosses from one span into the next.
// splitSpans calls fn for each span that contains a part of any of these ranges.
func splitSpans(runs []object.Run, fn func(span uint64, runs []object.Run)) {
	if len(runs) == 1 && runs[0].First/verdictSpan == (runset.End(runs[0])-1)/verdictSpan { // the usual case: one run within one span
		fn(runs[0].First/verdictSpan, runs[:1:1])
		return
	}
	var part []object.Run
	var span uint64
	for _, run := range runset.Sorted(runs) {
		for run.Count > 0 {
			s := run.First / verdictSpan
			if s != span && len(part) > 0 {
				fn(span, part)
				part = nil
			}
			span = s
			n := min(run.Count, (s+1)*verdictSpan-run.First)
			part = append(part, object.Run{First: run.First, Count: n, Verdict: run.Verdict})
			run.First, run.Count = run.First+n, run.Count-n
		}
	}
	if len(part) > 0 {
		fn(span, part)
	}
}

// decodeRuns decodes one entry of a verdict tree, which holds the verdicts on a range of verdictSpan
// transactions of a batch. span is the number of that range. It checks that the decoded runs of transactions
// ascend and lie within the range.
func decodeRuns(value []byte, span uint64) ([]object.Run, error) {
	r := object.NewReader(value)
	runs := r.Runs()
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("verdict tree: %w", err)
	}
	at := span * verdictSpan
	for _, run := range runs {
		if run.First < at || runset.End(run) > (span+1)*verdictSpan {
			return nil, fmt.Errorf("verdict tree: %w: ranges overlap or are out of bounds", object.ErrMalformed)
		}
		at = runset.End(run)
	}
	return runs, nil
}

// Runs returns the verdicts of a batch's transactions in ascending order, or nil if the branch has not seen
// the batch.
func (a VerdictTree) Runs(ctx context.Context, markHeight uint64, batch object.Hash) ([]object.Run, error) {
	var all []object.Run
	from := verdictKey(markHeight, batch, 0)
	to := append(verdictKey(markHeight, batch, 1<<32-1), 0)
	err := a.Range(ctx, from, to, func(k, value []byte) error {
		_, _, span, err := splitVerdictKey(k)
		if err != nil {
			return err
		}
		runs, err := decodeRuns(value, span)
		all = append(all, runs...)
		return err
	})
	return runset.Join(all), err
}

// RunsOf returns the verdicts of each batch's transactions, as Runs does for one batch. The batches with at
// most verdictSpan transactions are all looked up in one pass.
func (a VerdictTree) RunsOf(ctx context.Context, batches []Batch, workers int) ([][]object.Run, error) {
	out := make([][]object.Run, len(batches))
	var small []int // indices of batches with a single span
	for i, b := range batches {
		if b.Count <= verdictSpan {
			small = append(small, i)
			continue
		}
		var err error
		if out[i], err = a.Runs(ctx, b.Mark.Height, b.ID); err != nil {
			return nil, err
		}
	}

	keys := make([][]byte, len(small))
	slices.SortFunc(small, func(i, j int) int {
		return cmp.Or(cmp.Compare(batches[i].Mark.Height, batches[j].Mark.Height), bytes.Compare(batches[i].ID[:], batches[j].ID[:]))
	})
	memory := make([]byte, 0, len(small)*verdictKeySize)
	for k, i := range small {
		memory = appendVerdictKey(memory, batches[i].Mark.Height, batches[i].ID, 0)
		keys[k] = memory[k*verdictKeySize : len(memory) : len(memory)]
	}

	err := a.GetMany(ctx, keys, workers, func(k int, value []byte, ok bool) (err error) {
		if ok {
			out[small[k]], err = decodeRuns(value, 0)
		}
		return err
	})
	return out, err
}

// BatchVerdicts holds verdicts of one batch on a branch.
type BatchVerdicts struct {
	MarkHeight uint64
	Batch      object.Hash
	Runs       []object.Run // ascending
}

// EachMissing calls fn, in key order, for every batch with transactions that have a verdict in source but
// none in target. fn receives these transactions with their verdicts in source. The cost is proportional to
// the difference between the trees.
func EachMissing(ctx context.Context, target, source VerdictTree, fn func(BatchVerdicts) error) error {
	var last BatchVerdicts
	flush := func() error {
		if len(last.Runs) == 0 {
			return nil
		}
		last.Runs = runset.Join(last.Runs)
		return fn(last)
	}

	err := diffUpTo(ctx, target, source, func(k, ours, theirs []byte) error {
		if theirs == nil {
			return nil
		}
		mark, batch, span, err := splitVerdictKey(k)
		if err != nil {
			return err
		}
		runs, err := decodeRuns(theirs, span)
		if err != nil {
			return err
		}
		if ours != nil {
			have, err := decodeRuns(ours, span)
			if err != nil {
				return err
			}
			runs = runset.SubtractSorted(runs, have)
		}
		if last.Batch != batch || last.MarkHeight != mark {
			if err := flush(); err != nil {
				return err
			}
			last = BatchVerdicts{MarkHeight: mark, Batch: batch}
		}
		last.Runs = append(last.Runs, runs...)
		return nil
	})
	if err != nil {
		return err
	}
	return flush()
}

// diffUpTo is like state.Diff, but stops after the last key of the tree b. A key begins with the height of
// the block on which its batch was signed. So if b belongs to a branch that forked long ago, this skips the
// commits that the tree a has gained since.
func diffUpTo(ctx context.Context, a, b VerdictTree, fn func(k, inA, inB []byte) error) error {
	if a.Root() == b.Root() {
		return nil
	}
	c := b.Cursor(ctx)
	c.Seek(bytes.Repeat([]byte{0xff}, state.MaxKeyBytes+1)) // past every key
	if !c.Prev() {
		return c.Err()
	}
	return state.DiffWithin(ctx, a.Tree, b.Tree, state.Span{To: append(bytes.Clone(c.Key()), 0)}, fn)
}

// Add returns the verdict tree with the verdicts in entries added. Each [object.Entry] lists the transactions
// that a block takes from one batch. marks maps each batch to the height of its [object.Mark], a recent block
// that the batch's author saw.
func (a VerdictTree) Add(
	ctx context.Context, w state.NodeWriter, entries []object.Entry, marks map[object.Hash]uint64, workers int,
) (VerdictTree, error) {
	changes := make([]verdictChange, 0, len(entries))
	memory := make([]byte, 0, len(entries)*(verdictKeySize+usualValueBytes)) // arena for keys and values
	for i := range entries {
		e := &entries[i]
		mark := marks[e.Batch]
		splitSpans(e.Runs, func(span uint64, runs []object.Run) {
			from := len(memory)
			memory = appendVerdictKey(memory, mark, e.Batch, span)
			changes = append(changes, verdictChange{memory[from:len(memory):len(memory)], span, runs})
		})
	}

	changes = joinChanges(sortChanges(changes))
	keys, edits := make([][]byte, len(changes)), make([]state.Edit, len(changes))
	for i := range changes {
		keys[i] = changes[i].key
	}
	err := a.GetMany(ctx, keys, workers, func(i int, value []byte, ok bool) error {
		c := &changes[i]
		var have []object.Run
		if ok {
			var err error
			if have, err = decodeRuns(value, c.span); err != nil {
				return err
			}
		}
		c.runs = runset.Merge(have, c.runs)
		return nil
	})
	if err != nil {
		return VerdictTree{}, err
	}

	for i := range changes {
		from := len(memory)
		memory = object.AppendRuns(memory, changes[i].runs)
		edits[i] = state.Edit{Key: changes[i].key, Value: memory[from:len(memory):len(memory)]}
	}
	tree, err := a.Tree.Update(ctx, w, edits, workers)
	if err != nil {
		return VerdictTree{}, err
	}
	return VerdictTree{tree}, nil
}

// verdictChange holds the new verdicts for one range of up to verdictSpan consecutive transactions in a
// batch.
type verdictChange struct {
	key  []byte
	span uint64
	runs []object.Run
}

// EachDecidedInBoth calls fn, in key order, for every span of a batch (see [VerdictTree]) for which both
// trees have verdicts, unless these verdicts are identical. fn receives the verdicts of each tree in
// ascending order of transactions. The cost is proportional to the difference between the trees.
func EachDecidedInBoth(
	ctx context.Context, a, b VerdictTree, fn func(markHeight uint64, batch object.Hash, inA, inB []object.Run) error,
) error {
	return diffUpTo(ctx, a, b, func(k, inA, inB []byte) error {
		if inA == nil || inB == nil {
			return nil
		}
		mark, batch, span, err := splitVerdictKey(k)
		if err != nil {
			return err
		}
		runsA, err := decodeRuns(inA, span)
		if err != nil {
			return err
		}
		runsB, err := decodeRuns(inB, span)
		if err != nil {
			return err
		}
		return fn(mark, batch, runsA, runsB)
	})
}

// sortChanges returns changes stably sorted by key. For speed it sorts small records with the first 16 bytes
// of each key, and reads whole keys only to break ties.
func sortChanges(changes []verdictChange) []verdictChange {
	type sortKey struct {
		mark, batch uint64 // mark height, and first bytes of the batch ID
		number      int32
	}
	order := make([]sortKey, len(changes))
	for i := range changes {
		k := changes[i].key
		order[i] = sortKey{binary.BigEndian.Uint64(k), binary.BigEndian.Uint64(k[8:]), int32(i)}
	}

	slices.SortFunc(order, func(x, y sortKey) int {
		if x.mark != y.mark {
			return cmp.Compare(x.mark, y.mark)
		}
		if x.batch != y.batch {
			return cmp.Compare(x.batch, y.batch)
		}
		c := bytes.Compare(changes[x.number].key, changes[y.number].key)
		if c != 0 {
			return c
		}
		return cmp.Compare(x.number, y.number)
	})
	sorted := make([]verdictChange, len(changes))
	for i := range order {
		sorted[i] = changes[order[i].number]
	}
	return sorted
}

// joinChanges merges adjacent changes with the same key, in place.
func joinChanges(changes []verdictChange) []verdictChange {
	out := changes[:0]
	for _, c := range changes {
		n := len(out)
		if n > 0 && bytes.Equal(out[n-1].key, c.key) {
			out[n-1].runs = append(out[n-1].runs, c.runs...)
			continue
		}
		out = append(out, c)
	}
	return out
}

// EachExcluded calls fn for every excluded transaction, in key order.
func (a VerdictTree) EachExcluded(ctx context.Context, fn func(batch object.Hash, index uint64) error) error {
	return a.Range(ctx, nil, nil, func(k, value []byte) error {
		_, batch, span, err := splitVerdictKey(k)
		if err != nil {
			return err
		}
		runs, err := decodeRuns(value, span)
		if err != nil {
			return err
		}
		for _, run := range runs {
			if run.Verdict != object.VerdictExcluded {
				continue
			}
			for i := run.First; i < runset.End(run); i++ {
				if err := fn(batch, i); err != nil {
					return err
				}
			}
		}
		return nil
	})
}
