package syntax

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
)

// types lists the accepted names of each type. The last name is the canonical one.
var types = [...][]string{
	{"varchar", "char", "character", "nvarchar", "nchar", "clob", "string", "date", "time", "datetime", "timestamp", "uuid", "text"},
	{"int", "bigint", "smallint", "tinyint", "mediumint", "int2", "int4", "int8", "integer"},
	{"numeric", "number", "money", "real", "float", "double", "float4", "float8", "decimal"},
	{"boolean", "bool"}, {"blob", "bytea", "binary", "varbinary", "bytes"}, {"json", "list"}, {"any"}, {"file"},
}

// Size is the precision and scale of a DECIMAL(digits, scale).
type Size struct{ Digits, Scale int }

const maxSize = 100 // digits

// Bound returns the smallest positive number that has too many digits before the point.
func (s *Size) Bound() string { return "1" + strings.Repeat("0", s.Digits-s.Scale) }

// rule returns the CHECK condition that enforces the precision and scale s on a DECIMAL column. The check
// refuses excess digits and does not round, so that the code that computes an amount must decide what happens
// to the remainder.
func (s *Size) rule(column string) string {
	c := QuoteName(column)
	return fmt.Sprintf("round(%s, %d) = %s AND abs(%s) < %s", c, s.Scale, c, c, s.Bound())
}

// parseType parses a type, and returns its canonical name and, for a decimal, its optional size. The length
// of a text type is ignored.
func (p *parser) parseType() (string, *Size, error) {
	t := p.current()
	i := slices.IndexFunc(types[:], func(names []string) bool { return slices.Contains(names, strings.ToLower(t.text)) })
	switch isType := t.kind == tokenWord && i >= 0; {
	case p.edition == First && (!isType || t.is("FILE")):
		return "", nil, p.expected("a type (text, integer, decimal, bool, bytes, list or any)")
	case !isType:
		return "", nil, p.expected("a type (text, integer, decimal, bool, bytes, list, file or any)")
	}
	p.advance()
	if !p.accept("PRECISION") {
		p.accept("VARYING")
	}
	typ := types[i][len(types[i])-1]
	if !p.accept("(") {
		return typ, nil, nil
	}
	list, err := p.parseList()
	if err != nil || typ != "decimal" || !slices.Contains([]string{"decimal", "numeric", "number"}, strings.ToLower(t.text)) {
		return typ, nil, err
	}
	s := &Size{}
	valid := len(list) == 1 || len(list) == 2
	for i, to := range []*int{&s.Digits, &s.Scale}[:min(len(list), 2)] {
		l, ok := list[i].(*Literal)
		if ok {
			*to, ok = l.Value.Int(1-i, maxSize)
		}
		valid = valid && ok
	}
	if !valid || s.Scale > s.Digits {
		return "", nil, p.errorAt(t.from, "write DECIMAL(12, 2) for twelve digits, two of them after the point", "invalid precision or scale")
	}
	return typ, s, nil
}

// KindOf returns the kind of the values of a type, and false if it has values of any kind.
func KindOf(typ string) (lang.Kind, bool) {
	switch typ {
	case "text":
		return lang.Text, true
	case "integer", "decimal":
		return lang.Number, true
	case "bool":
		return lang.Bool, true
	case "bytes":
		return lang.Bytes, true
	case "list":
		return lang.List, true
	case "file":
		return lang.File, true
	}
	return lang.Unknown, false
}
