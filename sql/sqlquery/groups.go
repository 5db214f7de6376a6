package sqlquery

import (
	"fmt"
	"maps"
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/sql/dialect"
	"aergo/table/value"
)

// canGroup reports whether SQLite wants the rows ordered by a text column in order to group them. SQLite
// would sort every row by its text, whereas sortForGrouping sorts only one text per group.
func (t *rowsTable) canGroup(info *sqlite3.IndexInfo, fixed int) bool {
	if len(info.OrderBy) != 1 || info.OrderBy[0].Desc || fixed > 0 || t.ref.revisionVaries ||
		info.Distinct() == 0 && !t.session.words["group"] {
		return false
	}
	n := info.OrderBy[0].Column
	if n < len(t.measures) || n >= len(t.columns) {
		return false
	}
	c := &t.columns[n]
	return c.Key < 0 && (c.kind == dialect.Text || c.kind == dialect.Date && c.exceptions == nil)
}

// sortForGrouping sorts rows stably by their text in a column, with NULL first.
func (s *Session) sortForGrouping(rows []int32, by *columnar.Vector) error {
	groups := map[string]*[]int32{}
	var name []byte
	var size int64
	for _, row := range rows {
		enc, err := s.loadLongValue(by.At(int(row)))
		if err != nil {
			return err
		}
		name = name[:0]
		if !columnar.IsNull(enc) {
			name = value.AppendPlain(append(name, 1), enc)
		}

		group := groups[string(name)]
		if group == nil {
			size += int64(len(name)) + groupBytes
			if size > s.MemoryBytes {
				return s.errTooMuchToSort()
			}
			group = new([]int32)
			groups[string(name)] = group
		}
		*group = append(*group, row)
	}

	rows = rows[:0]
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		rows = append(rows, *groups[name]...)
	}
	return s.ctx.Err()
}

// groupBytes is the approximate size of a group, excluding its text.
const groupBytes = 128

func (s *Session) errTooMuchToSort() error {
	return fmt.Errorf("%w: sorting or grouping needs more than %d MB", ErrLimit, s.MemoryBytes>>20)
}
