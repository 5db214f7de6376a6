package admin

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// NetworkInfo is the state of a repository's network, as one of its nodes sees it.
type NetworkInfo struct {
	Settings directory.Network
	Genesis  object.Hash // block of the Directory that founds the network
	Trust    object.Hash // hash of the founding delegates, for checking proofs
	Branches []NetworkBranch
	Notices  []string              // messages about amendments and the governor; see governance.Charter
	Changes  []directory.Amendment // amendments that are open, or adopted but not yet in force

	Joining bool // the local node is waiting for another node's snapshot
	// Awaited names the delegates without whom a restored node cannot start, if no other node runs.
	Awaited []string `json:",omitempty"`
	Failure string   // the error that recently stopped the local node, if any
	// UnlistedAddress is set if the Directory names another daemon than the one that runs the local node. It
	// is the Directory's address with this daemon's key, and ListedName the identity that has that address.
	UnlistedAddress, ListedName string `json:",omitempty"`

	// Only a running node knows the fields below.

	Running   bool
	Self      string    // identity that makes this node's blocks
	Seated    bool      // Self is a delegate
	Slot      uint64    // present slot
	SlotBegan time.Time // time at which the slot began
	Round     uint64
	Term      uint64 // as the governor counts, if it does
	Height    uint64 // height of the newest accepted block
	Final     uint64 // height of the newest final block
	Rests     bool   // no blocks are made, since there is nothing to do
	Waits     bool   // too few delegates are connected to finalize blocks
	Handover  bool   // other delegates are about to take over
	Delegates []NetworkDelegate
	Coming    []string // producers of the next slots, beginning with the present one
	Peers     []NetworkPeer
	Own       NetworkPeer `json:",omitzero"` // this node's report
	Time      time.Time   `json:",omitzero"` // by this node's clock

	Quorum          int    // delegates needed to finalize a block; 0 for more than two thirds
	Reorganisations uint64 // switches to another fork that abandoned changes, since the node started
	Queue           NetworkQueue

	Behind    uint64        // blocks that are final at other delegates but not locally
	BehindFor time.Duration // time since the node learned of a final block that it still lacks
	Producers []string      // the governor's choice for the default branch's next block; nil for all

	Election *NetworkElection `json:",omitempty"` // nil unless the network counts terms for a governor
	// IsDismissed is set if Self has had a seat and is still a candidate, but the governor no longer ranks
	// it.
	IsDismissed bool `json:",omitempty"`

	// ForeignSigners are the writers whose latest submission was signed on a commit that this node lacks.
	ForeignSigners []string `json:",omitempty"`
	// Writers counts the identities that may write on all branches. It is set only if ForeignSigners is not
	// empty.
	Writers int `json:",omitempty"`
}

// NetworkElection describes the current term, the period for which delegates are elected. It applies to a
// network that counts terms for a governing contract (the governor).
type NetworkElection struct {
	IsRanked bool   // the governor ranks the candidates; otherwise the Directory's votes do
	Seats    int    // number of seats to fill in this term
	End      uint64 // last slot of the term, or its last height
	BySlot   bool   // End is a slot
}

// NetworkQueue describes the work that is waiting at a node to become final.
type NetworkQueue struct {
	Transactions uint64        // transactions that this node has accepted
	Relayed      uint64        // transactions that other nodes have accepted, and that may need a block
	Changes      int           // pushes, merges and changes of the Directory
	Unsettled    bool          // an accepted block with changes is not final
	Stalled      time.Duration // how long nothing has become final despite waiting work and a quorum

	Limit uint64  // queue length at which submissions must wait; 0 if all or none must
	Rate  float64 // recent rate of finalized Transactions per second
	Busy  bool    // a submission recently had to wait because of Limit
}

// NetworkBranch has the accepted and the final head of a branch.
type NetworkBranch struct {
	Name           ref.Name
	Accepted       object.Hash // may still be replaced by a competing block
	AcceptedHeight uint64
	Final          object.Hash // can never be undone
	FinalHeight    uint64
}

// NetworkDelegate is a delegate, or a candidate who can be elected.
type NetworkDelegate struct {
	Name     string // identity; empty if the Directory no longer has it
	Key      directory.Key
	Sits     bool   // is currently a delegate
	Comes    bool   // becomes a delegate at the end of the handover
	Weight   uint64 // total stake of the votes for it
	Lost     uint64 // slots missed since it became a delegate and all delegates were first present
	Missed   uint64 // consecutive slots missed most recently
	Excluded uint64 // first round in which it has slots again; 0 if it is not excluded
	Resigned bool
	Jailed   bool // convicted by evidence
	Awaited  bool // the node has never been in touch with it
	Replaced bool // the identity has a new key, and its node does not vote with Key
	IsOldKey bool `json:",omitempty"` // the identity has a new key
	LacksKey bool `json:",omitempty"` // its node runs, but does not have Key
	Rank     int  `json:",omitempty"` // position in the governor's ranking, from 1; 0 if unranked
}

