package dialect

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// Definition is the content of a CREATE, ALTER or DROP.
type Definition struct {
	Table    string
	Tolerant bool // IF NOT EXISTS, or IF EXISTS
	Columns  []Column
	Key      []string
	Rename   [][2]string // renamed columns: old name, new name
	RenameTo string      // the new name of the table
	Drop     []string
	Altered  []string  // existing columns whose type changes
	Defaults []Default // defaults of the columns that an ALTER TABLE adds
	Index    Index     // for CREATE INDEX and DROP INDEX
	Query    string    // the query of a CREATE VIEW; Table is the view's name
	Replaces bool      // OR REPLACE
	// Ruled is the SQL text of a CREATE TABLE, starting at the table's name, if the statement declares
	// constraints. Otherwise it is empty.
	Ruled string

	ruledAt       int          // offset of Ruled in the source
	comparisons   []int        // offsets in Ruled at which comparisonWithTrue was inserted, in ascending order
	notNull       []columnName // columns that are declared NOT NULL
	hasPrecision  bool         // a column has a precision, which is a rule
	dateTypeSpans [][2]int     // start and end offsets of date types in the source
}

// Default is the value of a new column in the rows that do not set it.
type Default struct {
	Column     string
	Literal    string // as written in the statement
	IsRequired bool   // the column is NOT NULL
}

// Definition returns the parsed details of a CREATE, ALTER or DROP statement.
func (s *Statement) Definition() *Definition { return s.definition }

// ErrorInRules returns an error about the given line and column of Definition.Ruled. It translates them to a
// position in the statement's source.
func (s *Statement) ErrorInRules(line, column int, help, detail string) *Error {
	for _, at := range slices.Backward(s.definition.comparisons) {
		if inserted := ErrorAt(s.definition.Ruled, at, "", ""); inserted.Line == line && inserted.Column < column {
			column = max(column-len(comparisonWithTrue), inserted.Column)
		}
	}

	e := ErrorAt(s.source, s.definition.ruledAt, help, "%s", detail)
	if line > 1 {
		e.Line, e.Column = e.Line+line-1, 1
	}
	e.Column += max(column-1, 0)
	return e
}

// typeWords lists the SQL type names for each kind of column.
var typeWords = map[Kind][]string{
	Integer:    {"integer", "int", "bigint", "smallint", "tinyint", "mediumint", "int2", "int4", "int8"},
	Number:     {"decimal", "numeric", "number", "money", "real", "float", "double", "double precision", "float4", "float8"},
	Text:       {"text", "varchar", "char", "character", "character varying", "nvarchar", "nchar", "clob", "string", "uuid"},
	Date:       {"date"},
	Time:       {"time"},
	Timestamp:  {"timestamp", "datetime", "timestamp without time zone"},
	TimestampZ: {"timestamptz", "timestamp with time zone"},
	Bool:       {"bool", "boolean"},
	Bytes:      {"bytes", "blob", "bytea", "binary", "varbinary"},
	JSON:       {"list"},
	Any:        {"any"},
}

// parseIfExists reads an optional IF EXISTS, and reports whether it was present. If it is called with the
// argument "not", it reads IF NOT EXISTS instead.
func (p *parser) parseIfExists(not ...string) bool {
	if !p.Accept("if") {
		return false
	}
	p.expect(append(not, "exists")...)
	return true
}

// parseCreateTable reads a CREATE TABLE.
func (p *parser) parseCreateTable() *Definition {
	if !p.Accept("table") {
		p.refuse("use CREATE TABLE or CREATE VIEW; to add a contract, run aergo contract set",
			"CREATE %s is not supported", strings.ToUpper(p.describeNext()))
	}
	d := &Definition{Tolerant: p.parseIfExists("not")}
	from := p.Pos
	d.Table = p.parseIdentifier().Unquoted()
	if p.Is("as") {
		p.refuse("CREATE TABLE t (id INTEGER PRIMARY KEY, ...), then INSERT INTO t SELECT ...", "a new table must list its columns")
	}

	hasRules := parseBracketed(p, func() bool { return p.parseTableElement(d) })
	if slices.Contains(hasRules, true) || d.hasPrecision || len(d.notNull) > 0 {
		text, begin := []byte(p.Since(from)), p.Tokens[from].At
		for _, at := range d.dateTypeSpans { // AERGOSQL treats dates as texts, and lacks some of their type names
			copy(text[at[0]-begin:], "TEXT"+strings.Repeat(" ", at[1]-at[0]-len("TEXT")))
		}
		for i, end := range findCastChecks(p.Tokens[from:p.Pos]) {
			at := end - begin + i*len(comparisonWithTrue)
			text = slices.Insert(text, at, []byte(comparisonWithTrue)...)
			d.comparisons = append(d.comparisons, at)
		}
		d.Ruled, d.ruledAt = string(text), begin
	}

	for p.Is("without", "strict") { // ignore WITHOUT ROWID and STRICT; rows are always stored by key
		if p.Take().Word == "without" {
			p.expect("rowid")
		}
		p.Accept(",")
	}
	p.checkDefinition(d)
	return d
}

