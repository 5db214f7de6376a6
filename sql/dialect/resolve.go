package dialect

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
)

// Table describes a table, view or table function that a FROM clause can name.
type Table struct {
	Name      string // the name under which SQLite knows it
	Columns   []Column
	Takes     bool   // it takes arguments, or a revision that can differ from row to row
	TakesAsOf bool   // it is a function whose only argument is a revision, which AS OF can give
	Part      bool   // it has more columns than Columns lists, so * is refused
	View      string // the query of a view, for which Columns is not set
	// Fallback is set only for a view that does not record its dialect. It returns a query to use if View is
	// not valid in this dialect, or "" if there is none.
	Fallback func() (string, error)
}

// Catalogue looks up the tables and functions of a repository.
type Catalogue interface {
	// Table returns the named table as of revision, or as of the script's default revision if revision is
	// empty. If the parameter each is true, the result is instead a table function whose only argument is the
	// revision, which can then differ from row to row.
	Table(name, revision string, each bool) (*Table, error)
	// Function returns the table function with the given name, or nil if there is none.
	Function(name string) (*Table, error)
	// History returns the diff or the history of a table, or nil if the name means none. An argument that is
	// not a literal is empty. revision is the default revision, as for Table.
	History(name string, arguments []string, revision string) (*Table, error)
	// IsHidden reports whether the table function of that name gives way to a table that exists at revision.
	IsHidden(name, revision string) (bool, error)
	// Routine returns the named function of a contract as of revision, or as of the script's default revision
	// if revision is empty.
	Routine(contract, name, revision string) (Routine, error)
}

// resolver resolves the names in a statement, and infers the kinds of its expressions.
type resolver struct {
	sourceText
	catalogue    Catalogue
	wide         bool
	repeated     int       // number of times that a common table was resolved again
	tables       []*source // the table references found so far
	viewUses     int
	exceedsViews bool // a limit on views was exceeded, so no Fallback is tried

	spentBytes int // see chargeMemory
	height     int // current nesting depth of expressions
}

// sourceText is the text that a resolver is currently resolving: a script, or the query of a view.
type sourceText struct {
	source   string
	revision string   // default revision for tables; empty for the script's default
	views    []string // the enclosing views, outermost first
}

// maxRepeated limits how often WITH queries are resolved again after the kinds of their columns have changed,
// since nesting multiplies the repetitions.
const maxRepeated = 100

// scope holds the names that are visible at some point of a query.
type scope struct {
	outer   *scope
	common  []*commonTable // the common tables that WITH has defined so far
	sources []*source
	items   []*item
	windows []*window
}

// resolve resolves the query of a view. The resolver's other methods panic at the first error; resolve
// recovers and returns that error.
func (r *resolver) resolve(q *query) (err error) {
	defer catch(&err)
	r.resolveQuery(q, nil, nil)
	return nil
}

// resolveQuery resolves a query and sets its columns. It calls onFirstPart, if not nil, once the columns of
// the first part are known.
func (r *resolver) resolveQuery(q *query, outer *scope, onFirstPart func([]Column)) {
	sc := &scope{outer: outer}
	for _, c := range q.common {
		r.resolveCommonTable(c, sc)
	}
	var all [][]Column
	var inner *scope
	for i, p := range q.parts {
		columns, within := r.resolveCore(p, sc)
		all = append(all, columns)
		if i == 0 {
			inner = within
			if onFirstPart != nil {
				onFirstPart(columns)
			}
		}
	}
	q.columns = slices.Clone(all[0])
	for _, columns := range all[1:] {
		for i := range min(len(columns), len(q.columns)) {
			q.columns[i].Kind = commonKind(q.columns[i].Kind, columns[i].Kind)
			q.columns[i].Odd = q.columns[i].Odd || columns[i].Odd
		}
	}
	for i := range q.columns {
		r.convertParts(q, i, all)
		for _, p := range q.parts {
			p.unify(i, q.columns[i].Kind)
		}
	}
	r.resolveTerms(q.order, inner, q.columns)
	if len(q.parts) == 1 { // in a compound query, terms must match result columns exactly
		for _, t := range q.order {
			t.findBools(q.parts[0], q.columns)
		}
	}
	r.resolveValues(sc, q.limit...)
}

// unify converts a column of one part of a compound query, such as a UNION, to kind, which is the column's
// common kind across all parts. It either converts the column's integers to exact numbers, or gives the
// column the date collation.
func (p *selectCore) unify(column int, kind Kind) {
	unify := (*expr).makeExact
	if kind.isCollated() {
		unify = (*expr).collateAsDate
	} else if !kind.isExact() {
		return
	}
	for _, e := range p.valuesOf(column) {
		unify(e)
	}
}

// valuesOf returns the expressions of a result column, or nil if a star hides them.
func (p *selectCore) valuesOf(column int) (all []*expr) {
	for _, row := range p.values {
		if column < len(row) {
			all = append(all, row[column])
		}
	}
	if column < len(p.items) && !slices.ContainsFunc(p.items[:column+1], func(i *item) bool { return i.star }) {
		all = append(all, p.items[column].value)
	}
	return all
}

