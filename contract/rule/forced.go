package rule

import (
	"cmp"
	"errors"
	"fmt"

	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/keytext"
)

// A forcedPutError means that a forced put would create a row in a table with a rule on its key. Such a put
// does not declare the rule's entry, and editions fix what it declares, so no block can run it. Authors avoid
// it, but one that was signed for an existing row can be picked or rebased where the row is missing.
type forcedPutError struct {
	table, key string
	cause      error
}

func (e *forcedPutError) Error() string {
	return fmt.Sprintf("a forced put cannot create the row %s/%s, because the table has a rule on its key", e.table, e.key)
}

func (e *forcedPutError) Unwrap() error { return e.cause }

// RefusalHint returns advice for the user.
func (e *forcedPutError) RefusalHint() string {
	return "if the put is uncommitted, run aergo commit and try again; otherwise add the row with aergo put first"
}

// explainUndeclared returns err, which is from reading an entry of the row c. It names the cause if that is a
// forced put.
func (h *checker) explainUndeclared(err error, set *Set, c *rowChange) error {
	if !errors.Is(err, execution.ErrUndeclared) || h.by != "" || c == nil || c.tuple == nil || c.before != nil {
		return err
	}
	components, _ := key.Decode(c.tuple) // the operation has been checked
	return &forcedPutError{cmp.Or(set.Schema.Name, c.table), keytext.Format(components), err}
}
