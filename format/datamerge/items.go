package datamerge

import (
	"cmp"
	"fmt"
	"strings"

	"aergo/internal/lists"
	"aergo/table/inputerr"
)

const bothReordered = "both sides have changed the order"

// mergeItems merges a list or a mapping item by item.
func (m *merger) mergeItems(v trio, place string) *node {
	p := m.planOf(v)
	order, ok := p.order(m.winner)
	if !ok && !m.IsSet {
		m.conflict(v, place, bothReordered)
	}

	merged := lists.Map(order, func(x *slot) *node { return m.mergeSlot(p, x, place) })
	m.separateKeys(p, order, merged, place)

	n := &node{name: v[ours].name, kind: v[ours].kind, layout: m.mergeLayout(v, place)}
	headings := p.headings()
	for i, item := range merged {
		if item == nil {
			continue
		}
		if len(n.items) > 0 {
			n.gaps = append(n.gaps, m.gapBefore(v, order[i], place))
		}
		if isUsed, isHeading := headings[item.comment]; isUsed {
			item = withoutComment(item)
		} else if isHeading {
			headings[item.comment] = true
		}
		n.items = append(n.items, item)
	}
	if row := p.findDoubled(n.items); row != nil && len(m.places) == 0 && !m.IsSet {
		m.failure = fmt.Errorf("%w: both sides have the new row %q, and it would be doubled", ErrUnsure, inputerr.Abbreviate(row.body()))
	}
	if len(n.items) == 0 && v[ours].isStream && isBlank(n.tail) {
		n.tail = ""
	}
	n.render()
	return m.seal(n)
}

// planOf returns the plan of a list or mapping, which it makes once.
func (m *merger) planOf(v trio) *plan {
	if m.plans[v] == nil {
		m.plans[v] = m.planFor(v)
	}
	return m.plans[v]
}

// mergeSlot returns the merged item, or nil if it is deleted.
func (m *merger) mergeSlot(p *plan, x *slot, place string) *node {
	v := p.nodes(x)
	if v[ours] == v[base] && v[theirs] == v[base] {
		return v[base]
	}
	place += p.label(x)
	if editsDropped(v) {
		m.failure = fmt.Errorf("%w: %s has a new value in a column that the other side has removed", ErrUnsure, strings.TrimPrefix(place, "/"))
	}
	kept := cmp.Or(v[ours], v[theirs])
	switch {
	case x.dispute != "":
		return m.conflict(v, place, x.dispute)
	case v[ours] != nil && v[theirs] != nil:
		isOneChange := !kept.hasCounter && (v[ours].sum == v[theirs].sum || p.rows.haveOneNewKey(v))
		if x.isDoubtful && v[base].sum != v[ours].sum && v[base].sum != v[theirs].sum && !isOneChange {
			return m.conflict(v, place, "both sides have changed it, and it may no longer be the same row")
		}
		return m.merge(v, place)
	case v[base] == nil && m.moved[kept]:
		return m.conflict(v, place, movedAndDeleted)
	case v[base] == nil:
		return kept
	case m.isSame(v[base], kept):
		return nil
	}
	return m.conflict(v, place, "one side has deleted or replaced it, and the other has changed it")
}

// separateKeys makes a conflict of rows that have one key only because of the merge.
func (m *merger) separateKeys(p *plan, order []*slot, merged []*node, place string) {
	if p.rows == nil || len(p.rows.key) == 0 {
		return
	}
	first := make(map[string]int, len(merged))
	for i, item := range merged {
		key := p.rows.keyOf(item)
		j, isTaken := first[key]
		if !isTaken || key == "" {
			first[key] = i
			continue
		}
		a, b := p.nodes(order[j]), p.nodes(order[i])
		hasBoth := func(s side) bool { return p.rows.keyOf(a[s]) == key && p.rows.keyOf(b[s]) == key }
		if !hasBoth(ours) && !hasBoth(theirs) {
			merged[j], merged[i] = a[m.winner], m.conflict(b, place+"/"+key, "two rows would have this key")
		}
	}
}

// headings returns the comments that each version has once. If both sides insert an item below one, both
// items have it.
func (p *plan) headings() map[string]bool {
	counts, once := map[string][3]int{}, map[string]bool{}
	for s, items := range p.items {
		for _, item := range items {
			if item.comment != "" {
				n := counts[item.comment]
				n[s]++
				counts[item.comment] = n
			}
		}
	}
	for comment, n := range counts {
		if n == [3]int{1, 1, 1} {
			once[comment] = false
		}
	}
	return once
}

func withoutComment(n *node) *node {
	out, l := *n, *n.layout
	out.text, out.layout, l.comment = n.text[len(n.comment):], &l, ""
	return &out
}

// gapBefore returns the gap before an item that is not the first.
func (m *merger) gapBefore(v trio, x *slot, place string) string {
	var gaps [3]string
	for s, at := range x.at {
		if at > 0 {
			gaps[s] = v[s].gaps[at-1]
		}
	}
	if gaps[ours] != "" && gaps[theirs] != "" {
		return m.mergeText(gaps, place)
	}
	if gap := gaps[ours] + gaps[theirs]; gap != "" {
		return gap
	}
	usual := ""
	for _, n := range v[ours:] {
		if len(n.gaps) > 0 && !strings.Contains(n.gaps[0], "#") {
			return n.gaps[0]
		}
		if len(n.items) > 0 {
			usual = n.usualGap
		}
	}
	return usual
}
