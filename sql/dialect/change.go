package dialect

import (
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
)

// Verb is the kind of a statement.
type Verb uint8

// The kinds of SQL statement.
const (
	Select   Verb = iota
	Insert        // INSERT
	Update        // UPDATE
	Delete        // DELETE
	Create        // CREATE TABLE
	Alter         // ALTER TABLE
	Drop          // DROP TABLE
	Begin         // BEGIN
	Commit        // COMMIT
	Rollback      // ROLLBACK
	CreateIndex
	DropIndex
	CreateView
	DropView
)

var verbNames = [...]string{
	"SELECT", "INSERT", "UPDATE", "DELETE", "CREATE TABLE", "ALTER TABLE", "DROP TABLE", "BEGIN", "COMMIT", "ROLLBACK",
	"CREATE INDEX", "DROP INDEX", "CREATE VIEW", "DROP VIEW",
}

func (v Verb) String() string { return verbNames[v] }

// ChangesRows reports whether v is Insert, Update or Delete.
func (v Verb) ChangesRows() bool { return v == Insert || v == Update || v == Delete }

// Conflict selects how an INSERT handles a row whose key already exists.
type Conflict uint8

// The ways to handle a conflict.
const (
	ConflictFails    Conflict = iota
	ConflictIgnores           // INSERT OR IGNORE, ON CONFLICT DO NOTHING
	ConflictReplaces          // INSERT OR REPLACE
	ConflictUpdates           // ON CONFLICT DO UPDATE
)

// change is a statement that writes rows.
type change struct {
	common     []*commonTable
	target     *source
	columns    []columnName // the column list of an INSERT; nil for all columns
	rows       *query       // the rows that an INSERT inserts
	conflict   Conflict
	conflictOn []columnName
	sets       []assignment
	from       []*source
	where      *expr
	returning  []*item
}

// columnName is the name of a column, which may contain dots.
type columnName struct {
	token token // the first token of the name
	text  string
}

// assignment is one "column = value" of a SET clause.
type assignment struct {
	column columnName
	value  *expr
}

// parseTransactionControl reads BEGIN, COMMIT or ROLLBACK.
func (p *parser) parseTransactionControl(verb Verb) Verb {
	p.Take()
	for _, word := range [...]string{"deferred", "immediate", "exclusive", "transaction", "work"} {
		p.Accept(word)
	}
	return verb
}

// parseInsert reads an INSERT.
func (p *parser) parseInsert() *change {
	c := &change{}
	if p.Accept("replace") {
		c.conflict = ConflictReplaces
	} else if p.expect("insert"); p.Accept("or") {
		switch {
		case p.Accept("replace"):
			c.conflict = ConflictReplaces
		case p.Accept("ignore"):
			c.conflict = ConflictIgnores
		case p.Accept("abort"), p.Accept("fail"), p.Accept("rollback"):
		default:
			p.failExpected("IGNORE or REPLACE")
		}
	}

	p.expect("into")
	c.target = p.parseTarget()
	if p.Is("(") {
		c.columns = parseBracketed(p, p.parseColumnName)
	}
	c.rows = p.parseQuery()
	if p.Accept("on") {
		p.parseOnConflict(c)
	}
	return c
}

// parseOnConflict reads an ON CONFLICT clause, after the ON.
func (p *parser) parseOnConflict(c *change) {
	if c.conflict != ConflictFails {
		p.fail("ON CONFLICT cannot be combined with INSERT OR")
	}
	p.expect("conflict")
	if p.Is("(") {
		c.conflictOn = parseBracketed(p, p.parseColumnName)
	}
	p.expect("do")
	if p.Accept("nothing") {
		c.conflict = ConflictIgnores
		return
	}
	p.expect("update")
	c.conflict = ConflictUpdates
	p.parseAssignments(c)
	c.where = p.parseClause("where")
}

// parseUpdate reads an UPDATE.
func (p *parser) parseUpdate() *change {
	c := &change{target: p.parseTarget()}
	p.parseAssignments(c)
	if p.Accept("from") {
		c.from = p.parseSources()
	}
	c.where = p.parseClause("where")
	return c
}

// parseDelete reads a DELETE.
func (p *parser) parseDelete() *change {
	p.expect("from")
	return &change{target: p.parseTarget(), where: p.parseClause("where")}
}

// parseTableName reads the name of a table, which may contain dots. The last part becomes the default alias,
// so acme.orders can be referred to as orders.
func (p *parser) parseTableName(s *source) {
	s.name = p.parseIdentifier()
	for p.Accept(".") {
		s.alias = new(p.parseIdentifier())
		s.name = nameToken(s.name.Unquoted()+"."+s.alias.Unquoted(), s.name.At)
	}
}

// parseTarget reads the table that a statement changes.
func (p *parser) parseTarget() *source {
	s := &source{}
	p.parseTableName(s)
	if p.Has("as", "of") {
		p.fail("an earlier version of a table cannot be changed")
	}
	if p.Accept("as") || !p.Is("set", "default", "returning") && isPlainName(p.Next()) {
		s.alias = new(p.parseIdentifier())
	}
	return s
}

