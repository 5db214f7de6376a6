package dialect

import (
	"cmp"
	"encoding/hex"
	"maps"
	"slices"
	"strconv"

	"aergo/sql/lexer"
	"aergo/sql/param"
	"aergo/table/value"
)

// A statement's parameter is handled as a literal. Each time the parameter is resolved, a token is made from
// its current value, so it is treated exactly like a literal in the source. SQLite gets it as a bound value,
// never in the text of a statement.

// maxParameters bounds the parameters of a statement, as SQLite does.
const maxParameters = 32766

// parameter is a parameter of an SQL statement. All placeholders with the same name share one parameter.
type parameter struct {
	first token
	given *param.Param // nil if the statement is only being described

	literals map[value.Type]*expr // shared literals of a large value, by parsed type
}

// sharedBytes is the size from which the occurrences of a parameter share one copy of its value.
const sharedBytes = 64

// nameParameters sets the Word of each parameter to $ and its name. A bare ? gets the highest number so far
// plus one. It returns the new highest number.
func nameParameters(tokens []token, highest int) int {
	for i, t := range tokens {
		if t.Kind != lexer.Parameter {
			continue
		}
		name := t.Text[1:]
		if name == "" {
			name = strconv.Itoa(highest + 1)
		}
		if n, err := strconv.ParseInt(name, 10, 32); err == nil {
			name, highest = strconv.Itoa(int(n)), max(highest, int(n))
		}
		tokens[i].Word = "$" + name
	}
	return highest
}

// parseParameter reads a parameter where a value is expected.
func (p *parser) parseParameter(e *expr) {
	t := p.Take()
	name := t.Word[1:]
	if p.parameters[name] == nil {
		p.parameters[name] = &parameter{first: t}
	}
	e.parameter = p.parameters[name]
	p.values[t.At] = true
}

// checkParameters refuses a statement if its tokens include a parameter in a place where the parser did not
// read a value.
func (p *parser) checkParameters(tokens []token) {
	for _, t := range tokens {
		if t.Kind == lexer.Parameter && !p.values[t.At] {
			p.refuseAt(t, "write a literal value instead", "a parameter is not allowed here")
		}
	}
	if len(p.parameters) > maxParameters {
		p.refuseAt(tokens[0], "write several statements", "the statement has more than %d parameters", maxParameters)
	}
}

// Bind gives the parameters of a script their values. Every parameter needs a value, and every value must
// be used.
func Bind(script []*Statement, params []param.Param) error {
	given := make(map[string]*param.Param, len(params))
	fail := func(format string, args ...any) error {
		return ErrorAt("", 0, "write :id or $1 in the statement, and give id or 1 a value", format, args...)
	}
	for i, p := range params {
		if given[p.Name] != nil {
			return fail("parameter %.40s has two values", p.Name)
		}
		if err := value.CheckGiven(p.Value); err != nil {
			return fail("parameter %.40s has an invalid value: %v", p.Name, err)
		}
		given[p.Name] = &params[i]
	}

	used := map[string]bool{}
	for _, s := range script {
		for _, name := range s.Parameters() {
			p := s.parameters[name]
			p.given, p.literals = given[name], nil
			used[name] = true
			if p.given == nil {
				return ErrorAt(s.source, p.first.At, "pass it with aergo sql --param "+name+"=VALUE", "parameter %s has no value", p.first.Text)
			}
		}
	}
	for _, p := range params {
		if !used[p.Name] {
			return fail("no statement uses the parameter %.40s", p.Name)
		}
	}
	return nil
}

// Parameters returns the names of the statement's parameters, in order of first appearance.
func (s *Statement) Parameters() []string {
	return slices.SortedFunc(maps.Keys(s.parameters), func(a, b string) int { return s.parameters[a].first.At - s.parameters[b].first.At })
}

// expect tells e, if it is a parameter, which kind of value its position needs, and converts the parameter's
// value to a literal of that kind.
func (e *expr) expect(kind Kind) {
	switch {
	case e == nil || kind == Null:
	case e.parameter != nil:
		e.bindParameter(kind)
	case e.op == opList && len(e.args) == 1 && e.args[0].parameter != nil:
		e.args[0].expect(kind)
		e.kind = e.args[0].kind
	}
}

// typesOfKinds gives the type to use when parsing the value of an untyped parameter, by the kind that its
// position expects. Dates stay texts, since date columns accept texts.
var typesOfKinds = [Dated + 1]value.Type{
	Bool: value.TypeBool, Integer: value.TypeDecimal, Number: value.TypeDecimal, Float: value.TypeDecimal, Bytes: value.TypeBytes,
	Text: value.TypeText, Date: value.TypeText, Time: value.TypeText,
	Timestamp: value.TypeText, TimestampZ: value.TypeText, Dated: value.TypeText,
}

// bindParameter turns a parameter into a literal, in a position that expects a value of the given kind.
func (e *expr) bindParameter(kind Kind) {
	p := e.parameter
	if p.given == nil || len(p.given.Value) < sharedBytes {
		e.bindParameterCopy(kind)
		return
	}

	typ := value.TypeAny
	if p.given.Untyped {
		typ = typesOfKinds[kind]
	}
	if p.literals == nil {
		p.literals = map[value.Type]*expr{}
	}
	shared := p.literals[typ]
	if shared == nil {
		shared = &expr{parameter: p}
		shared.bindParameterCopy(kind)
		p.literals[typ] = shared
	}
	e.token.Kind, e.token.Text = shared.token.Kind, shared.token.Text
	e.kind, e.bound = shared.kind, shared.bound
	e.as, e.wrap = "", shared.wrap
}

