package sqlquery

import (
	"errors"
	"math/big"
	"slices"

	"github.com/ncruces/go-sqlite3"

	"aergo/table/decimal"
)

// registerStatistics gives SQLite the median, and the measures of how numbers spread.
func (s *Session) registerStatistics() error {
	err := s.conn.CreateWindowFunction("num_median", 1, pure, func() sqlite3.AggregateFunction { return &median{session: s} })
	for name, kind := range map[string]variance{
		"num_var_pop": {}, "num_var_samp": {isSample: true}, "num_stddev_pop": {isRoot: true}, "num_stddev_samp": {isSample: true, isRoot: true},
	} {
		err = errors.Join(err, s.conn.CreateWindowFunction(name, 1, pure, func() sqlite3.AggregateFunction { return new(kind) }))
	}
	return err
}

// variance is a variance, or its root. Its sums are exact, so nothing is lost where numbers are large and
// near each other.
type variance struct {
	isSample, isRoot bool

	count        int64
	sum, squares decimal.Number
}

// Step implements sqlite3.AggregateFunction.
func (v *variance) Step(to sqlite3.Context, args ...sqlite3.Value) {
	if n, ok := operandIn(to, args[0]); ok {
		v.count, v.sum, v.squares = v.count+1, v.sum.Add(n), v.squares.Add(n.Mul(n))
	}
}

// Inverse implements sqlite3.WindowFunction.
func (v *variance) Inverse(to sqlite3.Context, args ...sqlite3.Value) {
	if n, ok := operandIn(to, args[0]); ok {
		v.count, v.sum, v.squares = v.count-1, v.sum.Sub(n), v.squares.Sub(n.Mul(n))
	}
}

// Value implements sqlite3.AggregateFunction.
func (v *variance) Value(to sqlite3.Context) {
	free := v.count
	if v.isSample {
		free--
	}
	if free < 1 {
		return // NULL
	}

	count := decimal.Int(v.count)
	above, below := count.Mul(v.squares).Sub(v.sum.Mul(v.sum)), count.Mul(decimal.Int(free))
	if v.isRoot {
		setNumberResult(to, rootOfQuotient(above, below, v.sum.Scale()), nil)
	} else {
		setNumberResult(to, above.Quo(below), nil)
	}
}

// rootDigits is how many digits more than its numbers a root may have after the decimal point, as a quotient
// does.
const rootDigits = 6

// rootOfQuotient returns the square root of a / b for a whole b, rounded once, with no fewer than least
// decimals.
func rootOfQuotient(a, b decimal.Number, least int) decimal.Number {
	power := func(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }
	digits := least + rootDigits

	// A root that is cut one digit later rounds as the whole one does.
	square := new(big.Int).Mul(a.Coefficient(), power(2*(digits+1)))
	square.Quo(square, new(big.Int).Mul(b.Coefficient(), power(a.Scale())))
	root := decimal.NewFromBig(square.Sqrt(square), digits+1).Round(digits)

	for ; digits > least && root.Round(digits-1).Cmp(root) == 0; digits-- {
		root = root.Round(digits - 1)
	}
	return root
}

// median keeps all its numbers. It sorts them when it is first asked, and keeps them so for the further rows
// of a window.
type median struct {
	session   *Session
	numbers   []decimal.Number
	isSorted  bool
	sizeBytes int64
}

// numberBytes is about what a number takes beside its digits.
const numberBytes = 32

// chargeMemory counts the memory of a number that comes or goes.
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
	n, ok := operandIn(to, args[0])
	if !ok {
		return
	}
	if m.chargeMemory(args[0], 1); m.session.medianBytes > m.session.memoryBytes {
		to.ResultError(m.session.fail(m.session.errTooMuchToSort()))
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
	n, ok := operandIn(to, args[0])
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

// compareNumbers sorts by amount, and 2.5 before 2.50, so that the order of rows does not show in a median's
// digits.
func compareNumbers(a, b decimal.Number) int {
	if order := a.Cmp(b); order != 0 {
		return order
	}
	return a.Scale() - b.Scale()
}

// Value implements sqlite3.AggregateFunction.
func (m *median) Value(to sqlite3.Context) {
	m.sort()
	switch half := len(m.numbers) / 2; {
	case len(m.numbers)%2 == 1:
		setNumberResult(to, m.numbers[half], nil)
	case half > 0:
		setNumberResult(to, m.numbers[half-1].Add(m.numbers[half]).Quo(decimal.Int(2)), nil)
	}
}

// Close implements io.Closer: SQLite is done with the group.
func (m *median) Close() error {
	m.session.medianBytes -= m.sizeBytes
	return nil
}
