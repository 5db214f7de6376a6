package sqlquery

import (
	"bytes"
	"errors"
	"math"
	"math/bits"
	"strconv"

	"github.com/ncruces/go-sqlite3"

	"aergo/sql/dialect"
	"aergo/table/decimal"
)

// pure marks functions that are deterministic and have no side effects.
const pure = sqlite3.DETERMINISTIC | sqlite3.INNOCUOUS

// register registers with SQLite the collations and functions that package dialect uses.
func (s *Session) register() error {
	err := errors.Join(
		s.conn.CreateCollation("exact", decimal.Compare), s.conn.CreateCollation(dialect.DateCollation, compareDates), s.registerExceptions(),
		s.conn.CreateCollation(keyCollation, compareKeyTexts), s.registerPostgres(), s.registerStatistics(), s.registerWords(),
		s.conn.CreateFunction(dialect.RoutineFunction, -1, pure, s.callRoutine),
	)
	add := func(name string, arguments int, fn sqlite3.ScalarFunction) {
		if err == nil {
			err = s.conn.CreateFunction(name, arguments, pure, fn)
		}
	}
	for name, do := range map[string]func(a, b decimal.Number) decimal.Number{
		"num_add": decimal.Number.Add, "num_sub": decimal.Number.Sub, "num_mul": decimal.Number.Mul,
		"num_div": decimal.Number.Quo, "num_mod": decimal.Number.Rem,
	} {
		divides := name == "num_div" || name == "num_mod"
		add(name, 2, s.decimalFunction(func(n []decimal.Number) (decimal.Number, bool) {
			if divides && n[1].Sign() == 0 {
				return decimal.Number{}, false // NULL, as in SQLite
			}
			return do(n[0], n[1]), true
		}))
	}
	for name, do := range map[string]func(a decimal.Number) decimal.Number{
		"num_neg": decimal.Number.Neg, "num_floor": decimal.Number.Floor, "num_trunc": decimal.Number.Truncate,
		"num_ceil": func(a decimal.Number) decimal.Number { return a.Neg().Floor().Neg() },
		"num_abs": func(a decimal.Number) decimal.Number {
			if a.Sign() < 0 {
				return a.Neg()
			}
			return a
		},
	} {
		add(name, 1, s.decimalFunction(func(n []decimal.Number) (decimal.Number, bool) { return do(n[0]), true }))
	}
	add("num_round", 1, s.decimalFunction(func(n []decimal.Number) (decimal.Number, bool) { return n[0].Round(0), true }))
	add("num_round", 2, s.decimalFunction(roundNumber))
	add("num_cast", 1, s.decimalFunction(func(n []decimal.Number) (decimal.Number, bool) { return n[0], true }))
	add("num_cast", 2, s.decimalFunction(func(n []decimal.Number) (decimal.Number, bool) { return n[0].Round(0), true })) // DECIMAL(12)
	add("num_cast", 3, s.decimalFunction(func(n []decimal.Number) (decimal.Number, bool) { return roundNumber([]decimal.Number{n[0], n[2]}) }))
	add("num_typeof", 1, typeName)
	add(string(dialect.ToNative), 1, textToNative)
	add(string(dialect.ToBytes), 1, textToBytes)
	add(string(dialect.TruthText), 1, truthToText)
	add("timestamp", 1, timestamp)
	add("num_min", -1, extreme(-1))
	add("num_max", -1, extreme(1))
	add("int_add", 2, s.integerFunction(func(a, b int64) (int64, bool) { return a + b, (a+b > a) == (b > 0) }))
	add("int_sub", 2, s.integerFunction(func(a, b int64) (int64, bool) { return a - b, (a-b < a) == (b > 0) }))
	add("int_mul", 2, s.integerFunction(multiply))
	modulo := s.integerFunction(func(a, b int64) (int64, bool) { return a % b, true })
	add("int_mod", 2, func(to sqlite3.Context, args ...sqlite3.Value) {
		if args[1].Type() != sqlite3.INTEGER || args[1].Int64() != 0 { // modulo zero is NULL, as in SQLite
			modulo(to, args...)
		}
	})
	add("int_neg", 1, s.integerFunction(func(a, _ int64) (int64, bool) { return -a, a != math.MinInt64 }))
	add("int_trunc", 1, s.castToInteger)
	add("int_whole", 1, s.wholeNumber)
	add(dialect.RangeFunction, 1, s.rangeUnits)
	add("upper", 1, changeCase(bytes.ToUpper))
	add("lower", 1, changeCase(bytes.ToLower))
	return err
}

