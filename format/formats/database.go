package formats

import "aergo/format/sqlite"

// DatabaseByName returns the named format if its files are updated in place, and nil otherwise. Other
// programs may have such a file open. It has its own locks and journals, so it must not be replaced, and its
// bytes alone may not reflect its committed content.
func DatabaseByName(name string) *sqlite.Format {
	if f := (sqlite.Format{}); name == f.Name() {
		return &f
	}
	return nil
}
