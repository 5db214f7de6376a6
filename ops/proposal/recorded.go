package proposal

import (
	"context"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
)

// In a network with fees, the signer of an [Act] on a proposal pays for the block that records the act. A
// delegate makes that block, so these limits stop the delegate from inflating the fee, and from recording an
// old act again.
const (
	recordSlackBytes = 4 << 10        // the most by which the block's batch may exceed the act's size
	freshMillis      = 60 * 60 * 1000 // the longest time from the signature to the block
)

// ReadEvent returns the event that b records, with its signatures verified. b is a block of the branch that
// stores proposals. ReadEvent returns nil if b does more than record one event, if the event's signed action
// ([Act]) was signed more than freshMillis before the block, or if that action was recorded before.
func ReadEvent(ctx context.Context, l *branch.Ledger, b branch.Block) (*Event, error) {
	size, err := measureRecord(ctx, l, b)
	if err != nil || size == 0 {
		return nil, err
	}
	parent, err := l.Block(ctx, b.Parent)
	if err != nil {
		return nil, err
	}
	before, after := l.CachedState(parent), l.CachedState(b)
	events, err := diffEvents(ctx, tableActs, before, after, false)
	if err != nil || len(events) != 1 {
		return nil, err
	}

	act := events[0].signed()
	isOld := b.TimeMillis > act.TimeMillis && b.TimeMillis-act.TimeMillis > freshMillis
	if isOld || size > len(act.encode())+recordSlackBytes || act.verify(l.Keys, l.Directory.Lineage) != nil {
		return nil, nil //nolint:nilerr // a bad signature is no error of reading
	}

	id := act.id()
	if number, err := (eventLog{&before}).readNumber(ctx, tableSeen, rowkey.Bytes(id[:])); err != nil || number > 0 {
		return nil, err
	}
	if number, err := (eventLog{&after}).readNumber(ctx, tableSeen, rowkey.Bytes(id[:])); err != nil || number == 0 {
		return nil, err
	}
	return &events[0], nil
}

// measureRecord returns the size of a block's batch. It returns 0 unless the block consists of a single
// transaction of operations without long values.
func measureRecord(ctx context.Context, l *branch.Ledger, b branch.Block) (int, error) {
	body, err := l.Body(ctx, b)
	if err != nil || len(body.Entries) != 1 || !b.Absorbed.IsZero() {
		return 0, err
	}
	batch, err := l.Batch(ctx, body.Entries[0].Batch)
	if err != nil || batch.Count != 1 || batch.NamesValues() {
		return 0, err
	}
	data, err := l.Objects.Get(ctx, batch.Chunks[0].Hash)
	if err != nil {
		return 0, err
	}
	chunk, err := object.DecodeChunk(data)
	if err != nil || chunk.Transactions[0].Kind == object.TransactionCall {
		return 0, err
	}
	return len(batch.Encode()) + len(data), nil
}

// diffEvents returns the events in the rows of a table that differ between two states.
func diffEvents(ctx context.Context, name string, before, after state.Tree, onlyAdded bool) (events []Event, err error) {
	prefix := rowkey.TablePrefix(name)
	err = state.DiffWithin(ctx, before, after, state.Span{From: prefix, To: rowkey.PrefixEnd(prefix)}, func(k, old, row []byte) error {
		if !onlyAdded || old == nil {
			events = append(events, decodeEventAt(k[len(prefix):], row))
		}
		return nil
	})
	return events, err
}
