package pgtype

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/numeric"
)

func (l library) addArrays() {
	for name, bound := range map[string]func(Array) int64{
		"array_lower": func(a Array) int64 { return a.Lower }, "array_upper": Array.upper, "array_length": Array.length,
	} {
		eval := dyadic(func(a Array, dimension int64) Value { return orNull(bound(a), dimension == 1 && a.length() > 0) })
		l.add(name, Int4, eval, AnyArray, Int4)
	}
	l.add("cardinality", Int4, unary(Array.length), AnyArray)
	l.add("array_ndims", Int4, unary(func(a Array) Value { return orNull(int64(1), a.length() > 0) }), AnyArray)
	l.add("array_dims", Text, unary(func(a Array) Value {
		return orNull(fmt.Sprintf("[%d:%d]", a.Lower, a.upper()), a.length() > 0)
	}), AnyArray)

	const array, element = AnyCompatibleArray, AnyCompatible
	l.add("array_cat ||", array, untyped(concatenateArrays), array, array).withNulls()
	l.add("array_append ||", array, untyped(func(a, e Value) Value { return concatenateArrays(a, ArrayOf(e)) }), array, element).withNulls()
	l.add("array_prepend ||", array, untyped(func(e, a Value) Value {
		joined := concatenateArrays(ArrayOf(e), a).(Array)
		if joined.length() > 1 {
			joined.Lower = a.(Array).Lower
		}
		return joined
	}), element, array).withNulls()
	l.add("array_position", Int4, general(func(c *Call, v []Value) Value {
		if len(v) > 2 && v[2] == nil && optional(v, 0, Array{}).length() > 0 && (v[1] != nil || positionsOf(c, v).length() > 0) {
			panic(pgparse.Errorf(codeNullNotAllowed, "initial position must not be null"))
		}
		from := optional[int64](v, 2, -1<<31)
		positions := positionsOf(c, v).Elements
		return ArrayOf(positions...).At(int64(slices.IndexFunc(positions, func(at Value) bool { return at.(int64) >= from }) + 1))
	}), array, element, Int4).withOptional(1).withNulls()
	l.add("array_positions", Int4Array, general(func(c *Call, v []Value) Value {
		return orNull(positionsOf(c, v), v[0] != nil)
	}), array, element).withNulls()
	l.add("array_remove", array, general(replaceElements), array, element).withNulls()
	l.add("array_replace", array, general(replaceElements), array, element, element).withNulls()
	l.add("trim_array", AnyArray, dyadic(func(a Array, n int64) Array {
		if n < 0 || n > a.length() {
			panic(pgparse.Errorf("2202E", "number of elements to trim must be between 0 and %d", a.length()))
		}
		return a.Slice(a.Lower, a.upper()-n)
	}), AnyArray, Int4)

	l.add("array_fill", AnyArray, general(fillArray), AnyElement, Int4Array).withNulls()
	l.add("width_bucket", Int4, general(countThresholds), AnyCompatible, AnyCompatibleArray)

	contains := general(func(c *Call, v []Value) bool { return countShared(c, v) == v[1].(Array).length() })
	l.add("@>", Bool, contains, AnyArray, AnyArray)
	l.add("<@", Bool, swapped(contains), AnyArray, AnyArray)
	l.add("&&", Bool, general(func(c *Call, v []Value) bool { return countShared(c, v) > 0 }), AnyArray, AnyArray)

	l.add("array_to_string", Text, general(arrayToString), AnyArray, Text, Text).withOptional(1).withNulls()
	l.add("string_to_array", TextArray, general(func(c *Call, v []Value) Value {
		return orNull(stringToArray(c, v), v[0] != nil)
	}), Text, Text, Text).withOptional(1).withNulls()
}

func (a Array) length() int64 { return int64(len(a.Elements)) }

