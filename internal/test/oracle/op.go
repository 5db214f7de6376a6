package oracle

import (
	"maps"
)

// Kind is the kind of an operation.
type Kind string

// The kinds of operation.
const (
	Put     Kind = "put"     // set fields, creating the row if necessary
	Insert  Kind = "insert"  // create the row
	Replace Kind = "replace" // replace the whole row with these fields
	Delete  Kind = "del"     // delete the row
	Add     Kind = "incr"    // add a number to each field
	Append  Kind = "append"  // add an element to the set in each field
	Remove  Kind = "remove"  // remove an element from the set in each field
)

// Op is one operation on one row, with its author's view of that row as a precondition.
type Op struct {
	Kind   Kind
	Key    string
	Fields map[string]Value // for Put, an Absent value removes the field

	Create, Exact, Force bool

	SawRow bool             // the author saw a row; for Put, Replace and Delete
	Saw    map[string]Value // the values that the author saw in Fields; for Put
	SawAll Row              // the whole row that the author saw; for Replace and Delete
}

// isDelta reports whether op changes fields without a precondition on their values.
func (op *Op) isDelta() bool { return op.Kind == Add || op.Kind == Append || op.Kind == Remove }

// isWhole reports whether op creates, replaces or deletes a whole row.
func (op *Op) isWhole() bool { return op.Kind == Insert || op.Kind == Replace || op.Kind == Delete }

// ID identifies a transaction by the name of its batch, which the caller chooses, and its index in the batch.
type ID struct {
	Batch string
	Index int
}

// Tx is one transaction. It is immutable once it is on a chain, except for its ID, which the caller fills in
// when the batch's name is known.
type Tx struct {
	ID  ID
	Ops []Op
}

// Reason is the reason for excluding a transaction, spelled as in the product.
type Reason string

// The reasons that the model knows.
const (
	FieldChanged Reason = "field-changed"
	RowGone      Reason = "row-gone"
	RowExists    Reason = "row-exists"
	RowChanged   Reason = "row-changed"
	RowMissing   Reason = "row-missing"
	WrongType    Reason = "type"
	KeptOurs     Reason = "kept-ours"
	Superseded   Reason = "superseded"
	Inherited    Reason = "inherited"
)

// isConflict reports whether r is a conflict with another author's change.
func (r Reason) isConflict() bool {
	switch r {
	case FieldChanged, RowGone, RowExists, RowChanged, RowMissing:
		return true
	}
	return false
}

// Failure describes the first check that a transaction failed.
type Failure struct {
	Reason Reason
	Op     int // the index of the failing operation
	Key    string
	Field  string // empty if the failure concerns the whole row
}

// applyOp applies op to s, or returns the failure and leaves s unchanged. It checks preconditions only if
// guarded is set.
func applyOp(s State, op *Op, guarded bool) *Failure {
	guarded = guarded && !op.Force
	row := s[op.Key]
	fail := func(r Reason, field string) *Failure { return &Failure{Reason: r, Key: op.Key, Field: field} }
	switch {
	case op.Kind == Put:
		if guarded && op.SawRow && row == nil {
			return fail(RowGone, "")
		}
		if guarded && !op.SawRow && row != nil {
			return fail(RowExists, "")
		}
		for _, name := range names(op.Fields) {
			if guarded && row[name] != op.Saw[name] {
				return fail(FieldChanged, name)
			}
		}
		s.put(op.Key, putFields(row, op.Fields))
	case op.isWhole():
		if guarded && op.Kind == Insert && row != nil {
			return fail(RowExists, "")
		}
		if guarded && op.Kind != Insert && row == nil {
			return fail(RowGone, "")
		}
		if guarded && op.Kind != Insert && !row.equal(op.SawAll) {
			return fail(RowChanged, "")
		}
		s.put(op.Key, nil)
		if op.Kind != Delete {
			s.put(op.Key, maps.Clone(Row(op.Fields)))
		}
	default:
		if row == nil && !op.Create {
			return fail(RowMissing, "")
		}
		after := putFields(row, nil)
		for _, name := range names(op.Fields) {
			v, reason := delta(op, row[name], op.Fields[name])
			if reason != "" {
				return fail(reason, name)
			}
			after = after.with(name, v)
		}
		s.put(op.Key, after)
	}
	return nil
}

// putFields returns a copy of row with fields set. A nil row is treated as empty.
func putFields(row Row, fields map[string]Value) Row {
	out := Row{}
	maps.Copy(out, row)
	for name, v := range fields {
		out = out.with(name, v)
	}
	return out
}

// delta returns the result of applying the delta op with arg to the value current, or the reason why it
// fails.
func delta(op *Op, current, arg Value) (Value, Reason) {
	if op.Kind == Add {
		n, isNumber := current.number()
		amount, fits := arg.number()
		if current != Absent && !isNumber || !fits {
			return current, WrongType
		}
		return Integer(n + amount), ""
	}
	list, isList := current.elements()
	if !isList {
		return current, WrongType
	}
	present := false
	var left []string
	for _, e := range list {
		if e == arg.element() {
			present = true
		} else {
			left = append(left, e)
		}
	}
	switch {
	case op.Exact && present == (op.Kind == Append):
		return current, FieldChanged
	case op.Kind == Append:
		return set(append(left, arg.element())), ""
	case current == Absent:
		return Absent, ""
	}
	return set(left), ""
}
