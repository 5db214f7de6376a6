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
	return object.Encode(nil, func(c *object.Coder) { codeOperations(&ops, c) })
}

// DecodeOperations decodes a block body. The error wraps object.ErrMalformed.
func DecodeOperations(body []byte) ([]Operation, error) {
	if len(body) == 0 {
		return nil, nil
	}
	return object.Decode(body, codeOperations)
}

func codeOperations(ops *[]Operation, c *object.Coder) {
	c.List(ops, MaxOperations, func(op *Operation) { op.layout(c) })
	if len(*ops) == 0 {
		c.Fail("an empty list must be encoded as zero bytes")
	}
}

// items returns the length of the array that encodes op.
func (op *Operation) items() int {
	if op.Kind == OpResign || op.Kind == OpSeat {
		return 2
	}
	return 3
}

func (op *Operation) layout(c *object.Coder) {
	items := c.Length(op.items(), 3)
	c.UintMax(&op.Kind, OpSeat)
	c.Key(&op.Key)
	switch op.Kind {
	case OpRegister:
		c.Hash(&op.Anchor)
	case OpResign, OpSeat: // the key says it all
	case OpStake, OpUnstake:
		c.Uint(&op.Amount)
	case OpVote:
		c.Key(&op.Candidate)
	case OpConvict:
		if c.IsDecoding() {
			op.Evidence = &consensus.Evidence{}
		}
		c.Nested(op.Evidence, consensus.MaxEvidenceBytes, consensus.EncodeEvidence, consensus.DecodeEvidence)
	default:
		c.Fail("operation of kind %d", op.Kind)
	}
	if items != op.items() {
		c.Fail("operation of kind %d with %d items", op.Kind, items)
	}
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
