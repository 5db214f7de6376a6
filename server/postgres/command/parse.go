package command

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/procedure"
)

// Cut returns the first statement of a script at or after the offset from, and the statement's offset. It
// skips empty statements, and returns "" at the end. A statement that is a small part of the script is
// copied, so that it does not retain the whole script.
func Cut(script string, from int) (sql string, at int) {
	for from < len(script) {
		o := lexer.Postgres.Outline(script, from)
		if o.Tokens == 0 {
			from = o.Next
			continue
		}
		sql = script[o.From:o.To]
		if len(sql) < len(script)/2 {
			sql = strings.Clone(sql)
		}
		return sql, o.From
	}
	return "", len(script)
}

// verbs are the words that commands begin with.
var verbs = [...]string{
	"begin", "start", "commit", "end", "rollback", "abort", "savepoint", "release", "set", "reset", "show", "discard",
	"deallocate", "unlisten", "listen", "notify", "prepare", "execute", "declare", "fetch", "move", "close", "copy",
	"lock", "vacuum", "analyze", "analyse", "checkpoint",
}

// Parse parses one statement. It returns nil if the statement is not a command. Errors are of type
// *pgparse.Error, or *dialect.Error for a procedure.
func Parse(sql string) (_ Command, err error) {
	defer pgparse.Catch(&err)
	call, err := procedure.Parse(sql, lexer.Span{To: len(sql)})
	if err != nil {
		return nil, err
	}
	if call != nil {
		return Call{call}, nil
	}
	if !slices.Contains(verbs[:], lexer.Postgres.Scan(sql, 0).Word) && !isAboutDatabase(sql) {
		return nil, nil
	}

	p := &parser{pgparse.Scan(sql)}
	c := p.command()
	if p.Next().Kind != lexer.End {
		p.unexpected()
	}
	return c, nil
}

// isAboutDatabase reports whether a statement is CREATE DATABASE, DROP DATABASE, or ALTER DATABASE with SET
// or RESET.
func isAboutDatabase(sql string) bool {
	verb := lexer.Postgres.Scan(sql, 0)
	if verb.Word != "alter" {
		return (verb.Word == "create" || verb.Word == "drop") && lexer.Postgres.Scan(sql, verb.After()).Word == "database"
	}
	c := pgparse.Scan(sql)
	return c.Accept("alter", "database") && c.Take().Kind != lexer.End && c.Is("set", "reset")
}

func (p *parser) alterDatabase() Command {
	p.expect("database")
	name := p.name()
	set, _ := p.command().(Set) // SET TRANSACTION and its like name no setting
	return AlterDatabase{Name: name, Set: set}
}

// parser reads tokens. At the first error it panics, for pgparse.Catch.
type parser struct{ lexer.Cursor }

// oneOf consumes and returns the next token if it is one of words, and returns "" otherwise.
func (p *parser) oneOf(words ...string) string {
	if !p.Is(words...) {
		return ""
	}
	return p.Take().Word
}

func (p *parser) expect(words ...string) {
	if !p.Accept(words...) {
		p.unexpected()
	}
}

func (p *parser) unexpected() {
	if p.Next().Kind == lexer.End {
		panic(pgparse.Errorf(pgparse.CodeSyntax, "unexpected end of statement"))
	}
	panic(pgparse.Errorf(pgparse.CodeSyntax, "%.40s is not expected here", p.Next().Text))
}

func (p *parser) unsupported(what, hint string) {
	panic(pgparse.Unsupported("%s", what).WithHint(hint))
}

// name reads a name or a number, in lower case unless it is quoted. Like value it returns a copy, since
// sessions keep names for longer than their statements.
func (p *parser) name() string {
	switch t := p.Next(); {
	case t.Kind == lexer.Word, t.Kind == lexer.Number:
		return strings.Clone(strings.ToLower(p.Take().Text))
	case t.Kind != lexer.Name || t.Unquoted() == "":
		p.unexpected()
	}
	return strings.Clone(p.Take().Unquoted())
}

// nameOrAll reads a name or ALL. It returns "" for ALL.
func (p *parser) nameOrAll() string {
	if p.Accept("all") {
		return ""
	}
	return p.name()
}

