package aergosql

import (
	"math"
	"strings"
	"unicode/utf8"

	"aergo/contract/lang"
	"aergo/table/decimal"
)

// builtin implements a built-in function of the language. syntax.SignatureOf describes its parameters.
type builtin func(m *machine, args []lang.Value) (lang.Value, error)

// takesNull reports whether the named built-in function handles NULL arguments itself. Every other built-in
// function returns NULL if an argument is NULL.
func takesNull(name string) bool { return name == "ifnull" || name == "nullif" }

// builtinOf returns the built-in function with the given lower-case name, or nil. coalesce is not among them,
// because it is compiled to jumps.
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
	case "ifnull":
		return ifNull
	case "nullif":
		return nullIf
	case "abs":
		return numericBuiltin(decimal.Number.Abs)
	case "floor":
		return numericBuiltin(decimal.Number.Floor)
	case "ceil":
		return numericBuiltin(func(n decimal.Number) decimal.Number { return n.Neg().Floor().Neg() })
	case "sign":
		return numericBuiltin(func(n decimal.Number) decimal.Number { return decimal.Int(int64(n.Sign())) })
	case "round":
		return round
	case "least":
		return func(_ *machine, args []lang.Value) (lang.Value, error) { return extremeValue(args, -1) }
	case "greatest":
		return func(_ *machine, args []lang.Value) (lang.Value, error) { return extremeValue(args, 1) }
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

// callBuiltin charges for the arguments and runs a built-in function, which must not retain args.
func (m *machine) callBuiltin(f *builtinCall, args []lang.Value) (lang.Value, error) {
	var missing, uncertain bool
	for i := range args {
		missing, uncertain = missing || args[i].Kind() == lang.Null, uncertain || !args[i].IsKnown()
	}
	switch {
	case uncertain:
		return lang.OfUnknown(), nil
	case missing && !f.takesNull:
		return lang.Value{}, nil
	}
	if err := m.chargeText(args...); err != nil {
		return lang.Value{}, err
	}
	return f.run(m, args)
}

func ifNull(_ *machine, args []lang.Value) (lang.Value, error) {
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
	if args[0].Kind() != lang.Number {
		return args[0], lang.Refuse("%.40s is no number", args[0])
	}
	return lang.OfNumber(args[0].Number().Round(digits))
}

// extremeValue returns the greatest of args if sign is 1, and the smallest if sign is -1.
func extremeValue(args []lang.Value, sign int) (lang.Value, error) {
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

// trimBuiltin returns a built-in function that trims a text with fn. It removes spaces, or the characters of
// its second argument.
func trimBuiltin(fn func(s, set string) string) builtin {
	return func(m *machine, args []lang.Value) (lang.Value, error) {
		set := " "
		if len(args) > 1 {
			set = args[1].Text()
			steps := int64(len(args[0].Text())) * int64(len(set)) / bytesPerStep
			if err := m.charge(int(min(steps, math.MaxInt/2))); err != nil {
				return lang.Value{}, err
			}
		}
		return textBuiltin(func(s []string) string { return fn(s[0], set) })(m, args)
	}
}

// fromCodePoints implements char: it returns the text that consists of the given Unicode code points.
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
	if n := int64(strings.Count(s[0], s[1])); int64(len(s[0]))+n*int64(len(s[2])-len(s[1])) > maxTextBytes {
		return args[0], lang.Refuse("a text is longer than %d bytes", maxTextBytes)
	}
	return m.chargeLongText(lang.OfText(strings.ReplaceAll(s[0], s[1], s[2])))
}

// position implements instr: it returns the 1-based character position of the second text in the first, or 0
// if it does not occur.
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

// substring implements substr, for the characters of a text and, from the second edition on, for bytes. The
// start position counts from 1, or from the end if it is negative.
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
		if from < 0 { // the range begins before the text
			count, from = max(0, count+from), 0
		}
	} else {
		from = min(from-1, len(all))
	}
	return all[from : from+min(count, len(all)-from)]
}
