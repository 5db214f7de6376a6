package resolve

import (
	"bytes"
	"context"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

const (
	// maxNeeds bounds the excluded transactions whose dependencies are searched for.
	maxNeeds = 20
	// maxNeedBlocks bounds the blocks that are read for each of them.
	maxNeedBlocks = 1 << 10
)

// findDependencies returns the transactions that the excluded transactions of a pick depend on, and that are
// neither applied at the head nor part of the pick. It searches their own batches, and the blocks before
// those were signed. The search is bounded, so that dependencies may be missing.
func (d *decisionBuilder) findDependencies(
	ctx context.Context, items []object.Selection, excluded []merge.Exclusion,
) ([]exchange.Need, error) {
	l, named, names := d.ledger, runset.ByBatch(items), d.schemas(ctx)
	var out []exchange.Need
	for i := range excluded[:min(len(excluded), maxNeeds)] {
		x := &excluded[i]
		kind, _, _, err := rowkey.Split(x.Key)
		if err != nil || kind != rowkey.KindRow || x.Reason == object.ReasonRowExists {
			continue
		}
		s := &writerSearch{ledger: l, key: x.Key, field: x.Field, first: x.Reason == object.ReasonRowGone || x.Reason == object.ReasonRowMissing}
		on, found, err := s.find(ctx, x.Batch, x.Index)
		if plumbing.IsLacking(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if !found || runset.Has(named[on.Batch], on.Index) {
			continue
		}
		batch, err := l.Batch(ctx, on.Batch)
		if err != nil {
			return nil, err
		}
		runs, err := l.Verdicts(d.at).Runs(ctx, batch.Mark.Height, on.Batch)
		if err != nil {
			return nil, err
		}
		if v, decided := runset.VerdictOf(runs, on.Index); decided && v.Applied() {
			continue // it is applied here, and a later transaction has changed its row
		}
		e := exchange.ExclusionOf(x.Batch, x.Exclusion)
		out = append(out, exchange.Need{
			Transaction: e.Transaction, On: on, Author: batch.Author, Message: batch.Message,
			Table: e.Table, Key: e.Key, Field: names.NameOf(e.Table, e.Field),
		})
	}
	return out, nil
}

// writerSearch finds the transaction that has created a row, or written it or a field of it.
type writerSearch struct {
	ledger *branch.Ledger
	key    []byte
	field  string // empty for the row as a whole
	first  bool   // find the transaction that has created the row, not the last one that has written it
}

// find returns the transaction whose result the author of another one saw. The author of a batch sees the
// state of the block that the batch marks, changed by the earlier transactions of the batch.
func (s *writerSearch) find(ctx context.Context, id object.Hash, index uint64) (exchange.TxID, bool, error) {
	batch, err := s.ledger.Batch(ctx, id)
	if err != nil {
		return exchange.TxID{}, false, err
	}
	at, err := s.ledger.Block(ctx, batch.Mark.Block)
	if err != nil {
		return exchange.TxID{}, false, err
	}
	now, err := s.value(ctx, at)
	if err != nil {
		return exchange.TxID{}, false, err
	}
	if now == nil || !s.first {
		if n, found, err := s.searchRuns(ctx, batch, []object.Run{{First: 0, Count: index}}); err != nil || found {
			return exchange.TxID{Batch: id, Index: n}, found, err
		}
	}
	return s.searchBack(ctx, at, now)
}

// searchBack searches the chain of a block, in which the row or field is now.
func (s *writerSearch) searchBack(ctx context.Context, at branch.Block, now []byte) (exchange.TxID, bool, error) {
	for range maxNeedBlocks {
		if now == nil || at.Parent.IsZero() {
			break
		}
		parent, err := s.ledger.Block(ctx, at.Parent)
		if err != nil {
			return exchange.TxID{}, false, err
		}
		before, err := s.value(ctx, parent)
		if err != nil {
			return exchange.TxID{}, false, err
		}
		if before == nil || !s.first && !bytes.Equal(before, now) {
			return s.searchBlock(ctx, at)
		}
		at, now = parent, before
	}
	return exchange.TxID{}, false, nil
}

// value returns the row or field in the state of a block; nil if it does not exist.
func (s *writerSearch) value(ctx context.Context, at branch.Block) ([]byte, error) {
	row, ok, err := s.ledger.State(at).Get(ctx, s.key)
	if err != nil || !ok {
		return nil, err
	}
	if s.field == "" || s.first {
		return append([]byte{0}, row...), nil
	}
	v, ok := table.Lookup(row, s.field)
	if !ok {
		return nil, nil
	}
	return append([]byte{0}, v...), nil
}

// searchBlock searches the transactions that a block has applied.
func (s *writerSearch) searchBlock(ctx context.Context, at branch.Block) (out exchange.TxID, found bool, err error) {
	body, err := s.ledger.Body(ctx, at)
	if err != nil {
		return exchange.TxID{}, false, err
	}
	for i := range body.Entries {
		e := &body.Entries[i]
		var applied []object.Run
		for _, run := range e.Runs {
			if run.Verdict.Applied() && run.Verdict != object.VerdictNoop {
				applied = append(applied, run)
			}
		}
		batch, err := s.ledger.Batch(ctx, e.Batch)
		if err != nil {
			return exchange.TxID{}, false, err
		}
		n, here, err := s.searchRuns(ctx, batch, applied)
		if err != nil {
			return exchange.TxID{}, false, err
		}
		if here {
			if out, found = (exchange.TxID{Batch: e.Batch, Index: n}), true; s.first {
				break
			}
		}
	}
	return out, found, nil
}

// searchRuns searches runs of a batch.
func (s *writerSearch) searchRuns(ctx context.Context, batch branch.Batch, runs []object.Run) (at uint64, found bool, err error) {
	look := branch.WithNames(s.ledger.Runtime, func(n uint64, tx *object.Transaction, dict any) error {
		if s.first && found {
			return nil
		}
		s.ledger.Runtime.Declare(tx, dict, nil, func(a execution.Access) {
			if bytes.Equal(a.Key, s.key) && s.matches(&a) {
				at, found = n, true
			}
		})
		return nil
	})

	for _, run := range runs {
		if run.Count == 0 {
			continue
		}
		if err := s.ledger.Transactions(ctx, batch, run.First, run.Count, look); err != nil {
			return 0, false, err
		}
	}
	return at, found, nil
}

// matches reports whether an access to the row may have written the row or field.
func (s *writerSearch) matches(a *execution.Access) bool {
	switch {
	case a.Mode == execution.Read:
		return false
	case s.field == "" || s.first:
		return true
	case a.Part == execution.PartField:
		return a.Field == s.field
	}
	return a.Part == execution.PartRow && a.Mode == execution.Write
}