func (p *parser) command() Command {
	switch verb := p.Take().Word; verb {
	case "begin", "start":
		p.oneOf("work", "transaction")
		return Begin{p.modes()}
	case "commit", "end", "rollback", "abort":
		return p.end(verb == "commit" || verb == "end")
	case "alter":
		return p.alterDatabase()
	case "create":
		return p.createDatabase()
	case "drop":
		return p.dropDatabase()
	case "savepoint":
		return Savepoint{p.name()}
	case "release":
		p.Accept("savepoint")
		return Release{p.name()}
	case "set":
		return p.set()
	case "reset":
		return Set{Name: p.setting(), IsDefault: true, Tag: "RESET"}
	case "show":
		return Show{p.setting()}
	case "discard":
		what := p.oneOf("all", "plans", "sequences", "temp", "temporary")
		if what == "" {
			p.unexpected()
		}
		return Discard{strings.ToUpper(strings.TrimSuffix(what, "orary"))}
	case "deallocate":
		p.Accept("prepare")
		return Deallocate{p.nameOrAll()}
	case "unlisten":
		p.Take()
		return Nothing{Tag: "UNLISTEN"}
	case "checkpoint":
		return Nothing{Tag: "CHECKPOINT"}
	case "vacuum":
		return p.maintenance("VACUUM")
	case "analyze", "analyse":
		return p.maintenance("ANALYZE")
	case "lock":
		return p.lock()
	case "listen", "notify":
		p.unsupported(strings.ToUpper(verb), "query aergo_log to see the changes")
	case "prepare":
		return p.prepare()
	case "execute":
		return Execute{Name: p.name(), Arguments: p.bracketedList()}
	case "declare":
		return p.declare()
	case "fetch", "move":
		return p.fetch(verb == "move")
	case "close":
		return Close{p.nameOrAll()}
	case "copy":
		return p.copy()
	}
	return nil
}

func (p *parser) modes() Modes {
	var m Modes
	for {
		switch {
		case p.Accept("isolation", "level"):
			for _, level := range [...]string{"serializable", "repeatable read", "read committed", "read uncommitted"} {
				if m.Isolation == "" && p.Accept(strings.Fields(level)...) {
					m.Isolation = level
				}
			}
			if m.Isolation == "" {
				p.unexpected()
			}
		case p.Accept("read", "only"):
			m.ReadOnly = "on"
		case p.Accept("read", "write"):
			m.ReadOnly = "off"
		case p.Accept("deferrable"), p.Accept("not", "deferrable"), p.Accept(","):
		default:
			return m
		}
	}
}

func (p *parser) end(commits bool) Command {
	p.oneOf("work", "transaction")
	if !commits && p.Accept("to") {
		p.Accept("savepoint")
		return Return{p.name()}
	}
	p.Accept("and", "no", "chain")
	return End{Commits: commits, Chains: p.Accept("and", "chain")}
}

// setting reads the name of a setting or ALL. It returns "" for ALL.
func (p *parser) setting() string {
	switch {
	case p.Accept("time", "zone"):
		return "timezone"
	case p.Accept("transaction", "isolation", "level"):
		return "transaction_isolation"
	case p.Accept("session", "authorization"):
		return "session_authorization"
	case p.Accept("names"):
		return "client_encoding"
	case p.Accept("schema"):
		return "search_path"
	}
	parts := []string{p.nameOrAll()}
	for p.Accept(".") {
		parts = append(parts, p.name())
	}
	return strings.ToLower(strings.Join(parts, "."))
}

func (p *parser) set() Command {
	if p.Accept("session", "characteristics", "as", "transaction") {
		return SetModes{Modes: p.modes(), ForSession: true}
	}
	c := Set{Tag: "SET"}
	if !p.Has("session", "authorization") {
		c.IsLocal = p.oneOf("session", "local") == "local"
	}
	if p.Accept("transaction") {
		return SetModes{Modes: p.modes()}
	}
	if p.Accept("constraints") {
		return p.constraints()
	}

	c.Name = p.setting()
	if c.Name == "" {
		p.unexpected()
	}
	p.oneOf("to", "=")
	c.IsDefault = p.Accept("default") || c.Name == "timezone" && p.Accept("local")
	if c.IsDefault {
		return c
	}
	if c.Name == "timezone" && p.Accept("interval") {
		c.Value = p.zoneInterval()
		return c
	}
	value := p.value
	if c.Name == "search_path" {
		value = func() string { return pgparse.Identifier(p.value()) }
	}
	c.Value = strings.Join(lexer.List(&p.Cursor, value), ", ")
	return c
}

