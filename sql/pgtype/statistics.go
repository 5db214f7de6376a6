package pgtype

import (
	"math"

	"aergo/sql/pgtype/numeric"
)

// exactMoments are the sums of numbers and of their squares.
type exactMoments struct{ sum, squares numeric.Number }

// moments holds the count and the sums of float pairs (x, y), and the sums of the squares and products of
// their deviations from the means. They are updated by the method of Youngs and Cramer, as in Postgres, since
// the last digits of a result depend on the method.
type moments struct{ n, x, y, xx, yy, xy float64 }

// addMoments adds the pair (y, x) in v to the accumulator. If v has a single value, that value is both y and
// x.
func addMoments(a *accumulator[moments], v []Value) {
	m, y, x := &a.state, v[0].(float64), v[len(v)-1].(float64)
	m.n++
	m.x += x
	m.y += y

	// The explicit float64 conversions keep the compiler from fusing a multiplication with an addition, which
	// would round differently. For a single row, dx is 0, or NaN if x is infinite.
	dx, dy := float64(x*m.n)-m.x, float64(y*m.n)-m.y
	pairs := max(m.n*(m.n-1), 1)
	if len(v) == 1 {
		m.xx = Float8.addFloats(m.xx, dx*dx/pairs)
		return
	}
	m.xx += float64(dx * dx * (1 / pairs))
	m.yy += float64(dy * dy * (1 / pairs))
	m.xy += float64(dx * dy * (1 / pairs))
}

func (l library) addStatistics() {
	l.addVariance("var_pop", 0, false)
	l.addVariance("var_samp variance", 1, false)
	l.addVariance("stddev_pop", 0, true)
	l.addVariance("stddev_samp stddev", 1, true)

	for name, result := range map[string]func(m moments) (float64, bool){
		"covar_pop":      func(m moments) (float64, bool) { return m.xy / m.n, true },
		"covar_samp":     func(m moments) (float64, bool) { return m.xy / (m.n - 1), m.n > 1 },
		"corr":           func(m moments) (float64, bool) { return m.xy / math.Sqrt(m.xx*m.yy), m.xx != 0 && m.yy != 0 },
		"regr_avgx":      func(m moments) (float64, bool) { return m.x / m.n, true },
		"regr_avgy":      func(m moments) (float64, bool) { return m.y / m.n, true },
		"regr_sxx":       func(m moments) (float64, bool) { return m.xx, true },
		"regr_syy":       func(m moments) (float64, bool) { return m.yy, true },
		"regr_sxy":       func(m moments) (float64, bool) { return m.xy, true },
		"regr_slope":     func(m moments) (float64, bool) { return m.xy / m.xx, m.xx != 0 },
		"regr_intercept": func(m moments) (float64, bool) { return (m.y - m.x*m.xy/m.xx) / m.n, m.xx != 0 },
		"regr_r2": func(m moments) (float64, bool) {
			if m.yy == 0 {
				return 1, m.xx != 0
			}
			return m.xy * m.xy / (m.xx * m.yy), m.xx != 0
		},
	} {
		aggregate[moments]{add: addMoments, result: func(a *accumulator[moments]) Value { return orNull(result(a.state)) }}.
			define(l, name, Float8, Float8, Float8)
	}
}

// addVariance adds a variance aggregate, or a standard deviation if isRoot is set. correction is subtracted
// from the number of rows: 1 for a sample, and 0 for a population.
func (l library) addVariance(names string, correction int64, isRoot bool) {
	floats := aggregate[moments]{add: addMoments, result: func(a *accumulator[moments]) Value {
		spread := a.state.xx / float64(a.rows-correction)
		if isRoot {
			spread = math.Sqrt(spread)
		}
		return orNull(spread, a.rows > correction)
	}}
	floats.define(l, names, Float8, Float4)
	floats.define(l, names, Float8, Float8)

	exact := aggregate[exactMoments]{
		add: func(a *accumulator[exactMoments], v []Value) {
			n := asNumeric(v[0])
			a.state = exactMoments{a.state.sum.Add(n), a.state.squares.Add(n.Mul(n))}
		},
		result: func(a *accumulator[exactMoments]) Value {
			rows := numeric.Int(a.rows)
			spread := rows.Mul(a.state.squares).Sub(a.state.sum.Mul(a.state.sum))
			if a.rows <= correction || spread.Sign() <= 0 {
				return orNull(numeric.Int(0), a.rows > correction)
			}
			spread = spread.Quo(rows.Mul(numeric.Int(a.rows - correction)))
			if isRoot {
				return spread.SqrtAt(spread.Scale())
			}
			return spread
		},
	}
	for _, t := range [...]Type{Int2, Int4, Int8, Numeric} {
		exact.define(l, names, Numeric, t)
	}
}
