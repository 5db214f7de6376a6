package pgtype

import (
	"cmp"
	"slices"

	"aergo/sql/pgtype/numeric"
	"aergo/sql/pgtype/pgjson"
	"aergo/table/decimal"
	"aergo/table/value"
)

// IsAddition reports whether a call is of a scalar function that aergo adds to Postgres' dialect from its
// own.
func IsAddition(name string, arguments int) bool {
	switch name {
	case "ifnull", "iif":
		return true
	case "date", "max", "min":
		return arguments > 1
	}
	return SQLiteResult(name) != 0
}

// SQLiteResult returns the result type of an added function that SQLite computes, or 0 for another name.
// Unknown means that the result takes its type from its context.
func SQLiteResult(name string) Type {
	switch name {
	case "date", "datetime", "strftime", "json_extract":
		return Unknown
	case "hex", "printf", "typeof":
		return Text
	case "instr":
		return Int4
	case "unixepoch":
		return Int8
	case "julianday":
		return Numeric
	case "glob":
		return Bool
	case "json_tree":
		return RecordType
	}
	return 0
}

// LoosePrefix begins the names of the variants of min and max that use CompareLoosely.
const LoosePrefix = "aergo_loose_"

// CompareLoosely compares two texts as aergo's dialect compares values of any type: numbers by value, and
// before all other texts.
func CompareLoosely(a, b Value) int {
	return cmp.Or(decimal.Compare([]byte(a.(string)), []byte(b.(string))), cmp.Compare(a.(string), b.(string)))
}

// addOwnAggregates adds the aggregates of aergo's dialect that Postgres lacks.
func (l library) addOwnAggregates() {
	number := func(c *Call, v Value) numeric.Number {
		switch v := v.(type) {
		case numeric.Number:
			return v
		case bool:
			return numeric.Int(boolToInt(v))
		}
		return parse(c.Env, Numeric, showLoosely(c, 0, v)).(numeric.Number)
	}
	aggregate[numeric.Number]{
		add:     func(a *accumulator[numeric.Number], v []Value) { a.state = a.state.Add(number(a.call, v[0])) },
		result:  func(a *accumulator[numeric.Number]) Value { return a.state },
		isCount: true,
	}.define(l, "total", Numeric, Any)
	aggregate[[]Value]{
		add:          func(a *accumulator[[]Value], v []Value) { a.state = append(a.state, number(a.call, v[0])) },
		result:       func(a *accumulator[[]Value]) Value { return median(a.state) },
		keepsAllRows: true,
	}.define(l, "median", Numeric, Any)

	for name, direction := range map[string]int{"min": -1, "max": 1} {
		fold(func(_ *Call, best, next Value) Value {
			if CompareLoosely(best, next)*direction > 0 {
				return best
			}
			return next
		}).define(l, LoosePrefix+name, Text, Text)
	}

	concatenate(appendConcatenated, func(_ Type, text []byte) Value { return orNull(string(text), text != nil) }).
		define(l, "group_concat", Text, Any, Any).withOptional(1).withNulls()

	list := concatenate(func(a *accumulator[[]byte], v []Value) []byte {
		return appendJSON(appendSeparator(a.state, int(a.rows), ","), a.call.Env, a.call.Args[0], v[0])
	}, func(t Type, text []byte) Value { return t.fromJSONText([]byte("[" + string(text) + "]")) })
	object := concatenate(func(a *accumulator[[]byte], v []Value) []byte {
		if v[0] == nil {
			return a.state
		}
		key := pgjson.AppendString(appendSeparator(a.state, len(a.state), ","), showLoosely(a.call, 0, v[0]))
		return appendJSON(append(key, ':'), a.call.Env, a.call.Args[1], v[1])
	}, func(t Type, text []byte) Value { return t.fromJSONText([]byte("{" + string(text) + "}")) })
	list.isCount, object.isCount = true, true
	list.define(l, "json_group_array", JSON, Any).withNulls()
	object.define(l, "json_group_object", JSON, Any, Any).withNulls()
}

// showLoosely returns the text of a call's argument as aergo's dialect shows it.
func showLoosely(c *Call, at int, v Value) string {
	if enc, err := Encode(nil, c.Args[at], v); err == nil {
		return string(value.AppendPlain(nil, enc))
	}
	return Show(c.Env, c.Args[at], v)
}

// appendConcatenated adds a row to the state of group_concat, which is nil until it has a value.
func appendConcatenated(a *accumulator[[]byte], v []Value) []byte {
	text := a.state
	switch {
	case v[0] == nil:
		return text
	case text == nil:
		text = []byte{}
	case len(v) == 1:
		text = append(text, ',')
	case v[1] != nil:
		text = append(text, showLoosely(a.call, 1, v[1])...)
	}
	return append(text, showLoosely(a.call, 0, v[0])...)
}

// median sorts 2.5 before 2.50, so that the digits of the result do not depend on the order of the rows.
func median(numbers []Value) Value {
	slices.SortFunc(numbers, func(x, y Value) int {
		a, b := x.(numeric.Number), y.(numeric.Number)
		return cmp.Or(a.Cmp(b), a.Scale()-b.Scale())
	})
	half := len(numbers) / 2
	if len(numbers)%2 == 1 {
		return numbers[half]
	}
	sum := numbers[half-1].(numeric.Number).Add(numbers[half].(numeric.Number))
	mean := sum.Mul(numeric.New(5, 1)).TrimScale()
	return mean.Round(max(mean.Scale(), sum.Scale()))
}
