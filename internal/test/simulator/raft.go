package simulator

import (
	"slices"

	"aergo/consensus"
	"aergo/consensus/raft"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The kinds of Raft message, numbered as in consensus/raft/PROTOCOL.md.
const (
	letterAppend    = 3
	letterAskVote   = 5
	letterVote      = 6
	letterHeartbeat = 8
)

// raftTerm identifies a Raft term. Term numbers restart in each era, that is, whenever new delegates take
// over.
type raftTerm struct{ era, number uint64 }

// ballot is a host's vote in a term.
type ballot struct {
	raftTerm
	host int
}

// raftRules checks the rules of consensus/raft. No delegate breaks them, since the engine does not tolerate
// Byzantine faults.
type raftRules struct {
	*cluster
	protocol *raft.Protocol
	leaders  map[raftTerm]int  // the host that leads each term
	votes    map[ballot]uint64 // the number of the delegate voted for; 0 for the host itself
	checked  uint64            // the height of the last block that final has checked
	sets     [2][]key.Public   // the delegates of the next two heights
}

func newRaftRules(c *cluster) (*raftRules, error) {
	order := make([]int, len(c.delegates))
	for i := range order {
		order[i] = i
	}
	e, g := c.electorate(order), c.genesis
	p, err := raft.NewProtocol(consensus.Genesis{
		Lineage: g.Lineage, Branch: g.Branch, ID: g.ID, TimeMillis: genesisAt, SlotMillis: slotMillis,
	}, g.Params.Seats, e)
	if err != nil {
		return nil, err
	}

	p.Verifier = verifier{}
	first := e.Elect(g.Params.Seats)
	return &raftRules{
		cluster: c, protocol: p, leaders: map[raftTerm]int{}, votes: map[ballot]uint64{}, sets: [2][]key.Public{first, first},
	}, nil
}

func (r *raftRules) start(_ *world, host int, records []consensus.Record) (consensus.Engine, error) {
	return r.protocol.NewEngine(r.of(host).signer, records)
}

// allowance returns the number of slots within which the chain must make progress after the network faults
// end. It allows for one failed attempt to elect a leader per faulty delegate, plus three more. Each attempt
// may take the longest timeout and waste a term.
func (r *raftRules) allowance(*world) uint64 {
	n := r.genesis.Params.Seats
	return catchUpSlots + uint64((n-consensus.Majority(n)+3)*(6+n/4))
}

// filter checks every message against all earlier messages, including those from before a crash: a term has
// at most one leader, and each delegate votes at most once per term.
func (r *raftRules) filter(w *world, host int, s consensus.Send) []consensus.Send {
	n, isNote := s.Message.(consensus.Note)
	if !isNote || n.Signer.IsZero() {
		return []consensus.Send{s}
	}

	in := object.NewReader(n.Data)
	in.ArrayOf(11)
	_, _ = in.Uint(), in.Hash()
	era, kind, to, number := in.Uint(), in.Uint(), in.Uint(), in.Uint()
	in.Skip(2)
	_, refuses := in.Uint(), in.Uint()

	switch t := (raftTerm{era, number}); {
	case in.Err() != nil:
		w.failf("host %d: sends a letter that cannot be read: %v", host, in.Err())
	case kind == letterAppend || kind == letterHeartbeat:
		if !matchesFirst(r.leaders, t, host) {
			w.failf("host %d: leads term %v, as host %d has", host, t, r.leaders[t])
		}
	case kind == letterAskVote && !matchesFirst(r.votes, ballot{t, host}, 0),
		kind == letterVote && refuses == 0 && !matchesFirst(r.votes, ballot{t, host}, to):
		w.failf("host %d: votes twice in term %v", host, t)
	}
	return []consensus.Send{s}
}

// matchesFirst records v if it is the first value for k, and reports whether v equals the first value.
func matchesFirst[K, V comparable](first map[K]V, k K, v V) bool {
	if _, known := first[k]; !known {
		first[k] = v
	}
	return first[k] == v
}

// final checks that a block names the elected delegates, and that the block would survive if all of them lost
// power now.
func (r *raftRules) final(w *world, host int, b *consensus.Block) {
	if b.Height <= r.checked {
		return
	}
	delegates, next := r.sets[0], r.sets[1]
	quorum := len(delegates)/2 + 1
	if b.Height != r.checked+1 || b.Delegates != consensus.HashSet(delegates, quorum) ||
		b.NextDelegates != consensus.HashSet(next, len(next)/2+1) {
		w.failf("host %d: block %s at height %d names other delegates than were elected", host, b.ID.Short(), b.Height)
	}

	keepers := 0
	for i, h := range w.hosts {
		if slices.Contains(delegates, r.of(i).signer.public) && diskHasBlock(h.disk, b) {
			keepers++
		}
	}
	if keepers < quorum {
		w.failf("host %d: block %s at height %d is final, and on %d disks of %d", host, b.ID.Short(), b.Height, keepers, len(delegates))
	}

	r.checked, r.sets = b.Height, [2][]key.Public{next, next}
	if body := object.NewReader(b.Body); len(b.Body) > 0 {
		r.sets[1] = nil
		for range body.Array(consensus.MaxDelegates) {
			r.sets[1] = append(r.sets[1], consensus.ReadKey(body))
		}
	}
}

// diskHasBlock reports whether a disk has b: in its last vote record, as a final block, or covered by its
// state record.
func diskHasBlock(disk []consensus.Record, b *consensus.Block) bool {
	promised := false
	for _, record := range slices.Backward(disk) {
		if record.Kind == consensus.RecordState {
			_, height, _ := consensus.StateOf(record.Data) // height is 0 on an error
			return height >= b.Height
		}
		if record.Kind == consensus.RecordVoteState && promised {
			continue
		}
		promised = promised || record.Kind == consensus.RecordVoteState

		if kept, _ := record.Block(); kept != nil && kept.ID == b.ID { // kept is nil on an error
			return true
		}
	}
	return false
}

// settle checks nothing, since raft has neither an order of leaders nor convictions.
func (r *raftRules) settle(*world) {}
