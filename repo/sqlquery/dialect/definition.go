package dialect

import (
	"slices"
	"strings"

	"aergo/repo/sqlquery/advice"
)

// Definition is what a CREATE, ALTER or DROP says.
type Definition struct {
	Table    string
	Tolerant bool // IF NOT EXISTS, or IF EXISTS
	Columns  []Column
	Key      []string
	Rename   [][2]string // from, to
	Drop     []string
	Altered  []string // columns that are there and get another type
	Index    Index    // of a CREATE INDEX or DROP INDEX
	Query    string   // of a CREATE VIEW, whose name is in Table
	Replaces bool     // OR REPLACE
	// Ruled is the definition of a new table that has rules, from its name on; empty if there are none.
	Ruled string

	ruledAt int      // byte of the source
	filled  []name   // columns that are NOT NULL, which those of the key are
	sized   bool     // some column says how many digits it has, which is a rule
	dates   [][2]int // where types of dates stand in the source, from and to
}

// Definition returns what a CREATE, ALTER or DROP says.
func (s *Statement) Definition() *Definition { return s.definition }

// ErrorInRules returns an error about a line and a column of Definition.Ruled.
func (s *Statement) ErrorInRules(line, column int, help, detail string) *Error {
	e := ErrorAt(s.source, s.definition.ruledAt, help, "%s", detail)
	if line > 1 {
		e.Line, e.Column = e.Line+line-1, 1
	}
	e.Column += max(column-1, 0)
	return e
}

// typeWords are the types of SQL that columns can have.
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

// ifExists reads IF EXISTS or IF NOT EXISTS.
func (p *parser) ifExists(not bool) bool {
	if !p.accept("if") {
		return false
	}
	if not {
		p.expect("not")
	}
	p.expect("exists")
	return true
}

// create reads a CREATE TABLE.
func (p *parser) create() *Definition {
	d := &Definition{}
	p.expect("create")
	if !p.accept("table") {
		p.fail("a repository has no %s of its own", strings.ToUpper(p.shown()))
		p.fault.Help = "CREATE TABLE makes a table, CREATE VIEW a view; contracts are set by aergo contract set"
		return d
	}
	d.Tolerant = p.ifExists(true)
	from, ruled := p.next().at, false
	d.Table = p.identifier().name()
	if p.is("as") {
		p.fail("a new table states its columns")
		p.fault.Help = "CREATE TABLE t (id INTEGER PRIMARY KEY, ...), then INSERT INTO t SELECT ..."
		return d
	}
	p.expect("(")
	for more := true; more; more = p.accept(",") {
		if p.is("constraint") && p.behind(2).word == "primary" {
			p.pos += 2
		}
		if p.is("key", "index") && p.behind(2).word == "(" && p.behind(3).kind != tokenNumber {
			p.fail("an index is made by a statement of its own")
			p.fault.Help = "CREATE INDEX ON " + d.Table + " (COLUMN, ...), behind this one"
		}
		if p.is("primary") {
			p.pos++
			p.expect("key")
			for _, t := range p.names() {
				d.Key = append(d.Key, t.name())
			}
			continue
		}
		if isConstraint(p.next().word) {
			ruled = true
			p.pass()
			continue
		}
		if p.define(d); isConstraint(p.next().word) {
			ruled = true
			if p.pass() {
				d.Key = append(d.Key, d.Columns[len(d.Columns)-1].Name)
			}
		}
	}
	end := p.next().at
	p.expect(")")
	if ruled = ruled || d.sized || len(d.filled) > 0; ruled && p.fault == nil {
		text := []byte(p.source[from : end+1])
		for _, at := range d.dates { // AERGOSQL takes dates for texts, and lacks some of their names
			copy(text[at[0]-from:], "TEXT"+strings.Repeat(" ", at[1]-at[0]-len("TEXT")))
		}
		d.Ruled, d.ruledAt = string(text), from
	}
	for p.is("without", "strict") { // rowid: rows are found by their keys always
		if p.take().word == "without" {
			p.expect("rowid")
		}
		p.accept(",")
	}
	p.sound(d)
	return d
}

// sound refuses a table without a key, and columns that are there twice or not at all.
func (p *parser) sound(d *Definition) {
	if p.fault == nil && len(d.Key) == 0 {
		p.fail("table %s has no PRIMARY KEY", d.Table)
		p.fault.Help = "rows are found by their key: write PRIMARY KEY behind a column, or PRIMARY KEY (a, b) behind the last"
	}
	for i, c := range d.Columns {
		if slices.ContainsFunc(d.Columns[:i], func(o Column) bool { return o.Name == c.Name }) {
			p.fail("column %s stands twice", c.Name)
		}
	}
	for _, k := range d.Key {
		if !slices.ContainsFunc(d.Columns, func(c Column) bool { return c.Name == k }) {
			p.fail("column %s of the key is not stated", k)
		}
	}
}

