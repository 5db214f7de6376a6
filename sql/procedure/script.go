package procedure

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/param"
	"aergo/sql/pgscript"
	"aergo/table/value"
)

// Part is a piece of a script: one call, or the statements between two calls.
type Part struct {
	Call   *Call
	Params []param.Param // the parameters that the part uses

	sql          string
	line, column int // the zero-based position of the part in the script
}

// SQL returns the statements in p, a part of a script that is not a procedure call. They are padded to the
// same lines and columns as in the script, so that errors report the right position.
func (p Part) SQL() string {
	return strings.Repeat("\n", p.line) + strings.Repeat(" ", p.column) + p.sql
}

// Texts returns the parameters of p as text, by name, in the form that Call.Run takes. It omits parameters
// that are NULL.
func (p Part) Texts() map[string]string {
	texts := map[string]string{}
	for _, each := range p.Params {
		if value.KindOf(each.Value) != value.KindNull {
			texts[each.Name] = string(value.AppendPlain(nil, each.Value))
		}
	}
	return texts
}

// Split divides a script at its calls. It returns nil if there are none. Because the parts take effect one by
// one, Split reports every error that can be found without running them.
func Split(syntax lexer.Syntax, script string, params []param.Param) ([]Part, error) {
	if len(script) > dialect.MaxScriptBytes { // the engine rejects such a script
		return nil, nil
	}
	if _, found := findMention(syntax, script, 0); !found {
		return nil, nil
	}

	s := &splitter{syntax: syntax, script: numberParameters(syntax, script), params: params, used: map[string]bool{}}
	inTransaction := false
	for at := 0; at < len(s.script); {
		o := syntax.Outline(s.script, at)
		at = o.Next
		switch syntax.Scan(s.script, o.From).Word {
		case "begin", "start":
			inTransaction = true
		case "commit", "end", "rollback", "abort":
			inTransaction = false
		}

		call, err := Parse(syntax, s.script, o.Span)
		switch {
		case err != nil:
			return nil, err
		case call == nil:
			continue
		case inTransaction:
			return nil, InTransactionError(s.script, o.From, call)
		}
		if err := s.addPart(o.From, nil); err != nil {
			return nil, err
		}
		if err := s.addPart(o.Next, call); err != nil {
			return nil, err
		}
	}
	if err := s.addPart(len(s.script), nil); err != nil {
		return nil, err
	}

	for _, p := range params {
		if !s.used[p.Name] {
			return nil, dialect.ErrorAt("", 0, "write :id or $1 in the statement", "no statement uses the parameter %.40s", p.Name)
		}
	}
	return s.parts, nil
}

// InTransactionError returns the error for a call between BEGIN and COMMIT. at is the offset of the call in
// script.
func InTransactionError(script string, at int, c *Call) error {
	return dialect.ErrorAt(script, at, "write COMMIT before it", "%s cannot run inside a transaction", c.Name())
}

// numberParameters gives each bare ? an explicit number, because the parts of the script are parsed
// separately, and each part would number its parameters from 1.
func numberParameters(syntax lexer.Syntax, script string) string {
	var out strings.Builder
	copied, highest := 0, 0
	for t := range syntax.Tokens(script) {
		if t.Kind != lexer.Parameter {
			continue
		}
		n, err := strconv.ParseInt(t.Text[1:], 10, 32)
		if err == nil {
			highest = max(highest, int(n))
		} else if t.Text == "?" {
			highest++
			out.WriteString(script[copied:t.After()] + strconv.Itoa(highest))
			copied = t.After()
		}
	}
	return out.String() + script[copied:]
}

type splitter struct {
	syntax lexer.Syntax
	script string
	params []param.Param
	used   map[string]bool
	parts  []Part

	from, line, column int // where the next part begins
}

// addPart adds the section of the script from the offset s.from to the offset to as a [Part], unless the
// section has no statements.
func (s *splitter) addPart(to int, call *Call) error {
	part := Part{Call: call, sql: s.script[s.from:to], line: s.line, column: s.column}
	isEmpty := true
	named := map[string]bool{}
	for t := range s.syntax.Tokens(part.sql) {
		isEmpty = isEmpty && t.Word == ";"
		if t.Kind != lexer.Parameter || named[parameterName(t)] {
			continue
		}
		name := parameterName(t)
		named[name], s.used[name] = true, true
		i := slices.IndexFunc(s.params, func(p param.Param) bool { return p.Name == name })
		if i < 0 {
			return dialect.ErrorAt(s.script, s.from+t.At, "pass it with aergo sql --param "+name+"=VALUE", "parameter %s has no value", t.Text)
		}
		if slices.ContainsFunc(s.params[i+1:], func(p param.Param) bool { return p.Name == name }) {
			return dialect.ErrorAt(s.script, s.from+t.At, "pass it once", "parameter %s has two values", t.Text)
		}
		part.Params = append(part.Params, s.params[i])
	}

	if call == nil && !isEmpty {
		if err := s.check(part.SQL()); err != nil {
			return err
		}
	}
	if !isEmpty {
		s.parts = append(s.parts, part)
	}

	lastLine := strings.LastIndexByte(part.sql, '\n') + 1
	if lastLine > 0 {
		s.column = 0
	}
	s.from = to
	s.line += strings.Count(part.sql, "\n")
	s.column += utf8.RuneCountInString(part.sql[lastLine:])
	return nil
}

// check returns the first syntax error of some statements.
func (s *splitter) check(sql string) error {
	if s.syntax == lexer.Postgres {
		return pgscript.Check(sql)
	}
	_, _, err := dialect.Parse(sql)
	return err
}
