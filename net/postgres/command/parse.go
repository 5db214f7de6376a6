package command

import (
	"slices"
	"strconv"
	"strings"
)

// Parse reads one statement. It returns nil if that is no command. Errors are of type *Error.
func Parse(sql string) (Command, error) {
	p := &parser{source: sql, next: scan(sql, 0)}
	c := p.command()
	if c != nil && p.next.kind != tokenEnd {
		p.unexpected()
	}
	if p.fault != nil {
		return nil, p.fault
	}
	return c, nil
}

// parser reads tokens. After a fault it reads nothing more.
type parser struct {
	source string
	next   token
	fault  *Error
}

// word returns the next token in lower case, and nothing if that stands in quotes.
func (p *parser) word() string {
	if p.next.kind != tokenWord && p.next.kind != tokenSign {
		return ""
	}
	return strings.ToLower(p.source[p.next.at:p.next.end])
}

// take returns the next token as it is written.
func (p *parser) take() string {
	t := p.next
	p.next = scan(p.source, t.end)
	return p.source[t.at:t.end]
}

// accept takes words if all of them stand next.
func (p *parser) accept(words ...string) bool {
	before := p.next
	for _, w := range words {
		if p.word() != w {
			p.next = before
			return false
		}
		p.take()
	}
	return true
}

// oneOf takes one of some words, and returns it; nothing if none stands next.
func (p *parser) oneOf(words ...string) string {
	if !slices.Contains(words, p.word()) {
		return ""
	}
	return strings.ToLower(p.take())
}

func (p *parser) expect(words ...string) {
	if !p.accept(words...) {
		p.unexpected()
	}
}

func (p *parser) fail(err *Error) {
	if p.fault == nil {
		p.fault = err
	}
	p.next = token{tokenEnd, len(p.source), len(p.source)}
}

func (p *parser) unexpected() {
	if p.next.kind == tokenEnd {
		p.fail(Errorf(CodeSyntax, "", "the statement ends too early"))
		return
	}
	p.fail(Errorf(CodeSyntax, "", "%.40s is not expected here", p.take()))
}

func (p *parser) unsupported(what, hint string) {
	p.fail(Errorf(CodeUnsupported, hint, "aergo does not support %s", what))
}

// name reads a name, which is in lower case unless it stands in quotes.
func (p *parser) name() string {
	switch p.next.kind {
	case tokenWord:
		return strings.ToLower(p.take())
	case tokenName:
		if name := unquote(p.take()); name != "" {
			return name
		}
	}
	p.unexpected()
	return ""
}

// nameOrAll reads a name, or ALL, for which it returns nothing.
func (p *parser) nameOrAll() string {
	if p.accept("all") {
		return ""
	}
	return p.name()
}

func (p *parser) command() Command {
	verb := p.word()
	p.take()
	switch verb {
	case "begin", "start":
		p.oneOf("work", "transaction")
		return Begin{p.modes()}
	case "commit", "end", "rollback", "abort":
		return p.end(verb == "commit" || verb == "end")
	case "savepoint":
		return Savepoint{p.name()}
	case "release":
		p.accept("savepoint")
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
		p.accept("prepare")
		return Deallocate{p.nameOrAll()}
	case "unlisten":
		p.take()
		return Nothing{"UNLISTEN"}
	case "listen", "notify":
		p.unsupported(strings.ToUpper(verb), "SELECT * FROM aergo_log shows what has happened")
	case "prepare", "execute":
		p.unsupported(strings.ToUpper(verb)+" as a statement", `let the driver prepare statements; psql has \bind`)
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
		case p.accept("isolation", "level"):
			for _, level := range [...]string{"serializable", "repeatable read", "read committed", "read uncommitted"} {
				if m.Isolation == "" && p.accept(strings.Fields(level)...) {
					m.Isolation = level
				}
			}
			if m.Isolation == "" {
				p.unexpected()
			}
		case p.accept("read", "only"):
			m.ReadOnly = "on"
		case p.accept("read", "write"):
			m.ReadOnly = "off"
		case p.accept("deferrable"), p.accept("not", "deferrable"), p.accept(","):
		default:
			return m
		}
	}
}

func (p *parser) end(commits bool) Command {
	p.oneOf("work", "transaction")
	if !commits && p.accept("to") {
		p.accept("savepoint")
		return Return{p.name()}
	}
	p.accept("and", "no", "chain")
	return End{Commits: commits, Chains: p.accept("and", "chain")}
}

// setting reads the name of a setting, or ALL, for which it returns nothing.
func (p *parser) setting() string {
	switch {
	case p.accept("time", "zone"):
		return "timezone"
	case p.accept("transaction", "isolation", "level"):
		return "transaction_isolation"
	case p.accept("session", "authorization"):
		return "session_authorization"
	case p.accept("names"):
		return "client_encoding"
	case p.accept("schema"):
		return "search_path"
	}
	parts := []string{p.nameOrAll()}
	for p.accept(".") {
		parts = append(parts, p.name())
	}
	return strings.ToLower(strings.Join(parts, "."))
}