// define reads a column with its type.
func (p *parser) define(d *Definition) {
	c := Column{Name: p.column().text, Kind: p.columnType(d)}
	for p.is("primary", "not", "null") {
		switch t := p.take(); t.word {
		case "primary":
			p.expect("key")
			d.Key = append(d.Key, c.Name)
		case "not":
			p.expect("null")
			d.filled = append(d.filled, name{t, c.Name})
		}
	}
	d.Columns = append(d.Columns, c)
}

// pass passes over rules, which AERGOSQL reads, up to the next part of the definition. It says whether PRIMARY KEY is among them.
func (p *parser) pass() (isKey bool) {
	for depth := 0; p.next().kind != tokenEnd && p.fault == nil; p.pos++ {
		help := advice.OnRule(p.next().word)
		switch {
		case depth == 0 && p.is(",", ")"):
			return isKey
		case depth == 0 && help != "":
			p.fail("%s is no rule of tables here", strings.ToUpper(p.shown()))
			p.fault.Help = help
			return false
		case depth == 0 && p.is("primary"):
			isKey = true
		case p.is("("):
			depth++
		case p.is(")"):
			depth--
		}
	}
	return isKey
}

// columnType reads a type. DECIMAL(p, s) is a rule of the table. Other lengths in brackets have no meaning: values are kept
// whole.
func (p *parser) columnType(d *Definition) Kind {
	first := p.next()
	var words []string
	for p.next().kind == tokenWord && !p.is("primary", "not", "null", "using") && !isConstraint(p.next().word) {
		words = append(words, p.take().word)
	}
	if len(words) == 0 {
		return Any
	}
	written := strings.Join(words, " ")
	kind, known := kindOfType(written)
	if !known && p.fault == nil {
		p.fault = ErrorAt(p.source, first.at, advice.OnType(written), "no type is called %s", written)
		p.pos = len(p.tokens) - 1
	}
	if kind.isDate() {
		last := p.tokens[p.pos-1]
		d.dates = append(d.dates, [2]int{first.at, last.at + len(last.text)})
	}
	if p.accept("(") {
		d.sized = d.sized || len(words) == 1 && slices.Contains([]string{"decimal", "numeric", "number"}, words[0])
		for p.next().kind == tokenNumber || p.is(",") {
			p.pos++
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
	return slices.Contains([]string{"unique", "check", "default", "references", "foreign", "constraint", "collate", "generated", "autoincrement", "auto_increment"}, word)
}

// noConstraint refuses rules where a column is added, rather than to promise them.
func (p *parser) noConstraint(table string) {
	if isConstraint(p.next().word) {
		p.refuseConstraint(p.next(), table, strings.ToUpper(p.next().text))
	}
}

func (p *parser) refuseConstraint(at token, table, word string) {
	if p.fault == nil {
		p.fault = ErrorAt(p.source, at.at, "aergo schema "+table+" --check, --required, --unique, --references and --default add rules", "ALTER TABLE adds no %s", word)
	}
	p.pos = len(p.tokens) - 1
}

// alter reads an ALTER TABLE.
func (p *parser) alter() *Definition {
	p.expect("alter")
	p.expect("table")
	d := &Definition{Table: p.identifier().name()}
	first := p.next()
	for more := true; more; more = p.accept(",") {
		switch {
		case p.accept("add"):
			p.accept("column")
			before := len(d.Key)
			if p.define(d); len(d.Key) == before {
				p.noConstraint(d.Table)
			} else {
				p.fail("a new column cannot be the key")
				p.fault.Help = "aergo schema " + d.Table + " --key COLUMN makes other columns the key"
			}
			for _, n := range d.filled {
				p.refuseConstraint(n.token, d.Table, "NOT NULL")
			}
		case p.accept("drop"):
			p.accept("column")
			d.Drop = append(d.Drop, p.column().text)
		case p.is("rename") && p.behind(1).word == "to":
			p.fail("tables keep their names")
			p.fault.Help = "CREATE TABLE with the new name, then INSERT INTO ... SELECT * FROM " + d.Table
		case p.accept("rename"):
			p.accept("column")
			from := p.column().text
			p.expect("to")
			d.Rename = append(d.Rename, [2]string{from, p.column().text})
		case p.accept("alter"):
			p.accept("column")
			name := p.column().text
			if p.accept("set") {
				p.expect("data")
			}
			p.expect("type")
			d.Columns = append(d.Columns, Column{Name: name, Kind: p.columnType(d)})
			d.Altered = append(d.Altered, name)
		default:
			p.fail("ADD, ALTER, DROP or RENAME is missing before %s", p.shown())
		}
	}
	if d.sized {
		p.refuseConstraint(first, d.Table, "DECIMAL of some digits")
	}
	return d
}

// drop reads a DROP TABLE, which deletes all rows first.
func (p *parser) drop() (*Definition, *change) {
	d := &Definition{}
	p.expect("drop")
	if !p.accept("table") {
		p.fail("TABLE is missing before %s", p.shown())
		return d, nil
	}
	d.Tolerant = p.ifExists(false)
	name := p.identifier()
	d.Table = name.name()
	return d, &change{target: &source{name: name}}
}
