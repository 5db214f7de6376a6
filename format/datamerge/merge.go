package datamerge

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"aergo/format/findkey"
	"aergo/format/linemerge"
	"aergo/table/inputerr"
)

// merger merges one file.
type merger struct {
	Options
	format      string
	texts       [3]string
	coding      coding
	columns     columns
	seed        maphash.Seed
	bare        *layout
	plans       map[trio]*plan
	keyed       map[*node]bool        // the lists whose key is stated
	moved       map[*node]bool        // the items that the other side has deleted from their old place, and their parents
	shared      map[string]*node      // the items of long lists by their text, since the versions have most in common
	layouts     map[[3]string]*layout // those of scalars, by comment, head and tail
	guessedKeys []string
	excused     []string // texts whose words may rightly be new or missing in the result

	// Each run sets these anew.
	winner  side
	places  []string
	sums    int
	failure error
}

func (m *merger) run(roots trio, winner side) *node {
	m.winner, m.places, m.sums = winner, nil, 0
	return cmp.Or(m.merge(roots, ""), &node{layout: m.bare})
}

func (m *merger) excuse(text string) {
	if text != "" {
		m.excused = append(m.excused, text)
	}
}

// conflict records a conflict, and returns the winner's version.
func (m *merger) conflict(v trio, place, reason string) *node {
	m.places = append(m.places, cmp.Or(strings.TrimPrefix(place, "/"), "the file")+": "+reason)
	return v[m.winner]
}

func bothValues(texts [3]string) string {
	show := func(s side) string { return inputerr.Abbreviate(fmt.Sprintf("%q", strings.TrimSpace(texts[s]))) }
	return "ours has " + show(ours) + ", theirs " + show(theirs)
}

// merge merges a node that both sides have.
func (m *merger) merge(v trio, place string) *node {
	b, o, t := v[base], v[ours], v[theirs]
	isWhole := o.isStream && len(m.columns.dropped) > 0 // the texts lack the edits in removed columns
	switch {
	case isWhole:
		return m.mergeItems(v, place)
	case b != nil && (b.text == o.text && m.moved[t] || b.text == t.text && m.moved[o]):
		return m.conflict(v, place, movedAndDeleted)
	case o.isAbsent, b != nil && b.text == o.text:
		return t
	case t.isAbsent, b != nil && b.text == t.text, o.text == t.text && (b == nil || !o.hasCounter):
		return o
	case o.kind == scalar || o.kind != t.kind || o.isInline != t.isInline:
		return m.mergeWhole(v, place)
	case m.isCSV() && o.kind == mapping:
		return m.mergeCells(v, place)
	case b != nil && b.kind != o.kind && (len(b.items) > 0 || b.value != "" && b.value != "null"),
		o.kind == list && !o.isStream && (isSequence(v) || b == nil && place != "" && o.sum != t.sum):
		return m.mergeWhole(v, place)
	}
	return m.mergeItems(v, place)
}

// isSequence reports whether a list's scalars get their meaning from their places, like coordinates or the
// arguments of a command.
func isSequence(v trio) bool {
	for _, n := range v {
		seen, repeats := map[string]bool{}, 0
		for _, item := range n.children() {
			if item.kind != scalar {
				continue
			}
			isShort := len(n.items) <= len(v[base].children())
			if isNumber(item.value) && isShort && n != v[base] || strings.HasPrefix(item.value, "-") && !strings.Contains(item.value, "=") {
				return true
			}
			if seen[item.value] {
				repeats++
			}
			seen[item.value] = true
		}
		if 4*repeats > len(seen) {
			return true
		}
	}
	return false
}

func (m *merger) mergeCells(v trio, place string) *node {
	width := len(v[ours].items)
	isOther := func(n *node) bool { return n != nil && len(n.items) != width }
	if slices.ContainsFunc(v[:], isOther) {
		for s := ours; s <= theirs && v[base] != nil; s++ { // a side may only have added or removed empty cells
			if strings.TrimRight(v[s].text, m.columns.gap) == strings.TrimRight(v[base].text, m.columns.gap) &&
				len(v[other(s)].items) == len(v[s].items) {
				return v[other(s)]
			}
		}
		var ok bool
		if v, ok = m.padded(v); !ok {
			return m.conflict(v, place, "both sides have changed the row, and one its number of cells")
		}
	}
	cells := make([]string, len(v[ours].items))
	for i := range cells {
		cell := trio{nil, v[ours].items[i], v[theirs].items[i]}
		if v[base] != nil {
			cell[base] = v[base].items[i]
		}
		if merged := m.merge(cell, place+"/"+cell[ours].name); merged != nil {
			cells[i] = merged.text
		}
	}
	if v[base] == nil && m.winner == base && v[ours].sum != v[theirs].sum {
		return nil
	}
	return m.rowOf(strings.Join(cells, m.columns.gap), cells)
}

