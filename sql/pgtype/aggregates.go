package pgtype

import (
	"math"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/numeric"
)

// accumulator is the State of all built-in aggregates: a value of type S, and the number of rows added to it.
type accumulator[S any] struct {
	*aggregate[S]
	call  *Call
	state S
	rows  int64
	bytes int
}

// aggregate defines an aggregate function. Its result for no rows is NULL, unless isCount is set.
type aggregate[S any] struct {
	add          func(a *accumulator[S], v []Value)
	result       func(a *accumulator[S]) Value
	isCount      bool
	keepsAllRows bool
}

func (a *accumulator[S]) Add(args []Value) error {
	a.add(a, args)
	a.rows++
	if a.keepsAllRows {
		a.bytes += Size(args[len(args)-1])
	}
	return nil
}

func (a *accumulator[S]) Result() (Value, error) {
	if a.rows == 0 && !a.isCount {
		return nil, nil
	}
	return a.result(a), nil
}

func (a *accumulator[S]) Size() int { return 128 + a.bytes }

// define registers the aggregate function g in l under the given names.
func (g aggregate[S]) define(l library, names string, result Type, args ...Type) *Function {
	f := l.add(names, result, nil, args...)
	f.NewState = func(c *Call) State { return &accumulator[S]{aggregate: &g, call: c} }
	return f
}

// fold returns an aggregate whose state starts as the first value, and is combined with each further value.
func fold[T any](combine func(c *Call, sum, next T) T) aggregate[T] {
	return aggregate[T]{
		add: func(a *accumulator[T], v []Value) {
			if a.rows == 0 {
				a.state = v[0].(T)
			} else {
				a.state = combine(a.call, a.state, v[0].(T))
			}
		},
		result: func(a *accumulator[T]) Value { return a.state },
	}
}

func (g aggregate[S]) withResult(result func(a *accumulator[S]) Value) aggregate[S] {
	g.result = result
	return g
}

func (l library) addAggregates() {
	count := aggregate[struct{}]{
		add:     func(*accumulator[struct{}], []Value) {},
		result:  func(a *accumulator[struct{}]) Value { return a.rows },
		isCount: true,
	}
	count.define(l, "count", Int8, Any).withOptional(1)
	count.define(l, "regr_count", Int8, Float8, Float8)

	for name, direction := range map[string]int{"min": -1, "max": 1} {
		extreme := fold(func(c *Call, best, next Value) Value {
			// Among equal values such as 1.0 and 1.00 the last wins, except for char(n).
			order := compare(c.Result, best, next)
			if order == direction || order == 0 && c.Result == BPChar {
				return best
			}
			return next
		})
		for _, t := range [...]Type{
			Int2, Int4, Int8, OID, Float4, Float8, Numeric, Text, BPChar, Date, Time, Timestamp, TimestampZ, Interval, Inet, anyEnum, AnyArray,
		} {
			extreme.define(l, name, t, t)
		}
	}

	fold(func(_ *Call, a, b bool) bool { return a && b }).define(l, "bool_and every", Bool, Bool)
	fold(func(_ *Call, a, b bool) bool { return a || b }).define(l, "bool_or", Bool, Bool)
	for _, t := range [...]Type{Int2, Int4, Int8} {
		fold(func(_ *Call, a, b int64) int64 { return a & b }).define(l, "bit_and", t, t)
		fold(func(_ *Call, a, b int64) int64 { return a | b }).define(l, "bit_or", t, t)
		fold(func(_ *Call, a, b int64) int64 { return a ^ b }).define(l, "bit_xor", t, t)
	}
	l.addSums()
	l.addCollectors()
	l.addOrderedSets()
	l.addStatistics()
}

func asNumeric(v Value) numeric.Number {
	if n, ok := v.(int64); ok {
		return numeric.Int(n)
	}
	return v.(numeric.Number)
}

func (l library) addSums() {
	integers := fold(func(_ *Call, a, b int64) int64 {
		sum, ok := addIntegers(a, b)
		if !ok {
			panic(Int8.outOfRange())
		}
		return sum
	})
	integers.define(l, "sum", Int8, Int2)
	integers.define(l, "sum", Int8, Int4)

	type exactSum = accumulator[numeric.Number]
	exact := aggregate[numeric.Number]{
		add:    func(a *exactSum, v []Value) { a.state = a.state.Add(asNumeric(v[0])) },
		result: func(a *exactSum) Value { return a.state },
	}
	exact.define(l, "sum", Numeric, Int8)
	exact.define(l, "sum", Numeric, Numeric)
	for _, t := range [...]Type{Int2, Int4, Int8, Numeric} {
		exact.withResult(func(a *exactSum) Value { return a.state.Quo(numeric.Int(a.rows)) }).define(l, "avg", Numeric, t)
	}

	floats := fold(func(c *Call, a, b float64) float64 { return c.Result.addFloats(a, b) })
	for _, t := range [...]Type{Float4, Float8} {
		floats.define(l, "sum", t, t)
		floats.withResult(func(a *accumulator[float64]) Value { return (0 + a.state) / float64(a.rows) }).define(l, "avg", Float8, t)
	}

	intervals := fold(func(_ *Call, a, b interval) interval { return a.Add(b) })
	intervals.define(l, "sum", Interval, Interval)
	intervals.withResult(func(a *accumulator[interval]) Value { return divideInterval(a.state, float64(a.rows)) }).
		define(l, "avg", Interval, Interval)
}