// changeCase returns an implementation of upper or lower. SQLite's own functions change only ASCII letters.
func changeCase(change func([]byte) []byte) sqlite3.ScalarFunction {
	return func(to sqlite3.Context, args ...sqlite3.Value) {
		if args[0].Type() != sqlite3.NULL {
			to.ResultText(string(change(args[0].RawText())))
		}
	}
}

// rangeUnits implements the SQL function [dialect.RangeFunction], which converts an exact number to
// millionths.
func (s *Session) rangeUnits(to sqlite3.Context, args ...sqlite3.Value) {
	n, ok := s.numberArg(to, args[0])
	if !ok {
		return
	}
	if units, fits := dialect.RangeUnits(n); fits {
		to.ResultInt64(units)
		return
	}
	s.reject(to, badArgument(dialect.OtherMistake, "round or divide the values in ORDER BY, as in round(x, 6)",
		"%.40s has too many digits for RANGE, which takes 12 digits and %d decimal places", n.Append(nil), dialect.RangePlaces))
}

// numberOf converts a value that is not NULL to a number.
func numberOf(v sqlite3.Value) (decimal.Number, error) {
	switch v.Type() {
	case sqlite3.INTEGER:
		return decimal.Int(v.Int64()), nil
	case sqlite3.FLOAT: // use the shortest digits that round to the float
		if n, ok := decimal.ParseLenient(strconv.AppendFloat(nil, v.Float(), 'g', -1, 64)); ok {
			return n, nil
		}
	case sqlite3.TEXT:
		if n, ok := decimal.ParseLenient(v.RawText()); ok {
			return n, nil
		}
	}
	if v.Type() == sqlite3.TEXT && len(v.RawText()) == 0 {
		return decimal.Number{}, badArgument(dialect.BadValue, "exclude such rows with WHERE",
			"an empty string is not a number")
	}
	return decimal.Number{}, badArgument(dialect.BadValue, "exclude such rows with WHERE",
		"'%.40s' is not a number", v.Text())
}

// numberArg returns a function's argument as a number. It returns false for NULL, and for a value that is not
// a number; in that case it also fails the statement.
func (s *Session) numberArg(to sqlite3.Context, v sqlite3.Value) (decimal.Number, bool) {
	if v.Type() == sqlite3.NULL {
		return decimal.Number{}, false
	}
	n, err := numberOf(v)
	if err != nil {
		s.reject(to, err)
	}
	return n, err == nil
}

// decimalFunction adapts a function on exact numbers for SQLite. The result is NULL if an argument is NULL,
// or if do returns false.
func (s *Session) decimalFunction(do func(n []decimal.Number) (decimal.Number, bool)) sqlite3.ScalarFunction {
	var scratch []byte
	var numbers [3]decimal.Number
	return func(to sqlite3.Context, args ...sqlite3.Value) {
		for i, a := range args {
			var ok bool
			if numbers[i], ok = s.numberArg(to, a); !ok {
				return
			}
		}
		if n, ok := do(numbers[:len(args)]); ok {
			scratch = s.setNumberResult(to, n, scratch)
		}
	}
}