// makeExact makes an expression of integers comparable with exact numbers.
func (e *expr) makeExact() {
	if e.kind.isNative() {
		e.kind, e.wrap = Number, &wrapExact
	}
}

// resolveCommonTable resolves a query that WITH names. In a compound query, the SELECTs after the first can
// refer to the query itself, and can widen a column from integers to exact numbers. If a column is widened,
// the whole query is resolved again.
func (r *resolver) resolveCommonTable(c *commonTable, sc *scope) {
	named := func(columns []Column) []Column {
		columns = slices.Clone(columns)
		for i := range min(len(columns), len(c.columns)) {
			columns[i].Name = c.columns[i].Unquoted()
		}
		return columns
	}
	before := sc.common
	c.result = nil
	for {
		sc.common = before
		r.resolveQuery(c.query, sc, func(columns []Column) {
			if c.result == nil {
				c.result = named(columns)
			}
			sc.common = append(before, c) // no copy is needed: only c ever gets this position
		})
		known := c.result
		c.result = named(c.query.columns)
		if slices.Equal(c.result, known) || r.repeated == maxRepeated {
			return
		}
		r.repeated++
	}
}

// resolveCore resolves the names in one SELECT or VALUES of a possibly compound query. It returns the result
// columns, and the scope in which the names were looked up.
func (r *resolver) resolveCore(p *selectCore, outer *scope) ([]Column, *scope) {
	sc := &scope{outer: outer, windows: p.windows}
	var columns []Column
	for i, row := range p.values {
		r.resolveAll(row, sc)
		for j, e := range row {
			if i == 0 {
				columns = append(columns, Column{Kind: e.kind, Odd: e.odd})
			} else if j < len(columns) {
				columns[j].Kind, columns[j].Odd = commonKind(columns[j].Kind, e.kind), columns[j].Odd || e.odd
			}
		}
	}
	for i := range columns {
		columns[i].Name = "column" + strconv.Itoa(i+1)
	}
	r.resolveSources(p.from, sc)
	for _, i := range p.items {
		if i.star {
			for _, s := range sc.sources {
				if s.table != nil && s.table.Part && (i.of == nil || strings.EqualFold(i.of.Unquoted(), s.visibleName())) {
					r.refuse(s.name, "name the columns that you want", "%s has more columns than a query can show", s.name.Unquoted())
				}
			}
			all := sc.expandStar(i.of)
			r.chargeMemory(i.at, columnBytes*len(all))
			columns = append(columns, all...)
			continue
		}
		r.resolveExpr(i.value, sc)
		columns = append(columns, Column{Name: i.name(), Kind: i.value.kind, Odd: i.value.odd})
	}
	sc.items = p.items
	r.resolveConditions(sc, p.where, p.having)
	r.resolveAll(p.group, sc)
	for _, w := range p.windows {
		r.resolveWindow(w, sc)
	}
	return columns, sc
}

// name returns the name of a result column.
func (i *item) name() string {
	switch {
	case i.alias != nil:
		return i.alias.Unquoted()
	case i.value.op == opColumn && i.value.source != nil:
		return i.value.as
	case i.value.op == opColumn:
		return i.value.names[len(i.value.names)-1].Unquoted()
	}
	return i.text
}

// resolveSources resolves the sources of a FROM clause. The arguments of a table-valued function may refer to
// tables that are listed before it.
func (r *resolver) resolveSources(all []*source, sc *scope) {
	for _, s := range all {
		r.resolveSource(s, sc)
		r.resolveConditions(sc, s.on)
	}
}

func (r *resolver) resolveSource(s *source, sc *scope) {
	if s.inner != nil {
		r.resolveSources(s.inner, sc)
		return
	}

	s.table, s.view, s.columns = nil, nil, nil
	switch c := sc.findCommonTable(s.name.Unquoted()); {
	case s.query != nil:
		r.resolveQuery(s.query, sc.outer, nil)
		s.columns = s.query.columns
	case c != nil && !s.called && s.revision == nil:
		s.columns = c.result
	default:
		r.resolveTable(s, sc)
		r.tables = append(r.tables, s)
	}
	r.chargeMemory(s.name.At, sourceBytes+columnBytes*len(s.columns))
	r.checkJoinColumns(s, sc.sources)
	sc.sources = append(sc.sources, s)
}