// Label returns the delegate's name or, if the delegate has no name, the first digits of its key.
func (d NetworkDelegate) Label() string {
	if d.Replaced || d.IsOldKey {
		return d.Name + " (old key)"
	}
	return cmp.Or(d.Name, hex.EncodeToString(d.Key[:4]))
}

// The reasons why a running delegate does not vote.
const (
	SilenceWrongClock  = "wrong-clock"  // most other delegates disagree with its clock
	SilenceSignedAhead = "signed-ahead" // it has signed a block for a future slot
	SilenceSuspended   = "suspended"    // it has missed two turns in a row, and gets none for a while
	SilenceUnexplained = "unexplained"  // blocks become final without it
)

// NetworkPeer is another node.
type NetworkPeer struct {
	Name      string // identity of the node's owner
	Address   string
	Connected bool
	RoundTrip time.Duration // 0 if unknown
	ID        string        // ID of its daemon
	Lags      bool          // connected, but has long lacked changes that are final locally

	// The fields below come from the node's own report.

	HasReported bool          `json:",omitempty"`
	ClockOffset time.Duration `json:",omitempty"` // how far its clock is ahead of the median of all nodes' clocks
	IsClockOff  bool          `json:",omitempty"` // that is surely enough to cost it turns
	LastVote    time.Time     `json:",omitzero"`  // zero if it has not voted since it started
	Silence     string        `json:",omitempty"` // why it does not vote: one of the Silence constants, or empty
}

// Ready reports whether the node is connected to enough delegates to make blocks final.
func (n NetworkInfo) Ready() bool {
	there, _, needed := n.Presence()
	return n.Running && there >= needed
}

// Presence returns the number of delegates that the node reaches, the total number of delegates, and the
// number needed to finalize a block.
func (n NetworkInfo) Presence() (reachable, seats, needed int) {
	for _, d := range n.Delegates {
		if d.Sits {
			seats++
		}
		if d.Sits && n.Reaches(d) {
			reachable++
		}
	}
	return reachable, seats, cmp.Or(n.Quorum, 2*seats/3+1)
}

// Reaches reports whether the node is, or is connected to, a node that can sign for delegate d. One that is
// silent for no known reason counts: only the next block can show whether it votes again.
func (n NetworkInfo) Reaches(d NetworkDelegate) bool {
	p := NodeOf(n, d.Name)
	return p.Connected && !d.Replaced && !d.LacksKey && p.Silence != SilenceWrongClock && p.Silence != SilenceSignedAhead
}

// NodeOf returns the connected node of an identity, which may be the local one, or the zero value.
func NodeOf(n NetworkInfo, name string) NetworkPeer {
	if name == "" {
		return NetworkPeer{}
	}
	if name == n.Self {
		n.Own.Name, n.Own.Connected = name, true
		return n.Own
	}
	return lists.First(n.Peers, func(p NetworkPeer) bool { return p.Connected && p.Name == name })
}

// ReportingNodes returns, for each identity, its connected node if that has reported, the local one first.
func ReportingNodes(n NetworkInfo) (nodes []NetworkPeer) {
	for _, p := range append([]NetworkPeer{NodeOf(n, n.Self)}, n.Peers...) {
		if p.Connected && p.HasReported && !slices.ContainsFunc(nodes, func(q NetworkPeer) bool { return q.Name == p.Name }) {
			nodes = append(nodes, p)
		}
	}
	return nodes
}

// Network returns the state of the repository's network that is recorded in the repository's files. A daemon
// that runs a node of the network knows more. The error wraps directory.ErrNoNetwork if the owner runs the
// repository alone.
func (v Service) Network(ctx context.Context) (NetworkInfo, error) {
	r := v.repo
	var out NetworkInfo
	l, err := RefreshedLedger(ctx, r)
	if err != nil {
		return out, err
	}
	n := l.Directory.Network()
	if n == nil || !r.Capabilities().AwaitsFinality {
		return out, directory.ErrNoNetwork
	}
	protocol, err := ProtocolOf(ctx, l, l.Directory)
	if err != nil {
		return out, err
	}
	out.Settings, out.Genesis, out.Trust = *n, protocol.Genesis().ID, protocol.Genesis().Delegates
	if out.Notices, out.Term, err = askCharter(ctx, r, l.Directory); err != nil {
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

// askCharter returns the warnings about the network's governance as of the last final block, such as that the
// governing contract does not answer, and the governor's number for the term; see [governance.Charter].
func askCharter(ctx context.Context, r *plumbing.Repository, d *directory.Directory) (notices []string, term uint64, err error) {
	if !d.MayBeGoverned() {
		return nil, 0, nil
	}
	governed, err := r.CurrentBranch(ctx)
	if err != nil {
		return nil, 0, err
	}
	c, err := governance.CharterAt(ctx, r, d.ID, governed.Head)
	if err != nil {
		return nil, 0, err
	}
	_, ignored, err := c.AskElection(ctx)
	if err == nil {
		term, err = c.AskTerm(ctx)
	}
	return slices.Concat(c.Notices, ignored), term, err
}