// padded gives a row's versions one width. It fails if a side may have shifted cells.
func (m *merger) padded(v trio) (out trio, ok bool) {
	width := max(len(v[base].children()), len(v[ours].items), len(v[theirs].items))
	for s, n := range v {
		if n == nil {
			continue
		}
		if v[base] != nil && len(n.items) != len(v[base].items) && !strings.HasPrefix(n.text, v[base].text+m.columns.gap) {
			return v, false
		}
		row, l := *n, *n.layout
		l.items = slices.Concat(n.items, m.rowOf("", make([]string, width)).items[len(n.items):])
		row.layout, out[s] = &l, &row
	}
	return out, true
}

// mergeWhole merges nodes without looking at their items.
func (m *merger) mergeWhole(v trio, place string) *node {
	if slices.ContainsFunc(v[:], func(n *node) bool { return n != nil && n.kind != scalar }) {
		if m.isSame(v[ours], v[theirs]) || m.isSame(v[base], v[theirs]) {
			return v[ours]
		}
		if m.isSame(v[base], v[ours]) {
			return v[theirs]
		}
		text, ok := mergeLines(v.each(func(n *node) string { return n.text }))
		if !ok || v[ours].hasCounter {
			return m.conflict(v, place, "both sides have changed it")
		}
		return &node{text: text, name: v[ours].name, isByLine: true, layout: m.bare}
	}

	bodies := v.each((*node).body)
	n := &node{name: v[ours].name}
	body, ok := bodies[ours], true
	switch isSame := func(a, b side) bool { return v[a] != nil && (bodies[a] == bodies[b] || m.isSame(v[a], v[b])) }; {
	case isSame(base, ours) && bodies[base] != bodies[theirs]:
		body, n.value = bodies[theirs], v[theirs].value
	case isSame(base, theirs):
		n.value = v[ours].value
	case v[ours].hasCounter && v[base] != nil:
		body, ok = m.addUp(v)
		n.isByLine = true
	case isSame(ours, theirs):
		n.value = v[ours].value
	default:
		body, ok = mergeLines(bodies)
		n.isByLine = true
	}
	if !ok {
		return m.conflict(v, place, bothValues(bodies))
	}
	n.layout = m.mergeLayout(v, place)
	n.text = n.comment + n.head + body + n.tail
	return m.seal(n)
}

// isSame reports whether two nodes differ at most in spelling that has no meaning. In YAML and TOML, quotes
// and comments have one.
func (m *merger) isSame(a, b *node) bool {
	switch {
	case a == nil:
		return false
	case a.sum != b.sum:
		return m.isCSV() && m.isSameAmount(a, b)
	case a.text == b.text, m.isCSV():
		return true
	case !m.isJSON():
		return slices.Equal(strings.Fields(a.text), strings.Fields(b.text))
	case a.kind == scalar:
		m.excuse(a.text + " " + b.text)
		return (a.body()[0] == '"') == (b.body()[0] == '"')
	}
	return slices.EqualFunc(a.items, b.items, m.isSame)
}

// isSameAmount reports whether two cells differ only in the zeros that a spreadsheet drops from a price.
// Elsewhere these may count, as in version 1.10, or in 1.000 for a thousand.
func (m *merger) isSameAmount(a, b *node) bool {
	short := func(text string) string {
		if at := strings.LastIndexAny(text, ".,"); at >= 0 && len(text)-at <= len(".00") {
			return strings.TrimRight(strings.TrimRight(text, "0"), ".,")
		}
		return text
	}
	if !isNumber(a.value) || short(a.value) != short(b.value) {
		return false
	}
	_, _, isAmount := findkey.Rank(a.name)
	if isAmount {
		m.excuse(a.value + " " + b.value)
	}
	return isAmount
}

func mergeLines(texts [3]string) (string, bool) {
	ended := func(s side) []byte { return []byte(texts[s] + "\n") }
	r := linemerge.Merge(linemerge.Versions{Base: ended(base), Ours: ended(ours), Theirs: ended(theirs)})
	return strings.TrimSuffix(string(r.Ours()), "\n"), r.Conflicts() == 0
}

// mergeText merges the text around values. A change of white space alone gives way.
func (m *merger) mergeText(texts [3]string, place string) string {
	if text, ok := pick(texts); ok {
		return text
	}
	if text, ok := mergeLines(texts); ok {
		return text
	}
	var bare [3]string
	for s, text := range texts {
		bare[s] = strings.Join(strings.Fields(text), "")
	}
	switch text, ok := pick(bare); {
	case !ok:
		m.conflict(trio{}, place, bothValues(texts))
		return texts[m.winner]
	case text == bare[ours]:
		return texts[ours]
	}
	return texts[theirs]
}

func (m *merger) mergeLayout(v trio, place string) *layout {
	l := &layout{comment: m.mergeText(v.each(func(n *node) string { return n.comment }), place)}
	for s := ours; s <= theirs; s++ {
		if len(v[s].items) == 0 && len(v[other(s)].items) > 0 { // its brackets are not set for items
			v[s] = v[other(s)]
		}
	}
	l.head = m.mergeText(v.each(func(n *node) string { return n.head }), place)
	l.tail = m.mergeText(v.each(func(n *node) string { return n.tail }), place)
	return l
}
