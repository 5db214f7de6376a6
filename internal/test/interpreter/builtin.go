package interpreter

import (
	"math"
	"strings"
	"unicode/utf8"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/table/decimal"
)

// builtin implements a built-in function of the language. syntax.SignatureOf describes its parameters.
type builtin func(m *machine, args []lang.Value) (lang.Value, error)

// takesNull reports whether the named function handles NULL arguments itself. All other functions return NULL
// for them.
func takesNull(name string) bool { return name == "coalesce" || name == "ifnull" || name == "nullif" }

// builtinOf returns the function with the given lowercase name.
func builtinOf(name string) builtin {
	switch name {
	case "caller", "signed_at", "self", "block_height", "block_time":
		return func(m *machine, _ []lang.Value) (lang.Value, error) { return m.evalContext(name) }
	case "has_role":
		return hasRole
	case "roles_of":
		return rolesOf
	case "may":
		return hasPermission
	case "key_of":
		return memberKey
	case "coalesce", "ifnull":
		return coalesce
	case "nullif":
		return nullIf
	case "abs":
		return numericBuiltin(func(n decimal.Number) decimal.Number { return n.Abs() })
	case "floor":
		return numericBuiltin(decimal.Number.Floor)
	case "ceil":
		return numericBuiltin(func(n decimal.Number) decimal.Number { return n.Neg().Floor().Neg() })
	case "sign":
		return numericBuiltin(func(n decimal.Number) decimal.Number { return decimal.Int(int64(n.Sign())) })
	case "round":
		return round
	case "least":
		return func(_ *machine, args []lang.Value) (lang.Value, error) { return extreme(args, -1) }
	case "greatest":
		return func(_ *machine, args []lang.Value) (lang.Value, error) { return extreme(args, 1) }
	case "length":
		return length
	case "lower":
		return textBuiltin(func(s []string) string { return lowerASCII(s[0]) })
	case "upper":
		return textBuiltin(func(s []string) string { return shiftLetters(s[0], 'a', 'z', 'A'-'a') })
	case "trim":
		return trimBuiltin(strings.Trim)
	case "ltrim":
		return trimBuiltin(strings.TrimLeft)
	case "rtrim":
		return trimBuiltin(strings.TrimRight)
	case "char":
		return fromCodePoints
	case "replace":
		return replace
	case "instr":
		return position
	case "substr":
		return substring
	}
	return bytesBuiltinOf(name)
}

func (m *machine) evalBuiltin(x *syntax.Builtin) (lang.Value, error) {
	if err := m.charge(2); err != nil {
		return lang.Value{}, err
	}
	args := make([]lang.Value, len(x.Args))
	var missing, uncertain bool
	for i, arg := range x.Args {
		v, err := m.evalSpeculative(arg, uncertain && x.Name == "coalesce")
		if err != nil {
			return v, err
		}
		args[i] = v
		missing, uncertain = missing || v.Kind() == lang.Null, uncertain || v.Kind() == lang.Unknown
		if x.Name == "coalesce" && !uncertain && v.Kind() != lang.Null {
			return v, nil // the remaining arguments are not evaluated
		}
	}
	switch {
	case uncertain:
		return lang.OfUnknown(), nil
	case missing && !takesNull(x.Name):
		return lang.Value{}, nil
	}
	if err := m.chargeText(args...); err != nil {
		return lang.Value{}, err
	}
	return builtinOf(x.Name)(m, args)
}

func coalesce(_ *machine, args []lang.Value) (lang.Value, error) {
	for _, v := range args {
		if v.Kind() != lang.Null {
			return v, nil
		}
	}
	return lang.Value{}, nil
}

func nullIf(_ *machine, args []lang.Value) (lang.Value, error) {
	if args[0].Kind() == lang.Null || args[1].Kind() == lang.Null {
		return args[0], nil
	}
	c, err := compare(args[0], args[1])
	if err != nil || c == 0 {
		return lang.Value{}, err
	}
	return args[0], nil
}

func numericBuiltin(fn func(decimal.Number) decimal.Number) builtin {
	return func(_ *machine, args []lang.Value) (lang.Value, error) {
		if args[0].Kind() != lang.Number {
			return args[0], lang.Refuse("%.40s is no number", args[0])
		}
		return lang.OfNumber(fn(args[0].Number()))
	}
}

func round(_ *machine, args []lang.Value) (lang.Value, error) {
	digits := 0
	if len(args) > 1 {
		n, ok := args[1].Int(-decimal.MaxDigits, decimal.MaxDigits)
		if !ok {
			return args[0], lang.Refuse("round takes a number of digits, and not %.40s", args[1])
		}
		digits = n
	}
	return numericBuiltin(func(n decimal.Number) decimal.Number { return n.Round(digits) })(nil, args)
}

