package catalogexec

import (
	"errors"
	"slices"

	"aergo/internal/hint"
)

// maxSeries bounds the rows of generate_series.
const maxSeries = 1 << 20

func arrayFunctions() map[string]Function {
	// An empty array has no dimension, and the others have one.
	bound := func(of func(lower, n int64) int64) Function {
		return Func(Int4, func(v []any) any {
			if a := v[0].(Array); len(a.Elements) > 0 && v[1] == int64(1) {
				return of(a.Lower, int64(len(a.Elements)))
			}
			return nil
		}, AnyArray, Int4)
	}

	return map[string]Function{
		"array_lower":  bound(func(lower, _ int64) int64 { return lower }),
		"array_upper":  bound(func(lower, n int64) int64 { return lower + n - 1 }),
		"array_length": bound(func(_, n int64) int64 { return n }),
		"cardinality":  Func(Int4, func(v []any) any { return int64(len(v[0].(Array).Elements)) }, AnyArray),

		"array_position":  Func(Int4, positionOf, AnyArray, AnyElement).lax(),
		"array_remove":    Func(AnyArray, remove, AnyArray, AnyElement).lax(),
		"array_to_string": Func(Text, arrayToString, TextArray, Text, Text).WithOptional(1),
		"string_to_array": Func(TextArray, stringToArray, Text, Text),

		"unnest":              Func(AnyElement, func(v []any) any { return v[0].(Array).Elements }, AnyArray).ReturningSet(),
		"generate_series":     Func(Int4, generateSeries, Int4, Int4, Int4).WithOptional(1).ReturningSet(),
		"generate_subscripts": Func(Int4, subscripts, AnyArray, Int4).ReturningSet(),
		"_pg_expandarray": Func(RecordType, expand, AnyArray).
			ReturningSet(Column{Name: "x", Type: AnyElement}, Column{Name: "n", Type: Int4}),
	}
}

func positionOf(v []any) any {
	a, _ := v[0].(Array)
	if at := position(a, v[1]); at >= 0 {
		return a.Lower + int64(at)
	}
	return nil
}

func remove(v []any) any {
	a, ok := v[0].(Array)
	if !ok {
		return nil
	}
	a.Elements = slices.DeleteFunc(slices.Clone(a.Elements), func(e any) bool { return compare(e, v[1]) == 0 })
	return a
}

func arrayToString(v []any) any {
	a := mapArray(v[0].(Array), func(element any) any {
		if element == nil && len(v) == 3 {
			return v[2]
		}
		return element
	})
	if estimateBytes(a) > maxTextBytes {
		return tooLarge()
	}
	return join(a.Elements, v[1].(string))
}

func stringToArray(v []any) any {
	if v[0] == "" {
		return ArrayOf[string]()
	}
	return ArrayOf(split(v[0].(string), v[1].(string))...)
}

func series(from, to, step int64) []any {
	var all []any
	for n := from; step > 0 && n <= to || step < 0 && n >= to; n += step {
		all = append(all, n)
	}
	return all
}

func generateSeries(v []any) any {
	from, to, step := v[0].(int64), v[1].(int64), append(v, int64(1))[2].(int64)
	if step == 0 {
		return hint.With(errors.New("the step of a series must not be 0"),
			"give generate_series a positive or negative step, or leave it out to count by 1")
	} else if (to-from)/step >= maxSeries {
		return tooLarge()
	}
	return series(from, to, step)
}

func subscripts(v []any) any {
	if a := v[0].(Array); v[1] == int64(1) {
		return series(a.Lower, a.Lower+int64(len(a.Elements))-1, 1)
	}
	return nil
}

// expand returns the elements of an array with their places, from 1.
func expand(v []any) any {
	var all []any
	for i, element := range v[0].(Array).Elements {
		all = append(all, Record{element, int64(i + 1)})
	}
	return all
}
