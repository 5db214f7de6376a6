package datamerge

import (
	"cmp"
	"slices"
	"strings"

	"aergo/internal/ascending"
	"aergo/internal/lists"
)

// order returns the slots that either side has, in the merged order. If the sides' moves do not fit together,
// it follows the winner and returns false.
func (p *plan) order(winner side) (all []*slot, ok bool) {
	frame, ok := p.commonOrder(winner)
	runs := [3]map[*slot][]placed{nil, p.runs(ours, frame), p.runs(theirs, frame)}
	compare, isPlaced := p.sorting(), map[*slot]bool{}
	all = weave(all, runs[ours][nil], runs[theirs][nil], compare, isPlaced)
	for _, x := range frame {
		all = weave(append(all, x), runs[ours][x], runs[theirs][x], compare, isPlaced)
	}
	return all, ok
}

// commonOrder merges the orders of the slots that all versions have.
func (p *plan) commonOrder(winner side) ([]*slot, bool) {
	var common [3][]*slot
	for s, slots := range p.slots {
		common[s] = slices.DeleteFunc(slices.Clone(slots), func(x *slot) bool { return !x.isEverywhere() })
	}
	for s := ours; s <= theirs; s++ {
		if slices.Equal(common[other(s)], common[base]) || slices.Equal(common[ours], common[theirs]) {
			return common[s], true
		}
	}

	o, t := p.explainOrder(common, ours), p.explainOrder(common, theirs)
	if o.motive == byHand || t.motive == byHand { // the moves of two sorts would give a third order
		if merged, ok := joinMoves(common); ok {
			return merged, true
		}
	}
	if o.motive != byHand || t.motive != byHand {
		return p.settleOrder(common, o, t), true
	}
	return common[winner], false
}

// joinMoves lets two slots change places if they do on either side. That is no order if it runs in a circle.
func joinMoves(common [3][]*slot) ([]*slot, bool) {
	compare := func(a, b *slot) int {
		sign := func(s side) int { return cmp.Compare(a.at[s], b.at[s]) }
		merged, _ := pick([3]int{sign(base), sign(ours), sign(theirs)})
		return merged
	}
	merged, budget := slices.SortedStableFunc(slices.Values(common[ours]), compare), maxComparisons
	for s := ours; s <= theirs; s++ {
		places := lists.Map(merged, func(x *slot) int { return x.at[s] })
		for i, stays := range ascending.Longest(places) {
			for j := 0; !stays && j < len(merged); j++ {
				budget--
				if budget < 0 || compare(merged[i], merged[j]) != cmp.Compare(i, j) {
					return nil, false
				}
			}
		}
	}
	return merged, true
}

// maxComparisons bounds the work of checking that two sides' moves fit together.
const maxComparisons = 20_000_000

// placed is a slot that a version lacks, between the indexes in the base of its neighbours on one side.
type placed struct {
	*slot
	after, before int
}

// runs returns a side's other slots by the slot of the frame that they are to follow. They do not follow one
// that the other side has moved away, and those at the end stay there.
func (p *plan) runs(s side, frame []*slot) map[*slot][]placed {
	slots := p.slots[s]
	inFrame, before := slices.Repeat([]int{-1}, len(slots)), make([]int, len(slots))
	end, next := 0, len(p.slots[base])
	for i, x := range frame {
		inFrame[x.at[s]], end = i, max(end, x.at[s])
	}
	for j, x := range slices.Backward(slots) {
		if x.at[base] >= 0 {
			next = x.at[base]
		}
		before[j] = next
	}

	var anchor *slot
	runs, after := map[*slot][]placed{}, -1
	for j, stays := range ascending.Longest(inFrame) {
		x := slots[j]
		if x.at[base] >= 0 {
			after = x.at[base]
		}
		switch {
		case inFrame[j] < 0:
			runs[anchor] = append(runs[anchor], placed{x, after, before[j]})
		case j == end:
			anchor = frame[len(frame)-1]
		case stays:
			anchor = x
		}
	}
	return runs
}

// weave appends our run and theirs, each in its own order. A slot that both have goes where we have it.
func weave(all []*slot, a, b []placed, compare func(a, b *slot) int, isPlaced map[*slot]bool) []*slot {
	if len(a)+len(b) == 0 {
		return all
	}
	inA := map[*slot]bool{}
	for _, x := range a {
		inA[x.slot] = true
	}
	b = slices.DeleteFunc(b, func(x placed) bool { return x.at[ours] >= 0 && !inA[x.slot] })
	inB := map[*slot]bool{}
	for _, x := range b {
		inB[x.slot] = true
	}
	isBefore := func(y, x placed) bool {
		if inA[y.slot] || inB[x.slot] {
			return !inA[y.slot]
		}
		return cmp.Or(compare(y.slot, x.slot), y.after-x.after, y.before-x.before) < 0
	}
	for len(a)+len(b) > 0 {
		from := &a
		if len(a) == 0 || len(b) > 0 && (isPlaced[b[0].slot] || isBefore(b[0], a[0])) {
			from = &b
		}
		if x := (*from)[0].slot; !isPlaced[x] {
			all, isPlaced[x] = append(all, x), true
		}
		*from = (*from)[1:]
	}
	return all
}

// sorting returns the order that both sides nearly keep. If there is none, all slots compare as equal.
func (p *plan) sorting() func(a, b *slot) int {
	texts := []func(*node) string{func(n *node) string { return n.name }}
	if p.rows != nil {
		texts = []func(*node) string{p.rows.keyOf, func(n *node) string { return strings.Trim(n.body(), `"`) }}
	}
	for _, text := range texts {
		for _, compare := range []func(a, b string) int{compareNumbers, compareFolded, strings.Compare} {
			byText := func(a, b *node) int { return compare(text(a), text(b)) }
			if isNearlySorted(p.items[ours], byText) && isNearlySorted(p.items[theirs], byText) {
				return func(a, b *slot) int {
					x, y := p.nodes(a), p.nodes(b)
					return byText(cmp.Or(x[ours:]...), cmp.Or(y[ours:]...))
				}
			}
		}
	}
	return func(_, _ *slot) int { return 0 }
}

func isNearlySorted(items []*node, compare func(a, b *node) int) bool {
	pairs, rising := min(len(items)-1, sampleSize), 0
	for i := range pairs {
		if compare(items[i], items[i+1]) < 0 {
			rising++
		}
	}
	return pairs >= 2 && 10*rising >= 9*pairs
}

func compareFolded(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) }

// compareNumbers orders whole numbers, and takes other texts as equal.
func compareNumbers(a, b string) int {
	if !isNumber(a) || !isNumber(b) {
		return 0
	}
	return cmp.Or(len(a)-len(b), strings.Compare(a, b))
}
