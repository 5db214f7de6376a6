package xlsx

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"aergo/format/formula"
	"aergo/format/xmledit"
	"aergo/internal/lists"
	"aergo/table/value"
)

// nativeTable returns the element of the native Excel table that contains the patched rows, or nil if there
// is none.
func (p *patch) nativeTable() *xmledit.Node {
	isOwn := func(t *xmledit.Node) bool { return p.Own != nil && describeTable(t).Name == p.Own.Name }
	return lists.First(p.book.nativeTables(p.tableGrid.sheet), isOwn)
}

// fitTables makes the native tables end at their last row, and makes their column names match their header
// cells. Otherwise Excel reports the workbook as damaged.
func (p *patch) fitTables() {
	own := p.nativeTable()
	for _, table := range p.book.nativeTables(p.tableGrid.sheet) {
		if !p.Move.IsNone() {
			p.moveTable(table, table == own)
		}
	}
	if own == nil {
		return
	}

	names := map[string]string{}
	old := map[int]string{} // a column may take the name that another gives up
	for i, e := range own.Find("tableColumns").Elements() {
		column := describeTable(own).Area.Left.N + i
		if _, isRenamed := p.Renamed[column]; isRenamed {
			old[column] = unescape(e.Get("name"))
			e.Set("name", "")
		}
	}
	for _, column := range slices.Sorted(maps.Keys(p.Renamed)) {
		if name := p.nameColumn(own, column); old[column] != "" {
			names[old[column]] = name
		}
	}
	if len(names) > 0 {
		p.renameInFormulas(names)
	}
}

func (p *patch) moveTable(table *xmledit.Node, isOwn bool) {
	t := describeTable(table)
	area := p.Move.Area(t.Area, true)
	if isOwn && !t.Totals {
		area.Bottom.N = max(area.Bottom.N, p.Move.NewLast())
	}
	if area.Bottom.N > area.Top.N {
		table.Set("ref", area.String())
	}
	if isOwn && p.Move.Added > 0 {
		table.Raw = xmledit.Without(table.Raw, "insertRow") // this attribute marks an empty table
	}
	for e := range table.All("autoFilter", "sortState", "sortCondition") {
		p.fitArea(e)
	}
	for e := range table.All("calculatedColumnFormula") {
		e.SetText(formula.Rewrite(e.Text(), func(r formula.Ref) string {
			return p.Move.Carry(r, p.tableGrid.name, t.Area.Top.N, area.Top.N).String()
		}))
	}
}

// nameColumn renames a column of a native table, and returns its new name. A
// column immediately to the right of the table is added to it.
func (p *patch) nameColumn(table *xmledit.Node, column int) string {
	area, list := describeTable(table).Area, table.Find("tableColumns")
	columns, name := list.Elements(), p.Renamed[column]
	switch i := column - area.Left.N; {
	case i >= 0 && i < len(columns):
		name = p.tableGrid.makeHeadingUnique(column, p.Header, name, slices.Delete(slices.Clone(columns), i, i+1))
		columns[i].Set("name", columnName(name))
	case i == len(columns) && list != nil && name != "":
		id := 0
		for _, c := range columns {
			id = max(id, c.Int("id"))
		}
		name = p.tableGrid.makeHeadingUnique(column, p.Header, name, columns)
		list.Add(list.New("tableColumn", "id", strconv.Itoa(id+1), "name", columnName(name)))
		for _, e := range []*xmledit.Node{table, table.Find("autoFilter"), table.Find("sortState")} {
			if r, ok := formula.Parse(e.Get("ref")); ok {
				r.Right.N = column
				e.Set("ref", r.String())
			}
		}
	}
	return name
}

// makeHeadingUnique returns the name for a column of a native table. Excel demands one that differs from the
// others in more than letter case, so it may get spaces, which reading ignores. Then its cell gets them too.
func (g *grid) makeHeadingUnique(column, row int, heading string, others []*xmledit.Node) string {
	name := heading
	for name == "" || slices.ContainsFunc(others, func(e *xmledit.Node) bool { return strings.EqualFold(unescape(e.Get("name")), name) }) {
		name += " "
	}
	if name != heading {
		g.book.setCellValue(g.cell(g.row(row), column, 0), value.AppendText(nil, name), false)
	}
	return name
}

// columnName escapes name for use in a tableColumn element.
func columnName(name string) string { return strings.ReplaceAll(escape(name), "\n", "_x000a_") }

// renameInFormulas renames the table's columns in all formulas. names maps old names to new ones.
func (p *patch) renameInFormulas(names map[string]string) {
	p.replaceFormulas(func(text string, at formulaLocation) string {
		inside := at.sheet == p.tableGrid.name && p.Own.Area.HasColumn(at.column)
		return formula.RenameColumns(text, p.Own.Name, inside, names)
	})
}
