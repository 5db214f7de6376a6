package ods

import (
	"slices"

	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// lineKind is a kind of elements that are numbered by their order, and of which one may stand for several:
// the rows or the columns of a sheet, or the cells of a row.
type lineKind int

const (
	rowLines lineKind = iota
	columnLines
	cellLines
)

func (k lineKind) name() string { return [...]string{"table-row", "table-column", "table-cell"}[k] }

func (k lineKind) matches(e *xmledit.Node) bool {
	return e.Name == k.name() || k == cellLines && e.Name == coveredCell
}

// repeated returns the attribute that says for how many lines an element stands.
func (k lineKind) repeated() string {
	if k == rowLines {
		return rowsRepeated
	}
	return columnsRepeated
}

func (k lineKind) limit() int {
	if k == rowLines {
		return workbook.MaxRows
	}
	return workbook.MaxColumns
}

// blank returns an element for n lines without contents.
func (k lineKind) blank(parent *xmledit.Node, n int) *xmledit.Node {
	e := copyOf(parent.New(k.name()), k.repeated(), n)
	if k == rowLines {
		e.Add(e.New(cellLines.name()))
	}
	return e
}

// replace puts the result of fn in the place of each element, and takes out groups that are left empty. It
// returns the number behind the last line.
func (k lineKind) replace(parent *xmledit.Node, fn func(number int, e *xmledit.Node) []*xmledit.Node) (end int) {
	end = 1
	var walk func(*xmledit.Node)
	walk = func(group *xmledit.Node) {
		var children []*xmledit.Node
		for _, e := range group.Children {
			if k.matches(e) {
				n := times(e, k.repeated())
				children, end = append(children, fn(end, e)...), end+n
				continue
			}
			if isGroup(e) {
				walk(e)
				if len(e.Elements()) == 0 {
					continue
				}
			}
			children = append(children, e)
		}
		group.Children = children
	}
	walk(parent)
	return end
}

// split returns the lines from one to another as elements of their own, by their numbers. Those behind the
// last element are not among them.
func (k lineKind) split(parent *xmledit.Node, first, last int) map[int]*xmledit.Node {
	lines := map[int]*xmledit.Node{}
	k.replace(parent, func(number int, e *xmledit.Node) (pieces []*xmledit.Node) {
		end := number + times(e, k.repeated())
		switch {
		case end <= first || number > last:
			return []*xmledit.Node{e}
		case end == number+1:
			lines[number] = e
			return []*xmledit.Node{e}
		case number < first:
			pieces = append(pieces, copyOf(e, k.repeated(), first-number))
		}
		for n := max(number, first); n < end && n <= last; n++ {
			lines[n] = copyOf(e, k.repeated(), 1)
			pieces = append(pieces, lines[n])
		}
		if end > last+1 {
			pieces = append(pieces, copyOf(e, k.repeated(), end-last-1))
		}
		return pieces
	})
	return lines
}

// extend adds blank lines up to a number.
func (k lineKind) extend(parent *xmledit.Node, last int) {
	var final *xmledit.Node
	end := k.replace(parent, func(_ int, e *xmledit.Node) []*xmledit.Node {
		final = e
		return []*xmledit.Node{e}
	})
	if end > last {
		return
	}
	at := slices.IndexFunc(parent.Children, func(e *xmledit.Node) bool { return e.Name == rowLines.name() })
	for i, e := range parent.Children {
		if e == final || isGroup(e) && slices.Contains(slices.Collect(e.All(k.name())), final) {
			at = i + 1
		}
	}
	if at < 0 {
		at = len(parent.Children)
	}
	parent.Children = slices.Insert(parent.Children, at, k.blank(parent, last-end+1))
}

// at returns a line as an element of its own.
func (k lineKind) at(parent *xmledit.Node, number int) *xmledit.Node {
	k.extend(parent, number)
	return k.split(parent, number, number)[number]
}

// shift inserts, deletes and moves lines.
func (k lineKind) shift(parent *xmledit.Node, s workbook.Shift) {
	if s.IsNone() {
		return
	}
	k.extend(parent, min(s.Extent(), k.limit()))
	arriving := map[int]*xmledit.Node{}
	for old, e := range k.split(parent, 1, s.Extent()-1) {
		arriving[s.Line(old)] = e
	}

	next := 1
	k.replace(parent, func(number int, e *xmledit.Node) (lines []*xmledit.Node) {
		to := s.Line(number)
		if number >= s.Extent() && to > 0 {
			arriving[to] = copyOf(e, k.repeated(), min(times(e, k.repeated()), k.limit()-to+1))
		}
		for next <= to {
			line := arriving[next]
			if line == nil {
				line = k.blank(parent, 1)
			}
			lines, next = append(lines, line), next+times(line, k.repeated())
		}
		return lines
	})
}
