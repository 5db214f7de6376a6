package edit

import (
	"errors"
	"slices"

	"aergo/format"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// A BadRow is a row that breaks a rule or a constraint.
type BadRow struct {
	Key    []byte `json:"key"`   // the state key
	Table  string `json:"table"` // the current name; may be empty if the caller knows the ID
	Field  string `json:"field"` // empty unless one column is at fault
	Reason string `json:"reason"`
}

// A BadRowsError carries all bad rows of a change, for a caller that knows where they came from. Its text is
// that of the first refusal.
type BadRowsError struct {
	First error    `json:"-"`
	Rows  []BadRow `json:"rows"`
}

func (e *BadRowsError) Error() string { return e.First.Error() }
func (e *BadRowsError) Unwrap() error { return e.First }

// IsFull reports whether the search for bad rows should end.
func (e *BadRowsError) IsFull() bool { return len(e.Rows) >= format.MaxListedErrors }

// add adds the row of an exclusion. It returns false if x is not about a rule of a row, or the list is full.
func (e *BadRowsError) add(x *object.Exclusion) bool {
	if x == nil || x.Reason != object.ReasonRule || describeRow(x) == "" || e.IsFull() {
		return false
	}
	e.Rows = append(e.Rows, BadRow{Key: slices.Clone(x.Key), Field: x.Field, Reason: reasonOf(x)})
	return true
}

// findBadRows goes on with the rest of the transactions after a rule has refused one, and attaches the rows
// that break rules to that refusal. The pending transactions must then be discarded.
func (a *specAuthor) findBadRows(refusal error, rest [][]table.Spec) error {
	var first, next *ApplyError
	bad := new(BadRowsError)
	if !errors.As(refusal, &first) || !bad.add(first.Exclusion) {
		return refusal
	}
	for _, specs := range rest {
		if err := a.add(0, specs); err != nil && !(errors.As(err, &next) && bad.add(next.Exclusion)) {
			break
		}
	}
	for i := range bad.Rows {
		_, id, _, _ := rowkey.Split(bad.Rows[i].Key)
		bad.Rows[i].Table = a.normalizer.schemas.TableName(id)
	}
	bad.First, first.Err = first.Err, bad
	return refusal
}
