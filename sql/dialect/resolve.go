package dialect

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
)

// Table is what a FROM can name.
type Table struct {
	Name    string // by which SQLite knows it
	Columns []Column
	Takes   bool   // arguments, or a revision that can differ from row to row
	Part    bool   // it has more columns than these, so * is refused
	View    string // the query of a view, of which nothing else is known but its name
	// Fallback returns another query for a view whose own is not valid in this dialect, or "". It may be nil.
	Fallback func() (string, error)

	// Of a table of the repository:
	Key  []string // the columns of its key
	Rows uint64
}

// KeyColumn is a hidden column of each table of the repository: the encoded keys of its rows.
const KeyColumn = "\x01key" // no column can have this name

// Condition compares a column with a text or a number that stands in the statement.
type Condition struct {
	Column   string
	Operator string // =, <, <=, > or >=
	Value    string
	Kind     Kind // of the value: Text, Integer or Number
}

// Catalogue knows the tables of a repository.
type Catalogue interface {
	// Table returns a table as it was at a revision, or as the whole script asks for if that is empty. If
	// each, the revision is the table's only argument instead, and can differ from row to row.
	Table(name, revision string, each bool) (*Table, error)
	// Function returns a table that takes arguments, nil if there is none of this name.
	Function(name string) (*Table, error)
	// Count returns how many rows of a table satisfy all conditions, if that is known without reading them.
	Count(t *Table, all []Condition) (n uint64, known bool, err error)
	// Narrow returns a table of the repository that gives what one place of a statement wants of it, nil if
	// it cannot.
	Narrow(t *Table, want ScanRequest) (*Table, error)
	// Routine returns a function of a contract at a revision, as for Table.
	Routine(contract, name, revision string) (Routine, error)
}

// resolver finds out what names mean, and which kinds values have.
type resolver struct {
	sourceText
	catalogue    Catalogue
	wide         bool
	repeated     int       // looks at common queries after the first
	met          []*source // tables
	viewUses     int
	exceedsViews bool // a bound of views has refused the statement, so no view may fall back

	spentBytes int // see spend
	height     int // of the expressions that are being resolved

	hasParameters bool
	isRandom      bool // something was met that differs each time
	mixesKinds    bool // see Query
}

// sourceText is the text that a resolver is in: a script, or the query of a view.
type sourceText struct {
	source   string
	revision string   // of tables that state none; empty for that of the script
	views    []string // that lead there
}

// maxRepeated bounds how often common queries are resolved again, since they can be nested.
const maxRepeated = 100

// scope is what names can refer to at some point of a query.
type scope struct {
	outer   *scope
	common  []*commonTable // what WITH has named so far
	sources []*source
	items   []*item
	windows []*window
}

// resolve resolves a statement or a view, and returns the error at which the other methods panic.
func (r *resolver) resolve(q *query) (err error) {
	defer catch(&err)
	r.resolveQuery(q, nil, nil)
	return nil
}