// zoneInterval reads an offset such as '+05:30' HOUR TO MINUTE, and returns the zone's name as Postgres makes
// it. In such a name the offset counts westwards: <+05:30>-05:30.
func (p *parser) zoneInterval() string {
	text := p.value()
	hasUnit := p.Accept("hour", "to", "minute") || p.Accept("hour")
	hours, minutes, hasColon := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(text, "+"), "-"), ":")
	h, errHours := strconv.ParseUint(hours, 10, 8)
	m, errMinutes := strconv.ParseUint(minutes, 10, 8)
	if errHours != nil || hasColon && (errMinutes != nil || m > 59) || !hasColon && !hasUnit || p.Peek(-1).Word == "hour" && m > 0 {
		p.unsupported("this interval as a time zone", "write INTERVAL '+05:30' HOUR TO MINUTE")
	}

	offset := fmt.Sprintf("%02d", h)
	if m > 0 {
		offset += fmt.Sprintf(":%02d", m)
	}
	if strings.HasPrefix(text, "-") && h+m > 0 {
		return "<-" + offset + ">+" + offset
	}
	return "<+" + offset + ">-" + offset
}

func (p *parser) constraints() Command {
	var c Constraints
	if !p.Accept("all") {
		c.Names = lexer.List(&p.Cursor, p.qualifiedName)
	}
	c.IsDeferred = p.Accept("deferred")
	if !c.IsDeferred {
		p.expect("immediate")
	}
	return c
}

// qualifiedName reads a name, with its schema unless that is public.
func (p *parser) qualifiedName() string {
	name := p.name()
	if p.Accept(".") {
		name = strings.TrimPrefix(name+"."+p.name(), "public.")
	}
	return name
}

// maintenance reads VACUUM or ANALYZE, for which a repository has no need.
func (p *parser) maintenance(tag string) Command {
	if p.Is("(") {
		p.brackets()
	}
	for p.Is("full", "freeze", "verbose", "analyze", "analyse") {
		p.Take()
	}
	c := Nothing{Tag: tag}
	for more := p.Next().Kind != lexer.End; more; more = p.Accept(",") {
		c.Tables = append(c.Tables, p.qualifiedName())
		if p.Is("(") {
			p.brackets()
		}
	}
	return c
}

func (p *parser) lock() Command {
	p.Accept("table")
	c := Lock{StopsWriters: true}
	c.Tables = lexer.List(&p.Cursor, func() string {
		p.Accept("only")
		return p.qualifiedName()
	})
	if p.Accept("in") {
		switch {
		case p.Accept("access", "share"), p.Accept("row", "share"), p.Accept("row", "exclusive"), p.Accept("share", "update", "exclusive"):
			c.StopsWriters = false
		case p.Accept("share", "row", "exclusive"), p.Accept("access", "exclusive"), p.Accept("exclusive"):
		default:
			p.expect("share")
			c.IsShared = true
		}
		p.expect("mode")
	}
	c.NoWait = p.Accept("nowait")
	return c
}

// value reads a string, a name or a number.
func (p *parser) value() string {
	if p.Next().Kind == lexer.String {
		return strings.Clone(p.Take().Unquoted())
	}
	v := p.oneOf("-", "+") + p.name()
	if p.Accept(".") {
		v += "." + p.name()
	}
	return v
}

func (p *parser) prepare() Command {
	if p.Is("transaction") && p.Peek(1).Kind == lexer.String {
		p.unsupported("two-phase commit", "use COMMIT")
	}
	c := Prepare{Name: p.name(), Types: p.bracketedList()}
	p.expect("as")
	if !p.Is("select", "values", "table", "with", "insert", "update", "delete", "merge", "(") {
		p.unexpected()
	}
	c.Statement = p.rest()
	return c
}

// rest consumes the remainder of the statement, and returns its source text.
func (p *parser) rest() string {
	text := strings.Clone(p.Source[p.Next().At:])
	p.Pos = len(p.Tokens) - 1
	return text
}

