package filetext

import (
	"context"
	"errors"
	"strings"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/migration"
	"aergo/table/value"
)

// Ledger is a [Repository] for an operation in progress, whose blocks may not be stored yet.
type Ledger struct {
	*branch.Ledger
	Present state.Tree // the state at the empty revision
}

// Resolve implements Repository.
func (l Ledger) Resolve(ctx context.Context, rev string) (branch.Block, error) {
	var blocks []branch.Block
	for text := range strings.SplitSeq(rev, "...") {
		id, err := object.ParseHash(text)
		if err != nil {
			return branch.Block{}, ErrNoText // a version names its revision, and anybody may have written that
		}
		b, err := l.Block(ctx, id)
		if err != nil {
			return b, err
		}
		blocks = append(blocks, b)
	}
	if len(blocks) == 1 {
		return blocks[0], nil
	}
	bases, err := merge.Base(ctx, l.Chain, blocks[0], blocks[1])
	if len(bases) == 0 {
		return branch.Block{}, errors.Join(err, ErrNoText)
	}
	return bases[0], err
}

// IsPick implements Repository.
func (l Ledger) IsPick(ctx context.Context, b branch.Block) (bool, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return false, err
	}
	if len(body.Orders) == 0 {
		return false, nil
	}
	order, err := l.Order(ctx, body.Orders[0])
	return err == nil && order.Kind == object.OrderPick, err
}

// Differ implements Repository.
func (l Ledger) Differ(ctx context.Context, a, b object.Hash, tableID string) (bool, error) {
	var trees [2]state.Tree
	for i, id := range [...]object.Hash{a, b} {
		s, err := l.stateAt(ctx, id.String())
		if err != nil {
			return false, err
		}
		trees[i] = s.Tree
	}
	return migration.RowsDiffer(ctx, tableID, trees[0], trees[1])
}

func (l Ledger) stateAt(ctx context.Context, rev string) (query.Snapshot, error) {
	if rev == "" {
		return query.Snapshot{Ledger: l.Ledger, Tree: l.Present}, nil
	}
	b, err := l.Resolve(ctx, rev)
	if err != nil {
		return query.Snapshot{}, err
	}
	return query.Snapshot{Ledger: l.Ledger, Tree: l.State(b)}, nil
}

// Schema implements Repository.
func (l Ledger) Schema(ctx context.Context, tableID, at string) (*table.Schema, error) {
	s, err := l.stateAt(ctx, at)
	if err != nil {
		return nil, err
	}
	return s.Schemas(ctx).Of(tableID)
}

// Rows implements Repository.
func (l Ledger) Rows(ctx context.Context, tableID, at string, fn func(query.Row) error) error {
	s, err := l.stateAt(ctx, at)
	if err != nil {
		return err
	}
	schema, err := s.Schemas(ctx).Of(tableID)
	if err != nil {
		return err
	}
	prefix := key.TablePrefix(tableID)
	return s.Tree.Range(ctx, prefix, key.PrefixEnd(prefix), func(k, row []byte) error {
		return fn(query.Row{Table: tableID, Tuple: k[len(prefix):], Data: schema.Show(row)})
	})
}

// ReadValue implements Repository.
func (l Ledger) ReadValue(ctx context.Context, enc []byte) ([]byte, error) {
	return value.Whole(ctx, l.Objects, enc)
}
