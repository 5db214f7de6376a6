package shape

import (
	"cmp"
	"encoding/hex"
	"time"

	"aergo/consensus/directory"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/object"
)

// FinalityStatus is the part of a Status that says up to which block a network's delegates have accepted the
// checked-out branch.
type FinalityStatus struct {
	Running  bool        `json:"running"`  // a node runs here
	Accepted object.Hash `json:"accepted"` // the newest block, which may still be lost
	Height   uint64      `json:"accepted_height"`
}

// NetworkStatus is the state of a network, as one of its nodes sees it. The fields after Running are known
// only if Running is set.
type NetworkStatus struct {
	Genesis    object.Hash       `json:"genesis"` // block of the Directory that founds the network
	SlotMillis uint64            `json:"slot_millis"`
	Seats      int               `json:"seats"`
	Branches   []NetworkBranch   `json:"branches"`
	Joining    bool              `json:"joining"` // a node runs here, but no peer has admitted it yet
	Running    bool              `json:"running"` // a node runs here
	Ready      bool              `json:"ready"`   // the node reaches enough delegates to make blocks final
	Self       string            `json:"self"`    // identity that makes blocks here
	Seated     bool              `json:"seated"`  // this node is a delegate
	Slot       uint64            `json:"slot"`
	SlotBegan  *time.Time        `json:"slot_began"`
	Round      uint64            `json:"round"`
	Term       uint64            `json:"term"`
	Height     uint64            `json:"height"` // height of the delegates' chain
	Final      uint64            `json:"final"`
	Rests      bool              `json:"rests"`
	Waits      bool              `json:"waits"`
	Handover   bool              `json:"handover"`
	Delegates  []NetworkDelegate `json:"delegates"`
	Coming     []string          `json:"coming"` // the delegates of the next slots
	Peers      []NetworkPeer     `json:"peers"`

	Trust           object.Hash   `json:"trust"` // hash of the founding delegates, against which proofs are checked
	Health          NetworkHealth `json:"health"`
	Quorum          int           `json:"quorum"` // the number of delegates needed to make a block final
	Reorganisations uint64        `json:"reorganisations"`
	Queue           NetworkQueue  `json:"queue"`

	Engine  string      `json:"engine"`
	Behind  uint64      `json:"behind"`  // blocks that are final at other delegates, but not here
	Changes []Amendment `json:"changes"` // amendments that are open, or adopted but not yet in force

	Election *NetworkElection `json:"election"` // null unless the network counts terms for a governor

	// ForeignSigners are the writers whose latest submission was signed on a commit that this node lacks.
	ForeignSigners []string `json:"foreign_signers,omitempty"`
	// ClockOffsetMicros is as in NetworkPeer, for this node.
	ClockOffsetMicros *int64 `json:"clock_offset_micros,omitempty"`
}

// NetworkElection describes the current term, the period between two elections of delegates. It applies to
// networks that count such terms for their governing contract.
type NetworkElection struct {
	IsRanked bool   `json:"ranked"` // the governor ranks the candidates; otherwise the Directory's votes count
	Seats    int    `json:"seats"`
	End      uint64 `json:"term_end"` // last slot of the term, or its last height
	BySlot   bool   `json:"by_slot"`
}

// NetworkHealth is an assessment of a network's health.
type NetworkHealth struct {
	Healthy  bool             `json:"healthy"`
	State    string           `json:"state"`
	Summary  string           `json:"summary"`
	Hint     string           `json:"hint"`
	Warnings []NetworkWarning `json:"warnings"`
}

// NetworkWarning is a warning for the operator of a node.
type NetworkWarning struct {
	Code     string `json:"code"`
	Delegate string `json:"delegate"` // empty if the warning concerns no particular delegate
	Text     string `json:"text"`
}

// NetworkQueue describes the transactions and changes that wait at a node to become final.
type NetworkQueue struct {
	Transactions   uint64 `json:"transactions"`
	Limit          uint64 `json:"limit"`
	FinalPerSecond uint64 `json:"final_per_second"`
	Relayed        uint64 `json:"relayed"`
	Changes        int    `json:"changes"`
	StalledMillis  int64  `json:"stalled_millis"`
}

func ofHealth(v admin.Health) NetworkHealth {
	warnings := mapSlice(v.Warnings, func(w admin.Warning) NetworkWarning { return NetworkWarning(w) })
	return NetworkHealth{Healthy: v.Green(), State: string(v.State), Summary: v.Summary, Hint: v.Hint, Warnings: warnings}
}