// comparisonWithTrue is appended to a CHECK condition that is only a cast to a boolean. AERGOSQL refuses a
// condition that is only a cast, and the rules of existing editions cannot be changed to allow it.
const comparisonWithTrue = " = TRUE"

// findCastChecks returns the offset in the source after each cast of the form CHECK (CAST(... AS BOOL)).
func findCastChecks(tokens []token) (ends []int) {
	var open []int // the indexes of the brackets that are not closed yet
	for i, t := range tokens {
		if t.Word == "(" {
			open = append(open, i)
		}
		if t.Word != ")" || len(open) == 0 {
			continue
		}

		first := open[len(open)-1]
		open = open[:len(open)-1]
		isBoolCast := first > 0 && tokens[first-1].Word == "cast" && slices.Contains(typeWords[Bool], tokens[i-1].Word)
		if isBoolCast && isWholeCheck(tokens, first-1, i) {
			ends = append(ends, t.After())
		}
	}
	return ends
}

// isWholeCheck reports whether the tokens from first to last are all of a CHECK, apart from brackets.
func isWholeCheck(tokens []token, first, last int) bool {
	for first > 0 && last+1 < len(tokens) && tokens[first-1].Word == "(" && tokens[last+1].Word == ")" {
		first--
		last++
	}
	return first > 0 && tokens[first].Word == "(" && tokens[first-1].Word == "check"
}

// parseTableElement reads a column, the primary key or a constraint of a new table. It reports whether it has
// skipped over the text of any constraint instead of parsing it.
func (p *parser) parseTableElement(d *Definition) (hasRules bool) {
	if p.Is("constraint") && p.Peek(2).Word == "primary" {
		p.Pos += 2
	}
	switch {
	case p.Is("key", "index") && p.Peek(2).Word == "(" && p.Peek(3).Kind != lexer.Number:
		p.refuse("CREATE INDEX ON "+d.Table+" (COLUMN, ...), after this statement", "an index needs a separate statement")
	case p.Accept("primary"):
		p.expect("key")
		for _, t := range p.parseNames() {
			d.Key = append(d.Key, t.Unquoted())
		}
		return false
	case isConstraint(p.Next().Word):
		p.skipRules()
		return true
	}

	p.parseColumnDefinition(d)
	hasRules = isConstraint(p.Next().Word)
	if hasRules && p.skipRules() {
		d.Key = append(d.Key, d.Columns[len(d.Columns)-1].Name)
	}
	return hasRules
}

// checkDefinition refuses a table without a key, duplicate columns, and key columns that are not defined.
func (p *parser) checkDefinition(d *Definition) {
	if len(d.Key) == 0 {
		p.refuse("every table needs a key: write PRIMARY KEY after a column, or PRIMARY KEY (a, b) after the last column",
			"table %s has no PRIMARY KEY", d.Table)
	}
	for i, c := range d.Columns {
		if slices.ContainsFunc(d.Columns[:i], func(o Column) bool { return o.Name == c.Name }) {
			p.fail("column %s appears twice", c.Name)
		}
	}
	for _, k := range d.Key {
		if !slices.ContainsFunc(d.Columns, func(c Column) bool { return c.Name == k }) {
			p.fail("key column %s is not defined", k)
		}
	}
}

// parseColumnDefinition reads a column with its type.
func (p *parser) parseColumnDefinition(d *Definition) {
	c := Column{Name: p.parseColumnName().text, Kind: p.parseColumnType(d)}
	for p.Is("primary", "not", "null") {
		switch t := p.Take(); t.Word {
		case "primary":
			p.expect("key")
			d.Key = append(d.Key, c.Name)
		case "not":
			p.expect("null")
			d.notNull = append(d.notNull, columnName{t, c.Name})
		}
	}
	d.Columns = append(d.Columns, c)
}

// skipRules skips constraints up to the next element of the table definition, leaving them for AERGOSQL to
// parse. It reports whether PRIMARY KEY was among them.
func (p *parser) skipRules() (isKey bool) {
	for depth := 0; p.Next().Kind != lexer.End; p.Pos++ {
		help := AdviceForRule(p.Next().Word)
		switch {
		case depth == 0 && p.Is(",", ")"):
			return isKey
		case depth == 0 && help != "":
			p.refuse(help, "%s is not supported in a table definition", strings.ToUpper(p.describeNext()))
		case depth == 0 && p.Is("primary"):
			isKey = true
		case p.Is("("):
			depth++
		case p.Is(")"):
			depth--
		}
	}
	return isKey
}

