package script

import (
	"math"
	"strings"
	"unicode/utf8"

	"aergo/contract/engine"
	"aergo/contract/exact"
)

// builtin is a function of the language. Unless it takes NULL, its answer to NULL is NULL.
type builtin struct {
	least, most int // arguments
	takesNull   bool
	run         func(m *machine, args []Value) (Value, error)
}

// builtinOf returns the function of a name, in small letters.
func builtinOf(name string) (builtin, bool) {
	switch name {
	case "caller":
		return builtin{0, 0, true, func(m *machine, _ []Value) (Value, error) { return m.ledger.Caller() }}, true
	case "signed_at":
		return builtin{0, 0, true, func(m *machine, _ []Value) (Value, error) { return m.ledger.SignedAt(), nil }}, true
	case "coalesce":
		return builtin{2, 64, true, coalesce}, true
	case "ifnull":
		return builtin{2, 2, true, coalesce}, true
	case "nullif":
		return builtin{2, 2, true, nullIf}, true
	case "abs":
		return builtin{1, 1, false, numeric(func(n exact.Number) exact.Number { return n.Abs() })}, true
	case "floor":
		return builtin{1, 1, false, numeric(exact.Number.Floor)}, true
	case "ceil":
		return builtin{1, 1, false, numeric(func(n exact.Number) exact.Number { return n.Neg().Floor().Neg() })}, true
	case "sign":
		return builtin{1, 1, false, numeric(func(n exact.Number) exact.Number { return exact.Int(int64(n.Sign())) })}, true
	case "round":
		return builtin{1, 2, false, round}, true
	case "least":
		return builtin{2, 64, false, func(_ *machine, args []Value) (Value, error) { return extreme(args, -1) }}, true
	case "greatest":
		return builtin{2, 64, false, func(_ *machine, args []Value) (Value, error) { return extreme(args, 1) }}, true
	case "length":
		return builtin{1, 1, false, length}, true
	case "lower":
		return builtin{1, 1, false, textual(func(s []string) string { return lower(s[0]) })}, true
	case "upper":
		return builtin{1, 1, false, textual(func(s []string) string { return letters(s[0], 'a', 'z', 'A'-'a') })}, true
	case "trim":
		return builtin{1, 2, false, trimmed(strings.Trim)}, true
	case "ltrim":
		return builtin{1, 2, false, trimmed(strings.TrimLeft)}, true
	case "rtrim":
		return builtin{1, 2, false, trimmed(strings.TrimRight)}, true
	case "char":
		return builtin{1, 64, false, characters}, true
	case "replace":
		return builtin{3, 3, false, replace}, true
	case "instr":
		return builtin{2, 2, false, position}, true
	case "substr":
		return builtin{2, 3, false, part}, true
	}
	return builtin{}, false
}

func (x *function) eval(m *machine) (Value, error) {
	if err := m.spend(2); err != nil {
		return Value{}, err
	}
	b, _ := builtinOf(x.name)
	args := make([]Value, len(x.args))
	var missing, uncertain bool
	for i, arg := range x.args {
		v, err := m.perhaps(arg, uncertain && x.name == "coalesce")
		if err != nil {
			return v, err
		}
		args[i] = v
		missing, uncertain = missing || v.Kind() == Null, uncertain || v.Kind() == unknown
		if x.name == "coalesce" && !uncertain && v.Kind() != Null {
			return v, nil // what stands behind it is not looked at
		}
	}
	switch {
	case uncertain:
		return engine.OfUnknown(), nil
	case missing && !b.takesNull:
		return Value{}, nil
	}
	if err := m.weigh(args...); err != nil {
		return Value{}, err
	}
	return b.run(m, args)
}

func coalesce(_ *machine, args []Value) (Value, error) {
	for _, v := range args {
		if v.Kind() != Null {
			return v, nil
		}
	}
	return Value{}, nil
}

func nullIf(_ *machine, args []Value) (Value, error) {
	if args[0].Kind() == Null || args[1].Kind() == Null {
		return args[0], nil
	}
	c, err := compare(args[0], args[1])
	if err != nil || c == 0 {
		return Value{}, err
	}
	return args[0], nil
}

func numeric(fn func(exact.Number) exact.Number) func(*machine, []Value) (Value, error) {
	return func(_ *machine, args []Value) (Value, error) {
		if args[0].Kind() != Number {
			return args[0], refuse("%.40s is no number", args[0])
		}
		return engine.OfNumber(fn(args[0].Number()))
	}
}