func fillArray(_ *Call, v []Value) Array {
	lengths, ok := v[1].(Array)
	if !ok || slices.Contains(lengths.Elements, nil) {
		panic(pgparse.Errorf(codeNullNotAllowed, "the dimensions of an array cannot be null"))
	} else if lengths.length() > 1 {
		panic(manyDimensions())
	}

	n := optional[int64](lengths.Elements, 0, 0)
	checkElements(int(max(n, boolToInt(n < 0)*(MaxArrayElements+1))))
	checkTextBytes(n * int64(Size(v[0])) / 8)
	return Array{Lower: 1, Elements: slices.Repeat(v[:1], int(n))}
}

// countThresholds returns the number of elements of the sorted array v[1] that are at most v[0].
func countThresholds(c *Call, v []Value) int64 {
	c.checkComparable()
	thresholds := v[1].(Array).Elements
	if slices.Contains(thresholds, nil) {
		panic(pgparse.Errorf(codeNullNotAllowed, "thresholds array must not contain NULLs"))
	}
	return int64(sort.Search(len(thresholds), func(i int) bool { return compare(c.element, v[0], thresholds[i]) < 0 }))
}

func concatenateArrays(first, second Value) Value {
	a, _ := first.(Array)
	b, _ := second.(Array)
	if second == nil {
		return first
	} else if a.length() == 0 {
		return second
	}
	checkElements(len(a.Elements) + len(b.Elements))
	a.Elements = slices.Concat(a.Elements, b.Elements)
	checkTextBytes(Size(a) / 8) // shared elements take little memory, but each is written out in full
	return a
}

func (c *Call) checkComparable() {
	_, err := Comparer(c.element)
	check(err)
}

func positionsOf(c *Call, v []Value) Array {
	c.checkComparable()
	a, positions := optional(v, 0, Array{}), Array{Lower: 1}
	for i, element := range a.Elements {
		if compare(c.element, element, v[1]) == 0 {
			positions.Elements = append(positions.Elements, a.Lower+int64(i))
		}
	}
	return positions
}

// replaceElements implements array_replace and array_remove. It replaces the elements that equal the second
// argument with the third, or removes them if there is no third.
func replaceElements(c *Call, v []Value) Value {
	c.checkComparable()
	a := optional(v, 0, Array{})
	result := Array{Lower: a.Lower}
	for _, element := range a.Elements {
		if compare(c.element, element, v[1]) == 0 {
			result.Elements = append(result.Elements, v[2:]...)
		} else {
			result.Elements = append(result.Elements, element)
		}
	}
	checkTextBytes(Size(result) / 8)
	return orNull(result, v[0] != nil)
}

// countShared returns the number of elements of the second array that occur in the first. NULL never matches.
func countShared(c *Call, v []Value) (count int64) {
	c.checkComparable()
	present := map[string]bool{}
	for _, element := range v[0].(Array).Elements {
		present[string(AppendKey(nil, c.element, element))] = element != nil
	}
	for _, element := range v[1].(Array).Elements {
		count += boolToInt(present[string(AppendKey(nil, c.element, element))])
	}
	return count
}

func arrayToString(c *Call, v []Value) Value {
	if v[0] == nil || v[1] == nil {
		return nil
	}
	var texts []string
	for _, element := range v[0].(Array).Elements {
		if element != nil {
			texts = append(texts, Show(c.Env, c.element, element))
		} else if len(v) > 2 && v[2] != nil {
			texts = append(texts, v[2].(string))
		}
	}
	return joinTexts(texts, v[1].(string))
}

func stringToArray(_ *Call, v []Value) Array {
	text := optional(v, 0, "")
	if text == "" {
		return Array{Lower: 1}
	}

	var a Array
	if separator, ok := v[1].(string); ok {
		a = ArrayOf(splitText(text, separator)...)
	} else {
		checkElements(int(countRunes(text)))
		a = ArrayOf(strings.Split(text, "")...)
	}
	for i, element := range a.Elements {
		if len(v) > 2 && element == v[2] {
			a.Elements[i] = nil
		}
	}
	return a
}