// parseColumnName reads the name of a column.
func (p *parser) parseColumnName() columnName {
	t := p.parseIdentifier()
	n := columnName{token: t, text: t.Unquoted()}
	for p.Accept(".") {
		n.text += "." + p.Take().Unquoted()
	}
	return n
}

// parseAssignments reads a SET clause.
func (p *parser) parseAssignments(c *change) {
	p.expect("set")
	for more := true; more; more = p.Accept(",") {
		if !p.Is("(") {
			column := p.parseColumnName()
			p.expect("=")
			c.sets = append(c.sets, assignment{column, p.parseValue()})
			continue
		}

		columns := parseBracketed(p, p.parseColumnName)
		p.expect("=")
		if p.atSubquery() {
			p.parseRowSubquery(c, columns)
			continue
		}
		values := p.parseOperand()
		if values.op != opList || len(values.args) != len(columns) {
			p.fail("the number of values before %s differs from the number of columns", p.describeNext())
		}
		for i, v := range values.args {
			c.sets = append(c.sets, assignment{columns[i], v})
		}
	}
}

// parseRowSubquery reads the subquery of "SET (a, b) = (SELECT ...)". It parses the subquery once per column.
func (p *parser) parseRowSubquery(c *change, columns []columnName) {
	from := p.Pos
	for i, column := range columns {
		p.Pos = from
		at := p.Next().At
		given := &commonTable{name: nameToken("the query", at), query: p.parseSubquery()}
		p.repeatedTokens += p.Pos - from + len(columns)
		if len(p.Tokens)+p.repeatedTokens > lexer.MaxTokens {
			refuseSize(p.Source, at, "set fewer columns at a time", "the query is too large to set %d columns", len(columns))
		}
		for n := range columns {
			given.columns = append(given.columns, nameToken(strconv.Itoa(n), at))
		}
		s := &source{name: given.name}
		one := &selectCore{items: []*item{{value: columnOf(s, strconv.Itoa(i), at)}}, from: []*source{s}}
		value := &expr{
			op: opQuery, token: token{Kind: lexer.Sign, At: at, Text: "("},
			query: &query{at: at, common: []*commonTable{given}, parts: []*selectCore{one}},
		}
		c.sets = append(c.sets, assignment{column, value})
	}
}

// Verb returns the kind of the statement.
func (s *Statement) Verb() Verb { return s.verb }

// IsExplained reports whether the statement begins with EXPLAIN.
func (s *Statement) IsExplained() bool { return s.explain != "" }

// Target returns the name of the table that the statement changes.
func (s *Statement) Target() string {
	switch {
	case s.change != nil:
		return s.change.target.name.Unquoted()
	case s.definition != nil:
		return s.definition.Table
	}
	return ""
}

// IsJoined reports whether an UPDATE reads other tables.
func (s *Statement) IsJoined() bool { return len(s.change.from) > 0 }

// Conflict returns how an INSERT handles rows that already exist.
func (s *Statement) Conflict() Conflict { return s.change.conflict }

// IsConditional reports whether the statement has a top-level WHERE clause.
func (s *Statement) IsConditional() bool { return s.change.where != nil }

// WithRows returns a copy of an INSERT with different rows, whose values are given as SQL literals.
func (s *Statement) WithRows(rows [][]string) (_ *Statement, err error) {
	defer catch(&err)

	lists := make([]string, len(rows))
	for i, row := range rows {
		lists[i] = "(" + strings.Join(row, ", ") + ")"
	}
	text := "VALUES " + strings.Join(lists, ", ")
	p := newParser(text, lexer.Span{To: len(text)})
	p.Source = s.source // report errors at the original statement
	for i := range p.Tokens {
		p.Tokens[i].At = s.at
	}

	out, change := *s, *s.change
	change.rows, out.change = p.parseQuery(), &change
	return &out, nil
}

// Columns returns the columns that an INSERT lists, or nil if it lists none.
func (s *Statement) Columns() []string { return nameStrings(s.change.columns) }

func nameStrings(names []columnName) []string {
	var out []string
	for _, n := range names {
		out = append(out, n.text)
	}
	return out
}

// AssignedColumns returns the columns that the statement sets in existing rows.
func (s *Statement) AssignedColumns() []string {
	var names []string
	for _, a := range s.change.sets {
		names = append(names, a.column.text)
	}
	return names
}

// ConflictColumns returns the columns in brackets after ON CONFLICT.
func (s *Statement) ConflictColumns() []string { return nameStrings(s.change.conflictOn) }

// ErrorAt returns an error about the statement as a whole.
func (s *Statement) ErrorAt(help, format string, args ...any) *Error {
	return ErrorAt(s.source, s.at, help, format, args...)
}

// ErrorIn returns an error about a column that the statement names.
func (s *Statement) ErrorIn(column, help, format string, args ...any) *Error {
	at := s.at
	if s.change != nil {
		for _, n := range slices.Concat(s.change.columns, s.change.conflictOn) {
			if n.text == column {
				at = n.token.At
			}
		}
		for _, a := range s.change.sets {
			if a.column.text == column {
				at = a.column.token.At
			}
		}
	}
	return ErrorAt(s.source, at, help, format, args...)
}