func round(_ *machine, args []Value) (Value, error) {
	digits := 0
	if len(args) > 1 {
		n, ok := args[1].Int(-exact.MaxDigits, exact.MaxDigits)
		if !ok {
			return args[0], refuse("round takes a number of digits, and not %.40s", args[1])
		}
		digits = n
	}
	return numeric(func(n exact.Number) exact.Number { return n.Round(digits) })(nil, args)
}

// extreme returns the greatest value, or with sign -1 the smallest.
func extreme(args []Value, sign int) (Value, error) {
	best := args[0]
	for _, v := range args[1:] {
		c, err := compare(v, best)
		if err != nil {
			return v, err
		}
		if c*sign > 0 {
			best = v
		}
	}
	return best, nil
}

func length(_ *machine, args []Value) (Value, error) {
	switch v := args[0]; v.Kind() {
	case Text:
		return engine.OfInt(int64(utf8.RuneCountInString(v.Text()))), nil
	case Bytes:
		return engine.OfInt(int64(len(v.Text()))), nil
	case List:
		return engine.OfInt(int64(v.Len())), nil
	}
	return args[0], refuse("%s has no length", args[0].Kind())
}

func texts(args []Value) ([]string, error) {
	out := make([]string, len(args))
	for i, v := range args {
		if v.Kind() != Text {
			return nil, refuse("%.40s is no text", v)
		}
		out[i] = v.Text()
	}
	return out, nil
}

func textual(fn func([]string) string) func(*machine, []Value) (Value, error) {
	return func(m *machine, args []Value) (Value, error) {
		list, err := texts(args)
		if err != nil {
			return Value{}, err
		}
		return m.long(engine.OfText(fn(list)))
	}
}

// trimmed takes characters off the ends of a text: spaces, or those of a second one.
func trimmed(fn func(s, set string) string) func(*machine, []Value) (Value, error) {
	return func(m *machine, args []Value) (Value, error) {
		set := " "
		if len(args) > 1 {
			set = args[1].Text()
			if err := m.spend(len(args[0].Text()) * len(set) / bytesForAStep); err != nil {
				return Value{}, err
			}
		}
		return textual(func(s []string) string { return fn(s[0], set) })(m, args)
	}
}

// characters returns the text of characters by their numbers in Unicode.
func characters(_ *machine, args []Value) (Value, error) {
	text := make([]rune, len(args))
	for i, v := range args {
		n, ok := v.Int(1, utf8.MaxRune)
		if !ok || !utf8.ValidRune(rune(n)) {
			return v, refuse("%.40s is the number of no character", v)
		}
		text[i] = rune(n)
	}
	return engine.OfText(string(text)), nil
}

func replace(m *machine, args []Value) (Value, error) {
	s, err := texts(args)
	if err != nil || s[1] == "" {
		return args[0], err
	}
	if n := strings.Count(s[0], s[1]); len(s[0])+n*(len(s[2])-len(s[1])) > maxTextBytes {
		return args[0], refuse("a text is longer than %d bytes", maxTextBytes)
	}
	return m.long(engine.OfText(strings.ReplaceAll(s[0], s[1], s[2])))
}

// position returns where a text stands in another one, from 1, and 0 if it does not.
func position(_ *machine, args []Value) (Value, error) {
	s, err := texts(args)
	if err != nil {
		return args[0], err
	}
	at := strings.Index(s[0], s[1])
	if at < 0 {
		return engine.OfInt(0), nil
	}
	return engine.OfInt(int64(utf8.RuneCountInString(s[0][:at])) + 1), nil
}

// part returns characters of a text: from a place on, which counts from 1, or from the end if it is negative.
func part(m *machine, args []Value) (Value, error) {
	s, err := texts(args[:1])
	if err != nil {
		return args[0], err
	}
	from, ok := args[1].Int(math.MinInt32, math.MaxInt32)
	count, counted := math.MaxInt32, true
	if len(args) > 2 {
		count, counted = args[2].Int(0, math.MaxInt32)
	}
	if !ok || !counted || from == 0 {
		return args[0], refuse("substr takes a place from 1 on, or from the end, and a count")
	}
	all := []rune(s[0])
	if from < 0 {
		if from += len(all); from < 0 { // as if it began before the text
			count, from = max(0, count+from), 0
		}
	} else {
		from = min(from-1, len(all))
	}
	return m.long(engine.OfText(string(all[from : from+min(count, len(all)-from)])))
}