// rowSource is the body of a set-returning function.
type rowSource = func(c *Call, args []Value, yield func(row []Value) bool) error

func (l library) addRows(name string, result Type, rows rowSource, args ...Type) *Function {
	f := l.add(name, result, nil, args...)
	f.Rows = rows
	return f
}

// addElements adds a function that returns a row for each element of an array.
func (l library) addElements(name string, result Type, list func(*Call, []Value) Array, args ...Type) *Function {
	return l.addRows(name, result, func(c *Call, v []Value, yield func([]Value) bool) error {
		row := make([]Value, 1)
		for _, element := range list(c, v).Elements {
			row[0] = element
			if !yield(row) {
				break
			}
		}
		return nil
	}, args...)
}

func (l library) addSetReturning() {
	l.addElements("unnest", AnyElement, func(_ *Call, v []Value) Array { return v[0].(Array) }, AnyArray)
	l.addElements("string_to_table", Text, stringToArray, Text, Text, Text).withOptional(1).withNulls()
	l.addElements("generate_subscripts", Int4, func(_ *Call, v []Value) (subscripts Array) {
		a := v[0].(Array)
		for i := a.Lower; i <= a.upper() && v[1] == int64(1); i++ {
			subscripts.Elements = append(subscripts.Elements, i)
		}
		if optional(v, 2, false) {
			slices.Reverse(subscripts.Elements)
		}
		return subscripts
	}, AnyArray, Int4, Bool).withOptional(1)
	l.addRows("_pg_expandarray", RecordType, func(_ *Call, v []Value, yield func([]Value) bool) error {
		for i, element := range v[0].(Array).Elements {
			if !yield([]Value{element, int64(i + 1)}) {
				break
			}
		}
		return nil
	}, AnyArray).Columns = []Field{{"x", AnyElement}, {"n", Int4}}

	for _, t := range [...]Type{Int4, Int8} {
		l.addRows("generate_series", t, series(int64(1), func(_ *Call, at, step int64) (int64, bool) { return addIntegers(at, step) }), t, t, t).
			withOptional(1)
	}
	l.addRows("generate_series", Numeric, series(numeric.Int(1), func(_ *Call, at, step numeric.Number) (numeric.Number, bool) {
		return at.Add(step), true
	}), Numeric, Numeric, Numeric).withOptional(1)
	for _, t := range [...]Type{Timestamp, TimestampZ} {
		l.addRows("generate_series", t, series(interval{}, func(c *Call, at timestamp, step interval) (timestamp, bool) {
			return at.Add(step, c.Env.zoneOf(t)), true
		}), t, t, Interval)
	}
}

// series returns an implementation of generate_series. next returns the following value, and false on
// overflow.
func series[T, Step any](defaultStep Step, next func(c *Call, at T, step Step) (T, bool)) rowSource {
	return func(c *Call, v []Value, yield func([]Value) bool) error {
		var zero Step
		step := optional(v, 2, defaultStep)
		direction := compare(0, step, zero)
		if direction == 0 {
			return invalidArgument("step size cannot equal zero")
		}
		for _, arg := range v {
			if n, ok := arg.(numeric.Number); ok && !n.IsFinite() {
				return invalidArgument("an argument of generate_series cannot be %s", n)
			}
		}

		row := make([]Value, 1)
		for at, ok := v[0].(T), true; ok; at, ok = next(c, at, step) {
			row[0] = at
			if compare(0, row[0], v[1]) == direction || !yield(row) {
				break
			}
		}
		return nil
	}
}

// untyped adapts f to an evaluator. It passes both arguments to f as plain Values, so either may be NULL.
func untyped(f func(a, b Value) Value) evaluator {
	return func(_ *Call, v []Value) (Value, error) { return f(v[0], v[1]), nil }
}
