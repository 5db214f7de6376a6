package object

import "fmt"

// Verdict is the outcome of a transaction on a branch.
type Verdict uint8

// The verdicts. Numbers are part of the format.
const (
	VerdictApplied  Verdict = 0 // the preconditions held, and the effects were applied
	VerdictNoop     Verdict = 1 // the effects were already in place
	VerdictResolved Verdict = 2 // decided by the branch's resolver; counts as applied
	VerdictExcluded Verdict = 3 // not applied; an exclusion gives the reason
	VerdictDropped  Verdict = 4 // excluded, and later abandoned by a drop order
	VerdictPartial  Verdict = 5 // applied except for conflicting cells; an exclusion names the first
	verdictCount            = 6
)

var verdictNames = [verdictCount]string{"applied", "no-op", "resolved", "excluded", "dropped", "partial"}

// Valid reports whether v is a known verdict.
func (v Verdict) Valid() bool { return v < verdictCount }

// Applied reports whether v counts as applied: it is applied, partial, no-op or resolved.
func (v Verdict) Applied() bool { return v <= VerdictResolved || v == VerdictPartial }

// Explained reports whether a transaction with verdict v has an Exclusion that says why it, or a part of it,
// was left out.
func (v Verdict) Explained() bool { return v == VerdictExcluded || v == VerdictPartial }

func (v Verdict) String() string {
	if v.Valid() {
		return verdictNames[v]
	}
	return fmt.Sprintf("verdict %d", uint8(v))
}

// Reason says why a transaction is excluded. If there are several failures, it is the first in a fixed order:
// operations are checked in sequence, and within an operation first the row's existence and then the fields
// by name.
type Reason uint8

// The reasons. Numbers are part of the format and never reused.
const (
	ReasonNone         Reason = 0
	ReasonFieldChanged Reason = 1  // a field holds another value than the author saw
	ReasonRowGone      Reason = 2  // the row that the author saw no longer exists
	ReasonRowExists    Reason = 3  // a row exists where the author saw none
	ReasonRowChanged   Reason = 4  // the row is another version than the author saw
	ReasonRowMissing   Reason = 5  // an addition to a row that does not exist
	ReasonType         Reason = 6  // a value does not fit the column, or the operation does not fit the value
	ReasonNoColumn     Reason = 7  // the table's schema has no such column
	ReasonLimit        Reason = 8  // the row would be larger than a row may be
	ReasonOurs         Reason = 9  // conflicted, and the order said to keep the target's value
	ReasonSuperseded   Reason = 10 // conflicted, and the order's own batch forces its effects
	ReasonInherited    Reason = 11 // excluded on the source already
	ReasonMalformed    Reason = 12 // the transaction's payload cannot be read
	ReasonBadKey       Reason = 13 // the row's key does not fit the schema's key columns
	ReasonResolver     Reason = 14 // the branch's resolver excluded the transaction
	ReasonRevoked      Reason = 15 // the author's key is revoked
	ReasonRule         Reason = 16 // the transaction would break a rule of a table
	ReasonContract     Reason = 17 // the called contract refuses the call
	reasonUnused       Reason = 18 // the published vectors require readers to refuse it
	ReasonDependent    Reason = 19 // held, because it builds on a transaction that is left out
	ReasonHeld         Reason = 20 // held for another reason, which the words give
	reasonCount               = 21
)

var reasonNames = [reasonCount]string{
	"none", "field-changed", "row-gone", "row-exists", "row-changed", "row-missing", "type", "no-such-column",
	"limit", "kept-ours", "superseded", "inherited", "malformed", "bad-key", "resolver", "revoked",
	"rule", "contract", "reason 18", "dependent", "held",
}

// Conflict reports whether r is a conflict with other transactions, rather than a fault that would exclude
// the transaction on any branch.
func (r Reason) Conflict() bool { return r >= ReasonFieldChanged && r <= ReasonRowMissing }

// HasWords reports whether an [Exclusion] with the reason r has a text message in its field Found.
func (r Reason) HasWords() bool {
	return r == ReasonResolver || r == ReasonRule || r == ReasonContract || r == ReasonHeld
}

// Valid reports whether r is a known reason other than ReasonNone.
func (r Reason) Valid() bool { return r != ReasonNone && r != reasonUnused && r < reasonCount }

// String returns the name of r in JSON output.
func (r Reason) String() string {
	if r < reasonCount {
		return reasonNames[r]
	}
	return fmt.Sprintf("reason %d", uint8(r))
}

// Exclusion records in a block why one transaction of an [Entry] is left out.
type Exclusion struct {
	Index  uint64 // index of the transaction in its batch
	Reason Reason
	Op     uint64 // which operation of the transaction failed, from 0
	Key    []byte // state key of the conflicting row; empty if none
	Field  string // the conflicting field; empty for the whole row
	// Found identifies the value that the failed operation found in the cell: it is the first FoundSize bytes
	// of that value's SHA-256, or empty if there was no value. If Reason.HasWords is true, Found is instead a
	// message of up to MaxReasonBytes of UTF-8.
	Found []byte
	Block Hash // for ReasonInherited, the block that decided; otherwise zero
}

// FoundSize is the length of the hash in Exclusion.Found.
const FoundSize = 16

// MaxReasonBytes is the maximum length of the message in Exclusion.Found.
const MaxReasonBytes = 256
