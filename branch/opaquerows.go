package branch

import (
	"context"
	"fmt"
	"slices"

	"aergo/branch/ancestry"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/operation"
)

// An opaque block has changes that comparing values may not reveal. From edition 3 on, it
// lists the rows that its transactions operate on, so that a merge of other rows need not read the block.
// Merged transactions are left out: the blocks that ran them first are ancestors of the merge, and list their
// rows.
//
// A large block has no list, and counts as touching every row. The limits keep headers small, and spare a
// validator from decoding a large block twice.
const (
	maxListedTransactions = 1024
	maxListedRows         = 256
)

// opaqueRowsOf returns the header extension that lists the rows which an opaque block may have changed. x
// must have run the block. The result is nil if the block must not have such a list.
func (x *Executor) opaqueRowsOf(ctx context.Context, c Chain, h *object.Header, orders []object.Hash) (*object.Extension, error) {
	if !x.isOpaque || !editions.Of(x.edition).ListsOpaqueRows || h.Branch.IsZero() {
		return nil, nil
	}
	spans, err := ownSpans(ctx, c, orders, x.entries)
	if err != nil || CountTransactions(spans) > maxListedTransactions {
		return nil, err
	}

	var keys []string
	collect := WithNames(x.runtime, func(_ uint64, tx *object.Transaction, dict any) error {
		x.runtime.Operations(tx, dict, func(ops []operation.Op) {
			for i := range ops {
				keys = append(keys, string(ops[i].Key))
			}
		})
		return nil
	})
	chunks := ChunkReader{Chain: c}
	for i := range spans {
		batch, err := c.Batch(ctx, spans[i].Batch.ID)
		if err != nil {
			return nil, err
		}
		if err := chunks.Transactions(ctx, batch, spans[i].First, spans[i].Count, collect); err != nil {
			return nil, err
		}
	}

	rows := ancestry.NewRowSet(keys...)
	if rows.Len() > maxListedRows {
		return nil, nil
	}
	return &object.Extension{ID: object.ExtensionOpaqueRows, Data: []byte(rows)}, nil
}

// ownSpans returns the transactions of a block that are neither merged nor dropped. The batches in the spans
// have only their IDs set.
func ownSpans(ctx context.Context, c Chain, orders []object.Hash, entries []object.Entry) (spans []Span, err error) {
	isMerge := make([]bool, 1+len(orders)) // indexed by Entry.Order
	for i, id := range orders {
		o, err := c.Order(ctx, id)
		if err != nil {
			return nil, err
		}
		isMerge[1+i] = o.Kind == object.OrderMerge
	}
	for _, e := range entries {
		for _, run := range e.Runs {
			if !isMerge[e.Order] && run.Verdict != object.VerdictDropped {
				spans = append(spans, Span{Batch: Batch{ID: e.Batch}, First: run.First, Count: run.Count})
			}
		}
	}
	return spans, nil
}

// checkOpaqueRows checks that the list of changed rows in b's header (object.ExtensionOpaqueRows) equals the
// list that opaqueRowsOf computes. x must have executed b.
func (x *Executor) checkOpaqueRows(ctx context.Context, c Chain, b Block, orders []object.Hash) error {
	want, err := x.opaqueRowsOf(ctx, c, b.Header, orders)
	if err != nil || !editions.Of(x.edition).ListsOpaqueRows {
		return err
	}
	got, has := object.FindExtension(b.Extensions, object.ExtensionOpaqueRows)
	if has != (want != nil) || has && !slices.Equal(got, want.Data) {
		return fmt.Errorf("%w: its list of changed rows does not match its transactions", FaultExtensionForm)
	}
	return nil
}
