package keyless

import (
	"cmp"
	"slices"
)

// side is the rows of before, or those of the file, in the columns that both have.
type side struct {
	cells [][]uint64 // by column, then by row
	sums  []uint64   // of each row's cells
	other []int      // the row of the other side that each one is, or -1
}

// matcher pairs the rows of two sides.
type matcher struct {
	old, now        side
	distinctColumns []int // columns in which the old rows differ: a currency that all have makes none alike
}

// matchRows returns for each row of a file the known row that it is, or -1.
func matchRows(known, file *Snapshot, extent Extent) []int {
	m, names := &matcher{}, file.columns
	if len(names) == len(known.columns) && !slices.ContainsFunc(names, func(name string) bool {
		return slices.Contains(known.columns, name)
	}) {
		names = known.columns // all are renamed
	}
	for c, name := range names {
		if at := slices.Index(known.columns, name); at >= 0 {
			old := known.cells[at]
			if len(old) < 3 || slices.ContainsFunc(old, func(h uint64) bool { return h != old[0] }) {
				m.distinctColumns = append(m.distinctColumns, len(m.old.cells))
			}
			m.old.cells, m.now.cells = append(m.old.cells, old), append(m.now.cells, file.cells[c])
		}
	}
	m.old.begin(len(known.keys))
	m.now.begin(len(file.keys))
	if len(m.old.cells) == 0 {
		return m.now.other
	}

	m.pairEqual()
	if extent == Part {
		m.pairReplaced()
		return m.now.other
	}
	for range rounds {
		if !m.pairEdited() {
			break
		}
	}
	return m.now.other
}

const (
	// rounds is how often rows may look for another match when a better one has taken theirs.
	rounds = 8
	// candidates is how many rows with the same cells a row is compared with.
	candidates = 8
)

func (s *side) begin(rows int) {
	s.sums, s.other = make([]uint64, rows), slices.Repeat([]int{-1}, rows)
	for c := range s.cells {
		for i := range s.sums {
			s.sums[i] += s.cellWeight(c, i)
		}
	}
}

// cellWeight is what a cell adds to the sum of its row. It depends on the column, so that swapped cells make
// another sum.
func (s *side) cellWeight(column, row int) uint64 {
	h := (s.cells[column][row] + uint64(column)) * 0x9e3779b97f4a7c15
	return (h ^ h>>29) * 0xbf58476d1ce4e5b9
}

func (s *side) isUnmatched(row int) bool { return row >= 0 && row < len(s.other) && s.other[row] < 0 }

// unmatchedByHash returns the rows that have no match yet, by a hash.
func (s *side) unmatchedByHash(hash func(s *side, row int) uint64) map[uint64][]int {
	rows := map[uint64][]int{}
	for i, other := range s.other {
		if other < 0 {
			h := hash(s, i)
			rows[h] = append(rows[h], i)
		}
	}
	return rows
}

func (m *matcher) pair(old, now int) { m.old.other[old], m.now.other[now] = now, old }

// pairEqual pairs rows that have not changed. Which of several equal ones a row is, its neighbours tell.
func (m *matcher) pairEqual() {
	follow := func(old, now, step int) {
		for ; m.old.isUnmatched(old) && m.now.isUnmatched(now) && m.old.sums[old] == m.now.sums[now]; old, now = old+step, now+step {
			m.pair(old, now)
		}
	}
	follow(0, 0, 1)
	follow(len(m.old.sums)-1, len(m.now.sums)-1, -1)

	sum := func(s *side, row int) uint64 { return s.sums[row] }
	old, now := m.old.unmatchedByHash(sum), m.now.unmatchedByHash(sum)
	for h, rows := range now {
		if len(rows) == 1 && len(old[h]) == 1 {
			m.pair(old[h][0], rows[0])
		}
	}
	for _, step := range []int{1, -1} {
		for i, was := range m.now.other {
			if was >= 0 {
				follow(was+step, i+step, step)
			}
		}
	}

	old = m.old.unmatchedByHash(sum)
	for h, rows := range m.now.unmatchedByHash(sum) {
		for n := range min(len(rows), len(old[h])) {
			m.pair(old[h][n], rows[n])
		}
	}
}

