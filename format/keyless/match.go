package keyless

import (
	"cmp"
	"slices"

	"aergo/internal/lists"
)

// side holds one of the two sets of rows that are matched: the rows whose keys are already known, or the rows
// of the file. It has only the columns that both sets have.
type side struct {
	cells [][]uint64 // cell hashes by column, then by row
	sums  []uint64   // hash of each row: the sum of its cell weights
	match []int      // index of each row's match on the other side, or -1
}

// matcher pairs the rows of the old and the new version of a table.
type matcher struct {
	old, now        side
	roles           []role       // by column
	omitted         [][][]uint64 // the cells that both sides omit, by column and gap
	distinctColumns []int        // columns that vary among the old rows; a constant one shows no similarity
}

// matchRows returns, for each row of file, the index of the matching known row, or -1.
func matchRows(known, file *Snapshot, roles map[string]role, by Matching) []int {
	m, names, formerKey := &matcher{}, file.columns, -1
	if len(names) == len(known.columns) && !slices.ContainsFunc(names, func(name string) bool {
		return slices.Contains(known.columns, name)
	}) {
		names = known.columns // all columns were renamed, so match them by position
	}
	for c, name := range names {
		if at := slices.Index(known.columns, name); at >= 0 && roles[file.columns[c]] != calculated {
			if file.columns[c] == by.FormerKey {
				formerKey = len(m.roles)
			}
			old, omitted := known.cells[at], lists.Map(known.gaps, func(g gap) []uint64 { return g.cells[at] })
			m.roles, m.omitted = append(m.roles, roles[file.columns[c]]), append(m.omitted, omitted)
			varies := func(cells []uint64) bool {
				return slices.ContainsFunc(cells, func(h uint64) bool { return h != old[0] })
			}
			if len(old) < 3 || varies(old) || slices.ContainsFunc(omitted, varies) {
				m.distinctColumns = append(m.distinctColumns, len(m.old.cells))
			}
			m.old.cells, m.now.cells = append(m.old.cells, old), append(m.now.cells, file.cells[c])
		}
	}
	m.old.reset(len(known.keys))
	m.now.reset(len(file.keys))
	if len(m.old.cells) == 0 {
		return m.now.match
	}

	m.pairEqual()
	if by.Extent == Part {
		m.pairReplaced()
		return m.now.match
	}
	m.pairLabelled(formerKey)
	for range maxRounds {
		if !m.pairEdited() {
			break
		}
	}
	return m.now.match
}

const (
	// maxRounds limits how often matching is repeated for the rows that have lost their matched row to a
	// better candidate.
	maxRounds = 8
	// maxCandidates limits the number of rows with the same hash that a row is compared with.
	maxCandidates = 8
)

func (s *side) reset(rows int) {
	s.sums, s.match = make([]uint64, rows), slices.Repeat([]int{-1}, rows)
	for c := range s.cells {
		for i := range s.sums {
			s.sums[i] += s.cellWeight(c, i)
		}
	}
}

// cellWeight returns a cell's contribution to the hash of its row. It depends on the column, so that swapping
// two cells changes the hash.
func (s *side) cellWeight(column, row int) uint64 {
	h := (s.cells[column][row] + uint64(column)) * 0x9e3779b97f4a7c15
	return (h ^ h>>29) * 0xbf58476d1ce4e5b9
}

func (s *side) isUnmatched(row int) bool { return row >= 0 && row < len(s.match) && s.match[row] < 0 }

// unmatchedByHash returns the unmatched rows, grouped by the given hash.
func (s *side) unmatchedByHash(hash func(s *side, row int) uint64) map[uint64][]int {
	rows := map[uint64][]int{}
	for i, other := range s.match {
		if other < 0 {
			h := hash(s, i)
			rows[h] = append(rows[h], i)
		}
	}
	return rows
}

func (m *matcher) pair(old, now int) { m.old.match[old], m.now.match[now] = now, old }

// hasUnmatched reports whether both sides have rows left.
func (m *matcher) hasUnmatched() bool {
	return slices.Contains(m.old.match, -1) && slices.Contains(m.now.match, -1)
}

// pairEqual pairs the unchanged rows. Among several equal rows, it picks the one whose neighbours match too.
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
		for i, was := range m.now.match {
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

// similarity compares an old row with a row of the file. had counts the old row's non-empty cells, kept
// counts how many of these are unchanged, and differ counts all cells that differ.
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

// pairReplaced matches edited rows to their old versions, in a file that may cover only part of the table
// (see [Part]). It does so only if at least half of the old rows are unchanged, and only where a run of old
// rows is missing and equally many similar rows stand in its place.
func (m *matcher) pairReplaced() {
	missing := lists.Count(m.old.match, func(other int) bool { return other < 0 })
	if 2*missing > len(m.old.match) {
		return
	}
	for now, old := 0, 0; now < len(m.now.match); now++ {
		if was := m.now.match[now]; was >= 0 {
			old = was + 1
			continue
		}
		n, alike := 0, true
		for ; m.now.isUnmatched(now + n); n++ {
			alike = alike && m.old.isUnmatched(old+n)
			if alike {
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

// candidate pairs a row of the file with the old row that matches it best.
type candidate struct {
	old, now int
	differ   int
	moved    int // 0 if the row is at the old row's position, and otherwise 1
}

func (a candidate) compare(b candidate) int { return cmp.Or(a.differ-b.differ, a.moved-b.moved) }

// pairEdited pairs rows that have most cells in common, the most similar first. It reports whether another
// round may find more.
func (m *matcher) pairEdited() (again bool) {
	if !m.hasUnmatched() {
		return false
	}
	best, sorted := make([]*candidate, len(m.now.match)), m.isReordered()
	try := func(old, now, moved int) {
		if !m.old.isUnmatched(old) {
			return
		}
		kept, had, differ := m.similarity(old, now)
		o := candidate{old, now, differ, moved}
		// More than half of the cells must be unchanged. Exactly half is enough only if the row has not
		// moved, or if the file has been reordered anyway.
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

// isReordered reports whether the matched rows have changed their order.
func (m *matcher) isReordered() bool {
	return !slices.IsSorted(slices.DeleteFunc(slices.Clone(m.now.match), func(old int) bool { return old < 0 }))
}

// proposeByPosition calls try twice for each unmatched row of the file: with the old row that is equally far
// below the previous matched row, and with the old row that is equally far above the next matched row.
func (m *matcher) proposeByPosition(try func(old, now int)) {
	visit := func(now, old int) int {
		if was := m.now.match[now]; was >= 0 {
			return was
		}
		try(old, now)
		return old
	}
	for now, old := 0, 0; now < len(m.now.match); now++ {
		old = visit(now, old) + 1
	}
	for now, old := len(m.now.match)-1, len(m.old.match)-1; now >= 0; now-- {
		old = visit(now, old) - 1
	}
}

// proposeByHash calls try for each pair of an unmatched row of the file and an unmatched old row that have
// the same hash. If more than maxCandidates old rows share a hash, the nth of the file's rows with that hash
// is paired only with the old rows near position n among them.
func (m *matcher) proposeByHash(hash func(s *side, row int) uint64, try func(old, now, moved int)) {
	old := m.old.unmatchedByHash(hash)
	for h, rows := range m.now.unmatchedByHash(hash) {
		for rank, now := range rows {
			some := old[h]
			if len(some) > maxCandidates {
				from := min(max(rank-1, 0), len(some)-maxCandidates)
				some = some[from : from+maxCandidates]
			}
			for i := range some {
				try(some[(rank+i)%len(some)], now, 1)
			}
		}
	}
}