// resolveTable resolves a source through the catalogue: a table, a view or a table function.
func (r *resolver) resolveTable(s *source, sc *scope) {
	arguments := s.givenArguments()
	r.resolveValues(sc, arguments...)

	var err error
	name, revision := s.name.Unquoted(), r.revision
	switch s.table, err = r.findFunction(s); {
	case err != nil:
	case s.table != nil && s.revision != nil && (!s.table.TakesAsOf || s.arguments != nil):
		r.refuse(s.revision.token, "give the revision as an argument, in brackets", "AS OF does not apply to %s", name)
	case s.table != nil:
	case len(arguments) > 1:
		r.refuse(s.name, "write "+name+" AS OF 'REVISION'", "%s takes only a revision", name)
	case len(arguments) == 1 && arguments[0].isString():
		revision = cmp.Or(arguments[0].token.Unquoted(), revision)
		s.table, err = r.findTable(name, revision, false)
	default:
		s.table, err = r.findTable(name, revision, len(arguments) == 1)
	}
	r.checkAt(s.name, err)

	s.columns = s.table.Columns
	if s.table.View != "" {
		r.resolveView(s, revision)
	}
}

// findFunction returns the table function that s names, or nil if s names a table. Several arguments can only
// be meant for a function.
func (r *resolver) findFunction(s *source) (*Table, error) {
	name, revision := s.name.Unquoted(), r.revision
	function, err := r.catalogue.Function(strings.ToLower(name))
	if function == nil && err == nil {
		return r.catalogue.History(name, s.literalArguments(), revision)
	}
	if function == nil || len(s.arguments) > 1 {
		return function, err
	}
	if s.revision != nil && s.revision.isString() {
		revision = cmp.Or(s.revision.token.Unquoted(), revision)
	}
	isHidden, err := r.catalogue.IsHidden(name, revision)
	if isHidden {
		return nil, err
	}
	return function, err
}

// givenArguments returns the revision after AS OF, or else the arguments in brackets.
func (s *source) givenArguments() []*expr {
	if s.revision != nil {
		return []*expr{s.revision}
	}
	return s.arguments
}

// literalArguments returns the texts of the arguments, or of the revision. Those that are computed are empty.
func (s *source) literalArguments() []string {
	arguments := s.givenArguments()
	texts := make([]string, len(arguments))
	for i, e := range arguments {
		if e.isString() {
			texts[i] = e.token.Unquoted()
		}
	}
	return texts
}

// checkAt fails the statement if err, an error from looking up a name in the catalogue, is not nil. An error
// without a position is reported at the token t.
func (r *resolver) checkAt(t token, err error) {
	if e := new(Error); err != nil && !errors.As(err, &e) {
		e = ErrorAt(r.source, t.At, "", "%v", err)
		e.Err, err = err, e
	} else if err != nil && e.Line == 0 {
		check(ErrorAt(r.source, t.At, e.Help, "%s", e.Detail).Because(e.Mistake))
	}
	check(err)
}

func (r *resolver) refuse(t token, help, format string, args ...any) {
	panic(bailout{ErrorAt(r.source, t.At, help, format, args...)})
}

// findCommonTable returns the common table with the given name, or nil if no WITH defines it.
func (sc *scope) findCommonTable(name string) *commonTable {
	for ; sc != nil; sc = sc.outer {
		for _, c := range slices.Backward(sc.common) {
			if strings.EqualFold(c.name.Unquoted(), name) {
				return c
			}
		}
	}
	return nil
}

// visibleName returns the name by which expressions refer to a table in FROM: its alias, or else its own
// name.
func (s *source) visibleName() string {
	if s.alias != nil {
		return s.alias.Unquoted()
	}
	return s.name.Unquoted()
}

// expandStar returns the columns of *, or of one source's *. Columns shared by USING or NATURAL appear once.
func (sc *scope) expandStar(of *token) []Column {
	var all []Column
	for _, s := range sc.sources {
		if of != nil && !strings.EqualFold(s.visibleName(), of.Unquoted()) {
			continue
		}
		for _, c := range s.columns {
			twice := func(t token) bool { return strings.EqualFold(t.Unquoted(), c.Name) }
			if of == nil && (slices.ContainsFunc(s.using, twice) || strings.HasPrefix(s.join, "NATURAL") && hasColumn(all, c.Name)) {
				continue
			}
			all = append(all, c)
		}
	}
	return all
}

func hasColumn(columns []Column, name string) bool {
	return slices.ContainsFunc(columns, func(c Column) bool { return strings.EqualFold(c.Name, name) })
}

// resolveColumn resolves the name of a column. The name of a nested field contains dots.
func (sc *scope) resolveColumn(e *expr) {
	parts := e.nameParts()
	whole := strings.Join(parts, ".")
	for ; sc != nil; sc = sc.outer {
		for _, s := range sc.sources {
			name := whole
			if len(parts) > 1 && strings.EqualFold(parts[0], s.visibleName()) {
				name = strings.Join(parts[1:], ".")
			}
			if i := slices.IndexFunc(s.columns, func(c Column) bool { return strings.EqualFold(c.Name, name) }); i >= 0 {
				e.kind, e.odd, e.source, e.as = s.columns[i].Kind, s.columns[i].Odd, s, s.columns[i].Name
				return
			}
		}
		for _, i := range sc.items {
			if len(parts) == 1 && i.alias != nil && strings.EqualFold(i.alias.Unquoted(), whole) {
				e.kind, e.odd = i.value.kind, i.value.odd
				return
			}
		}
	}
}
