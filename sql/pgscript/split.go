package pgscript

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/sql/dialect"
	"aergo/sql/lexer"
	"aergo/sql/param"
	"aergo/sql/procedure"
	"aergo/table/value"
)

// Part is a piece of a script: one call of a procedure, or the statements between two calls.
type Part struct {
	Call   *procedure.Call
	Params []param.Param // the parameters that the part uses

	script string
	span   lexer.Span
}

// SQL returns the statements in p, a part of a script that is not a procedure call. They are padded to the
// same lines and columns as in the script, so that errors report the right position.
func (p Part) SQL() string {
	before := p.script[:p.span.From]
	column := utf8.RuneCountInString(before[strings.LastIndexByte(before, '\n')+1:])
	return strings.Repeat("\n", strings.Count(before, "\n")) + strings.Repeat(" ", column) + p.script[p.span.From:p.span.To]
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
func Split(script string, params []param.Param) (parts []Part, err error) {
	if len(script) > dialect.MaxScriptBytes || !procedure.IsMentioned(script) { // the engine rejects such a long script
		return nil, nil
	}
	if script, params, err = numberParameters(script, params); err != nil {
		return nil, err
	}
	all, err := parseWith(script, (*statement).classifyCall)
	if err != nil {
		return nil, err
	}
	values, err := bind(all, params)
	if err != nil {
		return nil, err
	}

	inTransaction := false
	for i, st := range all {
		if st.call != nil && inTransaction {
			return nil, InTransactionError(script, st.at, st.call)
		}
		inTransaction = (inTransaction || st.kind == begins) && st.kind != commits && st.kind != rollsBack

		if i == 0 || st.call != nil || all[i-1].call != nil {
			parts = append(parts, Part{Call: st.call, script: script, span: lexer.Span{From: st.at}})
		}
		part := &parts[len(parts)-1]
		part.span.To = st.at + len(st.sql)
		for _, n := range st.params {
			name := strconv.Itoa(n)
			if !slices.ContainsFunc(part.Params, func(p param.Param) bool { return p.Name == name }) {
				part.Params = append(part.Params, param.Param{Name: name, Value: values[n].Value})
			}
		}
	}
	return parts, nil
}

// classifyCall is like classify, for a statement that may call a procedure.
func (st *statement) classifyCall() (err error) {
	if st.call, err = procedure.Parse(st.script, lexer.Span{From: st.at, To: st.at + len(st.sql)}); err != nil {
		return err
	}
	if st.call == nil {
		return st.classify()
	}
	st.scanTokens()
	return nil
}

// InTransactionError returns the error for a call between BEGIN and COMMIT. at is the offset of the call in
// script.
func InTransactionError(script string, at int, c *procedure.Call) error {
	return dialect.ErrorAt(script, at, "write COMMIT before it", "%s cannot run inside a transaction", c.Name())
}
