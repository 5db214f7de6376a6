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

// registerStatistics registers the aggregates for the median, variance and standard deviation.
func (s *Session) registerStatistics() error {
	err := s.conn.CreateWindowFunction("num_median", 1, pure, func() sqlite3.AggregateFunction { return &median{session: s} })
	for name, kind := range map[string]variance{
		"num_var_pop": {}, "num_var_samp": {isSample: true}, "num_stddev_pop": {isRoot: true}, "num_stddev_samp": {isSample: true, isRoot: true},
	} {
		kind.session = s
		err = errors.Join(err, s.conn.CreateWindowFunction(name, 1, pure, func() sqlite3.AggregateFunction { return new(kind) }))
	}
	return err
}

// variance computes a variance or a standard deviation. Its sums are exact, so no precision is lost when the
// numbers are large and close together.
type variance struct {
	session          *Session
	isSample, isRoot bool

	count        int64
	sum, squares decimal.Number
}

// Step implements sqlite3.AggregateFunction.
func (v *variance) Step(to sqlite3.Context, args ...sqlite3.Value) {
	if n, ok := v.session.numberArg(to, args[0]); ok {
		v.count, v.sum, v.squares = v.count+1, v.sum.Add(n), v.squares.Add(n.Mul(n))
	}
}

// Inverse implements sqlite3.WindowFunction.
func (v *variance) Inverse(to sqlite3.Context, args ...sqlite3.Value) {
	if n, ok := v.session.numberArg(to, args[0]); ok {
		v.count, v.sum, v.squares = v.count-1, v.sum.Sub(n), v.squares.Sub(n.Mul(n))
	}
}

// Value implements sqlite3.AggregateFunction.
func (v *variance) Value(to sqlite3.Context) {
	degrees := v.count
	if v.isSample {
		degrees--
	}
	if degrees < 1 {
		return // NULL
	}

	count := decimal.Int(v.count)
	numerator, denominator := count.Mul(v.squares).Sub(v.sum.Mul(v.sum)), count.Mul(decimal.Int(degrees))
	if v.isRoot {
		v.session.setNumberResult(to, rootOfQuotient(numerator, denominator, v.sum.Scale()), nil)
	} else {
		v.session.setNumberResult(to, numerator.Quo(denominator), nil)
	}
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