// bindParameterCopy is like bindParameter, with a new copy of the value.
func (e *expr) bindParameterCopy(kind Kind) {
	e.as, e.wrap = "", wrapNone
	become := func(token lexer.Kind, text string, k Kind, bound any) {
		e.token.Kind, e.token.Text, e.kind, e.bound = token, text, k, bound
	}
	given := e.parameter.given
	if given == nil {
		if kind == Null {
			kind = Text
		}
		become(lexer.Word, "NULL", kind, nil)
		return
	}

	enc := given.Value
	if text, ok := value.AsText(enc); ok && given.Untyped {
		if typed, err := value.ParsePlain(nil, typesOfKinds[kind], text); err == nil {
			enc = typed
		} else if typed, err := value.ParsePlain(nil, value.TypeAny, text); err == nil {
			enc = typed
		}
	}

	switch value.KindOf(enc) {
	case value.KindNull, value.KindAbsent:
		become(lexer.Word, "NULL", Null, nil)
	case value.KindBool:
		v, _ := value.AsBool(enc)
		become(lexer.Word, strconv.FormatBool(v), Bool, v)
	case value.KindBytes:
		data, _ := value.AsBytes(enc)
		become(lexer.Bytes, "x'"+hex.EncodeToString(data)+"'", Bytes, data)
	case value.KindInteger, value.KindDecimal:
		digits := string(value.AppendPlain(nil, enc))
		if n, err := strconv.ParseInt(digits, 10, 64); err == nil {
			become(lexer.Number, digits, Integer, n)
		} else {
			become(lexer.Number, digits, Number, digits)
			e.wrap = wrapExact
		}
	default:
		text := string(value.AppendPlain(nil, enc))
		become(lexer.String, lexer.Literal(text), Text, text)
		if value.KindOf(enc) == value.KindList {
			e.kind = JSON
		}
	}
}

// expectOperands sets the expected kinds of the parameters among the operands of e.
func (e *expr) expectOperands() {
	switch e.op {
	case opPrefix, opInfix:
		e.expectOfOperator()
	case opBetween:
		expectAlike(e.args...)
	case opIn:
		expectAlike(e.args...)
		if e.query != nil && len(e.query.columns) == 1 {
			e.args[0].expect(e.query.columns[0].Kind)
		}
	case opCase:
		last := len(e.args) - 1
		when, results := e.args[:1:1], slices.Clip(e.args[last:])
		for i := 1; i < last; i += 2 {
			when, results = append(when, e.args[i]), append(results, e.args[i+1])
		}
		expectAlike(results...)
		if e.args[0] == nil {
			expectAll(Bool, when...)
		} else {
			expectAlike(when...)
		}
	case opCast:
		e.args[0].expect(kindOfCast(e.word))
	case opCall:
		e.expectOfFunction()
	}
}

func (e *expr) expectOfOperator() {
	switch level := levelOf(e.word); {
	case e.word == "not" || level == levelAnd || level == levelOr:
		expectAll(Bool, e.args...)
	case e.word == "~" || level == levelBits:
		expectAll(Integer, e.args...)
	case level == levelAdd || level == levelMultiply:
		expectAll(Number, e.args...)
	case e.readsText():
		expectAll(Text, e.args...)
	case level == levelConcat: // -> and ->> take JSON and either a name or an index
	case e.args[0].op == opList && e.args[1].op == opList && len(e.args[0].args) == len(e.args[1].args) && len(e.args[0].args) > 1:
		for i, left := range e.args[0].args {
			expectAlike(left, e.args[1].args[i])
		}
	default:
		expectAlike(e.args...)
	}
}

func (e *expr) expectOfFunction() {
	if len(e.args) == 0 {
		return
	}
	switch e.word {
	case "coalesce", "ifnull", "nullif", "min", "max":
		expectAlike(e.args...)
	case "iif", "if":
		e.args[0].expect(Bool)
		expectAlike(e.args[1:]...)
	case "substr", "substring":
		e.args[0].expect(Text)
		expectAll(Integer, e.args[1:]...)
	case "sum", "abs", "avg", "total", "round", "floor", "ceil", "ceiling", "trunc", "mod", "sqrt", "pow", "power":
		expectAll(Number, e.args...)
	case "ntile":
		expectAll(Integer, e.args...)
	default:
		if e.readsText() && e.word != "typeof" {
			expectAll(Text, e.args...)
		}
	}
}

func expectAll(kind Kind, all ...*expr) {
	for _, e := range all {
		e.expect(kind)
	}
}

// expectAlike makes parameters expect the kind of the other values in the list.
func expectAlike(all ...*expr) {
	kind := Null
	for _, e := range all {
		if e != nil && e.parameter == nil && (e.op != opList || e.args[0].parameter == nil) {
			kind = commonKind(kind, e.kind)
		}
	}
	expectAll(kind, all...)
}

// kindOfCast returns the kind that a CAST to the given type expects of a parameter.
func kindOfCast(typeName string) Kind {
	probe := &expr{op: opCast, word: typeName, args: []*expr{{kind: Integer}}}
	new(resolver).resolveCast(probe)
	return probe.kind
}

// binding identifies a bound value: a parameter, converted to the kind that some of its uses expect.
type binding struct {
	parameter *parameter
	token     lexer.Kind
	kind      Kind
}

// writeLiteral writes a value, or a placeholder for a parameter, whose value it records.
func (w *writer) writeLiteral(e *expr) {
	if e.parameter == nil {
		w.writeToken(e.token, cmp.Or(e.as, e.token.Text))
		return
	}
	at := binding{e.parameter, e.token.Kind, e.kind}
	if w.positions[at] == 0 {
		w.values = append(w.values, e.bound)
		w.positions[at] = len(w.values)
	}
	w.writeToken(e.token, "?"+strconv.Itoa(w.positions[at]))
}
