package pgparse

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// reserved are the words, sorted, that Postgres accepts as names only in quotes, after AS or after a dot.
var reserved = [...]string{
	"all", "analyse", "analyze", "and", "any", "array", "as", "asc", "asymmetric", "authorization", "binary", "both",
	"case", "cast", "check", "collate", "collation", "column", "concurrently", "constraint", "create", "cross",
	"current_catalog", "current_date", "current_role", "current_schema", "current_time", "current_timestamp",
	"current_user", "default", "deferrable", "desc", "distinct", "do", "else", "end", "except", "false", "fetch", "for",
	"foreign", "freeze", "from", "full", "grant", "group", "having", "ilike", "in", "initially", "inner", "intersect",
	"into", "is", "isnull", "join", "lateral", "leading", "left", "like", "limit", "localtime", "localtimestamp",
	"natural", "not", "notnull", "null", "offset", "on", "only", "or", "order", "outer", "overlaps", "placing",
	"primary", "references", "returning", "right", "select", "session_user", "similar", "some", "symmetric", "table",
	"tablesample", "then", "to", "trailing", "true", "union", "unique", "user", "using", "variadic", "verbose", "when",
	"where", "window", "with",
}

// Reserved returns the words that have to be quoted to be names.
func Reserved() []string { return slices.Clone(reserved[:]) }

func isReserved(word string) bool {
	_, found := slices.BinarySearch(reserved[:], word)
	return found
}

// Identifier returns a name as a statement has to write it: in quotes only if it needs them.
func Identifier(name string) string {
	isPlain := strings.Trim(name, "abcdefghijklmnopqrstuvwxyz_0123456789") == ""
	if isPlain && name != "" && name[0] > '9' && !isReserved(name) {
		return name
	}
	return lexer.Quote(name)
}

// ParseName reads names with dots between them, such as public."Orders".
func ParseName(text string) ([]string, error) {
	return parseWhole(text, func(p *parser) []string { return p.dotted(p.label()) })
}

// SplitName is like ParseName for the text of a regclass, in which only spaces and dots need quotes.
func SplitName(text string) (names []string, err error) {
	const spaces = " \t\n\r\f"
	rest := text
	for more := true; more; {
		rest = strings.TrimLeft(rest, spaces)
		end := strings.IndexAny(rest+".", "."+spaces)
		name := strings.Map(lexer.LowerASCII, rest[:end])
		if strings.HasPrefix(rest, `"`) {
			t := lexer.Postgres.Scan(rest, 0)
			if t.Kind != lexer.Name {
				break
			}
			name, end = t.Unquoted(), len(t.Text)
		}
		if end == 0 {
			break
		}
		names = append(names, name)
		rest, more = strings.CutPrefix(strings.TrimLeft(rest[end:], spaces), ".")
		if rest == "" && !more {
			return names, nil
		}
	}
	return nil, Errorf("42602", "invalid name syntax: %.80q", text)
}

// ParseType reads the name of a type, such as timestamp(3) with time zone.
func ParseType(text string) (*Type, error) { return parseWhole(text, (*parser).typeName) }

// typeName reads a type.
func (p *parser) typeName() *Type {
	t := &Type{}
	isQuoted := p.Next().Kind == lexer.Name
	for t.Name = p.name(); p.Accept("."); {
		isQuoted = p.Next().Kind == lexer.Name
		t.Schema, t.Name = t.Name, p.label()
	}
	written := t.Name
	if t.Schema == "pg_catalog" {
		t.Schema = ""
	}
	if !isQuoted && t.Schema == "" {
		t.Name = p.standardType(t.Name)
	}

	if p.Accept("(") {
		t.Modifiers = lexer.List(&p.Cursor, p.integer)
		p.expect(")")
	}
	switch {
	case t.Name == "bpchar" && written != "bpchar" && t.Modifiers == nil:
		t.Modifiers = []int{1}
	case written == "float" && len(t.Modifiers) == 1: // the modifier is the precision in bits
		if t.Modifiers[0] <= 24 {
			t.Name = "float4"
		}
		t.Modifiers = nil
	case t.Name == "interval" && t.Modifiers == nil:
		p.intervalFields(t)
	}
	if t.Name == "time" || t.Name == "timestamp" {
		if p.Accept("with", "time", "zone") {
			t.Name += "tz"
		}
		p.Accept("without", "time", "zone")
	}
	t.IsArray = p.Accept("array")
	for p.Accept("[") {
		if !p.Is("]") {
			p.integer() // Postgres ignores the length
		}
		p.expect("]")
		t.IsArray = true
	}
	return t
}

// intervalFields reads the fields that may follow INTERVAL, as in DAY TO SECOND(3), into the name of a type.
func (p *parser) intervalFields(t *Type) {
	isField := func() bool { return p.Is("year", "month", "day", "hour", "minute", "second") }
	if !isField() {
		return
	}
	t.Name += " " + p.text()
	if p.Accept("to") {
		if !isField() {
			p.fail("a field such as SECOND")
		}
		t.Name += " to " + p.text()
	}
	if strings.HasSuffix(t.Name, "second") && p.Is("(") {
		t.Modifiers = []int{enclosed(p, p.integer)}
	}
}

// standardType returns Postgres' internal name for the standard SQL type that begins with word. It consumes
// the remaining words of the type.
func (p *parser) standardType(word string) string {
	switch word {
	case "boolean":
		return "bool"
	case "smallint":
		return "int2"
	case "int", "integer":
		return "int4"
	case "bigint":
		return "int8"
	case "decimal", "dec":
		return "numeric"
	case "real":
		return "float4"
	case "float", "double":
		p.Accept("precision")
		return "float8"
	case "char", "character":
		if p.Accept("varying") {
			return "varchar"
		}
		return "bpchar"
	}
	return word
}