// resolveQuery resolves a query and sets its columns. It calls first once the columns of the first part are
// known.
func (r *resolver) resolveQuery(q *query, outer *scope, first func([]Column)) {
	sc := &scope{outer: outer}
	for _, c := range q.common {
		r.resolveCommonTable(c, sc)
	}
	var all [][]Column
	var inner *scope
	for i, p := range q.parts {
		columns, within := r.resolveCore(p, sc)
		if all = append(all, columns); i == 0 {
			inner = within
			if first != nil {
				first(columns)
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
	for i, c := range q.columns {
		for _, p := range q.parts {
			p.unify(i, c.Kind)
		}
	}
	r.resolveTerms(q.order, inner, q.columns)
	if len(q.parts) == 1 { // else terms have to be results as they stand
		for _, t := range q.order {
			t.findBools(q.parts[0], q.columns)
		}
	}
	r.resolveValues(sc, q.limit...)
	expectAll(Integer, q.limit...)
	r.pushDown(q)
}

// unify makes a column of a part exact, or gives it the collation of dates, if the other parts have it so.
func (p *selectCore) unify(column int, kind Kind) {
	unify := (*expr).makeExact
	if kind.isCollated() {
		unify = (*expr).collateAsDate
	} else if !kind.isExact() {
		return
	}
	for _, row := range p.values {
		if column < len(row) {
			unify(row[column])
		}
	}
	if column < len(p.items) && !slices.ContainsFunc(p.items[:column+1], func(i *item) bool { return i.star }) {
		unify(p.items[column].value)
	}
}

// makeExact makes an expression of integers comparable with exact numbers.
func (e *expr) makeExact() {
	if e.kind.isNative() {
		e.kind, e.wrap = Number, wrapExact
	}
}

// resolveCommonTable resolves a query that WITH names. Its later parts can refer to the query itself, and can
// turn a column of integers into one of exact numbers. Then the whole query is resolved again.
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

// resolveCore resolves a part, and returns its columns and what names mean in it.
func (r *resolver) resolveCore(p *selectCore, outer *scope) ([]Column, *scope) {
	sc := &scope{outer: outer, windows: p.windows}
	var columns []Column
	for i, row := range p.values {
		r.resolveAll(row, sc)
		for j, e := range row {
			if p.expectColumnKinds(j, e); i == 0 {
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
		p.expectColumnKinds(len(columns), i.value)
		columns = append(columns, Column{Name: i.name(), Kind: i.value.kind, Odd: i.value.odd})
	}
	sc.items = p.items
	r.resolveValues(sc, p.where, p.having)
	expectAll(Bool, p.where, p.having)
	r.resolveAll(p.group, sc)
	for _, w := range p.windows {
		r.resolveWindow(w, sc)
	}
	r.precomputeCount(p)
	return columns, sc
}

// name returns what a column of a result is called.
func (i *item) name() string {
	switch {
	case i.alias != nil:
		return i.alias.Unquoted()
	case i.value.does == opColumn && i.value.source != nil:
		return i.value.as
	case i.value.does == opColumn:
		return i.value.names[len(i.value.names)-1].Unquoted()
	}
	return i.text
}

// resolveSources resolves what a FROM names. Arguments may refer to earlier tables.
func (r *resolver) resolveSources(all []*source, sc *scope) {
	for _, s := range all {
		r.resolveSource(s, sc)
		r.resolveValues(sc, s.on)
	}
}

func (r *resolver) resolveSource(s *source, sc *scope) {
	if s.inner != nil {
		r.resolveSources(s.inner, sc)
		return
	}

	s.table, s.view, s.columns, s.isSeenInside = nil, nil, nil, false
	switch c := sc.findCommonTable(s.name.Unquoted()); {
	case s.query != nil:
		r.resolveQuery(s.query, sc.outer, nil)
		s.columns = s.query.columns
	case c != nil && !s.called && s.revision == nil && s.keys == nil:
		s.columns = c.result
	default:
		r.resolveTable(s, sc)
		r.met = append(r.met, s)
	}
	r.chargeMemory(s.name.At, sourceBytes+columnBytes*len(s.columns))
	sc.sources = append(sc.sources, s)
}

// resolveTable resolves a source that the catalogue has to know: a table, a view or a table function.
func (r *resolver) resolveTable(s *source, sc *scope) {
	arguments := s.arguments
	if s.revision != nil {
		arguments = []*expr{s.revision}
	}
	r.resolveValues(sc, arguments...)
	expectAll(Text, arguments...)

	var err error
	name, revision := s.name.Unquoted(), r.revision
	switch s.table, err = r.catalogue.Function(strings.ToLower(name)); {
	case err != nil:
	case s.table != nil && s.revision != nil:
		r.refuse(s.revision.token, "write "+name+"('REVISION')", "AS OF only applies to tables")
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

	switch s.columns = s.table.Columns; {
	case s.table.View != "":
		r.resolveView(s, revision)
	case s.keys != nil:
		s.table, err = r.catalogue.Narrow(s.table, ScanRequest{Keys: s.keys})
		check(err)
	}
}

// checkAt fails if the catalogue has returned an error, which it places at a token unless it has a position.
func (r *resolver) checkAt(t token, err error) {
	if e := new(Error); err != nil && !errors.As(err, &e) {
		e = ErrorAt(r.source, t.At, "", "%v", err)
		e.Err, err = err, e
	} else if err != nil && e.Line == 0 {
		r.refuse(t, e.Help, "%s", e.Detail)
	}
	check(err)
}

func (r *resolver) refuse(t token, help, format string, args ...any) {
	panic(failure{ErrorAt(r.source, t.At, help, format, args...)})
}

// findCommonTable returns what WITH has named, nil if it has not.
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

// visibleName is the name of a source in expressions.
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
	for own := sc; sc != nil; sc = sc.outer {
		for _, s := range sc.sources {
			name := whole
			if len(parts) > 1 && strings.EqualFold(parts[0], s.visibleName()) {
				name = strings.Join(parts[1:], ".")
			} else if s.isApart {
				continue
			}
			if i := slices.IndexFunc(s.columns, func(c Column) bool { return strings.EqualFold(c.Name, name) }); i >= 0 {
				e.kind, e.odd, e.source, e.as = s.columns[i].Kind, s.columns[i].Odd, s, s.columns[i].Name
				s.isSeenInside = s.isSeenInside || sc != own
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
