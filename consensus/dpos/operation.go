package dpos

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// OpKind is the type of an Operation.
type OpKind uint8

// The kinds of operation.
const (
	OpRegister OpKind = 1 // Key becomes a candidate or registers another hash chain
	OpResign   OpKind = 2 // Key stops being a candidate
	OpStake    OpKind = 3 // Key adds Amount to its stake
	OpUnstake  OpKind = 4 // Key withdraws Amount
	OpVote     OpKind = 5 // Key votes for Candidate with its stake
	OpConvict  OpKind = 6 // Key is convicted by Evidence
	OpSeat     OpKind = 7 // Key is appointed; the OpSeat operations of a block name the whole set
)

// Operation is one change that a block makes to the Ledger. Kind determines which other fields are set.
type Operation struct {
	Kind      OpKind
	Key       key.Public
	Anchor    object.Hash
	Amount    uint64
	Candidate key.Public
	Evidence  *consensus.Evidence
}

// MaxOperations bounds the operations of a block.
const MaxOperations = 1024

// Convict returns the operation that convicts a delegate by evidence.
func Convict(producer key.Public, e consensus.Evidence) Operation {
	return Operation{Kind: OpConvict, Key: producer, Evidence: &e}
}

// EncodeOperations returns the block body that holds ops. The body is empty if ops is.
func EncodeOperations(ops []Operation) []byte {
	if len(ops) == 0 {
		return nil
	}
	b := object.AppendArray(nil, len(ops))
	for _, op := range ops {
		head := func(items int) {
			b = object.AppendArray(b, items)
			b = object.AppendUint(b, uint64(op.Kind))
			b = object.AppendBytes(b, op.Key[:])
		}
		switch op.Kind {
		case OpRegister:
			head(3)
			b = object.AppendHash(b, op.Anchor)
		case OpResign, OpSeat:
			head(2)
		case OpStake, OpUnstake:
			head(3)
			b = object.AppendUint(b, op.Amount)
		case OpVote:
			head(3)
			b = object.AppendBytes(b, op.Candidate[:])
		case OpConvict:
			head(3)
			b = object.AppendBytes(b, consensus.EncodeEvidence(*op.Evidence))
		}
	}
	return b
}

// DecodeOperations decodes a block body. The error wraps object.ErrMalformed.
func DecodeOperations(body []byte) ([]Operation, error) {
	if len(body) == 0 {
		return nil, nil
	}
	r := object.NewReader(body)
	n := r.Array(MaxOperations)
	if n == 0 {
		r.Fail("an empty list must be encoded as zero bytes")
	}
	var ops []Operation
	for range n {
		if r.Err() != nil {
			break
		}
		ops = append(ops, readOperation(r))
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return ops, nil
}

func readOperation(r *object.Reader) Operation {
	items := r.Array(3)
	op := Operation{Kind: OpKind(r.UintMax(uint64(OpSeat))), Key: consensus.ReadKey(r)}
	want := 3
	switch op.Kind {
	case OpRegister:
		op.Anchor = r.Hash()
	case OpResign, OpSeat:
		want = 2
	case OpStake, OpUnstake:
		op.Amount = r.Uint()
	case OpVote:
		op.Candidate = consensus.ReadKey(r)
	case OpConvict:
		e, err := consensus.DecodeEvidence(r.Bytes(consensus.MaxEvidenceBytes))
		if err != nil {
			r.Fail("%v", err)
		}
		op.Evidence = &e
	default:
		r.Fail("operation of kind %d", op.Kind)
	}
	if items != want {
		r.Fail("operation of kind %d with %d items", op.Kind, items)
	}
	return op
}

// headerVote holds the fields of a header that the producer's other headers must not contradict.
type headerVote struct {
	slot, maxProduced uint64
	rank              rank
}

// conflicts reports whether two different headers of one producer prove that it broke the protocol. An honest
// producer makes at most one block per slot, states its previous slot in each header, and never moves to a
// chain of lower rank.
func conflicts(a, b headerVote) bool {
	if a.slot > b.slot {
		a, b = b, a
	}
	return a.slot == b.slot || b.maxProduced < a.slot || b.rank.compare(a.rank) < 0
}

// VerifyEvidence returns the delegate that evidence convicts, or an error if the headers do not
// contradict each other. It needs nothing but the headers.
func VerifyEvidence(e consensus.Evidence, g *Genesis, verifier consensus.Verifier) (key.Public, error) {
	var votes [2]headerVote
	var producers [2]key.Public
	for i, s := range [...]consensus.SealedHeader{e.A, e.B} {
		h, err := consensus.DecodeHeader(s.Raw)
		if err != nil {
			return key.Public{}, err
		}
		if h.Lineage != g.Lineage || h.Branch != g.Branch {
			return key.Public{}, fmt.Errorf("evidence: %w: it belongs to another chain", consensus.ErrInvalid)
		}
		x, err := DecodeExtra(h.Extra)
		if err != nil {
			return key.Public{}, err
		}
		if err := verifier.Verify(h.Producer, key.DomainBlock, h.Lineage, object.Sum(s.Raw), s.Seal); err != nil {
			return key.Public{}, err
		}
		votes[i] = headerVote{slot: h.Slot, maxProduced: x.MaxProduced, rank: x.rank()}
		producers[i] = h.Producer
	}
	if votes[0].rank.era>>eraBits != votes[1].rank.era>>eraBits {
		return key.Public{}, fmt.Errorf("evidence: %w: its blocks belong to different epochs", consensus.ErrInvalid)
	}
	if producers[0] != producers[1] || object.Sum(e.A.Raw) == object.Sum(e.B.Raw) || !conflicts(votes[0], votes[1]) {
		return key.Public{}, fmt.Errorf("evidence: %w: its blocks do not contradict each other", consensus.ErrInvalid)
	}
	return producers[0], nil
}
