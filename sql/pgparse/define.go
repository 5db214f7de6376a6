package pgparse

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/sql/lexer"
)

// MaxNameBytes is the length to which Postgres truncates names.
const MaxNameBytes = 63

// IsDefinition reports whether a statement must be parsed with ParseDefinition instead of Parse.
func IsDefinition(source string) bool {
	return slices.Contains([]string{"create", "alter", "drop", "truncate", "comment", "do", "grant", "revoke"},
		lexer.Postgres.Scan(source, 0).Word)
}

// ParseDefinition reads a statement that changes definitions. Its errors are of type *Error.
func ParseDefinition(source string) (d *Definition, err error) {
	defer Catch(&err)
	if len(source) > MaxBytes {
		return nil, Errorf(CodeLimit, "the statement has more than %d MiB", MaxBytes>>20)
	}

	p := newParser(source)
	if p.Accept("do") {
		d = &Definition{Tag: "DO", Command: p.block()}
	} else {
		d = p.definition()
	}
	p.Accept(";")
	p.finish()
	if p.result.Params > 0 {
		return nil, Errorf(CodeNoParameter, "there is no parameter $%d", p.result.Params)
	}
	d.Tables = p.result.Tables
	return d, nil
}

func (p *parser) definition() *Definition {
	switch {
	case p.Accept("create"):
		return p.create()
	case p.Accept("alter"):
		return p.alter()
	case p.Accept("drop"):
		return p.drop()
	case p.Accept("truncate"):
		return &Definition{Tag: "TRUNCATE TABLE", Command: p.truncate()}
	case p.Accept("comment", "on"):
		return &Definition{Tag: "COMMENT", Command: p.comment()}
	case p.Is("grant", "revoke"):
		panic(Unsupported("%s", strings.ToUpper(p.text())).
			WithHint("pg_dump --no-privileges leaves these statements out; to give rights: aergo directory grant --help"))
	}
	p.fail("CREATE, ALTER or DROP")
	return nil
}

// definitionWords are the words with which Postgres names a kind of object, or a change of one.
const definitionWords = ` access add aggregate all alter as attach cast cluster collation column compression constraint conversion
	database default depends detach disable domain drop enable event extension force foreign full function global group index inherit
	language large local materialized no not of operator options or owned owner partial policy procedural procedure publication
	recursive rename replace replica reset role routine rule schema sequence server set statistics storage subscription system table
	tablespace temp temporary text transform trigger trusted type unique unlogged user validate view `

// refuseNext fails with an error saying that aergo does not support a phrase. The phrase consists of the
// keywords in the parameter before, followed by the next word. A mistyped word is a syntax error, so that no
// statement of its script runs.
func (p *parser) refuseNext(before string) {
	if p.Next().Kind != lexer.Word || !slices.Contains(strings.Fields(definitionWords), p.Next().Word) {
		p.fail("a keyword")
	}
	panic(Unsupported("%s %s", before, strings.ToUpper(p.Next().Word)))
}

func (p *parser) nonEmptyName() string {
	name := p.name()
	if name == "" {
		panic(Errorf(CodeSyntax, "a quoted name cannot be empty"))
	}
	return name
}

// truncatedName reads the name of a constraint or an index, and truncates it as Postgres does.
func (p *parser) truncatedName() string { return truncateName(p.nonEmptyName()) }

func truncateName(name string) string {
	end := min(len(name), MaxNameBytes)
	for end < len(name) && !utf8.RuneStart(name[end]) {
		end--
	}
	return name[:end]
}

func (p *parser) dottedNames() []string { return p.dotted(p.nonEmptyName()) }

func objectNameOf(names []string) ObjectName {
	switch len(names) {
	case 1:
		return ObjectName{Name: names[0]}
	case 2:
		return ObjectName{names[0], names[1]}
	}
	panic(Unsupported("the name %s", strings.Join(names, ".")))
}

func (p *parser) objectName() ObjectName { return objectNameOf(p.dottedNames()) }

func (p *parser) tableName() ObjectName {
	p.Accept("only")
	defer p.Accept("*")
	return p.objectName()
}

func (p *parser) string() string {
	if p.Next().Kind != lexer.String {
		p.fail("a string")
	}
	return p.text()
}

