package datamerge

import (
	"cmp"
	"hash/maphash"
	"slices"
	"strings"
)

// A stated key says which rows are the same. A guessed key is one witness among the columns:
//
//	1,Ann,Ulm     1,Bob,Rome
//	2,Bob,Rome    2,Cy,Oslo
//	3,Cy,Oslo
//
// Here the contents show that the list was numbered again, so the key is ignored. Where the witnesses leave
// it open, a pair is doubtful, which matters only if both sides have changed the row.

// pair joins the rows of the base with those of a side.
func (r *rowSet) pair(a, b []*node) *pairing {
	p := newPairing(a, b)
	unchanged, _ := p.joinEqual(func(n *node) string { return r.sumOf(n, false) })
	if r.isSerial {
		if renumbered := r.pairRenumbered(a, b, len(unchanged)); renumbered != nil {
			return renumbered
		}
	}

	candidates := r.candidates(p)
	repeated := r.repeatedKeys(p)
	byKey, _ := p.joinEqual(r.keyOf)
	for _, i := range byKey {
		p.isDoubtful[i] = repeated[r.keyOf(a[i])]
	}
	if !r.isStated {
		r.doubtKeys(p, byKey, candidates)
		r.joinAlike(p, true)
	}
	return p
}

// repeatedKeys returns the keys that several of one version's remaining rows have.
func (r *rowSet) repeatedKeys(p *pairing) map[string]bool {
	repeated := map[string]bool{}
	look := func(rows []*node, indexes []int) {
		seen := map[string]bool{}
		for _, i := range indexes {
			key := r.keyOf(rows[i])
			repeated[key], seen[key] = repeated[key] || seen[key], true
		}
	}
	inA, inB := p.rest()
	look(p.a, inA)
	look(p.b, inB)
	return repeated
}

// pairRenumbered pairs rows without their keys, if that explains half of those that seem to have changed.
func (r *rowSet) pairRenumbered(a, b []*node, unchanged int) *pairing {
	changed := min(len(a), len(b)) - unchanged
	if changed == 0 {
		return nil
	}
	p := newPairing(a, b)
	joined, guessed := p.joinEqual(func(n *node) string { return r.sumOf(n, true) })
	gain := len(joined) - len(guessed) - unchanged
	if 2*gain < changed {
		return nil
	}
	r.joinAlike(p, false)
	for i, j := range p.to {
		if j >= 0 && r.keyOf(a[i]) != r.keyOf(b[j]) {
			l := r.compare(a[i], b[j])
			isSure := l.kept > l.lost+1 || l.kept > l.lost && (gain > 2 || len(a) != len(b))
			p.isDoubtful[i] = p.isDoubtful[i] || !isSure
		}
	}
	return p
}

// doubtKeys doubts the pairs, joined by key, of which a row is more like another, or has nothing left that
// tells it apart.
func (r *rowSet) doubtKeys(p *pairing, byKey []int, candidates []candidate) {
	own, isShaken := map[int]likeness{}, false
	for _, i := range byKey {
		own[i] = r.compare(p.a[i], p.b[p.to[i]])
	}
	for _, c := range candidates {
		for _, i := range []int{c.i, p.from[c.j]} {
			l, isByKey := own[i]
			if isByKey && (c.kept > l.kept || r.isSerial && c.kept == l.kept && c.changed == 0 && c.same > max(l.same, 1)) {
				p.isDoubtful[i], isShaken = true, true
			}
		}
	}
	for i, l := range own {
		if (r.isSerial || p.isDoubtful[i]) && l.kept == 0 && l.lost+oneIf(isShaken) > 1 {
			p.isDoubtful[i] = true
			p.from[p.to[i]], p.to[i] = -1, -1 // the contents may find a better partner
		}
	}
}

// candidate is a pair of rows that are alike.
type candidate struct {
	i, j int
	likeness
	isInPlace bool // both are equally far below the same joined row
}

func compareCandidates(a, b candidate) int {
	return cmp.Or(b.kept-a.kept, b.same-a.same, oneIf(b.isInPlace)-oneIf(a.isInPlace))
}

// maxRivals is the number of rows that may have a value, if they are all to be compared for its sake.
const maxRivals = 16

