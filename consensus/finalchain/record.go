package finalchain

import (
	"fmt"

	"aergo/consensus"
	"aergo/repo/object"
)

// decisionItems is the number of elements in the stored record of a decided block, if the record has no
// proof: the version, the delegates' signatures (attestations) and the block. In a record with a proof, the
// proof follows the version.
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

// HistoryRecords returns a record of the state before the oldest block in n.History, followed by a record of
// each block in n.History. An engine's Records method adds its vote state to these records.
func (n *Node[S]) HistoryRecords() []consensus.Record {
	records := []consensus.Record{{Kind: consensus.RecordState, Data: n.base.Encode()}}
	for _, d := range n.History {
		records = append(records, d.record())
	}
	return records
}

// Loader holds the engine-specific functions that Node.Load needs.
type Loader[S any] struct {
	State     func(*Chain, []byte) (S, error) // decodes a state
	VoteState func(consensus.Record) error    // restores the engine from a RecordVoteState
	Proof     func(*object.Reader) []byte     // reads a Decision.Proof; nil if the engine has no proofs
	Extend    func(d *Decision, after S)      // calls Node.Extend and starts the engine's next height
}

// Load restores a new node from the records of an earlier run.
func (n *Node[S]) Load(records []consensus.Record, loader Loader[S]) error {
	for i, r := range records {
		var err error
		switch {
		case r.Kind == consensus.RecordState && i == 0:
			n.base, err = loader.State(n.base.tip().chain, r.Data)
			n.Head = n.base
		case r.Kind == consensus.RecordVoteState:
			err = loader.VoteState(r)
		case r.Kind == consensus.RecordOwn:
			err = n.loadDecision(r.Data, loader)
		default:
			err = fmt.Errorf("%w: kind %d", object.ErrMalformed, r.Kind)
		}
		if err != nil {
			return fmt.Errorf("record %d: %w", i, err)
		}
	}
	return nil
}

// loadDecision restores a final block from its record. A later record of the same block supplies its
// certificate. Blocks older than the engine's starting state are skipped.
func (n *Node[S]) loadDecision(data []byte, loader Loader[S]) error {
	r, d, items := object.NewReader(data), &Decision{}, decisionItems
	if loader.Proof != nil {
		items++
	}
	r.ArrayOf(items)
	consensus.ReadVersion(r)
	if loader.Proof != nil {
		d.Proof = loader.Proof(r)
	}
	attested, block := consensus.ReadSigned(r), r.Bytes(consensus.MaxBlockBytes)
	err := r.End()
	if err == nil {
		d.Block, err = consensus.DecodeBlock(block)
	}
	if err != nil {
		return err
	}

	if d.Block.Height == n.Height() {
		after, err := n.Head.Apply(d.Block)
		if err != nil {
			return err
		}
		loader.Extend(d, after)
	}
	if known := n.DecisionAt(d.Block.Height); known != nil && known.Block.ID == d.Block.ID {
		known.Attested = attested
	}
	return nil
}
