package columnar

import (
	"bytes"
	"strings"

	"aergo/repo/state"
)

// A join that looks up many keys reads them from the cached columns, like a scan. It adds a subtree to the
// cache only after several lookups in a row have fallen into it, so that scattered lookups do not read a
// whole table.
const (
	lookupsBeforeCache = 32
	lookupsBeforeLoad  = 4
)

// lookups is the state of Reader.Cached.
type lookups struct {
	count  int
	part   state.Part
	from   []byte // the lowest state key that is known to belong to part
	key    []byte
	rows   *Batch // nil until the part is loaded
	inPart int    // the number of lookups since part was entered
}

// Cached is a shortcut for Range without conditions. The rows with from <= key < to are those from first to
// end in b, which is nil if Range must be used.
func (r *Reader) Cached(from, to []byte) (b *Batch, first, end int) {
	l := &r.lookups
	l.count++
	mayBeQuoted := strings.Contains(r.table.rows.ID(), ".") // Range and Keys check the proofs
	if l.count <= lookupsBeforeCache || to == nil || r.table.shown || mayBeQuoted {
		return nil, 0, 0
	}

	rows := r.table.rows
	tree, all := rows.State()
	s := scan{ctx: r.ctx, table: r.table, version: rows.Version, fields: r.filter.fields}
	l.key = append(append(l.key[:0], all.From...), from...)
	if bytes.Compare(l.key, l.from) < 0 || bytes.Compare(l.key, l.part.Last) > 0 {
		part, ok, err := tree.PartAt(r.ctx, l.key)
		if err != nil || !ok { // Range reports the error
			return nil, 0, 0
		}
		if part.Hash != l.part.Hash {
			s.cache = cacheOf(rows.Repository())
			l.part, l.rows, l.inPart = part, nil, 0
			if cached, ok := s.cachedRows(part); ok {
				l.rows = cached
			}
		}
		l.from = append(l.from[:0], l.key...)
	}

	l.inPart++
	if l.rows == nil && l.inPart == lookupsBeforeLoad {
		s.cache = cacheOf(rows.Repository())
		l.rows, _ = s.readPart(l.part, r.batch) // the failure may concern only other rows
	}
	l.key = append(l.key[:len(all.From)], to...)
	if l.rows == nil || bytes.Compare(l.key, l.part.Last) > 0 {
		return nil, 0, 0
	}
	first, end = l.rows.ranks(from, to)
	return l.rows, first, end
}
