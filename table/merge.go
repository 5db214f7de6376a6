package table

import (
	"strings"

	"aergo/repo/object"
)

// Operations calls fn with the operations of tx, or with nil if tx is malformed. The operations are valid
// only until fn returns.
func (rt *Runtime) Operations(tx *object.Transaction, dict any, fn func([]Op)) {
	buf := rt.scratch.Get().(*scratch)
	defer rt.scratch.Put(buf)
	fn(buf.decode(tx, dict))
}

// DroppedColumn returns the ID of the column that a field of a schema row defines, and reports whether the
// column is dropped.
func DroppedColumn(field string, cell []byte) (string, bool) {
	c, ok := parseCell(field, cell)
	return strings.TrimPrefix(field, columnPrefix), ok && c.Dropped
}

// DroppedColumn makes the package-level function DroppedColumn available to package reconcile, which cannot
// import this package.
func (rt *Runtime) DroppedColumn(field string, cell []byte) (string, bool) {
	return DroppedColumn(field, cell)
}

// MergeColumn makes the package-level function MergeColumn available to package reconcile, which cannot
// import this package.
func (rt *Runtime) MergeColumn(field string, base, ours, theirs []byte) ([]byte, bool) {
	return MergeColumn(field, base, ours, theirs)
}
