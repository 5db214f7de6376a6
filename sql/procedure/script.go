package procedure

import (
	"slices"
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
func Split(script string, params []param.Param) ([]Part, error) {
	if len(script) > dialect.MaxScriptBytes { // the engine rejects such a script
		return nil, nil
	}
	if _, found := findMention(script, 0); !found {
		return nil, nil
	}
	script, params, err := pgscript.NumberParameters(script, params)
	if err != nil {
		return nil, err
	}

	s := &splitter{script: script, params: params, used: map[string]bool{}}
	inTransaction := false
	for at := 0; at < len(s.script); {
		o := lexer.Postgres.Outline(s.script, at)
		at = o.Next
		switch lexer.Postgres.Scan(s.script, o.From).Word {
		case "begin", "start":
			inTransaction = true
		case "commit", "end", "rollback", "abort":
			inTransaction = false
		}

		call, err := Parse(s.script, o.Span)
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

type splitter struct {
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
	for t := range lexer.Postgres.Tokens(part.sql) {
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
		if err := pgscript.Check(part.SQL()); err != nil {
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
