package admin

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"time"

	"aergo/consensus/directory"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// NetworkInfo is the state of a repository's network, as one of its nodes sees it.
type NetworkInfo struct {
	Settings directory.Network
	Genesis  object.Hash // block of the Directory that founds the network
	Trust    object.Hash // of the founding delegates, with which proofs are checked
	Branches []NetworkBranch
	Notices  []string              // about amendments and the governing contract: see governance.Charter
	Changes  []directory.Amendment // that are open, or adopted and not in force yet

	Joining bool   // a node runs here, and waits for a snapshot of another node
	Failure string // the error by which the node here has ended a moment ago; empty if there is none

	// Only a running node knows the fields below.

	Running   bool
	Self      string    // identity that makes blocks here
	Seated    bool      // this identity is a delegate
	Slot      uint64    // present slot
	SlotBegan time.Time // time at which the slot began
	Round     uint64
	Term      uint64
	Height    uint64 // height of the newest accepted block
	Final     uint64 // height of the newest final block
	Rests     bool   // no blocks are made, since there is nothing to do
	Waits     bool   // too few delegates are connected to make blocks final
	Handover  bool   // other delegates are about to take over
	Delegates []NetworkDelegate
	Coming    []string // producers of the next slots, beginning with the present one
	Peers     []NetworkPeer

	Quorum          int    // delegates that it takes to make a block final; 0 for more than two thirds
	Reorganisations uint64 // times at which accepted changes were left for another fork, since the node started
	Queue           NetworkQueue

	Behind    uint64        // blocks that are final at other delegates, and not here
	BehindFor time.Duration // since the node has learned of a final block that it still lacks
	Producers []string      // to whom the governing contract gives the next block of the default branch; nil for all

	Election *NetworkElection `json:",omitempty"` // nil unless the network counts terms for a governor

	// ForeignSigners are the writers whose latest submission was signed on a commit that this node lacks.
	ForeignSigners []string `json:",omitempty"`
	// Writers counts the identities that may write on all branches. It is set only with ForeignSigners.
	Writers int `json:",omitempty"`
}

// NetworkElection describes the current term of a network that counts terms for a governor.
type NetworkElection struct {
	IsRanked bool   // the governor ranks the candidates; otherwise the Directory's votes do
	Seats    int    // to fill in this term
	End      uint64 // last slot of the term, or its last height
	BySlot   bool   // End is a slot
}

// NetworkQueue is what waits at a node to become final.
type NetworkQueue struct {
	Transactions uint64        // that this node has accepted
	Relayed      uint64        // transactions that other nodes have accepted, and that may need a block
	Changes      int           // pushes, merges and changes of the Directory
	Unsettled    bool          // an accepted block with changes is not final
	Stalled      time.Duration // for which work has waited, with enough delegates there, and nothing has become final

	Limit uint64  // of Transactions, at which submissions are asked to wait; 0 while all are
	Rate  float64 // at which Transactions have lately become final, a second
	Busy  bool    // a submission was asked to wait a moment ago, since the limit was reached
}

// NetworkBranch has the accepted and the final head of a branch.
type NetworkBranch struct {
	Name           ref.Name
	Accepted       object.Hash // may still lose against another block
	AcceptedHeight uint64
	Final          object.Hash // can never be undone
	FinalHeight    uint64
}

// NetworkDelegate is a delegate, or a candidate who can be elected.
type NetworkDelegate struct {
	Name     string // identity; empty if the Directory no longer has it
	Key      directory.Key
	Sits     bool   // is a delegate
	Comes    bool   // becomes a delegate at the end of the handover
	Weight   uint64 // stake of all votes for it
	Lost     uint64 // slots missed since it has become a delegate, and all were there once
	Missed   uint64 // newest slots missed in a row
	Excluded uint64 // first round in which it has turns again; 0 if it has turns
	Resigned bool
	Jailed   bool // convicted by evidence
	Awaited  bool // the node has never been in touch with it
	Replaced bool // the identity has another key now, so its node does not vote with this one
	Rank     int  `json:",omitempty"` // in the governor's ranking, from 1; 0 if that does not name it
}