// withSource reads an expression, and keeps its source without the brackets around it.
func (p *parser) withSource(read func() *Expr) *Expression {
	from := p.Pos
	e := read()
	to := p.Pos - 1
	for e.Op != Subquery && e.Op != Row && p.isPair(from, to) {
		from++
		to--
	}
	return &Expression{e, p.Source[p.Tokens[from].At:p.Tokens[to].After()]}
}

// isPair reports whether the tokens at positions from and to are matching brackets.
func (p *parser) isPair(from, to int) bool {
	depth := 0
	for at := from; at < to; at++ {
		switch p.Tokens[at].Word {
		case "(":
			depth++
		case ")":
			depth--
		}
		if depth == 0 {
			return false
		}
	}
	return from < to
}

func (p *parser) inBrackets() *Expression {
	return enclosed(p, func() *Expression { return p.withSource(p.value) })
}

// cascades reads an optional CASCADE or RESTRICT, and reports whether it was CASCADE.
func (p *parser) cascades() bool { return !p.Accept("restrict") && p.Accept("cascade") }

// skipStorage skips the options that only affect Postgres' physical storage.
func (p *parser) skipStorage() {
	p.Accept("without", "oids")
	if p.Accept("with", "(") {
		for !p.Accept(")") {
			p.take()
		}
	}
	if p.Accept("tablespace") || p.Accept("using", "index", "tablespace") {
		p.name()
	}
}

func (p *parser) create() *Definition {
	replaces := p.Accept("or", "replace")
	if p.Is("local", "global") && strings.HasPrefix(p.Peek(1).Word, "temp") {
		p.Pos++
	}
	switch {
	case p.Accept("view"):
		return &Definition{Tag: "CREATE VIEW", Command: p.createView(replaces)}
	case replaces:
	case p.Accept("table"), p.Accept("unlogged", "table"):
		return p.createTable(false)
	case p.Is("temp", "temporary") && p.Peek(1).Word == "table":
		p.Pos += 2
		return p.createTable(true)
	case p.Is("unique", "index"):
		return &Definition{Tag: "CREATE INDEX", Command: p.createIndex()}
	case p.Accept("sequence"):
		s := &DefineSequence{IsNew: true, IsTolerant: p.Accept("if", "not", "exists"), Name: p.objectName()}
		s.SequenceOptions = p.sequenceOptions()
		return &Definition{Tag: "CREATE SEQUENCE", Command: s}
	case p.Accept("type"):
		return &Definition{Tag: "CREATE TYPE", Command: p.createEnum()}
	case p.Is("schema", "extension"):
		return &Definition{Tag: "CREATE " + strings.ToUpper(p.Next().Word), Command: p.createObject()}
	}
	p.refuseNext("CREATE")
	return nil
}

func (p *parser) createObject() *CreateObject {
	o := &CreateObject{Kind: p.text(), IfNotExists: p.Accept("if", "not", "exists"), Name: p.objectName()}
	switch o.Kind {
	case "schema":
		if p.Accept("authorization") {
			p.label()
		}
	case "extension":
		p.Accept("with")
		for p.Accept("schema") || p.Accept("version") {
			p.take()
		}
		p.Accept("cascade")
	}
	return o
}

func (p *parser) createEnum() *CreateEnum {
	e := &CreateEnum{Name: p.objectName()}
	if !p.Accept("as", "enum") {
		panic(Unsupported("CREATE TYPE other than AS ENUM"))
	}
	p.expect("(")
	if !p.Is(")") {
		e.Labels = lexer.List(&p.Cursor, p.string)
	}
	p.expect(")")
	return e
}

func (p *parser) alterEnum(name ObjectName) *AlterEnum {
	e := &AlterEnum{Name: name}
	if p.Accept("rename", "value") {
		e.Place, e.Other = InsteadOfLabel, new(p.string())
		p.expect("to")
		e.Label = p.string()
		return e
	}

	p.expect("add", "value")
	e.IfNotExists = p.Accept("if", "not", "exists")
	e.Label = p.string()
	if p.Accept("after") {
		e.Place, e.Other = AfterLabel, new(p.string())
	} else if p.Accept("before") {
		e.Other = new(p.string())
	}
	return e
}

