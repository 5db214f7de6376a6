package branch

import (
	"fmt"
	"slices"

	"aergo/internal/hint"
	"aergo/repo/key"
	"aergo/repo/object"
)

// PoolReceipt is a producer's signed acknowledgement of a submitted batch, with its ID and encoding.
type PoolReceipt struct {
	ID object.Hash
	*object.PoolReceipt
	Record []byte
	Seal   key.Signature
}

// SignPoolReceipt signs a receipt in the name of a producer. It fails if the receipt is larger
// than a record may be.
func SignPoolReceipt(r *object.PoolReceipt, producer Signer) (PoolReceipt, error) {
	r.Producer = producer.Identity
	data := r.Encode()
	if len(data) > object.MaxSizeBytes {
		return PoolReceipt{}, hint.With(fmt.Errorf("receipt: %w: %d exclusions do not fit one record", FaultReceipt, len(r.Excluded)),
			"too many of its transactions were refused to list them all; submit them in several smaller parts")
	}
	id := object.Sum(data)
	return PoolReceipt{ID: id, PoolReceipt: r, Record: data, Seal: producer.Private.Sign(key.DomainPoolReceipt, r.Lineage, id)}, nil
}

// ReadPoolReceipt decodes a receipt and its seal. It does not verify the seal.
func ReadPoolReceipt(record, seal []byte) (PoolReceipt, error) {
	r, err := object.DecodePoolReceipt(record)
	if err != nil {
		return PoolReceipt{}, err
	}
	sig, err := key.SignatureFromBytes(seal)
	if err != nil {
		return PoolReceipt{}, fmt.Errorf("receipt: %w", err)
	}
	return PoolReceipt{ID: object.Sum(record), PoolReceipt: r, Record: record, Seal: sig}, nil
}

// Verify checks the producer's seal. The error wraps key.ErrBadSignature.
func (r PoolReceipt) Verify() error {
	if err := key.Verify(key.Public(r.Producer.Key), key.DomainPoolReceipt, r.Lineage, r.ID, r.Seal); err != nil {
		return fmt.Errorf("receipt: %w", err)
	}
	return nil
}

// IsTimed reports whether a call in this batch or an earlier batch has read the block's height or time. The
// verdicts then hold only for the receipt's time, and are not guaranteed.
func (r PoolReceipt) IsTimed() bool {
	_, has := object.FindExtension(r.Extensions, object.ExtensionTimed)
	return has
}

// Kept reports whether the receipt's promise was kept: whether the actual verdicts (runs, ascending) and
// exclusions equal the verdicts and exclusions in the receipt.
func (r PoolReceipt) Kept(runs []object.Run, excluded []object.Exclusion) bool {
	same := func(a, b object.Exclusion) bool { return sameExclusion(&a, &b) }
	return slices.Equal(runs, r.Runs) && slices.EqualFunc(excluded, r.Excluded, same)
}