// NetworkBranch holds two heads of a branch: the newest block that is final, and the newest block that the
// delegates have accepted.
type NetworkBranch struct {
	Name           string      `json:"name"`
	Final          object.Hash `json:"final"`
	FinalHeight    uint64      `json:"final_height"`
	Accepted       object.Hash `json:"accepted"`
	AcceptedHeight uint64      `json:"accepted_height"`
}

// NetworkDelegate is a delegate, or a candidate.
type NetworkDelegate struct {
	Name          string `json:"name"`
	Key           string `json:"key"`
	Sits          bool   `json:"sits"`
	Comes         bool   `json:"comes"` // takes a seat when the handover is done
	Votes         uint64 `json:"votes"`
	Lost          uint64 `json:"lost"`           // slots missed since the delegate was seated
	Missed        uint64 `json:"missed"`         // consecutive slots missed
	ExcludedUntil uint64 `json:"excluded_until"` // first round in which the delegate has turns again; 0 if it has turns
	Resigned      bool   `json:"resigned"`
	Jailed        bool   `json:"jailed"`
	Rank          int    `json:"rank"` // the governor's ranking, from 1; 0 for none

	LastVote time.Time `json:"last_vote,omitzero"`
	Silence  string    `json:"silence,omitempty"` // why it does not vote, although its node runs
}

// NetworkPeer is another node.
type NetworkPeer struct {
	Name            string `json:"name"`
	Address         string `json:"address"`
	Connected       bool   `json:"connected"`
	RoundTripMicros uint64 `json:"round_trip_micros"` // 0 if it is not known
	// ClockOffsetMicros is how far its clock is ahead of the median of all nodes' clocks, if that is known.
	ClockOffsetMicros *int64 `json:"clock_offset_micros,omitempty"`
}

// OfNetworkStatus returns the JSON form of a network's state.
func OfNetworkStatus(n repo.NetworkInfo) NetworkStatus {
	out := NetworkStatus{
		Genesis: n.Genesis, SlotMillis: n.Settings.SlotMillis, Seats: n.Settings.Seats, Branches: []NetworkBranch{},
		Joining: n.Joining, Running: n.Running, Ready: n.Ready(), Self: n.Self, Seated: n.Seated, Slot: n.Slot, Round: n.Round, Term: n.Term,
		Height: n.Height, Final: n.Final, Rests: n.Rests, Waits: n.Waits, Handover: n.Handover,
		Delegates: []NetworkDelegate{}, Coming: cloneNonNil(n.Coming), Peers: []NetworkPeer{},
		Trust: n.Trust, Health: ofHealth(admin.HealthOf(n)), Reorganisations: n.Reorganisations,
		Queue: NetworkQueue{
			Transactions: n.Queue.Transactions, Limit: n.Queue.Limit, FinalPerSecond: uint64(n.Queue.Rate), Relayed: n.Queue.Relayed,
			Changes: n.Queue.Changes, StalledMillis: n.Queue.Stalled.Milliseconds(),
		},
	}
	out.Engine, out.Behind, out.Changes = cmp.Or(n.Settings.Engine, directory.DPoS), n.Behind, []Amendment{}
	for _, a := range n.Changes {
		out.Changes = append(out.Changes, OfAmendment(a, time.UnixMilli(0))) // n.Changes has no expired amendments
	}
	out.ForeignSigners, out.ClockOffsetMicros = n.ForeignSigners, clockOffsetOf(n.Own)
	out.Election = (*NetworkElection)(n.Election)
	if n.Running {
		_, _, out.Quorum = n.Presence()
	}
	if !n.SlotBegan.IsZero() {
		out.SlotBegan = &n.SlotBegan
	}
	for _, b := range n.Branches {
		out.Branches = append(out.Branches, NetworkBranch{string(b.Name), b.Final, b.FinalHeight, b.Accepted, b.AcceptedHeight})
	}
	for _, d := range n.Delegates {
		node := admin.NodeOf(n, d.Name)
		out.Delegates = append(out.Delegates, NetworkDelegate{
			Name: d.Name, Key: hex.EncodeToString(d.Key[:]), Sits: d.Sits, Comes: d.Comes, Votes: d.Weight, Lost: d.Lost, Missed: d.Missed,
			ExcludedUntil: d.Excluded, Resigned: d.Resigned, Jailed: d.Jailed, Rank: d.Rank,
			LastVote: node.LastVote.UTC().Truncate(time.Millisecond), Silence: node.Silence,
		})
	}
	for _, p := range n.Peers {
		out.Peers = append(out.Peers, NetworkPeer{p.Name, p.Address, p.Connected, uint64(p.RoundTrip.Microseconds()), clockOffsetOf(p)})
	}
	return out
}

func clockOffsetOf(p repo.NetworkPeer) *int64 {
	if !p.HasReported {
		return nil
	}
	return new(p.ClockOffset.Microseconds())
}
