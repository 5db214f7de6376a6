package datamerge

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// plan says which items of three versions of a list or mapping belong together.
type plan struct {
	items [3][]*node
	slots [3][]*slot // of each item
	rows  *rowSet    // nil unless the items are rows

	isTable bool // they are the rows of a CSV file
}

// slot is an item, in the versions that have it.
type slot struct {
	at         [3]int // its index, or -1
	isDoubtful bool   // a side's version may be another row, so edits must not be combined
	dispute    string // the reason, if the item is a conflict in any case
}

func (p *plan) nodes(x *slot) (v trio) {
	for s, at := range x.at {
		if at >= 0 {
			v[s] = p.items[s][at]
		}
	}
	return v
}

// label returns the step to an item in the place of a conflict.
func (p *plan) label(x *slot) string {
	v := p.nodes(x)
	n := cmp.Or(v[:]...)
	if p.rows != nil {
		return "/" + cmp.Or(p.rows.keyOf(n), n.value, "row "+strconv.Itoa(1+slices.Max(x.at[:])))
	}
	if n.name == "" {
		return ""
	}
	return "/" + n.name
}

func (m *merger) planFor(v trio) *plan {
	p := &plan{items: [3][]*node{v[base].children(), v[ours].items, v[theirs].items}}
	isOneDocument := v[ours].isStream && (m.format == "json" || m.format == "yaml") &&
		!slices.ContainsFunc(p.items[:], func(items []*node) bool { return len(items) > 1 })
	pair, pairNew := pairMembers, pairByName
	if v[ours].kind == list && !isOneDocument {
		p.rows = m.survey(p.items, m.keyed[v[ours]] || m.keyed[v[theirs]])
		pair, pairNew, p.isTable = p.rows.pair, p.rows.pairNew, m.isCSV()
	}
	p.fill([3]*pairing{nil, pair(p.items[base], p.items[ours]), pair(p.items[base], p.items[theirs])}, pairNew)
	if m.IsSet {
		return p
	}

	p.disputeReplacements()
	if p.rows == nil {
		return p
	}
	for _, x := range p.slots[ours] {
		if n := p.nodes(x); n[base] == nil && n[theirs] != nil && p.rows.sumOf(n[ours], false) != p.rows.sumOf(n[theirs], false) {
			x.dispute = "both sides have added it, with different values"
		}
	}
	if r := p.rows; !r.isStated && len(r.key) > 0 && !slices.Contains(m.guessedKeys, r.key[0]) {
		m.guessedKeys = append(m.guessedKeys, r.key[0])
	}
	return p
}

// fill makes the slots from each side's pairing with the base. pairNew finds the items that both have added.
func (p *plan) fill(pairs [3]*pairing, pairNew func(a, b []*node) *pairing) {
	for i := range p.items[base] {
		x := &slot{at: [3]int{i, pairs[ours].to[i], pairs[theirs].to[i]}}
		x.isDoubtful = pairs[ours].isDoubtful[i] || pairs[theirs].isDoubtful[i]
		p.slots[base] = append(p.slots[base], x)
	}
	var added [3][]*slot
	var nodes [3][]*node
	for s := ours; s <= theirs; s++ {
		for j, i := range pairs[s].from {
			if i >= 0 {
				p.slots[s] = append(p.slots[s], p.slots[base][i])
				continue
			}
			x := &slot{at: [3]int{-1, -1, -1}}
			x.at[s] = j
			p.slots[s], added[s], nodes[s] = append(p.slots[s], x), append(added[s], x), append(nodes[s], p.items[s][j])
		}
	}

	gaps, isUsual := p.gaps(), p.usualItems()
	for i, j := range pairNew(nodes[ours], nodes[theirs]).to {
		if j < 0 {
			continue
		}
		x, at := added[ours][i], added[theirs][j].at[theirs]
		if !isUsual[nodes[ours][i].sum] || gaps[ours][x.at[ours]] == gaps[theirs][at] {
			x.at[theirs], p.slots[theirs][at] = at, x
		}
	}
}

// usualItems returns the sums of the rows in the base. Such a row, like a blank line or a step that recurs,
// may well be added in two places.
func (p *plan) usualItems() map[uint64]bool {
	sums := map[uint64]bool{}
	if p.rows != nil {
		for _, n := range p.items[base] {
			sums[n.sum] = true
		}
	}
	return sums
}

func (x *slot) isEverywhere() bool { return slices.Min(x.at[:]) >= 0 }

// gaps returns for each item the nearest one above it that all versions have.
func (p *plan) gaps() (above [3][]*slot) {
	for s, slots := range p.slots {
		var last *slot
		for _, x := range slots {
			above[s] = append(above[s], last)
			if x.isEverywhere() {
				last = x
			}
		}
	}
	return above
}

// disputeReplacements finds the new items that may be edits of an item that both sides lack. If one side
// turns web:1 into web:2, and the other into web:3, the list must not get both.
func (p *plan) disputeReplacements() {
	gaps := p.gaps()
	goneAt, goneSums := map[*slot][]*node{}, map[uint64]bool{}
	for i, x := range p.slots[base] {
		if n := p.items[base][i]; x.at[ours] < 0 && x.at[theirs] < 0 && !isBlank(n.text) {
			goneAt[gaps[base][i]] = append(goneAt[gaps[base][i]], n)
			goneSums[n.sum] = n.kind != scalar || isWord(n.value)
		}
	}
	if len(goneAt) == 0 {
		return
	}
	news := map[*slot][3]int{} // by gap: those of both sides, of ours alone, and of theirs alone
	for s := ours; s <= theirs; s++ {
		for j, x := range p.slots[s] {
			n := news[gaps[s][j]]
			if x.at[base] < 0 && x.at[other(s)] < 0 {
				n[s]++
			} else if x.at[base] < 0 && s == ours {
				n[base]++
			}
			news[gaps[s][j]] = n
		}
	}
	for s := ours; s <= theirs; s++ {
		for j, x := range p.slots[s] {
			if x.at[base] >= 0 || x.at[other(s)] >= 0 {
				continue
			}
			n, gone, count := p.items[s][j], goneAt[gaps[s][j]], news[gaps[s][j]]
			isAlike := func(old *node) bool { return old.sum == n.sum || n.kind != scalar && sharesHalf(old, n) }
			mayBeEdit := p.rows != nil && !p.rows.isStated && (len(n.items) <= 2 || count[other(s)] > 0) ||
				slices.ContainsFunc(gone[:min(len(gone), maxRivals)], isAlike)
			isPiece := n.kind == scalar && count[other(s)] > 0 && slices.ContainsFunc(gone[:min(len(gone), maxRivals)], n.isPieceOf)
			if goneSums[n.sum] || len(gone) > count[base] && mayBeEdit || isPiece {
				x.dispute = "it replaces something that the other side has replaced or deleted"
			}
		}
	}
}

// isPieceOf reports whether most words of a scalar occur in another one. Two sides may have split that
// differently.
func (n *node) isPieceOf(old *node) bool {
	words := strings.Fields(n.value)
	found := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return !strings.Contains(old.value, word) })
	return 2*len(found) >= len(words) && len(words) > 1
}