// collect returns the aggregate that keeps the last argument of each row.
func collect(result func(a *accumulator[[]Value]) Value) aggregate[[]Value] {
	add := func(a *accumulator[[]Value], v []Value) { a.state = append(a.state, v[len(v)-1]) }
	return aggregate[[]Value]{add: add, result: result, keepsAllRows: true}
}

// concatenate returns an aggregate that builds a text by calling write to append each row.
func concatenate(write func(a *accumulator[[]byte], v []Value) []byte, result func(t Type, text []byte) Value) aggregate[[]byte] {
	return aggregate[[]byte]{
		add: func(a *accumulator[[]byte], v []Value) {
			a.state = write(a, v)
			a.bytes = cap(a.state)
			checkTextBytes(len(a.state))
		},
		result: func(a *accumulator[[]byte]) Value { return result(a.call.Result, slices.Clip(a.state)) },
	}
}

func (l library) addCollectors() {
	collect(func(a *accumulator[[]Value]) Value {
		checkElements(len(a.state))
		return Array{Lower: 1, Elements: slices.Clip(a.state)}
	}).define(l, "array_agg", AnyArray, AnyElement).withNulls()

	// The delimiter may be NULL, so string_agg skips NULL itself. Its state is nil until it has a value.
	for _, t := range [...]Type{Text, Bytea} {
		concatenate(func(a *accumulator[[]byte], v []Value) []byte {
			switch {
			case v[0] == nil:
				return a.state
			case a.state == nil:
				return appendBinary([]byte{}, nil, t, v[0])
			}
			return appendBinary(appendBinary(a.state, nil, t, v[1]), nil, t, v[0])
		}, func(t Type, text []byte) Value {
			if t == Text {
				return orNull(string(text), text != nil)
			}
			return orNull(text, text != nil)
		}).define(l, "string_agg", t, t, t).withNulls()
	}

	enclosed := func(opening, closing string) func(Type, []byte) Value {
		return func(t Type, text []byte) Value {
			return t.fromJSONText(slices.Concat([]byte(opening), text, []byte(closing)))
		}
	}
	for _, t := range [...]Type{JSON, JSONB} {
		concatenate(func(a *accumulator[[]byte], v []Value) []byte {
			separator, of := ", ", a.call.Args[0]
			if v[0] != nil && (of == RecordType || of.Element() != 0) {
				separator = ", \n "
			}
			return appendJSON(appendSeparator(a.state, int(a.rows), separator), a.call.Env, of, v[0])
		}, enclosed("[", "]")).define(l, t.Info().Name+"_agg", t, AnyElement).withNulls()
		concatenate(func(a *accumulator[[]byte], v []Value) []byte {
			return a.call.appendJSONMember(appendSeparator(a.state, int(a.rows), ", "), v, 0)
		}, enclosed("{ ", " }")).define(l, t.Info().Name+"_object_agg", t, Any, Any).withNulls()
	}
}

// sortedSet is the state of an ordered-set aggregate.
type sortedSet struct {
	direct Value // the argument before WITHIN GROUP
	values []Value
}

func (l library) addOrderedSets() {
	define := func(name string, result Type, pick func(c *Call, set sortedSet) Value, args ...Type) {
		aggregate[sortedSet]{
			add: func(a *accumulator[sortedSet], v []Value) {
				a.state = sortedSet{v[0], append(a.state.values, v[len(v)-1])}
			},
			result:       func(a *accumulator[sortedSet]) Value { return pick(a.call, a.state) },
			keepsAllRows: true,
		}.define(l, name, result, args...).IsOrderedSet = true
	}

	define("mode", AnyElement, mostFrequent, AnyElement)
	define("percentile_disc", AnyElement, percentiles(discretePercentile), Float8, AnyElement)
	define("percentile_disc", AnyArray, percentiles(discretePercentile), Float8.Array(), AnyElement)
	for _, t := range [...]Type{Float8, Interval} {
		define("percentile_cont", t, percentiles(continuousPercentile), Float8, t)
		define("percentile_cont", t.Array(), percentiles(continuousPercentile), Float8.Array(), t)
	}
}

func mostFrequent(c *Call, set sortedSet) (best Value) {
	most, start := 0, 0
	for i, v := range set.values {
		if compare(c.Result, v, set.values[start]) != 0 {
			start = i
		}
		if i-start+1 > most {
			best, most = set.values[start], i-start+1
		}
	}
	return best
}

// percentiles adapts percentile so that it accepts either one fraction or an array of fractions.
func percentiles(percentile func(values []Value, fraction float64) Value) func(*Call, sortedSet) Value {
	return func(_ *Call, set sortedSet) Value {
		pick := convertBy(func(fraction float64) Value {
			if !(fraction >= 0 && fraction <= 1) {
				panic(pgparse.Errorf(pgparse.CodeOutOfRange, "percentile value %g is not between 0 and 1", fraction))
			}
			return percentile(set.values, fraction)
		})
		if _, ok := set.direct.(Array); ok {
			pick = pick.forElements()
		}
		return pick(nil, set.direct)
	}
}

func discretePercentile(values []Value, fraction float64) Value {
	return values[max(int(math.Ceil(fraction*float64(len(values))))-1, 0)]
}

func continuousPercentile(values []Value, fraction float64) Value {
	row, share := math.Modf(fraction * float64(len(values)-1))
	if share == 0 {
		return values[int(row)]
	}
	if low, ok := values[int(row)].(interval); ok {
		return low.Add(multiplyInterval(values[int(row)+1].(interval).Add(low.Neg()), share))
	}
	low, high := values[int(row)].(float64), values[int(row)+1].(float64)
	return low + float64(share*(high-low))
}
