package table

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"aergo/repo/object"
	"aergo/table/value"
)

// RefusedError means that a transaction does not apply even to the state that its author sees. The cause is
// in the transaction or in the table's schema.
type RefusedError struct {
	Reason object.Reason
	Op     int // index of the operation
	Code   Code
	Table  string
	Field  string // empty if the error is about the key or the whole row
	// Holds is the type of the refused value, or TypeAny if it is unknown.
	Holds value.Type
}

func (e *RefusedError) Error() string {
	if e.Field == "" {
		return fmt.Sprintf("%v on table %q: %v", e.Code, e.Table, e.Reason)
	}
	return fmt.Sprintf("%v on table %q, field %q: %v", e.Code, e.Table, e.Field, e.Reason)
}

// RefusalHint returns advice for the user, which names a command that helps with the error.
func (e *RefusedError) RefusalHint() string {
	needsQuotes := func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune(" _-.", c)
	}
	if e.Reason == object.ReasonNoColumn && e.Field != "" && !strings.ContainsFunc(e.Table+e.Field, needsQuotes) {
		holds := e.Holds
		if holds == value.TypeAny {
			holds = value.TypeText
		}
		return "to add the column " + e.Field + ", run aergo schema " + e.Table + " '" + e.Field + "=" + holds.String() + "'"
	}

	advice := "aergo schema " + cmp.Or(e.Table, "TABLE") + " shows the table's columns and types"
	if e.Reason == object.ReasonType && e.Code == Incr {
		return "incr works only on numbers, so set other values with aergo put; " + advice
	}
	return advice
}