// similarity compares two rows: how many cells of the old one the other still has, of how many, and how many
// differ.
func (m *matcher) similarity(old, now int) (kept, had, differ int) {
	for _, c := range m.distinctColumns {
		before, after := m.old.cells[c][old], m.now.cells[c][now]
		if before != 0 {
			had++
		}
		if before != after {
			differ++
		} else if before != 0 {
			kept++
		}
	}
	return kept, had, differ
}

// pairReplaced pairs edited rows of a Part: where most rows are unchanged, and as many similar ones stand in
// the place of those that are missing.
func (m *matcher) pairReplaced() {
	missing := 0
	for _, other := range m.old.other {
		if other < 0 {
			missing++
		}
	}
	if 2*missing > len(m.old.other) {
		return
	}
	for now, old := 0, 0; now < len(m.now.other); now++ {
		if was := m.now.other[now]; was >= 0 {
			old = was + 1
			continue
		}
		n, alike := 0, true
		for ; m.now.isUnmatched(now + n); n++ {
			if alike = alike && m.old.isUnmatched(old+n); alike {
				kept, had, _ := m.similarity(old+n, now+n)
				alike = 2*kept >= had
			}
		}
		for i := 0; alike && !m.old.isUnmatched(old+n) && i < n; i++ {
			m.pair(old+i, now+i)
		}
		now += n - 1
	}
}

// candidate is the best match that a row of the file has found.
type candidate struct {
	old, now int
	differ   int
	moved    int // 0 if it stands where the old row did, else 1
}

func (a candidate) compare(b candidate) int { return cmp.Or(a.differ-b.differ, a.moved-b.moved) }

// pairEdited pairs rows that have most cells in common, the likest first. It reports whether another round
// may find more.
func (m *matcher) pairEdited() (again bool) {
	if !slices.Contains(m.old.other, -1) || !slices.Contains(m.now.other, -1) {
		return false
	}
	best, sorted := make([]*candidate, len(m.now.other)), m.isReordered()
	try := func(old, now, moved int) {
		if !m.old.isUnmatched(old) {
			return
		}
		kept, had, differ := m.similarity(old, now)
		o := candidate{old, now, differ, moved}
		// Half of the cells are too few for a row that has moved while the others have not.
		alike := 2*kept > had || 2*kept == had && (moved == 0 || sorted && kept > 0)
		if alike && (best[now] == nil || o.compare(*best[now]) < 0) {
			best[now] = &o
		}
	}

	m.proposeByPosition(func(old, now int) { try(old, now, 0) })
	for _, c := range m.distinctColumns {
		m.proposeByHash(func(s *side, row int) uint64 { return s.sums[row] - s.cellWeight(c, row) }, try)
		m.proposeByHash(func(s *side, row int) uint64 { return s.cells[c][row] }, try)
	}

	best = slices.DeleteFunc(best, func(o *candidate) bool { return o == nil })
	slices.SortStableFunc(best, func(a, b *candidate) int { return a.compare(*b) })
	for _, o := range best {
		if m.old.isUnmatched(o.old) {
			m.pair(o.old, o.now)
		}
	}
	return len(best) > 0
}

// isReordered reports whether rows that are matched stand in another order than they did.
func (m *matcher) isReordered() bool {
	return !slices.IsSorted(slices.DeleteFunc(slices.Clone(m.now.other), func(old int) bool { return old < 0 }))
}

// proposeByPosition offers each open row of the file the old rows that stood as far from the matched ones
// before and behind it.
func (m *matcher) proposeByPosition(try func(old, now int)) {
	visit := func(now, old int) int {
		if was := m.now.other[now]; was >= 0 {
			return was
		}
		try(old, now)
		return old
	}
	for now, old := 0, 0; now < len(m.now.other); now++ {
		old = visit(now, old) + 1
	}
	for now, old := len(m.now.other)-1, len(m.old.other)-1; now >= 0; now-- {
		old = visit(now, old) - 1
	}
}

// proposeByHash offers each open row of the file the open old rows with the same hash; of many, those around
// its own rank.
func (m *matcher) proposeByHash(hash func(s *side, row int) uint64, try func(old, now, moved int)) {
	old := m.old.unmatchedByHash(hash)
	for h, rows := range m.now.unmatchedByHash(hash) {
		for rank, now := range rows {
			some := old[h]
			if len(some) > candidates {
				from := min(max(rank-1, 0), len(some)-candidates)
				some = some[from : from+candidates]
			}
			for i := range some {
				try(some[(rank+i)%len(some)], now, 1)
			}
		}
	}
}