// candidates returns the pairs of remaining rows that are alike, the best first.
func (r *rowSet) candidates(p *pairing) (all []candidate) {
	inA, inB := p.rest()
	if r.isStated || len(inA) == 0 || len(inB) == 0 {
		return nil
	}
	having := map[field][]int{}
	for _, j := range inB {
		r.eachField(p.b[j], true, func(f field) {
			if len(having[f]) <= maxRivals {
				having[f] = append(having[f], j)
			}
		})
	}
	opposite := -1
	for i, j := range p.to {
		if j >= 0 {
			opposite = j
			continue
		}
		var others []int
		inPlace := -1
		if opposite+1 < len(p.b) && p.from[opposite+1] < 0 {
			opposite++
			others, inPlace = []int{opposite}, opposite
		}
		r.eachField(p.a[i], true, func(f field) {
			if n := len(having[f]); n == 1 || n <= maxRivals && len(others) < 4*maxRivals {
				others = append(others, having[f]...)
			}
		})
		slices.Sort(others)
		for _, j := range slices.Compact(others) {
			if l := r.compare(p.a[i], p.b[j]); l.isAlike() {
				all = append(all, candidate{i, j, l, j == inPlace})
			}
		}
	}
	slices.SortStableFunc(all, compareCandidates)
	return all
}

// joinAlike joins the remaining rows by their contents. If keyCounts is set, their different keys speak
// against each pair.
func (r *rowSet) joinAlike(p *pairing, keyCounts bool) {
	chosen := map[int]candidate{}
	for _, c := range r.candidates(p) {
		if p.to[c.i] >= 0 || p.from[c.j] >= 0 {
			for _, i := range []int{c.i, p.from[c.j]} {
				best, ok := chosen[i]
				isTie := ok && best.kept == c.kept && best.same == c.same
				if isTie && (best.i == c.i || p.a[best.i].sum != p.a[c.i].sum) { // equal rows may stand for each other
					p.isDoubtful[i] = true
				}
			}
			continue
		}
		against := c.lost + oneIf(keyCounts && len(r.key) > 0 && (!r.isSerial || c.changed > 0))
		isSure := c.kept > against || against == 0 && c.isInPlace && len(r.key) == 0 && c.same > c.changed
		isSure = isSure || c.isInPlace && c.same >= 2*c.changed && r.haveLeadingKey(p.a[c.i], p.b[c.j])
		if isSure || c.kept > 0 {
			p.join(c.i, c.j)
			p.isDoubtful[c.i], chosen[c.i] = !isSure || p.isDoubtful[c.i] && c.kept < 2, c
		}
	}
}

// pairNew joins the rows that both sides have added, and that may be one row, as after a cherry-pick.
func (r *rowSet) pairNew(a, b []*node) *pairing {
	p := newPairing(a, b)
	p.joinEqual(func(n *node) string { return r.sumOf(n, false) })
	p.joinEqual(r.keyOf)
	for _, c := range r.candidates(p) {
		isOne := c.kept > c.lost && r.size > 3 // in a shorter list every column seems telling
		if len(r.key) == 0 || r.isSerial {
			isOne = c.kept > c.lost || c.kept > 0 && c.kept == c.lost && r.size > 3 || len(r.key) == 0 && c.lost == 0 && c.changed <= 1 && c.same > 1
		}
		if isOne && p.to[c.i] < 0 && p.from[c.j] < 0 && r.areUnusuallyAlike(a[c.i], b[c.j]) {
			p.join(c.i, c.j)
		}
	}
	return p
}

// areUnusuallyAlike reports whether two rows have more in common than different rows of this list do. Where
// many rows differ only in their language or their day, two new ones that do so are two rows.
func (r *rowSet) areUnusuallyAlike(a, b *node) bool {
	if r.compare(a, b).changed == 0 || r.compare(b, a).changed == 0 { // one only fills in the other
		return true
	}
	inB := map[field]bool{}
	r.eachField(b, true, func(f field) { inB[f] = true })
	var paths []string
	r.eachField(a, true, func(f field) {
		if inB[f] {
			paths = append(paths, f.path)
		}
	})
	slices.Sort(paths)
	return r.identify(slices.Compact(paths))
}

// maxColumnSets bounds the work of identify. Further sets count as identifying, which gives a conflict.
const maxColumnSets = 256

// identify reports whether some columns together tell each side's rows apart, as nearly as a key must.
func (r *rowSet) identify(paths []string) bool {
	name := strings.Join(paths, "\x00")
	if does, ok := r.identifying[name]; ok || len(r.identifying) == maxColumnSets {
		return does || !ok
	}
	filled, repeats := 0, 0
	for _, version := range r.versions[ours:] {
		first := map[uint64]uint64{} // the sum of the first row with these values
		for _, row := range sample(version) {
			sum, count := uint64(0), 0
			r.eachField(row, true, func(f field) {
				if _, ok := slices.BinarySearch(paths, f.path); ok {
					sum, count = sum+maphash.Comparable(r.seed, f), count+1
				}
			})
			if count < len(paths) {
				continue
			}
			first[sum] = cmp.Or(first[sum], row.sum)
			filled, repeats = filled+1, repeats+oneIf(first[sum] != row.sum)
		}
	}
	r.identifying[name] = 50*repeats <= filled
	return r.identifying[name]
}
