package execution

import (
	"strings"

	"aergo/internal/problem"
	"aergo/repo/object"
)

// ErrResolver is wrapped when a branch's resolver fails: it gives up, runs out of steps, or returns a value
// that the field cannot hold. No block can contain such a failure.
var ErrResolver = problem.New("contract.resolver", "merge logic")

// ErrResolverStops is wrapped beside ErrResolver if the resolver has called fail, by which its author asks
// that the merge stop. All other failures are accidents.
var ErrResolverStops = problem.NewSubkind("contract.resolver-stops", "the rule reported a failure")

// MergeContext holds the information that a merge passes along with a transaction that it runs on the target.
// It is nil for a transaction that does not come from a merge.
type MergeContext struct {
	// IsMoved is set if the transaction first ran in another block, from which a merge or replay has brought
	// it.
	IsMoved bool
	// SourceRow reads a row from the state of the merge's source. It is nil if the rules of the block's
	// edition do not let contract calls read the source.
	SourceRow RowReader
	// Ruling, if not nil, holds changes to rows that the merge has computed in advance. They are applied
	// instead of the transaction's operations.
	Ruling  *Ruling
	Settled *Settlement
	// Resolver decides cells that both sides have changed; it is nil if the target has no merge logic. If it
	// is set, Sides holds the rows in which the transaction may conflict.
	Resolver   Resolver
	Sides      []Side
	Author     Author
	TimeMillis uint64 // time of the transaction
}

// RowReader returns the row of a state key, or false if it is absent. It is safe for concurrent use.
type RowReader func(key []byte) (row []byte, ok bool, err error)

// Side describes a row on the source of a merge.
type Side struct {
	Key []byte
	// Base and Theirs are the row before and after the transaction on the branch where it was made, nil if
	// absent.
	Base, Theirs []byte
	// OursMillis holds, by field, the time of the target's last change that the source does not have. The
	// empty name stands for the whole row.
	OursMillis map[string]uint64
}

// Author is the author of a transaction, as resolvers see it.
type Author struct {
	Key   [object.PublicSize]byte
	Name  string
	Roles []string
}

// Side returns the source's version of a row. It returns nil if that version is unknown, or if the merge has
// no resolver. m may be nil.
func (m *MergeContext) Side(key []byte) *Side {
	if m == nil || m.Resolver == nil {
		return nil
	}
	for i := range m.Sides {
		if string(m.Sides[i].Key) == string(key) {
			return &m.Sides[i]
		}
	}
	return nil
}

// Conflict is a cell that both sides of a merge have changed. Its rows are encoded, and nil if absent. Ours
// may be limited to the fields that the resolver's rule reads.
type Conflict struct {
	Table              string
	Tuple              []byte // the encoded row key
	Field              string
	Base, Ours, Theirs []byte
	OursMillis         uint64 // 0 if the target has not changed the field
	Author             Author
	TimeMillis         uint64 // time of the transaction
	// Schema is the table's schema row on the target, by which rules map column names to fields. It is nil if
	// the table has none, and in blocks of edition 0.
	Schema []byte
	// Broken is set if the field is not in conflict, but belongs to a row that would break a rule of its
	// table. Ours is then the row on the target, and Theirs is the row after the transaction.
	Broken bool
}

// Resolution is a resolver's answer. If Unruled is set, no rule applies and the conflict remains. If Exclude
// is set, the transaction is excluded for Reason. Otherwise the field gets Value, which is encoded and may be
// the absent value.
type Resolution struct {
	Unruled bool
	Value   []byte
	Exclude bool
	Reason  string
}

// Words returns Reason, truncated to object.MaxReasonBytes.
func (r *Resolution) Words() string {
	if len(r.Reason) <= object.MaxReasonBytes {
		return r.Reason
	}
	return strings.ToValidUTF8(r.Reason[:object.MaxReasonBytes], "")
}

// Resolver is the merge logic of a branch. It is a pure function of the conflict, and safe
// for concurrent use.
type Resolver interface {
	// Looks returns the names of the other fields in the row that are read by the resolver's rule for field.
	// It returns false if field has no rule, in which case conflicts in that field stay unresolved.
	Looks(table, field string) (fields []string, ok bool)
	// Mends reports whether the resolver can repair rows of the table that would break one of the table's
	// rules.
	Mends(table string) bool
	// Resolve decides a conflict. Its error wraps ErrResolver.
	Resolve(c *Conflict) (Resolution, error)
}
