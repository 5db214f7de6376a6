package branch

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/execution"
)

// Merge logic decides a cell from three values: the base, ours and theirs. A transaction holds only a hash of
// the value that its author saw, so edition 0 recovers the source's values by first running the transactions
// on resolver bases. A resolver base is a block of the target's chain whose rows are as they were when the
// branches diverged, or as the last merge of the source left them. If a transaction applies on such a block,
// the row before the transaction gives the base value, and the row after it gives the source's value.
// Otherwise the transaction's conflicts stay open.

// maxResolverBases is the maximum number of earlier blocks that a merge may name as the inputs of its merge
// logic; see [ResolverBases].
const maxResolverBases = 2

// ResolverSession is compiled merge logic with the data that it needs for one merge.
type ResolverSession struct {
	Logic Logic
	owner [object.PublicSize]byte
	sides map[TxID][]execution.Side
}

// ResolverInput holds the parameters of OpenResolver.
type ResolverInput struct {
	Next           NextBlock       // the merge block
	Logic          *MergeLogic     // of the target branch
	Owner          object.Identity // owner of the merging repository; see directory.Directory.OwnerFor
	Target, Source Block
	ResolverBases  []Block // blocks on the target's chain; see the function ResolverBases
}

func decodeHashes(data []byte, most int) ([]object.Hash, error) {
	r := object.NewReader(data)
	n := r.Array(most)
	var ids []object.Hash
	for range n {
		ids = append(ids, r.Hash())
	}
	if err := r.End(); err != nil {
		return nil, fmt.Errorf("inputs of the merge logic: %w", err)
	}
	return ids, nil
}

// ResolverBases returns the resolver bases that the header of b names, if any. These are the earlier blocks
// on which a merge of edition 0 runs the source's transactions, to find the values that merge logic compares.
func ResolverBases(b Block) ([]object.Hash, error) {
	data, ok := object.FindExtension(b.Extensions, object.ExtensionResolverBases)
	if !ok {
		return nil, nil
	}
	ids, err := decodeHashes(data, maxResolverBases)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", FaultResolverBases, err)
	}
	return ids, nil
}

// loadResolverBases loads the earlier blocks that the block names as inputs of its merge logic (see
// [ResolverBases]), and checks that they are on its parent's chain.
func (l *Ledger) loadResolverBases(ctx context.Context, p *preparedBlock) ([]Block, error) {
	ids, err := ResolverBases(p.Block)
	if err != nil {
		return nil, err
	}
	var bases []Block
	for _, id := range ids {
		b, err := l.Block(ctx, id)
		if errors.Is(err, store.ErrNotFound) {
			return nil, fmt.Errorf("%w: input of the merge logic: %w", FaultResolverBases, err)
		}
		if err != nil {
			return nil, err
		}
		if at, err := p.ancestors(l.Chain).At(ctx, b.Height); err != nil || at != id {
			return nil, fmt.Errorf("%w: the merge logic's input %s is not a block of its branch", FaultResolverBases, id.Short())
		}
		bases = append(bases, b)
	}
	return bases, nil
}

// OpenResolver compiles the merge logic, and returns a session that runs it. It attaches that session to each
// [Span] of transactions that runs as part of the merge. The caller must close the session.
func (l *Ledger) OpenResolver(ctx context.Context, from ResolverInput, spans []Span) (*ResolverSession, error) {
	logic, err := l.compile(from.Logic)
	if err != nil {
		return nil, err
	}
	r := &ResolverSession{Logic: logic, owner: from.Owner.Key, sides: map[TxID][]execution.Side{}}
	if err := l.findSides(ctx, r, from, spans); err != nil {
		return nil, errors.Join(err, logic.Close())
	}
	for i := range spans {
		if spans[i].RunsMerged() {
			spans[i].Resolving = r
		}
	}
	return r, nil
}

// Close releases the resolver. It does nothing on nil.
func (r *ResolverSession) Close() error {
	if r == nil {
		return nil
	}
	return r.Logic.Close()
}

// mergeContext fills m with the information that a merge supplies for running one of the transactions in s,
// given by its index in the batch and its ruling. It returns m, or nil if the transactions in s are not part
// of a merge or replay.
func (s *Span) mergeContext(index uint64, ruling *execution.Ruling, m *execution.MergeContext) *execution.MergeContext {
	isMoved := s.Merged || s.Replayed
	if !isMoved && s.Settled == nil && s.Resolving == nil && s.Reconciled == nil {
		return nil
	}
	*m = execution.MergeContext{IsMoved: isMoved, Ruling: ruling, Settled: s.Settled, TimeMillis: s.Batch.TimeMillis}
	if s.Reconciled != nil {
		m.SourceRow = s.Reconciled.SourceRow
	}
	r := s.Resolving
	if r != nil {
		m.Resolver = r.Logic
		m.Sides = r.sides[TxID{Batch: s.Batch.ID, Index: index}]
		m.Author = r.Author(&s.Batch)
	}
	return m
}

