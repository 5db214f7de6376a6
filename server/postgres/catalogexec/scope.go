package catalogexec

import (
	"slices"
	"strings"

	"aergo/sql/pgparse"
)

// frame holds the row that a table of a query is at. Expressions read it when they run.
type frame struct {
	serial int   // frames that are made later belong to queries further in
	row    []any // nil where an outer join has found none
}

func (c *compiler) newFrame() *frame {
	c.spend(1 << 10)
	c.frames++
	return &frame{serial: c.frames}
}

// column returns the expression that reads a column of a frame.
func (f *frame) column(at int, of Column) *expr {
	eval := func() any {
		if f.row == nil {
			return nil
		}
		return f.row[at]
	}
	return &expr{Column: of, eval: eval, uses: []*frame{f}, frame: f, at: at}
}

// traceFrames calls compile, and returns the outer frames that the compiled expressions read.
func (c *compiler) traceFrames(compile func()) []*frame {
	mark, last := len(c.touched), c.frames
	compile()

	var outer []*frame
	for _, f := range c.touched[mark:] {
		if f.serial <= last && !slices.Contains(outer, f) {
			outer = append(outer, f)
		}
	}
	c.touched = append(c.touched[:mark], outer...)
	return outer
}

// binding is a column that FROM makes known.
type binding struct {
	table  string
	value  *expr // which has its name
	hidden bool  // by USING: it is found only after the name of its table
}

// scope is what names mean in a part of a query.
type scope struct {
	outer    *scope
	bindings []binding
	common   map[string]*relation // that WITH names
	phases   *phases              // nil where aggregates and the like cannot stand
}

// column returns what a column means, or the name of a table, which is its row.
func (c *compiler) column(names []string, sc *scope) *expr {
	name, table := names[len(names)-1], ""
	if len(names) > 1 {
		table = names[len(names)-2]
	}

	for in := sc; in != nil; in = in.outer {
		if found := findColumn(in.bindings, table, name); found != nil {
			c.touched = append(c.touched, found.uses...)
			return found
		}
	}
	if table == "" && sc.hasTable(name) {
		return c.wholeRow([]string{name}, sc)
	}
	panic(pgparse.Errorf(pgparse.CodeUndefinedColumn, "column %s does not exist", strings.Join(names, ".")))
}

// wholeRow returns the row of a table as a value, which is NULL where an outer join has found none.
func (c *compiler) wholeRow(names []string, sc *scope) *expr {
	columns := c.star(names, sc)
	e := record(columns)
	fields := e.eval
	e.eval = func() any {
		if slices.ContainsFunc(columns, func(column *expr) bool { return column.frame.row != nil }) {
			return fields()
		}
		return nil
	}
	return e
}

// findColumn returns the column of a name, nil if there is none. The table may be empty.
func findColumn(bindings []binding, table, name string) (found *expr) {
	for _, b := range bindings {
		if b.value.Name != name || table == "" && b.hidden || table != "" && b.table != table {
			continue
		}
		if found != nil {
			panic(pgparse.Errorf(pgparse.CodeAmbiguousColumn, "column %s is ambiguous: several tables have it", name))
		}
		found = b.value
	}
	return found
}

// hasTable reports whether a table has a name here.
func (sc *scope) hasTable(table string) bool {
	has := func(b binding) bool { return b.table == table }
	return sc != nil && (slices.ContainsFunc(sc.bindings, has) || sc.outer.hasTable(table))
}

// star returns the columns that * stands for after some names.
func (c *compiler) star(names []string, sc *scope) []*expr {
	for in := sc; in != nil; in = in.outer {
		var all []*expr
		for _, b := range in.bindings {
			if isMeant := len(names) == 0 && !b.hidden || len(names) > 0 && b.table == names[len(names)-1]; isMeant && !b.value.IsSystem {
				c.spend(1 << 8)
				all, c.touched = append(all, b.value), append(c.touched, b.value.uses...)
			}
		}
		if all != nil {
			return all
		} else if len(names) == 0 {
			break
		}
	}
	panic(pgparse.Errorf(pgparse.CodeUndefinedTable, "FROM has no table for %s", strings.Join(append(names, "*"), ".")))
}