func (p *parser) createView(replaces bool) *CreateView {
	v := &CreateView{Replaces: replaces, IfNotExists: p.Accept("if", "not", "exists"), Name: p.objectName(), Columns: p.names()}
	p.refuseIfNext("with", "(")
	p.expect("as")
	from := p.Pos
	v.Query = p.query()
	v.Source = p.Since(from)
	if p.result.Writes {
		panic(Unsupported("changes inside the WITH of a view"))
	}
	if p.Is("with") {
		panic(Unsupported("WITH CHECK OPTION"))
	}
	return v
}

func (p *parser) createIndex() *CreateIndex {
	x := &CreateIndex{IsUnique: p.Accept("unique")}
	p.expect("index")
	p.Accept("concurrently")
	x.IfNotExists = p.Accept("if", "not", "exists")
	if !p.Is("on") {
		x.Name = p.truncatedName()
	}
	p.expect("on")
	x.Table = p.tableName()
	if p.Accept("using") && !p.Accept("btree") {
		x.Method = p.name()
	}

	p.expect("(")
	x.Elements = lexer.List(&p.Cursor, p.indexElement)
	p.expect(")")
	x.Included = p.includedColumns()
	p.refuseIfNext("nulls", "not", "distinct")
	p.Accept("nulls", "distinct")
	p.skipStorage()
	if p.Accept("where") {
		x.Where = p.withSource(p.value)
	}
	return x
}

func (p *parser) includedColumns() []string {
	if !p.Accept("include") {
		return nil
	}
	names := p.names()
	if names == nil {
		p.fail("a list of columns")
	}
	return names
}

func (p *parser) indexElement() IndexElement {
	e := IndexElement{Value: p.withSource(p.primary)}
	p.collation()
	var options []string
	if p.isName() && !p.Is("nulls") {
		names := p.dottedNames()
		options = append(options, names[len(names)-1])
	}
	isDescending := !p.Accept("asc") && p.Accept("desc")
	if isDescending {
		options = append(options, "DESC")
	}
	if p.Accept("nulls", "first") && !isDescending {
		options = append(options, "NULLS FIRST")
	} else if p.Accept("nulls", "last") && isDescending {
		options = append(options, "NULLS LAST")
	}
	e.Options = strings.Join(options, " ")
	return e
}

// collation reads an optional COLLATE clause, and refuses a collation that does not sort by bytes.
func (p *parser) collation() {
	if !p.Accept("collate") {
		return
	}
	name := p.objectName().Name
	if !slices.Contains([]string{"C", "POSIX", "default", "ucs_basic", "C.utf8", "C.UTF-8"}, name) {
		panic(Unsupported("the collation %q", name))
	}
}

func (p *parser) signedInteger() *int64 {
	sign := ""
	if p.Is("-", "+") {
		sign = p.text()
	}
	if p.Next().Kind != lexer.Number {
		p.fail("a whole number")
	}
	text := sign + p.text()
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic(Errorf(CodeOutOfRange, "value %q is out of range for type bigint", text))
	}
	return &n
}

func (p *parser) sequenceOptions() (o SequenceOptions) {
	for p.sequenceOption(&o) {
	}
	return o
}

// sequenceOption reads an option of a sequence, and reports whether one came next.
func (p *parser) sequenceOption(o *SequenceOptions) bool {
	switch {
	case p.Accept("as"):
		o.Type = p.typeName()
	case p.Accept("increment", "by"), p.Accept("increment"):
		o.Increment = p.signedInteger()
	case p.Accept("minvalue"):
		o.Min = p.signedInteger()
	case p.Accept("maxvalue"):
		o.Max = p.signedInteger()
	case p.Accept("no", "minvalue"):
		o.HasNoMin = true
	case p.Accept("no", "maxvalue"):
		o.HasNoMax = true
	case p.Accept("start", "with"), p.Accept("start"):
		o.Start = p.signedInteger()
	case p.Accept("restart"):
		o.Restarts = true
		if p.Accept("with") || p.Is("-") || p.Next().Kind == lexer.Number {
			o.RestartAt = p.signedInteger()
		}
	case p.Accept("cache"):
		p.signedInteger()
	case p.Is("cycle") || p.Has("no", "cycle"):
		o.Cycles = new(!p.Accept("no"))
		p.take()
	case p.Accept("owned", "by"):
		o.Owner = p.dottedNames()
	case p.Accept("sequence", "name"):
		o.SequenceName = p.objectName()
	default:
		return false
	}
	return true
}