// Author returns the author of b as merge logic sees it.
func (r *ResolverSession) Author(b *Batch) execution.Author {
	author := execution.Author{Key: b.Author.Key, Name: b.Author.Name}
	if author.Key == r.owner {
		author.Roles = []string{"owner"}
	}
	return author
}

// findSides fills r.sides with the base and source versions of the rows that both sides have changed.
func (l *Ledger) findSides(ctx context.Context, r *ResolverSession, from ResolverInput, spans []Span) error {
	if len(from.ResolverBases) == 0 {
		return nil
	}
	var merged []Span
	for i := range spans {
		if spans[i].RunsMerged() {
			merged = append(merged, spans[i])
		}
	}

	contested, err := l.contestedRows(ctx, from.Target, from.ResolverBases, merged)
	if err != nil || len(contested) == 0 {
		return err
	}
	times := map[string]map[string]uint64{}
	if r.Logic.NeedsTimes() {
		if err := l.LastChanges(ctx, from.Target, from.Source, contested, times); err != nil {
			return err
		}
	}

	for _, base := range from.ResolverBases {
		overlay := NewOverlay(ctx, l.Runtime, l.State(base)).WithBlock(from.Next)
		err := l.eachDeclared(ctx, merged, func(it *stageTx, _ []execution.Access) error {
			out := &overlay.out
			if err := overlay.run(it.tx, it.dict, nil, out); err != nil || !out.Verdict.Applied() {
				return err
			}
			id := TxID{Batch: merged[it.span].Batch.ID, Index: it.index}
			_, known := r.sides[id]
			for i := range out.Effects {
				k := out.Effects[i].Key
				if !known && contested[string(k)] {
					before, after := overlay.rows[string(k)], overlay.after[i]
					r.sides[id] = append(r.sides[id], execution.Side{
						Key: bytes.Clone(k), Base: rowOrNil(before.Data, before.Exists), Theirs: rowOrNil(after.Data, after.Exists),
						OursMillis: times[string(k)],
					})
				}
			}
			overlay.commitEffects(out)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// eachDeclared calls fn for the transactions of spans, in order, with the accesses that follow from each
// transaction alone, without reading the state.
func (l *Ledger) eachDeclared(ctx context.Context, spans []Span, fn func(*stageTx, []execution.Access) error) error {
	return newFeed(l.Chain, l.Runtime, statelessDeclarer{l.Runtime}, spans, l.Workers.Workers()).each(ctx, fn)
}

// contestedRows returns the rows that the merged transactions write and that differ between the target and
// one of bases. These are the earlier blocks from which merge logic gets the values to compare; see
// [ResolverBases].
func (l *Ledger) contestedRows(ctx context.Context, target Block, bases []Block, merged []Span) (map[string]bool, error) {
	written := map[string]bool{}
	err := l.eachDeclared(ctx, merged, func(_ *stageTx, declared []execution.Access) error {
		for i := range declared {
			a := &declared[i]
			if a.Mode == execution.Write && !written[string(a.Key)] {
				written[string(a.Key)] = true
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	keys := lists.Map(slices.Sorted(maps.Keys(written)), func(k string) []byte { return []byte(k) })
	ours, err := l.State(target).GetAll(ctx, keys, l.Workers.Workers())
	if err != nil {
		return nil, err
	}

	out := map[string]bool{}
	for _, base := range bases {
		before, err := l.State(base).GetAll(ctx, keys, l.Workers.Workers())
		if err != nil {
			return nil, err
		}
		for i, k := range keys {
			if (before[i] == nil) != (ours[i] == nil) || !bytes.Equal(before[i], ours[i]) {
				out[string(k)] = true
			}
		}
	}
	return out, nil
}

// LastChanges finds when the target last changed each field of the rows in contested. It uses the times of
// the batches that the target has applied and the source has not seen. It stores the results in the map
// times, by row and field; the empty field name stands for the whole row.
func (l *Ledger) LastChanges(
	ctx context.Context, target, source Block, contested map[string]bool, times map[string]map[string]uint64,
) error {
	var spans []Span
	err := EachMissing(ctx, l.Verdicts(source), l.Verdicts(target), func(e BatchVerdicts) error {
		batch, err := l.Batch(ctx, e.Batch)
		for _, run := range e.Runs {
			if run.Verdict.Applied() {
				spans = append(spans, Span{Batch: batch, First: run.First, Count: run.Count})
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return l.eachDeclared(ctx, spans, func(it *stageTx, declared []execution.Access) error {
		at := spans[it.span].Batch.TimeMillis
		for i := range declared {
			a := &declared[i]
			if a.Mode == execution.Read || a.Part == execution.PartExistence || !contested[string(a.Key)] ||
				a.Part == execution.PartRow && a.Mode == execution.Delta {
				continue
			}
			row := times[string(a.Key)]
			if row == nil {
				row = map[string]uint64{}
				times[string(a.Key)] = row
			}
			row[a.Field] = max(row[a.Field], at)
		}
		return nil
	})
}
