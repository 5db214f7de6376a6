package ancestry

import (
	"maps"
	"slices"
	"strings"

	"aergo/repo/object"
)

// Sorted returns the IDs in set, ascending.
func Sorted(set map[object.Hash]bool) []object.Hash {
	return slices.SortedFunc(maps.Keys(set), object.Hash.Compare)
}

// SetKey returns a map key for a set of blocks. Equal sets have equal keys.
func SetKey(set map[object.Hash]bool) string {
	var b strings.Builder
	for _, h := range Sorted(set) {
		b.Write(h[:])
	}
	return b.String()
}