func (p *parser) alter() *Definition {
	if !p.Is("table", "index", "sequence", "view", "schema", "type") {
		p.refuseNext("ALTER")
	}
	kind := p.text()
	d := &Definition{Tag: "ALTER " + strings.ToUpper(kind)}
	ifExists, name := p.Accept("if", "exists"), p.tableName()

	switch {
	case kind != "table" && p.Accept("owner", "to"):
		p.label()
	case kind != "schema" && p.Accept("rename", "to"):
		d.Command = &Rename{Kind: kind, Name: name, To: p.nonEmptyName(), IfExists: ifExists}
	case kind == "type" && p.Peek(1).Word == "value":
		d.Command = p.alterEnum(name)
	case kind == "table":
		d.Command = &AlterTable{Name: name, IfExists: ifExists, Actions: lexer.List(&p.Cursor, p.action)}
	case kind == "sequence" && !p.Is("set"):
		d.Command = &DefineSequence{Name: name, IsTolerant: ifExists, SequenceOptions: p.sequenceOptions()}
	default:
		p.refuseNext(d.Tag + " ...")
	}
	return d
}

func (p *parser) drop() *Definition {
	if !p.Is("table", "index", "view", "sequence", "schema", "extension", "type") {
		p.refuseNext("DROP")
	}
	d := &Drop{Kind: p.text()}
	p.Accept("concurrently")
	d.IfExists = p.Accept("if", "exists")
	d.Names = lexer.List(&p.Cursor, p.objectName)
	d.Cascades = p.cascades()
	for i := range d.Names {
		if d.Kind == "index" {
			d.Names[i].Name = truncateName(d.Names[i].Name)
		}
	}
	return &Definition{Tag: "DROP " + strings.ToUpper(d.Kind), Command: d}
}

func (p *parser) truncate() *Truncate {
	p.Accept("table")
	t := &Truncate{Names: lexer.List(&p.Cursor, p.tableName)}
	t.Restarts = !p.Accept("continue", "identity") && p.Accept("restart", "identity")
	t.Cascades = p.cascades()
	return t
}

func (p *parser) comment() *Comment {
	if !p.Is("table", "column", "constraint", "index", "view", "sequence", "schema", "extension", "type") {
		p.refuseNext("COMMENT ON")
	}
	c := &Comment{Kind: p.text()}
	if c.Kind == "constraint" {
		c.Part = p.truncatedName()
		p.expect("on")
	}
	names := p.dottedNames()
	if c.Kind == "column" {
		if len(names) == 1 {
			panic(Errorf(CodeSyntax, "column name must be qualified"))
		}
		names, c.Part = names[:len(names)-1], names[len(names)-1]
	}
	c.Name = objectNameOf(names)

	p.expect("is")
	if !p.Accept("null") {
		c.Text = p.string()
	}
	return c
}

// block reads the body of a DO statement.
func (p *parser) block() *Block {
	p.Accept("language", "plpgsql")
	body := newParser(p.string())
	p.Accept("language", "plpgsql")
	require := func(isThere bool) {
		if !isThere {
			panic(Unsupported("DO with anything but definitions, and EXCEPTION WHEN ... THEN NULL"))
		}
	}

	b := &Block{}
	require(body.Accept("begin"))
	for !body.Is("end", "exception") {
		require(body.Is("create", "alter", "drop", "truncate", "comment"))
		b.Definitions = append(b.Definitions, body.definition())
		body.expect(";")
	}
	if body.Accept("exception") {
		for body.Accept("when") || body.Accept("or") {
			b.Ignored = append(b.Ignored, body.name())
			require(body.Is("or") || body.Accept("then", "null", ";"))
		}
	}
	require(body.Accept("end"))
	body.Accept(";")
	body.finish()
	p.result.Tables = body.result.Tables
	return b
}