// parseColumnType reads a type. DECIMAL(p, s) becomes a rule of the table. Other lengths in brackets are
// ignored, and values are never truncated.
func (p *parser) parseColumnType(d *Definition) Kind {
	first := p.Next()
	var words []string
	for p.Next().Kind == lexer.Word && !p.Is("primary", "not", "null", "using") && !isConstraint(p.Next().Word) {
		words = append(words, p.Take().Word)
	}
	if len(words) == 0 {
		return Any
	}
	written := strings.Join(words, " ")
	kind, known := kindOfType(written)
	if !known {
		p.refuseAt(first, AdviceForType(written), "unknown type %s", written)
	}
	if kind.isDate() {
		d.dateTypeSpans = append(d.dateTypeSpans, [2]int{first.At, p.Peek(-1).After()})
	}
	if p.Accept("(") {
		d.hasPrecision = d.hasPrecision || len(words) == 1 && slices.Contains([]string{"decimal", "numeric", "number"}, words[0])
		for p.Next().Kind == lexer.Number || p.Is(",") {
			p.Pos++
		}
		p.expect(")")
	}
	return kind
}

func kindOfType(written string) (Kind, bool) {
	for kind, all := range typeWords {
		if slices.Contains(all, written) {
			return kind, true
		}
	}
	return Any, false
}

func isConstraint(word string) bool {
	return slices.Contains([]string{
		"unique", "check", "default", "references", "foreign", "constraint", "collate", "generated", "autoincrement", "auto_increment",
	}, word)
}

// refuseConstraint refuses a constraint in ALTER TABLE, where it would not be enforced.
func (p *parser) refuseConstraint(at token, table, word string) {
	p.refuseAt(at, "aergo schema "+table+" --check, --required, --unique, --references and --default add rules",
		"ALTER TABLE cannot add %s", word)
}

// refuseTableConstraint refuses a constraint after ADD, which would otherwise be read as a faulty column.
func (p *parser) refuseTableConstraint(table string) {
	isNamed := p.Is("constraint") && slices.Contains([]string{"primary", "foreign", "unique", "check"}, p.Peek(2).Word)
	if isNamed || p.Has("primary", "key") || p.Has("foreign", "key") || p.Has("unique", "(") || p.Has("check", "(") {
		p.refuse("repeat it with --dialect postgres; aergo schema "+table+" changes the key and the rules too",
			"ALTER TABLE cannot add a constraint in this dialect")
	}
}

// parseAlterTable reads an ALTER TABLE.
func (p *parser) parseAlterTable() *Definition {
	p.expect("table")
	d := &Definition{Table: p.parseIdentifier().Unquoted()}
	first := p.Next()
	for more := true; more; more = p.Accept(",") {
		switch {
		case p.Accept("add"):
			p.refuseTableConstraint(d.Table)
			p.Accept("column")
			p.parseAddedColumn(d)
		case p.Accept("drop"):
			p.Accept("column")
			d.Drop = append(d.Drop, p.parseColumnName().text)
		case p.Has("rename", "to"):
			p.expect("rename", "to")
			d.RenameTo = p.parseIdentifier().Unquoted()
		case p.Accept("rename"):
			p.Accept("column")
			from := p.parseColumnName().text
			p.expect("to")
			d.Rename = append(d.Rename, [2]string{from, p.parseColumnName().text})
		case p.Accept("alter"):
			p.Accept("column")
			name := p.parseColumnName().text
			if p.Accept("set") {
				p.expect("data")
			}
			p.expect("type")
			d.Columns = append(d.Columns, Column{Name: name, Kind: p.parseColumnType(d)})
			d.Altered = append(d.Altered, name)
		default:
			p.failExpected("ADD, ALTER, DROP or RENAME")
		}
	}
	if d.hasPrecision {
		p.refuseConstraint(first, d.Table, "DECIMAL with a precision")
	}
	return d
}

// parseAddedColumn reads the column that an ALTER TABLE adds. The only rules that it may have are a default
// and, together with that, NOT NULL.
func (p *parser) parseAddedColumn(d *Definition) {
	d.notNull = nil
	p.parseColumnDefinition(d)
	if d.Key != nil {
		p.refuse("aergo schema "+d.Table+" --key COLUMN changes the key", "a new column cannot be the key")
	}

	hasDefault := p.Accept("default")
	if hasDefault {
		from := p.Pos
		_ = p.Accept("-") || p.Accept("+")
		if p.Next().Kind == lexer.End || p.Is(",") {
			p.failExpected("a value")
		}
		p.Take()
		added := Default{Column: d.Columns[len(d.Columns)-1].Name, Literal: p.Since(from), IsRequired: len(d.notNull) > 0}
		if p.Accept("not") {
			p.expect("null")
			added.IsRequired = true
		}
		d.Defaults = append(d.Defaults, added)
	}

	if isConstraint(p.Next().Word) {
		p.refuseConstraint(p.Next(), d.Table, strings.ToUpper(p.describeNext()))
	}
	if len(d.notNull) > 0 && !hasDefault {
		p.refuseConstraint(d.notNull[0].token, d.Table, "NOT NULL")
	}
}

// parseDropTable reads a DROP TABLE, which deletes all rows first.
func (p *parser) parseDropTable() (*Definition, *change) {
	p.expect("table")
	isTolerant, name := p.parseIfExists(), p.parseIdentifier()
	return &Definition{Tolerant: isTolerant, Table: name.Unquoted()}, &change{target: &source{name: name}}
}
