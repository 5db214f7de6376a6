package resolver

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/aergosql"
	"aergo/contract/lang"
	"aergo/table/value"
)

// Rules are written in one of two languages, whose number is stored with a branch's merge logic. Both
// languages have the same rule headers, built-in rules and kinds of answer.
const (
	LanguageSQLite uint64 = iota // SQLite's SQL, which older resolvers use
	LanguageExact                // AERGOSQL, the language of contracts
)

// CompileIn compiles a source in the given language. It fails with an *Error that wraps ErrProgram.
func CompileIn(language uint64, source []byte) (*Resolver, error) {
	switch language {
	case LanguageSQLite:
		return Compile(source)
	case LanguageExact:
	default:
		return nil, programError(nil, "", errorAtOffset(0, "its language %d is unknown to this version", language))
	}
	r, err := newResolver(source, true)
	if err != nil {
		return nil, err
	}
	for _, rule := range r.rules {
		if rule.builtin != "" {
			continue
		}
		if err := rule.compile(string(source)); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// compile compiles the body of a rule in the language of contracts.
func (r *Rule) compile(source string) (err error) {
	r.formula, err = aergosql.CompileFormula(source, r.offset, r.body[len(r.body)-1].end,
		aergosql.Vocabulary{Knows: isKnownName, Functions: formulaFunctions, Instead: sqliteFunctionAdvice})
	if at, ok := errors.AsType[*lang.Error](err); ok {
		return &Error{Line: at.Line, Column: at.Column, Rule: r.target, Err: ErrProgram, Detail: at.Message, Help: at.Help}
	}
	if err != nil {
		return err
	}
	if r.formula.Divides() {
		e := programError([]byte(source), r.target,
			errorAtOffset(r.offset, "a division adds six decimal places, so the rule must round its result"))
		e.Help = "write round(ours / 2), round(ours / 2, 2) or floor(ours / 2)"
		return e
	}
	for _, n := range r.formula.Names() {
		of, column := n.Of, n.Name
		if of == "" {
			of, column = n.Name, ""
		}
		o, _ := originOf(of)
		if r.broken && o == fromBase {
			e := programError([]byte(source), r.target, errorAtOffset(r.offset, "base is not available here: ours is the current row, and theirs is the row after the change"))
			e.Help = "write ours"
			return e
		}
		if o > fromTheirs {
			column = strings.ToLower(column)
		} else if column != "" && !slices.Contains(r.columns, column) {
			r.columns = append(r.columns, column)
		}
		r.refs = append(r.refs, ref{origin: o, column: column})
	}
	slices.Sort(r.columns)
	return nil
}

// isKnownName reports whether a rule may read the value named n. help is the advice to show if it may not.
func isKnownName(n aergosql.FormulaName) (help string, ok bool) {
	if n.Of == "" {
		o, known := originOf(n.Name)
		return "to read a column, write ours." + n.Name + ", theirs." + n.Name + " or base." + n.Name, known && o <= fromTheirs
	}
	o, known := originOf(n.Of)
	if !known {
		return "the available names are ours, theirs, base, author, tx and cell", false
	}
	return originNames[o] + " has " + strings.Join(originColumns[o], ", "), o <= fromTheirs ||
		slices.Contains(originColumns[o], strings.ToLower(n.Name))
}

// formulaFunctions are the functions that rules have in addition to the built-in functions of AERGOSQL.
var formulaFunctions = map[string]aergosql.FormulaFunction{
	"exclude": {Arguments: 1, Run: func(_ any, args []lang.Value) (lang.Value, error) {
		return lang.Value{}, withReason(args[0], earlyAnswer{excluded: true})
	}},
	"fail": {Arguments: 1, Run: func(_ any, args []lang.Value) (lang.Value, error) {
		return lang.Value{}, withReason(args[0], earlyAnswer{err: ErrFailed})
	}},
	"set_null": {Run: func(any, []lang.Value) (lang.Value, error) {
		return lang.Value{}, &earlyAnswer{value: value.AppendNull(nil)}
	}},
	"unset": {Run: func(any, []lang.Value) (lang.Value, error) {
		return lang.Value{}, &earlyAnswer{value: value.AppendAbsent(nil)}
	}},
	"has_role": {Arguments: 1, Run: func(given any, args []lang.Value) (lang.Value, error) {
		role, ok := args[0].AsText()
		c, known := given.(*Case)
		return lang.OfBool(ok && known && slices.Contains(c.Author.Roles, role)), nil
	}},
}

const insteadOfLists = "to merge lists, use union, as in on stock.tags: union;"

// sqliteFunctionAdvice suggests replacements for SQLite functions that AERGOSQL lacks.
var sqliteFunctionAdvice = map[string]string{
	"json": insteadOfLists, "json_array": insteadOfLists, "json_array_length": "write length(ours)", "json_extract": insteadOfLists,
	"json_group_array": insteadOfLists, "json_each": insteadOfLists, "json_object": insteadOfLists, "json_group_object": insteadOfLists,
	"json_quote": insteadOfLists, "json_type": insteadOfLists, "json_valid": insteadOfLists,
	"concat": "write ours || theirs", "concat_ws": "write ours || ', ' || theirs",
	"group_concat": "write ours || theirs", "string_agg": "write ours || theirs",
	"typeof": "all values of a column have the same type", "quote": "write CAST(ours AS text)", "substring": "write substr(...)",
	"octet_length": "write length(...)", "hex": "", "unicode": "",
}

// Error implements error, so that an earlyAnswer can abort the evaluation of an expression.
func (e *earlyAnswer) Error() string { return e.reason }

func withReason(v lang.Value, e earlyAnswer) error {
	reason, ok := v.AsText()
	return e.withReason(reason, ok && v.Kind() == lang.Text)
}

// withReason returns e with a reason. If that is not a valid reason, it returns an earlyAnswer that reports
// this instead.
func (e *earlyAnswer) withReason(reason string, isText bool) *earlyAnswer {
	switch {
	case !isText || reason == "":
		return &earlyAnswer{err: ErrAnswer, reason: "a reason must be non-empty text"}
	case len(reason) > maxReasonBytes:
		return &earlyAnswer{err: ErrSize, reason: fmt.Sprintf("the reason has %d bytes, but the limit is %d", len(reason), maxReasonBytes)}
	}
	return &earlyAnswer{err: e.err, excluded: e.excluded, reason: reason}
}

// runFormula runs a resolver's rule that is written in the same language as contracts.
func (s *Session) runFormula(rule *Rule, c *Case) (Answer, error) {
	s.values = s.values[:0]
	for _, r := range rule.refs {
		if r.origin > fromTheirs {
			s.values = append(s.values, contextValue(c, r))
			continue
		}
		v, err := ruleValue(c.lookup(r))
		if err != nil {
			return Answer{}, s.resolver.errorAt(rule, rule.offset, ErrRun, "%s: %v", r, err)
		}
		s.values = append(s.values, v)
	}
	v, steps, err := rule.formula.Run(s.values, c, MaxSteps)
	fail := func(kind error, detail string, args ...any) (Answer, error) {
		e := s.resolver.errorAt(rule, rule.offset, kind, detail, args...)
		e.Steps = steps
		return Answer{}, e
	}
	end := &earlyAnswer{}
	_ = errors.As(err, &end)
	switch {
	case steps > MaxSteps:
		return fail(ErrSteps, "the limit for one conflict is %d steps", MaxSteps)
	case end.err != nil:
		return fail(end.err, "%s", end.reason)
	case end.excluded:
		return Answer{Kind: AnswerExclude, Reason: end.reason, Steps: steps}, nil
	case end.value != nil:
		return Answer{Value: end.value, Steps: steps}, nil
	case err != nil:
		return fail(ErrRun, "%v", err)
	}
	enc, err := encodedAnswer(v, c.sides())
	if err != nil {
		return fail(ErrAnswer, "%v", err)
	}
	return Answer{Value: enc, Steps: steps}, nil
}

// ruleValue converts an encoded value to the form that a rule sees. A long value, which is stored outside its
// row, becomes a text that identifies it: a rule can choose the value, but cannot read it.
func ruleValue(enc []byte) (lang.Value, error) {
	switch {
	case len(enc) == 0:
		return lang.Value{}, nil
	case value.KindOf(enc) == value.KindLong:
		return lang.OfText(string(value.AppendJSON(nil, enc))), nil
	}
	return lang.Of(enc)
}

// contextValue returns the value of a rule's reference, such as author.name, that begins with author, tx or
// cell and so names no field of a row.
func contextValue(c *Case, r ref) lang.Value {
	list := func(texts []string) lang.Value {
		return lang.OfText(string(value.AppendJSON(nil, value.AppendTexts(nil, texts))))
	}
	switch r.String() {
	case "author.name":
		return lang.OfText(c.Author.Name)
	case "author.key":
		return lang.OfText(c.Author.Key)
	case "author.roles":
		return list(c.Author.Roles)
	case "cell.table_name":
		return lang.OfText(c.Table)
	case "cell.row_key":
		return list(c.Key)
	case "cell.field":
		return lang.OfText(c.Schema.NameOf(c.Field))
	}
	return lang.OfInt(c.TimeMillis)
}

// encodedAnswer converts a rule's result v to the cell's encoded value. sides holds the values of ours,
// theirs and base. If v equals one of these values, that value is returned. Otherwise v must fit the kind of
// the first side that has a value. The error explains why v is not a valid answer.
func encodedAnswer(v lang.Value, sides [3][]byte) ([]byte, error) {
	if v.Kind() == lang.Null {
		return nullAnswer(sides)
	}
	enc, err := v.Append(nil)
	if err != nil {
		return nil, err
	}
	text, _ := v.AsText()
	decimals, cellKind := false, value.KindNull
	for _, side := range sides {
		if absentOrNull(side) {
			continue
		}
		if kind := value.KindOf(side); bytes.Equal(side, enc) || kind == value.KindLong && text == string(value.AppendJSON(nil, side)) {
			return bytes.Clone(side), nil
		}
		decimals = decimals || value.KindOf(side) == value.KindDecimal
		if cellKind == value.KindNull {
			cellKind = value.NatureOf(side)
		}
	}
	shown := value.AppendJSON(nil, enc)
	if n, isNumber := value.AsNumber(enc); isNumber && (cellKind == value.KindInteger || cellKind == value.KindDecimal) {
		if n.Scale == 0 || decimals {
			return enc, nil
		}
		if whole, ok := v.Whole(); ok {
			return whole.Append(nil)
		}
		return nil, fmt.Errorf("got %s, but need an integer: use round(...)", shown)
	}
	switch kind := value.NatureOf(enc); {
	case cellKind == value.KindNull, cellKind == kind:
		return enc, nil
	case cellKind == value.KindText && v.Kind() <= lang.Number:
		return nil, fmt.Errorf("got %s, but need text: use CAST(... AS text)", shown)
	}
	return nil, fmt.Errorf("got %.40s, but need a value of kind %v", shown, cellKind)
}
