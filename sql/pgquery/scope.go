package pgquery

import (
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// scope holds the names that an expression can use.
type scope struct {
	parent *scope
	names
	clause string     // the name of the clause, for error messages
	output *selection // if aggregates and window functions are allowed, the query that computes them
	sets   *setCalls  // non-nil if set-returning functions are allowed
}

// names holds the tables of a FROM clause, and the columns that can be used unqualified, in the order in
// which * lists them.
type names struct {
	tables  []*rangeVar
	columns []*column
}

// rangeVar is a table under the name that FROM gives it.
type rangeVar struct {
	name    string
	columns []*column
	frame   *frame // nil for a join, and for a subquery that was merged into its parent

	isScalar bool // a function with one column, which the table's name also refers to
}

// column is a column to which an expression can refer by name.
type column struct {
	Column
	owner *rangeVar    // nil for a column that USING merges
	value func() *expr // also marks the column as read
}

// binding is a column and the scope in which it was found.
type binding struct {
	column *column
	scope  *scope
}

// with returns a copy of the scope with additional names.
func (sc *scope) with(more names) *scope {
	out := *sc
	out.names = sc.names.join(more)
	return &out
}

// in returns a copy of sc for compiling the named clause, in which aggregates, window functions and
// set-returning functions are not allowed.
func (sc *scope) in(clause string) *scope {
	return &scope{parent: sc.parent, names: sc.names, clause: clause}
}

func (n names) join(more names) names {
	for _, t := range more.tables {
		if t.name != "" && n.table(t.name) != nil {
			panic(errorf(codeDuplicateAlias, "table name %q specified more than once", t.name))
		}
	}
	return names{slices.Concat(n.tables, more.tables), slices.Concat(n.columns, more.columns)}
}

func (n names) table(name string) *rangeVar {
	return lists.First(n.tables, func(t *rangeVar) bool { return t.name == name })
}

// rangeOver returns the table name and the column names that a table adds to a query's scope. The columns
// read their values from f, which holds the table's current row.
func (c *compiler) rangeOver(name string, f *frame, columns []Column) names {
	t := &rangeVar{name: name, frame: f, columns: make([]*column, len(columns))}
	all := make([]column, len(columns))
	for i, col := range columns {
		all[i] = column{Column: col, owner: t, value: func() *expr { return slot(f, i, col) }}
		t.columns[i] = &all[i]
	}
	return names{[]*rangeVar{t}, t.columns}
}

// of records that the columns of n are those of a table or a view, and returns n.
func (n names) of(r *Relation) names {
	number := 0
	for _, col := range n.columns {
		col.Origin, col.IsGenerated = Origin{}, col.IsGenerated && r.View == nil
		if r.OID != 0 && !col.IsHidden {
			number++
			col.Origin = Origin{r.OID, number}
		}
	}
	return n
}

// resultColumn describes an item of a select list or of RETURNING, which has been compiled to x.
func (c *compiler) resultColumn(item pgparse.Item, x *expr, sc *scope) Column {
	out := x.column(item.Name())
	if item.Value.Op != pgparse.Column {
		return out
	}
	if copied := c.findColumn(item.Value, sc).column; copied != nil {
		out.Origin, out.IsGenerated = copied.Origin, copied.IsGenerated
	}
	return out
}

// slot returns an expression that reads the value at position at in the current row of f.
func slot(f *frame, at int, col Column) *expr {
	f.markRead(at)
	return &expr{
		typ: col.Type, mod: modOf(col), fields: col.fields, ignoresCase: col.IgnoresCase, isLoose: col.isLoose || col.IsAny, isAny: col.IsAny,
		uses: frames{f}, frame: f, at: at,
		eval: func() value { return forComputation(f.row[at]) },
	}
}

// modOf returns the type modifier of a column. Zero is a real modifier only for the time types, where it is
// the number of fractional digits; for other types it means NoMod.
func modOf(col Column) pgtype.Mod {
	if col.Mod == 0 && col.Type != pgtype.Time && col.Type != pgtype.Timestamp && col.Type != pgtype.TimestampZ {
		return pgtype.NoMod
	}
	return col.Mod
}

// findAmong returns the column with the given name, or nil. With ignoreCase, columns that allow it also match
// case-insensitively.
func findAmong(columns []*column, name string, ignoreCase bool) (found *column) {
	for _, col := range columns {
		if col.Name != name && (!ignoreCase || !col.IgnoresCase || !strings.EqualFold(col.Name, name)) {
			continue
		}
		if found != nil {
			panic(errorf(pgparse.CodeAmbiguousColumn, "column reference %q is ambiguous", name))
		}
		found = col
	}
	return found
}

// findTable returns the innermost table with the given name, and its scope.
func (sc *scope) findTable(name string) (*rangeVar, *scope) {
	for ; sc != nil; sc = sc.parent {
		if t := sc.table(name); t != nil {
			return t, sc
		}
	}
	return nil, nil
}

// findColumn resolves a column reference. The binding's column is nil if no column matches.
//
// A field of a nested value is a column with dots in its name, so a.b is the column b of the table a if that
// exists, and otherwise the column "a.b".
func (c *compiler) findColumn(e *pgparse.Expr, sc *scope) binding {
	if b, ok := c.bound[e]; ok {
		return b
	}
	for _, ignoreCase := range [...]bool{false, true} {
		for skip := range min(len(e.Names)-1, 3) { // a database and a schema may come first
			if t, at := sc.findTable(e.Names[skip]); t != nil {
				if col := findAmong(t.columns, strings.Join(e.Names[skip+1:], "."), ignoreCase); col != nil {
					return binding{col, at}
				}
			}
		}
		name := strings.Join(e.Names, ".")
		for at := sc; at != nil; at = at.parent {
			if col := findAmong(at.columns, name, ignoreCase); col != nil {
				return binding{col, at}
			}
		}
	}
	if t, at := sc.findTable(e.Names[0]); t != nil && t.isScalar && len(e.Names) == 1 {
		return binding{t.columns[0], at}
	}
	return binding{}
}

// maxHintedColumns bounds the columns that a hint lists.
const maxHintedColumns = 30

// columnRef compiles a column reference, or a table name, which denotes the table's whole row.
func (c *compiler) columnRef(e *pgparse.Expr, sc *scope) *expr {
	if b := c.findColumn(e, sc); b.column != nil {
		return c.read(b)
	}
	if t, _ := sc.findTable(e.Names[0]); t != nil && len(e.Names) == 1 {
		return c.wholeRow(e, sc)
	}

	if name := e.Names[len(e.Names)-1]; slices.Contains([]string{"ctid", "xmin", "xmax", "cmin", "cmax", "tableoid"}, name) {
		panic(unsupported("the system column %s", name))
	}
	err := pgparse.Errorf(pgparse.CodeUndefinedColumn, "column %q does not exist", e.Names[0])
	if n := len(e.Names); n > 1 {
		err.Message = "column " + strings.Join(e.Names, ".") + " does not exist"
		if t, _ := sc.findTable(e.Names[n-2]); t == nil {
			err = missingTable(e.Names[n-2])
		}
	}
	if len(sc.tables) == 1 && len(sc.columns) <= maxHintedColumns {
		all := lists.Map(c.expandStar(&pgparse.Expr{}, sc), pgparse.Item.Name)
		err.Help = "the columns of " + sc.tables[0].name + " are " + strings.Join(all, ", ")
	}
	err.At = e.At
	panic(err)
}

func missingTable(name string) *pgparse.Error {
	return pgparse.Errorf(pgparse.CodeUndefinedTable, "missing FROM-clause entry for table %q", name)
}

// read returns the expression for a column. After GROUP BY, that is the column's value for the group.
func (c *compiler) read(b binding) *expr {
	var x *expr
	if s := b.scope.output; s != nil {
		x = s.grouping.read(b.column)
	} else {
		x = b.column.value()
	}
	c.use(x.uses)
	return x
}

// expandStar returns an entry of the select list for each column that * expands to.
func (c *compiler) expandStar(e *pgparse.Expr, sc *scope) (items []pgparse.Item) {
	columns, at := sc.columns, sc
	if len(e.Names) > 0 {
		var t *rangeVar
		t, at = sc.findTable(e.Names[len(e.Names)-1])
		if t == nil {
			panic(missingTable(e.Names[len(e.Names)-1]))
		}
		columns = t.columns
	} else if len(sc.tables) == 0 {
		panic(errorf(pgparse.CodeSyntax, "SELECT * with no tables specified is not valid"))
	}

	if c.bound == nil {
		c.bound = map[*pgparse.Expr]binding{}
	}
	for _, col := range columns {
		if !col.IsHidden {
			ref := &pgparse.Expr{Op: pgparse.Column, Names: []string{col.Name}}
			c.bound[ref] = binding{col, at}
			items = append(items, pgparse.Item{Value: ref})
		}
	}
	return items
}

// maxColumns limits the number of columns in a result.
const maxColumns = 2000

// expandItems returns the items of a list with their stars expanded.
func (c *compiler) expandItems(items []pgparse.Item, sc *scope) (all []pgparse.Item) {
	for _, item := range items {
		switch e := item.Value; {
		case e.Op == pgparse.Star:
			all = append(all, c.expandStar(e, sc)...)
		case e.Op == pgparse.Field && e.Text == "":
			for _, f := range c.fieldsOf(c.expr(e.Args[0], &scope{parent: sc.parent, names: sc.names, sets: newSetCalls()})) {
				all = append(all, pgparse.Item{Value: &pgparse.Expr{Op: pgparse.Field, Text: f.Name, Args: e.Args}})
			}
		default:
			all = append(all, item)
		}
		if len(all) > maxColumns {
			panic(errorf(pgparse.CodeLimit, "a list has more than %d columns", maxColumns))
		}
	}
	return all
}

// isSame reports whether two expressions are equal, ignoring how their column references are spelled.
func (c *compiler) isSame(a, b *pgparse.Expr, sc *scope) bool {
	c.tick()
	if a == nil || b == nil || a == b {
		return a == b
	}
	if a.Op == pgparse.Column && b.Op == pgparse.Column {
		first, second := c.findColumn(a, sc).column, c.findColumn(b, sc).column
		return first == second && (first != nil || slices.Equal(a.Names, b.Names))
	}
	return a.IsLike(b, func(a, b *pgparse.Expr) bool { return c.isSame(a, b, sc) })
}