// Label returns the name, or the first digits of the key if there is none.
func (d NetworkDelegate) Label() string {
	if d.Replaced {
		return d.Name + " (old key)"
	}
	return cmp.Or(d.Name, hex.EncodeToString(d.Key[:4]))
}

// NetworkPeer is another node.
type NetworkPeer struct {
	Name      string // identity of the node's owner
	Address   string
	Connected bool
	RoundTrip time.Duration // 0 if unknown
	ID        string        // of its daemon
	Lags      bool          // it is connected, and has long lacked changes that are final here
}

// Ready reports whether the node is connected to enough delegates to make blocks final.
func (n NetworkInfo) Ready() bool {
	there, _, needed := n.Presence()
	return n.Running && there >= needed
}

// Presence counts the delegates that the node reaches, all of them, and those that it takes to make a block
// final.
func (n NetworkInfo) Presence() (there, seats, needed int) {
	for _, d := range n.Delegates {
		if d.Sits {
			seats++
		}
		if d.Sits && n.Reaches(d) {
			there++
		}
	}
	return there, seats, cmp.Or(n.Quorum, 2*seats/3+1)
}

// Reaches reports whether the node is that of a delegate, or is connected to one of its nodes.
func (n NetworkInfo) Reaches(d NetworkDelegate) bool {
	connected := func(p NetworkPeer) bool { return p.Connected && p.Name == d.Name }
	return d.Name != "" && !d.Replaced && (d.Name == n.Self || slices.ContainsFunc(n.Peers, connected))
}

// Network returns the state of the repository's network as far as the repository's files have it. A daemon
// with a node of the network knows more. The error wraps directory.ErrNoNetwork if the owner runs the
// repository alone.
func Network(ctx context.Context, r *plumbing.Repository) (NetworkInfo, error) {
	var out NetworkInfo
	l, err := RefreshedLedger(ctx, r)
	if err != nil {
		return out, err
	}
	n := l.Directory.Network()
	if n == nil || !r.Config().Network {
		return out, directory.ErrNoNetwork
	}
	protocol, err := ProtocolOf(ctx, l, l.Directory)
	if err != nil {
		return out, err
	}
	out.Settings, out.Genesis, out.Trust = *n, protocol.Genesis().ID, protocol.Genesis().Delegates
	if out.Notices, err = charterNotices(ctx, r, l.Directory); err != nil {
		return out, err
	}
	for _, a := range l.Directory.Amendments() {
		if stage := a.Stage(r.Now()); stage == directory.Open || stage == directory.Adopted {
			out.Changes = append(out.Changes, a)
		}
	}

	branches, err := r.Refs.Branches(ctx)
	if err != nil {
		return out, err
	}
	for _, b := range branches {
		final, err := l.Block(ctx, b.Head)
		if err != nil {
			return out, err
		}
		tip, err := r.Tip(ctx, l, b)
		if err != nil {
			return out, err
		}
		out.Branches = append(out.Branches, NetworkBranch{
			Name: b.Name, Accepted: tip.ID, AcceptedHeight: tip.Height, Final: final.ID, FinalHeight: final.Height,
		})
	}
	return out, nil
}

// charterNotices returns those of the charter after the last final block.
func charterNotices(ctx context.Context, r *plumbing.Repository, d *directory.Directory) ([]string, error) {
	if !d.MayBeGoverned() {
		return nil, nil
	}
	governed, err := r.CurrentBranch(ctx)
	if err != nil {
		return nil, err
	}
	c, err := governance.At(ctx, r, d.ID, governed.Head)
	if err != nil {
		return nil, err
	}
	_, ignored, err := c.AskElection(ctx)
	return slices.Concat(c.Notices, ignored), err
}
