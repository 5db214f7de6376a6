package consensus

import (
	"errors"
	"slices"

	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// ErrInvalid is wrapped by errors about data that violates a consensus rule.
var ErrInvalid = problem.Explain(errors.New("invalid"), "data from a node breaks the network's consensus rules, so it was rejected",
	"aergo network status shows whether the network still works; if this repeats, compare aergo version on all delegates")

// Protocol is the consensus protocol of one repository, with the parameters and first delegates recorded in
// its Directory. It is immutable and safe for concurrent use.
type Protocol interface {
	// Genesis returns the starting point of the delegates' chain.
	Genesis() Genesis
	// NewEngine returns the engine of a node. records are the records of an earlier run in the order written,
	// and may begin with the result of Engine.Records. A founding node has none. A joining node passes a
	// peer's RecordState, whose hash the caller must have verified. signer is nil for a node that follows the
	// chain without voting.
	NewEngine(signer Signer, records []Record) (Engine, error)
	// VerifyEvidence returns the delegate that e convicts, or an error if e proves nothing.
	VerifyEvidence(e Evidence) (key.Public, error)
}

// Genesis is the starting point of a chain, in terms common to all protocols.
type Genesis struct {
	Lineage    object.Hash
	Branch     object.Hash
	ID         object.Hash // ID of the parent of the first block
	Height     uint64      // height of that parent
	TimeMillis uint64      // start of slot 1
	SlotMillis uint64      // length of a slot
	RoundSlots uint64      // number of slots in which every delegate gets a turn
	Delegates  object.Hash // HashKeys of the first delegates
	// Prompt is set if the engine asks for a block as soon as it receives Work, instead of once per slot. A
	// slot may then hold many blocks, and its length is the timeout for replacing a silent leader.
	Prompt bool
}

// SlotAt returns the slot at a time, and 0 before the first slot.
func (g Genesis) SlotAt(millis uint64) uint64 {
	if millis < g.TimeMillis {
		return 0
	}
	return (millis-g.TimeMillis)/g.SlotMillis + 1
}

// StartOf returns the time at which a slot begins, in milliseconds since 1970. Slots count from 1.
func (g Genesis) StartOf(slot uint64) uint64 { return g.TimeMillis + (slot-1)*g.SlotMillis }

// Electorate lists the candidates and stake votes of a network, as read from the Directory.
type Electorate struct {
	Candidates []EligibleCandidate // ascending by key
	Accounts   []Account           // ascending by key
}

// EligibleCandidate holds the data that an [Electorate] has about one candidate for a delegate's seat.
type EligibleCandidate struct {
	Key      key.Public
	Anchor   object.Hash // anchor of the candidate's hash chain: see package hashchain
	Resigned bool
}

// Account is a stake in an Electorate, with the candidate it votes for.
type Account struct {
	Key   key.Public
	Stake uint64
	For   key.Public // zero if the account votes for no candidate
}

// Change holds the [Electorate] before a block and after it. It is zero if the block does not change the
// Directory.
type Change struct {
	Before, After Electorate
	// Seated lists the next delegates by ascending key, if the elections are held by the program that drives
	// the engine rather than by the engine itself (see package term). The engine then hands over to these
	// delegates immediately and ignores stake votes. From the field After it then reads only the first value
	// (the anchor) of each candidate's hash chain.
	Seated []key.Public
}

// View describes the proposer schedule and the election as of an engine's head and clock, for display. Fields
// that do not apply to an engine are zero.
type View struct {
	Now         uint64 // slot of the engine's clock; 0 before the first tick
	Round       uint64 // round of Now, or of the newest block if that is later
	Term        uint64 // last term whose election is in a block
	Era         uint64 // completed handovers between sets of delegates
	Rests       bool   // the chain is idle: no block is needed until there is work
	Waits       bool   // too few delegates are online to finalize a block, so votes are infrequent
	Handover    bool   // a handover is under way
	FinalHeight uint64
	Quorum      int          // number of delegates needed to finalize a block
	Prevoted    uint64       // slot of the highest block with a quorum of prevotes
	Promised    uint64       // this node can make no block up to this slot, whatever its clock says
	Seats       []Seat       // by ascending key
	Next        []key.Public // delegates after the next handover, ascending; nil if none is under way or due
	Candidates  []Candidate  // by descending weight, then by ascending key
}

// Seat describes an elected delegate.
type Seat struct {
	Key       key.Public
	Place     int         // position in this round's order, from 0; -1 if the delegate has no turn
	In        object.Hash // last in-value (hash chain preimage) revealed; the anchor before the first
	Lost      uint64      // slots missed since the delegate was elected
	Missed    uint64      // slots missed in a row; two lead to exclusion
	ExcludeTo uint64      // first round after the exclusion; 0 if never excluded
	Jailed    bool
}

// Candidate is a candidate for a seat, with the stake that backs it.
type Candidate struct {
	Key      key.Public
	Anchor   object.Hash // anchor of the candidate's hash chain
	Weight   uint64      // total stake of the votes for the candidate
	Stake    uint64      // the candidate's own stake
	Resigned bool
	Jailed   bool // convicted of signing conflicting headers
	Sits     bool // currently holds a seat
}

// HasSeat reports whether k is a delegate now, or will be after the next change of delegates.
func (v *View) HasSeat(k key.Public) bool {
	return slices.Contains(v.Next, k) || slices.ContainsFunc(v.Seats, func(s Seat) bool { return s.Key == k })
}
