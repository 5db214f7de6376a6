package erase

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"aergo/repo/object"
)

// findCalls returns the calls in the affected blocks whose arguments hold an erased value, as BATCH.INDEX.
// Arguments are never rewritten: a merge runs a call again, and would then change other rows in other ways.
func (d *redaction) findCalls(ctx context.Context) (calls []string, err error) {
	seen := map[object.Hash]bool{}
	for _, id := range d.out.Record.Blocks {
		b, err := d.ledger.Block(ctx, id)
		if err != nil {
			return nil, err
		}
		body, err := d.ledger.Body(ctx, b)
		if err != nil {
			return nil, err
		}
		for _, entry := range body.Entries {
			if seen[entry.Batch] {
				continue
			}
			seen[entry.Batch] = true
			found, err := d.findCallsIn(ctx, entry.Batch)
			if err != nil {
				return nil, err
			}
			calls = append(calls, found...)
		}
	}
	return calls, nil
}

func (d *redaction) findCallsIn(ctx context.Context, id object.Hash) (calls []string, err error) {
	batch, err := d.ledger.Batch(ctx, id)
	if err != nil {
		return nil, err
	}
	index := 0
	for i := range batch.Chunks {
		c, err := d.ledger.Chunk(ctx, batch, i)
		if err != nil {
			return nil, err
		}
		for _, tx := range c.Transactions {
			holds := func(enc []byte) bool { return len(enc) > minWordBytes && bytes.Contains(tx.Payload, enc) }
			if tx.Kind == object.TransactionCall && slices.ContainsFunc(d.encodings, holds) {
				calls = append(calls, fmt.Sprintf("%s.%d", id.Short(), index))
			}
			index++
		}
	}
	return calls, nil
}
