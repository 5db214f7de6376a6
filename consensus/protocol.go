package consensus

import (
	"errors"
	"slices"

	"aergo/repo/key"
	"aergo/repo/object"
)

// ErrInvalid is wrapped by errors about data that breaks a rule of a protocol.
var ErrInvalid = errors.New("invalid")

// Protocol is the consensus protocol of one repository, with the parameters and the first delegates that
// are in its Directory. It is immutable and safe for concurrent use.
type Protocol interface {
	// Genesis returns the beginning of the delegates' chain.
	Genesis() Genesis
	// NewEngine returns the engine of a node. records are those of an earlier engine in the order
	// in which they were written, and may begin with those that Engine.Records returned. A new node
	// has none. A node that joins begins with a RecordState of another node, whose hash the caller has
	// verified. signer is nil for a node that only follows.
	NewEngine(signer Signer, records []Record) (Engine, error)
	// VerifyEvidence returns the delegate that evidence convicts, or an error if it is no proof.
	VerifyEvidence(e Evidence) (key.Public, error)
}

// Genesis is the beginning of a chain, for any protocol.
type Genesis struct {
	Lineage    object.Hash
	Branch     object.Hash
	ID         object.Hash // of the block before the first one
	Height     uint64      // of that block
	TimeMillis uint64      // at which slot 1 begins
	SlotMillis uint64      // length of a slot
	RoundSlots uint64      // slots in which every delegate has a turn
	Delegates  object.Hash // HashKeys of the first delegates
	// Prompt says that the engine asks for a block as soon as it is told of Work, and that a slot may have
	// many blocks. A slot is then the time after which a leader that makes none is replaced.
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

// Electorate is the candidates and votes of a network by public key, as read from the Directory.
type Electorate struct {
	Candidates []Eligible // ascending by key
	Accounts   []Account  // ascending by key
}

// Eligible is a candidate in an Electorate.
type Eligible struct {
	Key      key.Public
	Anchor   object.Hash // of its hash chain: see package hashchain
	Resigned bool
}

// Account is a stake in an Electorate and its vote.
type Account struct {
	Key   key.Public
	Stake uint64
	For   key.Public // candidate that it votes for; zero if none
}

// Change is the change of the electorate by a block. It is zero if the block does not change the
// Directory.
type Change struct{ Before, After Electorate }

// View is the proposer schedule and the election as of an engine's head and clock, for people. Engines
// leave fields zero that they have no use for.
type View struct {
	Now         uint64 // slot of the engine's clock; 0 before the first tick
	Slot        uint64 // of the newest block
	Round       uint64 // of Now, or of the newest block if that is later
	Term        uint64 // last term whose election is in a block
	Era         uint64 // completed handovers between sets of delegates
	Rests       bool   // no block is needed until there is work
	Waits       bool   // too few delegates are online to make a block final; those vote only from time to time
	Handover    bool   // a handover is under way
	FinalHeight uint64
	Quorum      int          // number of Seats that have to be there for a block to become final
	Prevoted    uint64       // slot of the highest block with a quorum of prevotes
	Seats       []Seat       // by ascending key
	Extra       key.Public   // delegate with a second slot in this round
	Next        []key.Public // delegates after the next handover, ascending; nil if none is under way or due
	Candidates  []Candidate  // by descending weight, then by ascending key
}

// Seat is the record of a delegate.
type Seat struct {
	Key       key.Public
	Place     int         // in the order of this round, from 0; -1 if it takes no turn
	Revealed  bool        // whether it has revealed its in-value in this round
	In        object.Hash // last in-value revealed; the anchor before the first
	Lost      uint64      // slots missed since it was elected
	Missed    uint64      // slots missed in a row; the second excludes it
	Failures  uint64      // times excluded in this term
	ExcludeTo uint64      // first round after its exclusion; 0 if it never was excluded
	Jailed    bool
}

// Candidate is a candidate with the votes for it.
type Candidate struct {
	Key      key.Public
	Anchor   object.Hash // of its hash chain
	Weight   uint64      // total stake of the votes for it
	Stake    uint64      // its own stake
	Resigned bool
	Jailed   bool // convicted
	Sits     bool
}

// HasSeat says whether a key is that of a delegate, or will be after the next handover.
func (v *View) HasSeat(k key.Public) bool {
	return slices.Contains(v.Next, k) || slices.ContainsFunc(v.Seats, func(s Seat) bool { return s.Key == k })
}