// bracketedList returns the source text of each item of a parenthesized list, or nil if no list follows.
func (p *parser) bracketedList() []string {
	if !p.Accept("(") {
		return nil
	}
	items := lexer.List(&p.Cursor, func() string { return strings.Clone(p.balanced(",", ")")) })
	p.expect(")")
	return items
}

func (p *parser) declare() Command {
	c := Declare{Name: p.name()}
	if p.Accept("binary") {
		p.unsupported("BINARY cursors", "leave BINARY out")
	}
	p.oneOf("insensitive", "asensitive")
	p.Accept("no", "scroll")
	if p.Accept("scroll") {
		p.unsupported("cursors that go backwards", "leave SCROLL out")
	}
	p.expect("cursor")
	p.Accept("without", "hold")
	c.WithHold = p.Accept("with", "hold")
	p.expect("for")
	c.Query = p.rest()
	return c
}

func (p *parser) fetch(moves bool) Command {
	c := Fetch{Count: 1, Moves: moves}
	if p.Is("prior", "first", "last", "absolute", "relative", "backward", "-") || p.Next().Text == "0" {
		p.unsupported("cursor directions other than forward", "write FETCH 100 FROM NAME")
	}
	p.oneOf("next", "forward")
	if n, err := strconv.ParseUint(p.Next().Text, 10, 64); err == nil && n > 0 {
		c.Count = n
		p.Take()
	} else if p.Accept("all") {
		c.Count = 0
	}
	p.oneOf("from", "in")
	c.Name = p.name()
	return c
}

func (p *parser) copy() Command {
	c := Copy{Options: map[string]string{}}
	if p.Is("(") {
		c.Query = p.brackets()
	} else {
		from := p.Pos
		for more := true; more; more = p.Accept(".") {
			p.name()
		}
		c.Table = p.Since(from)
		if p.Accept("(") {
			c.Columns = lexer.List(&p.Cursor, p.name)
			p.expect(")")
		}
	}

	switch {
	case c.Query == "" && p.Accept("from", "stdin"):
		c.IsFrom = true
	case p.Accept("to", "stdout"):
	case p.Is("from", "to"):
		p.unsupported("COPY with files or programs of the server", `write FROM STDIN or TO STDOUT, as \copy of psql does`)
	default:
		p.unexpected()
	}
	p.Accept("with")
	if p.Accept("(") {
		p.options(c.Options)
	} else {
		p.oldOptions(c.Options)
	}
	return c
}

// brackets reads a parenthesized text, and returns it without the parentheses.
func (p *parser) brackets() string {
	p.expect("(")
	inside := p.balanced(")")
	p.expect(")")
	return inside
}

// balanced returns the source text up to the first token in ends that is outside all brackets.
func (p *parser) balanced(ends ...string) string {
	from := p.Pos
	for depth := 0; p.Next().Kind != lexer.End && (depth > 0 || !p.Is(ends...)); p.Take() {
		switch p.Next().Word {
		case "(", "[":
			depth++
		case ")", "]":
			depth--
		}
	}
	inside := p.Since(from)
	if inside == "" {
		p.unexpected()
	}
	return inside
}

// options reads the options of COPY, up to and including the closing parenthesis.
func (p *parser) options(into map[string]string) {
	for more := true; more; more = p.Accept(",") {
		switch name := p.name(); p.Next().Word {
		case ",", ")":
			into[name] = "true"
		case "*":
			into[name] = p.Take().Text
		case "(":
			into[name] = p.brackets()
		default:
			into[name] = p.value()
		}
	}
	p.expect(")")
}

// oldOptions reads the options of COPY in the legacy syntax, without parentheses.
func (p *parser) oldOptions(into map[string]string) {
	for {
		switch word := p.oneOf("binary", "csv", "header", "delimiter", "null", "quote", "escape", "encoding"); word {
		case "binary", "csv":
			into["format"] = word
		case "header":
			into[word] = "true"
		case "":
			if !p.Accept("force", "quote", "*") {
				return
			}
			into["force_quote"] = "*"
		default:
			p.Accept("as")
			into[word] = p.value()
		}
	}
}
