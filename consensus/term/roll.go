package term

import (
	"cmp"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// The maximum numbers of delegates' records and of convicted keys in a [Roll]. Further records and
// convictions are ignored.
const (
	maxRecords   = 1 << 10
	maxConvicted = 1 << 16
)

// maxConvictCalls bounds the number of convictions for double signing that one block reports to the governor.
const maxConvictCalls = 8

// Schedule is the length of a network's terms.
type Schedule struct {
	Length uint64 // at least 1
	BySlot bool   // Length counts slots instead of blocks
}

// position returns slot if the length of terms is measured in slots, and otherwise height.
func (s Schedule) position(slot, height uint64) uint64 {
	if s.BySlot {
		return slot
	}
	return height
}

// Record describes how one delegate has performed in a term.
type Record struct {
	Key        key.Public
	Made       uint64 // blocks of the delegates' chain, including idle ones
	Missed     uint64 // turns in which the delegate made no block although the network had work
	Originated uint64 // batches that their authors submitted to the delegate's node
	Convicted  bool   // convicted of double signing in this term
}

// Plus returns r with the counts of another record added.
func (r Record) Plus(more Record) Record {
	r.Made += more.Made
	r.Missed += more.Missed
	r.Originated += more.Originated
	r.Convicted = r.Convicted || more.Convicted
	return r
}

// Report describes how the delegates have performed in the terms that have ended since the previous Report.
type Report struct {
	Term    uint64      // last term covered; 0 if no term has ended
	Seed    object.Hash // ID of the last block before that term ended
	Records []Record    // sorted by key
}

// Roll is the state of terms and seats after a block. It is a function of the chain up to that block. It is
// immutable: methods return a changed copy.
type Roll struct {
	Schedule
	Term    uint64   // the block's term, counted from 1
	End     uint64   // last slot or height of the term
	Records []Record // records of the current term so far, sorted by key
	Ended   Report   // ended terms not yet reported to the governor

	Ranking []string     // the governor's ranking for this term, unseated delegates last; empty if the Directory's votes count
	Seats   int          // the governor's number of seats for this term; 0 if it gave none
	Elected bool         // Ranking and Seats have been read at least once
	Seated  []key.Public // the delegates once all handovers are complete, ascending

	Convicted  []key.Public // delegates that never get a seat again, ascending
	Unreported []key.Public // convicted delegates not yet reported to the governor, oldest first
}

// Begin returns the first [Roll] of a chain: the state before the block with header h, which is the first
// block to be passed to Roll.Count. convicted lists the delegates that were convicted in earlier epochs,
// ascending.
func Begin(s Schedule, h *consensus.Header, convicted []key.Public) *Roll {
	number := (s.position(h.Slot, h.Height)-1)/s.Length + 1
	return &Roll{Schedule: s, Term: number, End: number * s.Length, Convicted: convicted}
}

func (r *Roll) clone() *Roll {
	c := *r
	c.Records = slices.Clone(r.Records)
	return &c
}

// Count returns a copy of r that has been updated with h, the header of the next block. The copy credits that
// block to a delegate, and records a miss for each delegate that has missed its turn before that block.
// Count returns nil if r is nil.
func (r *Roll) Count(h *consensus.Header, t consensus.Turn) *Roll {
	if r == nil {
		return nil
	}

	next := r.clone()
	for _, miss := range t.Missed {
		next.advanceTo(next.position(miss.Slot, h.Height), h.Parent)
		next.add(Record{Key: miss.Delegate, Missed: 1})
	}
	next.advanceTo(next.position(h.Slot, h.Height), h.Parent)
	for _, k := range t.Delegates {
		next.add(Record{Key: k})
	}
	next.add(Record{Key: cmp.Or(t.Credited, h.Producer), Made: 1})

	for _, k := range t.Jailed {
		next.convict(k)
	}
	next.Seated = t.Elected
	return next
}

// Delegates returns r.Seated, and nil if r is nil.
func (r *Roll) Delegates() []key.Public {
	if r == nil {
		return nil
	}
	return r.Seated
}

// TermAt returns the term that a block in a later slot would belong to, and the last slot or height of that
// term.
func (r *Roll) TermAt(slot, height uint64) (number, end uint64) {
	next := r.clone()
	next.advanceTo(r.position(slot, height), object.Hash{})
	return next.Term, next.End
}

// advanceTo ends all terms that lie before a slot or height. Its cost does not depend on the number of terms.
func (r *Roll) advanceTo(position uint64, last object.Hash) {
	if position <= r.End {
		return
	}
	passed := (position-r.End-1)/r.Length + 1
	r.endTerms(passed, last)
	r.End += passed * r.Length
}

// endTerms ends the current term and the n-1 terms after it. It adds the records of the delegates' conduct,
// such as their missed blocks, to r.Ended, the [Report] on ended terms.
func (r *Roll) endTerms(n uint64, last object.Hash) {
	records := slices.Clone(r.Ended.Records)
	for _, record := range r.Records {
		records = addRecord(records, record)
	}
	r.Term += n
	r.Ended = Report{Term: r.Term - 1, Seed: last, Records: records}
	r.Records = nil
}

func (r *Roll) add(record Record) { r.Records = addRecord(r.Records, record) }

// addRecord adds the counts in the record more to the same delegate's record in the list all, and returns the
// list. The list is sorted, and may be modified in place.
func addRecord(all []Record, more Record) []Record {
	i, found := findRecord(all, more.Key)
	if found {
		all[i] = all[i].Plus(more)
		return all
	}
	if len(all) == maxRecords {
		return all
	}
	return slices.Insert(all, i, more)
}

func findRecord(all []Record, k key.Public) (int, bool) {
	return slices.BinarySearchFunc(all, k, func(r Record, k key.Public) int { return consensus.CompareKeys(r.Key, k) })
}

// IsConvicted reports whether a delegate has been convicted of double signing.
func (r *Roll) IsConvicted(k key.Public) bool {
	_, found := slices.BinarySearchFunc(r.Convicted, k, consensus.CompareKeys)
	return found
}

func (r *Roll) convict(k key.Public) {
	i, found := slices.BinarySearchFunc(r.Convicted, k, consensus.CompareKeys)
	if found || len(r.Convicted) == maxConvicted {
		return
	}
	r.Convicted = slices.Insert(slices.Clip(r.Convicted), i, k)
	r.Unreported = append(slices.Clip(r.Unreported), k)
	r.add(Record{Key: k, Convicted: true})
}

// Calls lists the calls to the governor that a block has to make. The block makes them in the order in which
// this struct's fields are declared.
type Calls struct {
	Convict []key.Public
	EndTerm *Report // nil if no term has ended
}

// Due returns the calls to the governor contract that must be made in the newest block that r includes. There
// are none if r is nil.
func (r *Roll) Due() Calls {
	if r == nil {
		return Calls{}
	}
	calls := Calls{Convict: r.Unreported[:min(len(r.Unreported), maxConvictCalls)]}
	if r.Ended.Term > 0 {
		calls.EndTerm = &r.Ended
	}
	return calls
}

// Outcome holds the results that [Roll.Apply] needs from the execution of a block that is not idle.
type Outcome struct {
	Election *Election // read from the state after the block
	// Called is set if the block has made the calls of the governor that [Roll.Due] lists, apart from calls
	// of functions that the governor lacks. Otherwise a later block must still make these calls.
	Called bool
	// Closing is set if the block enacts an amendment. The governor may have changed, so the governor's
	// ranking of the candidates is read immediately.
	Closing    bool
	Originated map[key.Public]uint64 // number of batches, by the node that their authors named
	Unseated   []string              // delegates whose seats the governor offers to the backups
}

// NeedsRanking reports whether Apply will read the governor's answers in o.Election, which it does once per
// term.
func (r *Roll) NeedsRanking(o Outcome) bool {
	return o.Called && r.Ended.Term > 0 || o.Closing || !r.Elected
}

// Apply returns the [Roll], the state of terms and seats, after a block with content. r must be the result of
// calling Count with that block's header.
func (r *Roll) Apply(o Outcome, c Claims) *Roll {
	next := r.clone()
	for i, record := range next.Records {
		next.Records[i].Originated += o.Originated[record.Key]
	}

	if o.Called {
		next.Unreported = r.Unreported[len(r.Due().Convict):]
		next.Ended = Report{}
	}
	if r.NeedsRanking(o) {
		next.Ranking = o.Election.Ranking
		next.Seats = o.Election.Seats
		next.Elected = true
	}
	next.Ranking = rankLast(next.Ranking, o.Unseated)

	for _, k := range c.Convicted {
		if r.mayConvict(o.Election, k) {
			next.convict(k)
		}
	}
	next.Seated = next.elect(o.Election, c.Present)
	return next
}

// mayConvict reports whether evidence against k would lead to a new conviction. Anybody can create keys that
// sign contradicting statements, so only delegates and candidates count.
func (r *Roll) mayConvict(e *Election, k key.Public) bool {
	_, sat := findRecord(r.Records, k)
	return !r.IsConvicted(k) && len(r.Convicted) < maxConvicted && (sat || e.IsCandidate(k))
}

// Reopen returns the [Roll] with which the next epoch begins. r is the Roll after the last block of the
// current epoch, and last and height identify that block. The election term ends with that block, however
// short the term was.
func (r *Roll) Reopen(s Schedule, last object.Hash, height uint64) *Roll {
	next := r.clone()
	next.endTerms(1, last)
	next.Schedule = s
	next.End = s.position(0, height+1) + s.Length
	return next
}

// Resume returns the [Roll] with which an epoch begins after a disaster. last is the newest certified block,
// and seated are its delegates. r may be older than last, so the terms that r has not reported are dropped:
// they may have been rewarded.
func (r *Roll) Resume(s Schedule, last *consensus.Header, seated []key.Public) *Roll {
	next := r.clone()
	next.advanceTo(r.position(last.Slot, last.Height), object.Hash{})
	next = next.Reopen(s, object.Hash{}, last.Height)
	next.Ended, next.Seated = Report{}, seated
	return next
}
