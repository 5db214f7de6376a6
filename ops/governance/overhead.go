package governance

import (
	"cmp"
	"context"
	"fmt"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// BlockBytes returns the size of a block's header, body and orders.
func BlockBytes(ctx context.Context, l *branch.Ledger, b branch.Block) (uint64, error) {
	body, err := l.Body(ctx, b)
	if err != nil {
		return 0, err
	}
	size := SignedBytes(b.Header.Encode()) + uint64(len(body.Encode()))
	for _, id := range body.Orders {
		order, err := l.Objects.Get(ctx, id)
		if err != nil {
			return 0, err
		}
		size += SignedBytes(order)
	}
	return size, nil
}

// PushedBytes returns the total size of the block source and its ancestors, without those in seen and those
// that the network has. It adds the blocks that it meets to seen. The size is 0 if source is zero.
func PushedBytes(
	ctx context.Context, l *branch.Ledger, source object.Hash, seen map[object.Hash]bool, isKnown func(branch.Block) (bool, error),
) (uint64, error) {
	total := uint64(0)
	for left := []object.Hash{source}; len(left) > 0; {
		id := left[len(left)-1]
		left = left[:len(left)-1]
		if id.IsZero() || seen[id] {
			continue
		}
		seen[id] = true

		b, err := l.Block(ctx, id)
		if err != nil {
			return 0, err
		}
		known, err := isKnown(b)
		if err != nil {
			return 0, err
		}
		if known {
			continue
		}
		size, err := BlockBytes(ctx, l, b)
		if err != nil {
			return 0, err
		}
		total += size
		left = append(left, b.Parent, b.Absorbed)
	}
	return total, nil
}

// PushOverhead returns what a network will charge for the push of head to a branch, beside the batches: the
// bytes of the blocks that it lacks, and of their merge. The merge does not exist yet, so PushOverhead
// measures one of the same shape.
func PushOverhead(
	ctx context.Context, l *branch.Ledger, network *directory.Directory, to ref.Name, head branch.Block,
	isKnown func(branch.Block) (bool, error),
) (Usage, error) {
	some, merge := head.ID, *head.Header
	body := object.Body{Orders: []object.Hash{some}}
	pushed, err := PushedBytes(ctx, l, head.ID, map[object.Hash]bool{}, func(b branch.Block) (bool, error) {
		if known, err := isKnown(b); err != nil || known || !b.Absorbed.IsZero() {
			return known, err
		}
		own, err := l.Body(ctx, b)
		if err == nil {
			body.Entries, merge.Access = append(body.Entries, own.Entries...), cmp.Or(merge.Access, b.Access)
		}
		return false, err
	})

	merge.Absorbed, merge.Producer.Name = some, ""
	for _, c := range network.Candidates() { // any of them may make it
		if len(c.Name) > len(merge.Producer.Name) {
			merge.Producer.Name = c.Name
		}
	}
	order := object.Order{
		Signer: merge.Producer, Source: some, TimeMillis: merge.TimeMillis, Mark: head.Mark(),
		Message: fmt.Sprintf("Merge %s into %s", some.Short(), to),
	}
	return Usage{Sent: pushed + SignedBytes(merge.Encode()) + uint64(len(body.Encode())) + SignedBytes(order.Encode())}, err
}
