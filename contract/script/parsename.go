package script

import (
	"fmt"
	"slices"
	"strings"

	"aergo/contract/engine"
	"aergo/contract/exact"
)

// named takes a variable, a column or a function.
func (p *parser) named() (expr, error) {
	t := p.now()
	if p.formula != nil && (t.is("SELECT") || t.is("WITH") || t.is("VALUES")) {
		_, err := p.query()
		return nil, err
	}
	first, err := p.name("an expression")
	if err != nil {
		return nil, err
	}
	if t.kind == tokenWord && p.accept("(") {
		return p.function(t)
	}
	if p.accept(".") {
		field, err := p.afterDot()
		if err == nil && p.formula != nil {
			return p.formula.value(p, first, field, t)
		}
		return &columnRef{table: first, name: field, at: t.from, end: p.tokens[p.at-1].to}, err
	}
	if p.formula != nil {
		return p.formula.value(p, "", first, t)
	}
	if slot := p.find(first); slot >= 0 {
		return &variable{slot: slot, name: first, at: t.from}, nil
	}
	return &columnRef{name: first, at: t.from, end: t.to}, nil
}

// afterDot takes the name of a column behind a dot, where no word has another meaning.
func (p *parser) afterDot() (string, error) {
	if t := p.now(); t.kind == tokenWord {
		p.take()
		return t.text, nil
	}
	return p.name("a column")
}

// find returns the slot of a variable, -1 if there is none of the name.
func (p *parser) find(name string) int {
	for i, v := range slices.Backward(p.variables) {
		if v == name {
			return i
		}
	}
	return -1
}

// declare makes a variable.
func (p *parser) declare(name string) int {
	p.variables = append(p.variables, name)
	p.slots = max(p.slots, len(p.variables))
	return len(p.variables) - 1
}

func (p *parser) function(t token) (expr, error) {
	name := strings.ToLower(t.text)
	if isAggregate(name) {
		if a, err := p.aggregate(name, t); a != nil || err != nil {
			return a, err
		}
	}
	args, err := p.list()
	if err != nil {
		return nil, err
	}
	if p.formula != nil {
		if x, err := p.formula.function(p, name, args, t); x != nil || err != nil {
			return x, err
		}
		if x := exactly(name, args); x != nil {
			return x, nil
		}
	}
	if (name == "iif" || name == "if") && len(args) == 3 {
		return &choice{when: args[:1], then: args[1:2], otherwise: args[2]}, nil
	}
	if name == "min" || name == "max" {
		name = map[string]string{"min": "least", "max": "greatest"}[name]
	}
	b, ok := builtinOf(name)
	if !ok || p.formula != nil && (name == "caller" || name == "signed_at") {
		help := "a function of a contract is run by CALL " + t.text + "(...), alone or behind LET NAME ="
		if said := otherFunctions[name]; said != "" {
			help = said
		}
		if p.formula != nil {
			help = "there are abs ceil char coalesce floor greatest ifnull iif instr least length lower ltrim max min nullif replace round rtrim sign substr trim upper"
		}
		return nil, errorAt(p.source, t.from, help, "no function is called %s", t.text)
	}
	if len(args) < b.least || len(args) > b.most {
		return nil, errorAt(p.source, t.from, "", "%s takes other than %d arguments", t.text, len(args))
	}
	return &function{name: name, args: args, at: t.from}, nil
}

func isAggregate(name string) bool {
	return slices.Contains([]string{"count", "sum", "avg", "min", "max"}, name)
}

// aggregate takes a function of all rows; nil if min or max has several arguments, which it compares.
func (p *parser) aggregate(name string, t token) (expr, error) {
	from := p.at
	a := &aggregate{name: name}
	if len(p.queries) == 0 || p.inside > 0 {
		if name == "min" || name == "max" {
			return nil, nil
		}
		return nil, errorAt(p.source, t.from, "write it into a SELECT", "%s is a function of all rows of a query", t.text)
	}
	if name == "count" && p.accept("*", ")") {
		return p.counted(a), nil
	}
	a.distinct = p.accept("DISTINCT")
	p.inside++
	defer func() { p.inside-- }()
	var err error
	if a.arg, err = p.expression(); err != nil {
		return nil, err
	}
	if (name == "min" || name == "max") && p.now().is(",") && !a.distinct {
		p.at = from
		return nil, nil
	}
	return p.counted(a), p.expect(")")
}

func (p *parser) counted(a *aggregate) expr {
	q := p.queries[len(p.queries)-1]
	a.number = len(q.aggregates)
	q.aggregates = append(q.aggregates, a)
	return a
}

// types are the names of each type, of which the last is its own.
var types = [...][]string{
	{"varchar", "char", "character", "nvarchar", "nchar", "clob", "string", "date", "time", "datetime", "timestamp", "uuid", "text"},
	{"int", "bigint", "smallint", "tinyint", "mediumint", "int2", "int4", "int8", "integer"},
	{"numeric", "number", "money", "real", "float", "double", "float4", "float8", "decimal"},
	{"boolean", "bool"}, {"blob", "bytea", "binary", "varbinary", "bytes"}, {"json", "list"}, {"any"},
}

// size is how many digits a DECIMAL(digits, scale) has, and how many of them behind the point.
type size struct{ digits, scale int }

const maxSize = 100 // digits

// fit rounds a number to a size, as PostgreSQL does, and refuses one that has more digits. Without a size it is as it is.
func (s *size) fit(v Value) (Value, error) {
	if s == nil {
		return v, nil
	}
	n := v.Number().Round(s.scale)
	if most, _ := exact.Read([]byte(s.bound())); n.Abs().Cmp(most) >= 0 {
		return v, refuse("%.40s does not fit DECIMAL(%d,%d)", v, s.digits, s.scale)
	}
	return engine.OfNumber(n)
}

// bound returns the smallest number that has more digits before the point.
func (s *size) bound() string { return "1" + strings.Repeat("0", s.digits-s.scale) }

// rule returns what the rows of a table keep to that has a column of a size. Nothing is rounded there: who computes an amount
// says what becomes of the rest.
func (s *size) rule(column string) string {
	c := quoteName(column)
	return fmt.Sprintf("round(%s, %d) = %s AND abs(%s) < %s", c, s.scale, c, c, s.bound())
}

// typeName takes a type. Of decimals it returns the size, if it has one; how many letters a text has is passed over.
func (p *parser) typeName() (string, *size, error) {
	t := p.now()
	i := slices.IndexFunc(types[:], func(names []string) bool { return slices.Contains(names, strings.ToLower(t.text)) })
	if t.kind != tokenWord || i < 0 {
		return "", nil, p.wrong("a type (text, integer, decimal, bool, bytes, list or any)")
	}
	p.take()
	if !p.accept("PRECISION") {
		p.accept("VARYING")
	}
	typ := types[i][len(types[i])-1]
	if !p.accept("(") {
		return typ, nil, nil
	}
	list, err := p.list()
	if err != nil || typ != "decimal" || !slices.Contains([]string{"decimal", "numeric", "number"}, strings.ToLower(t.text)) {
		return typ, nil, err
	}
	s := &size{}
	sound := len(list) == 1 || len(list) == 2
	for i, to := range []*int{&s.digits, &s.scale}[:min(len(list), 2)] {
		l, ok := list[i].(*literal)
		if ok {
			*to, ok = l.value.Int(1-i, maxSize)
		}
		sound = sound && ok
	}
	if !sound || s.scale > s.digits {
		return "", nil, errorAt(p.source, t.from, "write DECIMAL(12, 2) for twelve digits, two of them behind the point", "that is no size of a number")
	}
	return typ, s, nil
}
