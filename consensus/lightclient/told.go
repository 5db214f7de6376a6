package lightclient

import (
	"fmt"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/value"
)

// ToldProof proves what a call of a contract has answered and emitted in a block. The block's header names
// its body, which says where the call stands, and its receipts, which have there the hash of what it has
// told.
type ToldProof struct {
	Batch    object.Hash
	Index    uint64 // of the transaction in its batch
	Told     []byte // encoded execution.Told
	Body     []byte // encoded object.Body of the block
	Receipts []byte // encoded object.Receipts of the block
}

// ShownCall is a call with what it has told.
type ShownCall struct {
	execution.Told
	Batch object.Hash
	Index uint64
}

// Verify verifies a call against the header of its block.
func (t *ToldProof) Verify(at *object.Header) (*ShownCall, error) {
	for _, part := range []struct {
		kind object.Kind
		data []byte
		want object.Hash
	}{{object.KindBody, t.Body, at.Entries}, {object.KindReceipts, t.Receipts, at.Receipts}} {
		pieces, err := object.Split(part.kind, part.data)
		if err != nil {
			return nil, err
		}
		if pieces[len(pieces)-1].Hash != part.want {
			return nil, fmt.Errorf("the %s is not the block's", part.kind)
		}
	}
	body, err := object.DecodeBody(t.Body)
	if err != nil {
		return nil, err
	}
	receipts, err := object.DecodeReceipts(t.Receipts)
	if err != nil {
		return nil, err
	}
	place, found := placeOf(body, t.Batch, t.Index)
	if !found || resultAt(receipts, place) != object.Sum(t.Told) {
		return nil, fmt.Errorf("transaction %s.%d has not told that in the block", t.Batch.Short(), t.Index)
	}
	told, err := execution.DecodeTold(t.Told)
	if err != nil {
		return nil, err
	}
	values := [][]byte{}
	if len(told.Answer) > 0 {
		values = append(values, told.Answer)
	}
	for _, e := range told.Events {
		values = append(values, e.Values...)
	}
	for _, v := range values {
		if err := value.Check(v); err != nil {
			return nil, fmt.Errorf("%w: %w", object.ErrMalformed, err)
		}
	}
	return &ShownCall{Told: *told, Batch: t.Batch, Index: t.Index}, nil
}

// placeOf returns how many transactions of a block stand before one, and whether the block has it.
func placeOf(body *object.Body, batch object.Hash, index uint64) (place uint64, found bool) {
	for i := range body.Entries {
		for _, run := range body.Entries[i].Runs {
			if body.Entries[i].Batch == batch && index >= run.First && index-run.First < run.Count {
				return place + index - run.First, true
			}
			place += run.Count
		}
	}
	return 0, false
}

// resultAt returns the result in the receipt at a place.
func resultAt(receipts *object.Receipts, place uint64) object.Hash {
	for _, run := range receipts.Runs {
		if place < run.Count {
			return run.Receipt.Result
		}
		place -= run.Count
	}
	return object.Hash{}
}

// Encode returns the canonical encoding of t.
func (t *ToldProof) Encode() []byte {
	b := object.AppendUint(object.AppendHash(object.AppendArray(nil, 5), t.Batch), t.Index)
	return object.AppendBytes(object.AppendBytes(object.AppendBytes(b, t.Told), t.Body), t.Receipts)
}

// DecodeToldProof decodes a proof without verifying it. It keeps data.
func DecodeToldProof(data []byte) (*ToldProof, error) {
	r := object.NewReader(data)
	r.ArrayOf(5)
	t := &ToldProof{Batch: r.Hash(), Index: r.Uint(), Told: r.Bytes(len(data)), Body: r.Bytes(len(data)), Receipts: r.Bytes(len(data))}
	return t, r.End()
}