// extreme returns the greatest value, or with sign -1 the smallest.
func extreme(args []lang.Value, sign int) (lang.Value, error) {
	best := args[0]
	if err := checkOrdered(best); err != nil {
		return best, err
	}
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

func length(m *machine, args []lang.Value) (lang.Value, error) {
	switch v := args[0]; v.Kind() {
	case lang.Text:
		return lang.OfInt(int64(utf8.RuneCountInString(v.Text()))), nil
	case lang.Bytes:
		return lang.OfInt(int64(len(v.Text()))), nil
	case lang.List:
		n := v.Len()
		if m.isSecondEdition() {
			return lang.OfInt(int64(n)), m.charge(n / partsPerStep)
		}
		return lang.OfInt(int64(n)), nil
	}
	return args[0], lang.Refuse("%s has no length", args[0].Kind())
}

func textArguments(args []lang.Value) ([]string, error) {
	out := make([]string, len(args))
	for i, v := range args {
		if v.Kind() != lang.Text {
			return nil, lang.Refuse("%.40s is no text", v)
		}
		out[i] = v.Text()
	}
	return out, nil
}

func textBuiltin(fn func([]string) string) builtin {
	return func(m *machine, args []lang.Value) (lang.Value, error) {
		list, err := textArguments(args)
		if err != nil {
			return lang.Value{}, err
		}
		return m.chargeLongText(lang.OfText(fn(list)))
	}
}

// trimBuiltin returns a function that trims a text with fn. It trims spaces, or the characters of the second
// argument.
func trimBuiltin(fn func(s, set string) string) builtin {
	return func(m *machine, args []lang.Value) (lang.Value, error) {
		set := " "
		if len(args) > 1 {
			set = args[1].Text()
			if err := m.charge(len(args[0].Text()) * len(set) / bytesPerStep); err != nil {
				return lang.Value{}, err
			}
		}
		return textBuiltin(func(s []string) string { return fn(s[0], set) })(m, args)
	}
}

// fromCodePoints returns the text that consists of the given Unicode code points.
func fromCodePoints(_ *machine, args []lang.Value) (lang.Value, error) {
	text := make([]rune, len(args))
	for i, v := range args {
		n, ok := v.Int(1, utf8.MaxRune)
		if !ok || !utf8.ValidRune(rune(n)) {
			return v, lang.Refuse("%.40s is the number of no character", v)
		}
		text[i] = rune(n)
	}
	return lang.OfText(string(text)), nil
}

func replace(m *machine, args []lang.Value) (lang.Value, error) {
	s, err := textArguments(args)
	if err != nil || s[1] == "" {
		return args[0], err
	}
	if n := strings.Count(s[0], s[1]); len(s[0])+n*(len(s[2])-len(s[1])) > maxTextBytes {
		return args[0], lang.Refuse("a text is longer than %d bytes", maxTextBytes)
	}
	return m.chargeLongText(lang.OfText(strings.ReplaceAll(s[0], s[1], s[2])))
}

// position returns the 1-based position of the second text in the first, or 0 if it does not occur.
func position(_ *machine, args []lang.Value) (lang.Value, error) {
	s, err := textArguments(args)
	if err != nil {
		return args[0], err
	}
	at := strings.Index(s[0], s[1])
	if at < 0 {
		return lang.OfInt(0), nil
	}
	return lang.OfInt(int64(utf8.RuneCountInString(s[0][:at])) + 1), nil
}

// substring returns a part of a text or of bytes. The start position counts from 1, or from the end if it is
// negative.
func substring(m *machine, args []lang.Value) (lang.Value, error) {
	isBytes := m.isSecondEdition() && args[0].Kind() == lang.Bytes
	if _, err := textArguments(args[:1]); err != nil && !isBytes {
		return args[0], err
	}
	from, ok := args[1].Int(math.MinInt32, math.MaxInt32)
	count, counted := math.MaxInt32, true
	if len(args) > 2 {
		count, counted = args[2].Int(0, math.MaxInt32)
	}
	if !ok || !counted || from == 0 {
		return args[0], lang.Refuse("substr takes a place from 1 on, or from the end, and a count")
	}

	if isBytes {
		return m.chargeLongText(lang.OfBytes(string(sliceRange([]byte(args[0].Text()), from, count))))
	}
	return m.chargeLongText(lang.OfText(string(sliceRange([]rune(args[0].Text()), from, count))))
}

func sliceRange[T any](all []T, from, count int) []T {
	if from < 0 {
		from += len(all)
		if from < 0 { // the range starts before the text
			count, from = max(0, count+from), 0
		}
	} else {
		from = min(from-1, len(all))
	}
	return all[from : from+min(count, len(all)-from)]
}
