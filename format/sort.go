package format

import (
	"cmp"
	"fmt"
	"sync"

	"aergo/repo/state/key"
	"aergo/table/inputerr"
	"aergo/table/keytext"
)

// Sort sorts the rows by their encoded keys. If a key occurs twice, it returns an *Error that wraps
// ErrDuplicate, points at the second row and names the first. Rows that are already sorted, as in an export,
// take a single pass.
func (t *Table) Sort() error {
	sorted, duplicates, err := t.rows.Sort(func(dst []byte, line int, row []byte) ([]byte, error) {
		tuple, _, err := t.appendTuple(dst, line, row)
		return tuple, err
	})
	t.inputOrder = sync.OnceValue(t.findInputOrder)
	t.dialect.Unsorted = t.dialect.Unsorted || sorted
	var all errorList
	for _, d := range duplicates {
		if err := all.add(t.duplicateError(d.Line, d.First, describeKey(d.Key))); err != nil {
			return err
		}
	}
	return cmp.Or(err, all.join())
}

// describeKey formats a row's key for a message.
func describeKey(tuple []byte) string {
	comps, err := key.Decode(tuple)
	if err != nil {
		return fmt.Sprintf("%x", tuple)
	}
	return inputerr.Abbreviate(keytext.Format(comps))
}
