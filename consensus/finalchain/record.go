package finalchain

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/object"
)

// decisionItems is the number of elements in the record of a decision without a proof: version, attestations
// and block. A proof comes after the version.
const decisionItems = 3

func (d *Decision) record() consensus.Record {
	items := decisionItems
	if len(d.Proof) > 0 {
		items++
	}
	b := object.AppendUint(object.AppendArray(nil, items), consensus.Version)
	b = consensus.AppendSigned(append(b, d.Proof...), d.Attested)
	return consensus.Record{Kind: consensus.RecordOwn, Data: object.AppendBytes(b, d.Block.Encode())}
}

// HistoryRecords returns the state before the newest final blocks, and those blocks. With the engine's vote
// state they are its Records.
func (n *Node[S]) HistoryRecords() []consensus.Record {
	records := []consensus.Record{{Kind: consensus.RecordState, Data: n.base.Encode()}}
	for _, d := range n.History {
		records = append(records, d.record())
	}
	return records
}

// Loader is an engine's part in loading its records.
type Loader[S any] struct {
	State     func(*Chain, []byte) (S, error) // decodes a state
	VoteState func(consensus.Record) error    // restores the engine from a RecordVoteState
	Proof     func(*object.Reader) []byte     // reads a Decision.Proof; nil for an engine that has none
	Extend    func(d *Decision, after S)      // Node.Extend, with whatever else the engine does at a new height
}

// Load continues a new node from the records of an earlier one.
func (n *Node[S]) Load(records []consensus.Record, by Loader[S]) error {
	for i, r := range records {
		var err error
		switch {
		case r.Kind == consensus.RecordState && i == 0:
			n.base, err = by.State(n.base.tip().chain, r.Data)
			n.Head = n.base
		case r.Kind == consensus.RecordVoteState:
			err = by.VoteState(r)
		case r.Kind == consensus.RecordOwn:
			err = n.loadDecision(r.Data, by)
		default:
			err = fmt.Errorf("%w: kind %d", object.ErrMalformed, r.Kind)
		}
		if err != nil {
			return fmt.Errorf("record %d: %w", i, err)
		}
	}
	return nil
}

// loadDecision takes a final block from its record. A later record of the same block has its certificate.
// Blocks before the state from which the engine starts are left out.
func (n *Node[S]) loadDecision(data []byte, by Loader[S]) error {
	r, d, items := object.NewReader(data), &Decision{}, decisionItems
	if by.Proof != nil {
		items++
	}
	r.ArrayOf(items)
	consensus.ReadVersion(r)
	if by.Proof != nil {
		d.Proof = by.Proof(r)
	}
	attested, block := consensus.ReadSigned(r), r.Bytes(consensus.MaxBlockBytes)
	err := r.End()
	if err == nil {
		d.Block, err = consensus.DecodeBlock(consensus.DecodeHeader, block)
	}
	if err != nil {
		return err
	}

	if d.Block.Height == n.Height() {
		after, err := n.Head.Apply(d.Block)
		if err != nil {
			return err
		}
		by.Extend(d, after)
	}
	if known := n.DecisionAt(d.Block.Height); known != nil && known.Block.ID == d.Block.ID {
		known.Attested = attested
	}
	return nil
}
