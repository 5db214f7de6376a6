package ods

import (
	"slices"

	"aergo/format/workbook"
	"aergo/format/xmledit"
)

// lineKind selects the rows of a sheet, its columns, or the cells of a row. These elements are numbered by
// position, and one element may be repeated for several lines.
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

// repeated returns the name of the attribute with an element's repeat count.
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

// blank returns an XML element that stands for n empty rows, columns or cells, according to k.
func (k lineKind) blank(parent *xmledit.Node, n int) *xmledit.Node {
	e := copyOf(parent.New(k.name()), k.repeated(), n)
	if k == rowLines {
		e.Add(e.New(cellLines.name()))
	}
	return e
}

// replace replaces each row, column or cell element below parent, depending on k, with the result of fn. It
// removes groups that become empty. It returns the number that follows the last row, column or cell.
func (k lineKind) replace(parent *xmledit.Node, fn func(number int, e *xmledit.Node) []*xmledit.Node) (end int) {
	end = 1
	var walk func(*xmledit.Node)
	walk = func(group *xmledit.Node) {
		var children []*xmledit.Node
		for _, e := range group.Children {
			if k.matches(e) {
				n := repeats(e, k.repeated())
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

// split gives each row, column or cell numbered from first to last its own XML element, and returns these
// elements by number. Numbers after the last existing element are omitted.
func (k lineKind) split(parent *xmledit.Node, first, last int) map[int]*xmledit.Node {
	lines := map[int]*xmledit.Node{}
	k.replace(parent, func(number int, e *xmledit.Node) (pieces []*xmledit.Node) {
		end := number + repeats(e, k.repeated())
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

// extend appends blank rows, columns or cells, depending on k, until the number last exists.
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

// at returns the XML element of the row, column or cell with the given number. If necessary, it creates the
// element, or splits it from a repeated element.
func (k lineKind) at(parent *xmledit.Node, number int) *xmledit.Node {
	k.extend(parent, number)
	return k.split(parent, number, number)[number]
}

// shift inserts, deletes and moves rows, columns or cells, depending on k, as s describes.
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
			arriving[to] = copyOf(e, k.repeated(), min(repeats(e, k.repeated()), k.limit()-to+1))
		}
		for next <= to {
			line := arriving[next]
			if line == nil {
				line = k.blank(parent, 1)
			}
			lines, next = append(lines, line), next+repeats(line, k.repeated())
		}
		return lines
	})
}
