package format

import (
	"sync"

	"fmt"

	"aergo/repo/state/key"
	"aergo/table/inputerr"
	"aergo/table/keytext"
)

// Sort puts the rows in the order of their encoded keys and makes sure that no key stands
// twice: it fails with an *Error wrapping ErrDuplicate, at the second place, which names the
// first. Rows that are in order already, as in an export, cost one pass.
func (t *Table) Sort() error {
	sorted, twice, err := t.rows.Sort(func(dst []byte, line int, row []byte) ([]byte, error) {
		tuple, _, err := t.appendTuple(dst, line, row)
		return tuple, err
	})
	t.inputOrder = sync.OnceValue(t.findInputOrder)
	t.dialect.Unsorted = t.dialect.Unsorted || sorted
	if twice != nil {
		return t.duplicateError(twice.Line, twice.First, describeKey(twice.Key), "")
	}
	return err
}

// describeKey returns a row's key for people.
func describeKey(tuple []byte) string {
	comps, err := key.Decode(tuple)
	if err != nil {
		return fmt.Sprintf("%x", tuple)
	}
	return inputerr.Abbreviate(keytext.Format(comps))
}