func (p *parser) set() Command {
	if p.accept("session", "characteristics", "as", "transaction") {
		return SetModes{Modes: p.modes(), ForSession: true}
	}
	c := Set{Tag: "SET"}
	if before := p.next; p.accept("session", "authorization") {
		p.next = before
	} else {
		c.IsLocal = p.oneOf("session", "local") == "local"
	}
	if p.accept("transaction") {
		return SetModes{Modes: p.modes()}
	}
	if p.accept("constraints") {
		p.unsupported("SET CONSTRAINTS", "rules hold after each row: change rows in an order that keeps them")
	}

	if c.Name = p.setting(); c.Name == "" {
		p.unexpected()
	}
	p.oneOf("to", "=")
	if c.IsDefault = p.accept("default") || c.Name == "timezone" && p.accept("local"); c.IsDefault {
		return c
	}
	values := []string{p.value()}
	for p.accept(",") {
		values = append(values, p.value())
	}
	c.Value = strings.Join(values, ", ")
	return c
}

// value reads a string, a name or a number.
func (p *parser) value() string {
	if p.next.kind == tokenString {
		return unquote(p.take())
	}
	v := p.oneOf("-", "+") + p.name()
	if p.accept(".") {
		v += "." + p.name()
	}
	return v
}

func (p *parser) declare() Command {
	c := Declare{Name: p.name()}
	if p.accept("binary") {
		p.unsupported("BINARY cursors", "leave BINARY out")
	}
	p.oneOf("insensitive", "asensitive")
	p.accept("no", "scroll")
	if p.accept("scroll") {
		p.unsupported("cursors that go backwards", "leave SCROLL out")
	}
	p.expect("cursor")
	p.accept("without", "hold")
	if p.accept("with", "hold") {
		p.unsupported("cursors that outlast their transaction", "leave WITH HOLD out, and write BEGIN first")
	}
	p.expect("for")
	c.Query = p.source[p.next.at:]
	p.next = scan(p.source, len(p.source))
	return c
}

func (p *parser) fetch(moves bool) Command {
	c := Fetch{Count: 1, Moves: moves}
	if p.oneOf("prior", "first", "last", "absolute", "relative", "backward", "-", "0") != "" {
		p.unsupported("cursors that go anywhere but forwards", "write FETCH 100 FROM NAME")
	}
	p.oneOf("next", "forward")
	if n, err := strconv.ParseUint(p.word(), 10, 64); err == nil && n > 0 {
		c.Count = n
		p.take()
	} else if p.accept("all") {
		c.Count = 0
	}
	p.oneOf("from", "in")
	c.Name = p.name()
	return c
}

func (p *parser) copy() Command {
	c := Copy{Options: map[string]string{}}
	if p.word() == "(" {
		c.Query = p.brackets()
	} else {
		from, end := p.next.at, 0
		for more := true; more; more = p.accept(".") {
			end = p.next.end
			p.name()
		}
		if c.Table = p.source[from:end]; p.word() == "(" {
			c.Columns = p.brackets()
		}
	}

	switch {
	case c.Query == "" && p.accept("from", "stdin"):
		c.IsFrom = true
	case p.accept("to", "stdout"):
	case p.oneOf("from", "to") != "":
		p.unsupported("COPY with files or programs of the server", `write FROM STDIN or TO STDOUT, as \copy of psql does`)
	default:
		p.unexpected()
	}
	p.accept("with")
	if p.accept("(") {
		p.options(c.Options)
	} else {
		p.oldOptions(c.Options)
	}
	return c
}

// brackets returns what stands in brackets, as it is written.
func (p *parser) brackets() string {
	p.expect("(")
	from := p.next.at
	for depth := 0; p.next.kind != tokenEnd && (depth > 0 || p.word() != ")"); p.take() {
		switch p.word() {
		case "(":
			depth++
		case ")":
			depth--
		}
	}
	inside := strings.TrimSpace(p.source[from:p.next.at])
	if inside == "" {
		p.unexpected()
	}
	p.expect(")")
	return inside
}

// options reads those of COPY up to their closing bracket.
func (p *parser) options(into map[string]string) {
	for more := true; more; more = p.accept(",") {
		switch name := p.name(); p.word() {
		case ",", ")":
			into[name] = "true"
		case "*":
			into[name] = p.take()
		case "(":
			into[name] = p.brackets()
		default:
			into[name] = p.value()
		}
	}
	p.expect(")")
}

// oldOptions reads those of COPY without brackets.
func (p *parser) oldOptions(into map[string]string) {
	for {
		switch word := p.oneOf("binary", "csv", "header", "delimiter", "null", "quote", "escape", "encoding"); word {
		case "binary", "csv":
			into["format"] = word
		case "header":
			into[word] = "true"
		case "":
			if !p.accept("force", "quote", "*") {
				return
			}
			into["force_quote"] = "*"
		default:
			p.accept("as")
			into[word] = p.value()
		}
	}
}
