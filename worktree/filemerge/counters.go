package filemerge

import (
	"maps"
	"slices"
	"strings"

	"aergo/format/linemerge"
)

// SharesCounter reports whether both sides may have changed one counter. A row that has lost its key counts
// as changed, and so does any edited row without a key, since a merge may still follow them.
func SharesCounter(f File, v linemerge.Versions) (bool, error) {
	r, err := f.newReader(v.Ours)
	if err != nil {
		return false, err
	}
	type counter struct{ row, column, value string }
	counts := map[counter][3]int{}
	for i, version := range [][]byte{v.Base, v.Ours, v.Theirs} {
		rows, err := r.read(version)
		if err != nil {
			return false, err
		}
		for _, x := range rows {
			for _, column := range f.Counters {
				at := counter{x.id(), column, x.cells[strings.ToLower(column)]}
				n := counts[at]
				n[i]++
				counts[at] = n
			}
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(counts)), func(n [3]int) bool { return n[0] > max(n[1], n[2]) }), nil
}