// setNumberResult sets the result of a function to n. It returns the scratch buffer for reuse.
func (s *Session) setNumberResult(to sqlite3.Context, n decimal.Number, scratch []byte) []byte {
	if n.IsTooLong() {
		s.reject(to, badArgument(dialect.OtherMistake, "round the intermediate results, or exclude such rows with WHERE",
			"a number has more than %d digits", decimal.MaxDigits))
		return scratch
	}
	scratch = n.Append(scratch[:0])
	to.ResultRawText(scratch)
	return scratch
}

func roundNumber(n []decimal.Number) (decimal.Number, bool) {
	digits, ok := n[1].Int64()
	if !ok {
		return decimal.Number{}, false
	}
	return n[0].Round(int(min(max(digits, -decimal.MaxDigits), decimal.MaxDigits))), true
}

// typeName implements typeof(x) for numbers that are represented as text.
func typeName(to sqlite3.Context, args ...sqlite3.Value) {
	name := "text"
	if args[0].Type() == sqlite3.NULL {
		name = "null"
	} else if n, ok := decimal.Parse([]byte(args[0].Text())); ok {
		name = "decimal"
		if n.Scale() == 0 {
			name = "integer"
		}
	}
	to.ResultText(name)
}

// extreme returns a function for the least of its arguments if sign is -1, or the greatest if sign is 1. The
// result is NULL if any argument is NULL.
func extreme(sign int) sqlite3.ScalarFunction {
	return func(to sqlite3.Context, args ...sqlite3.Value) {
		best := 0
		for i, a := range args {
			if a.Type() == sqlite3.NULL {
				return
			}
			if decimal.Compare([]byte(a.Text()), []byte(args[best].Text()))*sign > 0 {
				best = i
			}
		}
		if len(args) > 0 {
			to.ResultValue(args[best])
		}
	}
}

// integerFunction adapts a function on 64-bit integers for SQLite. On overflow, or if an argument is not an
// integer, the query is retried with big integers.
func (s *Session) integerFunction(do func(a, b int64) (int64, bool)) sqlite3.ScalarFunction {
	return func(to sqlite3.Context, args ...sqlite3.Value) {
		var n [2]int64
		for i, a := range args {
			switch a.Type() {
			case sqlite3.NULL:
				return
			case sqlite3.INTEGER:
				n[i] = a.Int64()
			default:
				s.retryWithBigIntegers(to)
				return
			}
		}
		if result, ok := do(n[0], n[1]); ok {
			to.ResultInt64(result)
		} else {
			s.retryWithBigIntegers(to)
		}
	}
}

// retryWithBigIntegers ends the current attempt at a query, and makes the next attempt use integers of any
// length.
func (s *Session) retryWithBigIntegers(to sqlite3.Context) {
	s.needsRetry, s.bigIntegers = true, true
	to.ResultError(errRetry)
}

func multiply(a, b int64) (int64, bool) {
	high, low := bits.Mul64(magnitude(a), magnitude(b))
	return a * b, high == 0 && low <= math.MaxInt64
}

func magnitude(n int64) uint64 {
	if n < 0 {
		return -uint64(n)
	}
	return uint64(n)
}

// castToInteger is CAST(x AS INTEGER).
func (s *Session) castToInteger(to sqlite3.Context, args ...sqlite3.Value) {
	n, ok := s.numberArg(to, args[0])
	if !ok {
		return
	}
	if small, fits := n.Truncate().Int64(); fits {
		to.ResultInt64(small)
	} else {
		s.retryWithBigIntegers(to)
	}
}

// wholeNumber converts an operand of a bitwise operator.
func (s *Session) wholeNumber(to sqlite3.Context, args ...sqlite3.Value) {
	n, ok := s.numberArg(to, args[0])
	if !ok {
		return
	}
	if small, fits := n.Int64(); fits {
		to.ResultInt64(small)
	} else {
		s.reject(to, badArgument(dialect.OtherMistake, "use whole numbers that fit in 64 bits, or exclude such rows with WHERE",
			"%s is not a 64-bit integer, which bitwise operators need", n.Append(nil)))
	}
}
