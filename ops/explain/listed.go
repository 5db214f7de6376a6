package explain

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/ops/exchange"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// Listings holds the transactions that count as excluded although the branch has merged them, since a cell
// lists their value as a candidate. No [object.Order] can replay or drop them.
type Listings struct {
	*Records
	Open    []exchange.TxID // with a value in an unresolved conflict
	Decided []exchange.TxID // with such a value until the conflict was resolved
}

// FindListings returns the listings among the selected transactions. There are none before edition 2.
func FindListings(ctx context.Context, l *branch.Ledger, head branch.Block, items []object.Selection) (out Listings, err error) {
	if out.Records, err = readAllRecords(ctx, l, head, knownValues); err != nil {
		return out, err
	}
	candidates, err := ExcludedAt(ctx, l, head)
	if err != nil {
		return out, err
	}
	for tx := range out.byTx {
		candidates[tx] = true
	}

	named, closed := runset.SetOf(items), map[exchange.TxID]bool{}
	for _, tx := range slices.SortedFunc(maps.Keys(candidates), exchange.TxID.Compare) {
		switch {
		case !named.Has(tx.Batch, tx.Index):
		case out.Standings[cellmerge.Tx(tx)].IsAbsent:
		case len(out.Listing(tx)) > 0:
			out.Open = append(out.Open, tx)
		case out.Against(tx) == nil:
			closed[tx] = true
		}
	}

	list, err := OldestFirst(ctx, l, head, closed)
	if err != nil {
		return out, err
	}
	for i := range list {
		b, err := l.Block(ctx, cmp.Or(list[i].Block, head.ID)) // a shallow clone may not know the block
		if err != nil {
			return out, err
		}
		edition, err := branch.EditionOf(b)
		if err != nil {
			return out, err
		}
		if editions.Of(edition).CellMerge {
			out.Decided = append(out.Decided, list[i].Transaction)
		}
	}
	return out, nil
}
