package sqlquery

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/table/decimal"
)

// registerStatistics registers the aggregates of exact numbers.
func (s *Session) registerStatistics() error {
	err := s.conn.CreateWindowFunction("num_median", 1, pure, func() sqlite3.AggregateFunction { return &median{session: s} })
	for name, kind := range map[string]sums{
		"num_total": {}, "num_sum": {minCount: 1}, "num_avg": {minCount: 1, isMean: true},
		"num_var_pop": {minCount: 1, isVariance: true}, "num_stddev_pop": {minCount: 1, isVariance: true, isRoot: true},
		"num_var_samp": {minCount: 2, isVariance: true}, "num_stddev_samp": {minCount: 2, isVariance: true, isRoot: true},
	} {
		kind.session = s
		err = errors.Join(err, s.conn.CreateWindowFunction(name, 1, pure, func() sqlite3.AggregateFunction { return new(kind) }))
	}
	return err
}

// sums computes a sum, a mean, a variance or a standard deviation. It is exact, so no precision is lost when
// the numbers are large and close together.
type sums struct {
	session                    *Session
	minCount                   int64 // the result of fewer numbers is NULL; 2 for the variance of a sample
	isMean, isVariance, isRoot bool

	count        int64
	sum, squares decimal.Number
}

// Step implements sqlite3.AggregateFunction.
func (a *sums) Step(to sqlite3.Context, args ...sqlite3.Value) {
	a.update(to, args[0], 1, decimal.Number.Add)
}

// Inverse implements sqlite3.WindowFunction.
func (a *sums) Inverse(to sqlite3.Context, args ...sqlite3.Value) {
	a.update(to, args[0], -1, decimal.Number.Sub)
}

func (a *sums) update(to sqlite3.Context, v sqlite3.Value, sign int64, apply func(sum, n decimal.Number) decimal.Number) {
	n, ok := a.session.numberArg(to, v)
	if !ok {
		return
	}
	a.count, a.sum = a.count+sign, apply(a.sum, n)
	if a.isVariance {
		a.squares = apply(a.squares, n.Mul(n))
	}
}

// Value implements sqlite3.AggregateFunction.
func (a *sums) Value(to sqlite3.Context) {
	if a.count >= a.minCount {
		a.session.setNumberResult(to, a.result(), nil)
	}
}

func (a *sums) result() decimal.Number {
	count := decimal.Int(a.count)
	switch {
	case a.isMean:
		return a.sum.Quo(count)
	case !a.isVariance:
		return a.sum
	}

	degrees := decimal.Int(a.count - a.minCount + 1)
	numerator, denominator := count.Mul(a.squares).Sub(a.sum.Mul(a.sum)), count.Mul(degrees)
	if a.isRoot {
		return rootOfQuotient(numerator, denominator, a.sum.Scale())
	}
	return numerator.Quo(denominator)
}

// rootDigits is how many more decimal places a standard deviation may have than its inputs. A quotient gets
// the same number of extra places.
const rootDigits = 6

// rootOfQuotient returns the square root of a / b for an integer b, rounded once, with at least minScale
// decimal places.
func rootOfQuotient(a, b decimal.Number, minScale int) decimal.Number {
	power := func(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }
	digits := minScale + rootDigits

	// The root is truncated to digits+1 decimal places. Rounding that to digits places gives the same result
	// as rounding the exact root.
	square := new(big.Int).Mul(a.Coefficient(), power(2*(digits+1)))
	square.Quo(square, new(big.Int).Mul(b.Coefficient(), power(a.Scale())))
	root := decimal.NewFromBig(square.Sqrt(square), digits+1).Round(digits)

	for ; digits > minScale && root.Round(digits-1).Cmp(root) == 0; digits-- {
		root = root.Round(digits - 1)
	}
	return root
}

// median computes a median by buffering all numbers. It sorts them when the first result is requested, and
// keeps them sorted for the remaining rows of a window.
type median struct {
	session   *Session
	numbers   []decimal.Number
	isSorted  bool
	sizeBytes int64
}

// numberBytes is the approximate size of a number, excluding its digits.
const numberBytes = 32

// chargeMemory updates the memory usage of the median and of its session for a number that is added (sign 1)
// or removed (sign -1).
func (m *median) chargeMemory(v sqlite3.Value, sign int64) {
	size := int64(numberBytes)
	if v.Type() == sqlite3.TEXT {
		size += int64(len(v.RawText()) / 2)
	}
	m.sizeBytes += sign * size
	m.session.medianBytes += sign * size
}

// Step implements sqlite3.AggregateFunction.
func (m *median) Step(to sqlite3.Context, args ...sqlite3.Value) {
	n, ok := m.session.numberArg(to, args[0])
	if !ok {
		return
	}
	m.chargeMemory(args[0], 1)
	if m.session.medianBytes > m.session.MemoryBytes {
		to.ResultError(m.session.fail(fmt.Errorf("%w: a median needs more than %d MB", ErrLimit, m.session.MemoryBytes>>20)))
		return
	}

	at := len(m.numbers)
	if m.isSorted {
		at, _ = slices.BinarySearchFunc(m.numbers, n, compareNumbers)
	}
	m.numbers = slices.Insert(m.numbers, at, n)
}

// Inverse implements sqlite3.WindowFunction.
func (m *median) Inverse(to sqlite3.Context, args ...sqlite3.Value) {
	n, ok := m.session.numberArg(to, args[0])
	if !ok {
		return
	}
	m.sort()
	if at, found := slices.BinarySearchFunc(m.numbers, n, compareNumbers); found {
		m.numbers = slices.Delete(m.numbers, at, at+1)
		m.chargeMemory(args[0], -1)
	}
}

func (m *median) sort() {
	if !m.isSorted {
		slices.SortFunc(m.numbers, compareNumbers)
		m.isSorted = true
	}
}

// compareNumbers orders numbers by value and then by scale, 2.5 before 2.50, so that the digits of a median
// do not depend on the order of the rows.
func compareNumbers(a, b decimal.Number) int {
	return cmp.Or(a.Cmp(b), a.Scale()-b.Scale())
}

// Value implements sqlite3.AggregateFunction.
func (m *median) Value(to sqlite3.Context) {
	m.sort()
	switch half := len(m.numbers) / 2; {
	case len(m.numbers)%2 == 1:
		m.session.setNumberResult(to, m.numbers[half], nil)
	case half > 0:
		m.session.setNumberResult(to, m.numbers[half-1].Add(m.numbers[half]).Quo(decimal.Int(2)), nil)
	}
}

// Close implements io.Closer: SQLite is done with the group.
func (m *median) Close() error {
	m.session.medianBytes -= m.sizeBytes
	return nil
}
