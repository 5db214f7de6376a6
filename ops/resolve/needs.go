package resolve

import (
	"bytes"
	"context"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/merge"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

const (
	// maxNeeds is the maximum number of excluded transactions for which findDependencies searches
	// dependencies.
	maxNeeds = 20
	// maxNeedBlocks bounds the blocks that the search for one dependency reads.
	maxNeedBlocks = 1 << 10
)

// findDependencies returns the transactions that the excluded transactions of a cherry-pick depend on, and
// that are neither applied at the head nor part of the cherry-pick. It searches the batch of each excluded
// transaction, and the blocks on which that batch is based. The search is bounded, so it may miss
// dependencies.
func (d *decisionBuilder) findDependencies(
	ctx context.Context, items []object.Selection, excluded []merge.Exclusion,
) ([]exchange.Need, error) {
	l, named, names := d.ledger, runset.SetOf(items), d.schemas(ctx)
	var out []exchange.Need
	for i := range excluded[:min(len(excluded), maxNeeds)] {
		x := &excluded[i]
		kind, _, _, err := rowkey.Split(x.Key)
		if err != nil || kind != rowkey.KindRow || x.Reason == object.ReasonRowExists {
			continue
		}
		s := &writerSearch{
			ledger: l, key: x.Key, field: x.Field, wantsCreator: x.Reason == object.ReasonRowGone || x.Reason == object.ReasonRowMissing,
		}
		on, found, err := s.find(ctx, x.Batch, x.Index)
		if plumbing.IsLacking(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if !found || named.Has(on.Batch, on.Index) {
			continue
		}
		batch, err := l.Batch(ctx, on.Batch)
		if err != nil {
			return nil, err
		}
		runs, err := l.Verdicts(d.head).Runs(ctx, batch.Mark.Height, on.Batch)
		if err != nil {
			return nil, err
		}
		if v, decided := runset.VerdictOf(runs, on.Index); decided && v.Applied() {
			continue // the dependency is applied here, but a later transaction changed the row
		}
		e := exchange.ExclusionOf(x.Batch, x.Exclusion)
		out = append(out, exchange.Need{
			Transaction: e.Transaction, On: on, Author: batch.Author, Message: batch.Message,
			Table: e.Table, Key: e.Key, Field: names.NameOf(e.Table, e.Field),
		})
	}
	return out, nil
}

// writerSearch finds the transaction that created a row, or that last wrote the row or one of its fields.
type writerSearch struct {
	ledger       *branch.Ledger
	key          []byte
	field        string // empty for the row as a whole
	wantsCreator bool   // find the row's creator instead of its last writer
}

// find returns the transaction that created or last wrote the row or field, as the author of the transaction
// with the given index in the batch id saw it. The author of a batch sees the state of the block on which the
// batch was signed, changed by the earlier transactions of the batch.
func (s *writerSearch) find(ctx context.Context, id object.Hash, index uint64) (exchange.TxID, bool, error) {
	batch, err := s.ledger.Batch(ctx, id)
	if err != nil {
		return exchange.TxID{}, false, err
	}
	at, err := s.ledger.Block(ctx, batch.Mark.Block)
	if err != nil {
		return exchange.TxID{}, false, err
	}
	current, err := s.value(ctx, at)
	if err != nil {
		return exchange.TxID{}, false, err
	}
	if current == nil || !s.wantsCreator {
		if n, found, err := s.searchRuns(ctx, batch, []object.Run{{First: 0, Count: index}}); err != nil || found {
			return exchange.TxID{Batch: id, Index: n}, found, err
		}
	}
	return s.searchBack(ctx, at, current)
}

// searchBack starts at the block at, in which the row or field has the value current. It walks back to the
// block that wrote the value, and searches that block for the writing transaction.
func (s *writerSearch) searchBack(ctx context.Context, at branch.Block, current []byte) (exchange.TxID, bool, error) {
	for range maxNeedBlocks {
		if current == nil || at.Parent.IsZero() {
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
		if before == nil || !s.wantsCreator && !bytes.Equal(before, current) {
			return s.searchBlock(ctx, at)
		}
		at, current = parent, before
	}
	return exchange.TxID{}, false, nil
}

// value returns the row or field in the state of a block, prefixed with a zero byte, or nil if it does not
// exist.
func (s *writerSearch) value(ctx context.Context, at branch.Block) ([]byte, error) {
	row, ok, err := s.ledger.State(at).Get(ctx, s.key)
	if err != nil || !ok {
		return nil, err
	}
	if s.field == "" || s.wantsCreator {
		return append([]byte{0}, row...), nil
	}
	v, ok := table.Lookup(row, s.field)
	if !ok {
		return nil, nil
	}
	return append([]byte{0}, v...), nil
}

// searchBlock returns the transaction that created or last wrote the searched row or field, among the
// transactions that a block applied.
func (s *writerSearch) searchBlock(ctx context.Context, at branch.Block) (out exchange.TxID, found bool, err error) {
	body, err := s.ledger.Body(ctx, at)
	if err != nil {
		return exchange.TxID{}, false, err
	}
	for i := range body.Entries {
		e := &body.Entries[i]
		applied := lists.Filter(e.Runs, func(run object.Run) bool {
			return run.Verdict.Applied() && run.Verdict != object.VerdictNoop
		})
		batch, err := s.ledger.Batch(ctx, e.Batch)
		if err != nil {
			return exchange.TxID{}, false, err
		}
		n, here, err := s.searchRuns(ctx, batch, applied)
		if err != nil {
			return exchange.TxID{}, false, err
		}
		if here {
			out, found = (exchange.TxID{Batch: e.Batch, Index: n}), true
			if s.wantsCreator {
				break
			}
		}
	}
	return out, found, nil
}

// searchRuns searches the given ranges of a batch for a transaction that may have written the row or
// field, and returns its index. If there are several, it returns the first if s.wantsCreator is set, and
// otherwise the last.
func (s *writerSearch) searchRuns(ctx context.Context, batch branch.Batch, runs []object.Run) (at uint64, found bool, err error) {
	look := branch.WithNames(s.ledger.Runtime, func(n uint64, tx *object.Transaction, dict any) error {
		if s.wantsCreator && found {
			return nil
		}
		s.ledger.Runtime.Declare(tx, dict, nil, func(a execution.Access) {
			if bytes.Equal(a.Key, s.key) && a.Mode != execution.Read && (s.wantsCreator || explain.ChangesField(&a, s.field)) {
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
