package resolver

import (
	"fmt"
	"math/big"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/ncruces/go-sqlite3"

	"aergo/table/value"
)

// function is an SQL function that this package adds to SQLite, or that replaces one of SQLite's own whose
// running time is not linear in its arguments.
type function struct {
	name     string
	from, to int // minimum and maximum number of arguments
	run      func(s *Session, ctx sqlite3.Context, args []datum)
	flags    sqlite3.FunctionFlag
}

// ownFunctions lists this package's SQL functions. A function that ends the run, or reads data about the
// conflict being resolved, must not be flagged as deterministic. Otherwise SQLite would call it even in a
// part of a conditional expression that is not taken.
var ownFunctions = [...]function{
	{name: "exclude", from: 1, to: 1, run: endWithReason(earlyAnswer{excluded: true})},
	{name: "fail", from: 1, to: 1, run: endWithReason(earlyAnswer{err: ErrFailed})},
	{name: "set_null", run: func(s *Session, ctx sqlite3.Context, _ []datum) {
		s.end(ctx, earlyAnswer{value: value.AppendNull(nil)})
	}},
	{name: "unset", run: func(s *Session, ctx sqlite3.Context, _ []datum) {
		s.end(ctx, earlyAnswer{value: value.AppendAbsent(nil)})
	}},
	{name: "has_role", from: 1, to: 1, run: runHasRole},
	{name: "decimal_add", from: 2, to: 2, run: arithmetic(addNumbers), flags: sqlite3.DETERMINISTIC},
	{name: "decimal_sub", from: 2, to: 2, run: arithmetic(subtractNumbers), flags: sqlite3.DETERMINISTIC},
	{name: "decimal_mul", from: 2, to: 2, run: arithmetic(multiplyNumbers), flags: sqlite3.DETERMINISTIC},
	{name: "decimal_cmp", from: 2, to: 2, run: runCompare, flags: sqlite3.DETERMINISTIC},
	{name: "decimal_min", from: 2, to: 2, run: minMaxFunc(-1), flags: sqlite3.DETERMINISTIC},
	{name: "decimal_max", from: 2, to: 2, run: minMaxFunc(1), flags: sqlite3.DETERMINISTIC},
	{name: "instr", from: 2, to: 2, run: runInstr, flags: sqlite3.DETERMINISTIC},
	{name: "replace", from: 3, to: 3, run: runReplace, flags: sqlite3.DETERMINISTIC},
	{name: "trim", from: 1, to: 2, run: trim(strings.Trim), flags: sqlite3.DETERMINISTIC},
	{name: "ltrim", from: 1, to: 2, run: trim(strings.TrimLeft), flags: sqlite3.DETERMINISTIC},
	{name: "rtrim", from: 1, to: 2, run: trim(strings.TrimRight), flags: sqlite3.DETERMINISTIC},
	{name: "like", from: 2, to: 3, run: runLike, flags: sqlite3.DETERMINISTIC},
}

// register adds the functions to the session's connection.
func (s *Session) register() error {
	for _, f := range ownFunctions {
		for n := f.from; n <= f.to; n++ {
			err := s.conn.CreateFunction(f.name, n, f.flags, func(ctx sqlite3.Context, values ...sqlite3.Value) {
				s.call(&f, ctx, values)
			})
			if err != nil {
				return fmt.Errorf("function %s: %w", f.name, err)
			}
		}
	}
	return nil
}

// call charges for the size of the arguments, and then runs f. A deterministic function returns NULL if
// any argument is NULL.
func (s *Session) call(f *function, ctx sqlite3.Context, values []sqlite3.Value) {
	args := make([]datum, 0, 3)
	size := 0
	for _, v := range values {
		d := datum{typ: v.Type()}
		switch d.typ {
		case sqlite3.INTEGER:
			d.integer = v.Int64()
		case sqlite3.TEXT:
			d.bytes = v.RawText()
		case sqlite3.BLOB:
			d.bytes = v.RawBlob()
		case sqlite3.FLOAT:
			s.stop(ctx, ErrRun, fmt.Sprintf("%s does not accept floating-point numbers", f.name))
			return
		}
		size += len(d.bytes)
		args = append(args, d)
	}
	isNull := f.flags == sqlite3.DETERMINISTIC && hasNull(args)
	if s.charge(ctx, 1+size/bytesPerStep) && !isNull {
		f.run(s, ctx, args)
	}
}

// charge adds steps to the cost of the run. If that exceeds the limit, it ends the run and returns false.
func (s *Session) charge(ctx sqlite3.Context, steps int) bool {
	s.spent += steps
	if s.spent <= s.maxSteps {
		return true
	}
	s.stop(ctx, ErrSteps, fmt.Sprintf("more than %d", s.maxSteps))
	return false
}

// text converts d to a text, as SQLite would. NULL gives "".
func (d datum) text() string {
	if d.typ == sqlite3.INTEGER {
		return fmt.Sprint(d.integer)
	}
	return string(d.bytes)
}

func hasNull(args []datum) bool {
	return slices.ContainsFunc(args, func(d datum) bool { return d.typ == sqlite3.NULL })
}

// endWithReason returns the function that ends the run with e, and with its argument as the reason.
func endWithReason(e earlyAnswer) func(*Session, sqlite3.Context, []datum) {
	return func(s *Session, ctx sqlite3.Context, args []datum) {
		s.end(ctx, *e.withReason(string(args[0].bytes), args[0].typ == sqlite3.TEXT && utf8.Valid(args[0].bytes)))
	}
}

func runHasRole(s *Session, ctx sqlite3.Context, args []datum) {
	ctx.ResultBool(args[0].typ == sqlite3.TEXT && slices.Contains(s.current.Author.Roles, string(args[0].bytes)))
}

// alignedNumbers scales the first two arguments to the same number of decimal places, and returns their
// digits as integers: 1.5 and 2.25 give 150 and 225, with the scale 2.
func (s *Session) alignedNumbers(ctx sqlite3.Context, args []datum) (a, b *big.Int, scale int, ok bool) {
	x, okX := numberOf(args[0])
	y, okY := numberOf(args[1])
	if !okX || !okY {
		bad := args[0]
		if okX {
			bad = args[1]
		}
		s.stop(ctx, ErrRun, fmt.Sprintf("%v is not a number such as 12 or '3.50'", bad))
		return nil, nil, 0, false
	}
	scale = max(x.Scale, y.Scale)
	return rescale(x, scale), rescale(y, scale), scale, true
}

func rescale(n value.Number, scale int) *big.Int {
	if n.Scale == scale {
		return n.Coefficient
	}
	f := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale-n.Scale)), nil)
	return f.Mul(f, n.Coefficient)
}

// arithmeticFunc computes a coefficient and a scale from two coefficients of the same scale.
type arithmeticFunc func(a, b *big.Int, scale int) (*big.Int, int)

func addNumbers(a, b *big.Int, scale int) (*big.Int, int)      { return a.Add(a, b), scale }
func subtractNumbers(a, b *big.Int, scale int) (*big.Int, int) { return a.Sub(a, b), scale }

// multiplyNumbers multiplies two decimals, each given as an integer with scale implied decimal places. It
// returns the product in the same form, and its number of decimal places. Trailing zeros are dropped from the
// product as long as it has more than scale decimal places.
func multiplyNumbers(a, b *big.Int, scale int) (*big.Int, int) {
	product, to := a.Mul(a, b), scale
	scale *= 2
	ten, rest, less := big.NewInt(10), new(big.Int), new(big.Int)
	for scale > to {
		less.QuoRem(product, ten, rest)
		if rest.Sign() != 0 {
			break
		}
		product.Set(less)
		scale--
	}
	return product, scale
}

func arithmetic(calculate arithmeticFunc) func(*Session, sqlite3.Context, []datum) {
	return func(s *Session, ctx sqlite3.Context, args []datum) {
		a, b, scale, ok := s.alignedNumbers(ctx, args)
		if !ok {
			return
		}
		n, scale := calculate(a, b, scale)
		if n.BitLen() > value.OperandBits {
			s.stop(ctx, ErrRun, fmt.Sprintf("the number has %d bits, but the limit is %d", n.BitLen(), value.OperandBits))
			return
		}
		enc, err := value.AppendDecimal(nil, n, scale)
		if err != nil {
			s.stop(ctx, ErrRun, err.Error())
			return
		}
		setResult(ctx, datumOf(enc, &s.scratch))
	}
}

func setResult(ctx sqlite3.Context, d datum) {
	switch d.typ {
	case sqlite3.INTEGER:
		ctx.ResultInt64(d.integer)
	case sqlite3.TEXT:
		ctx.ResultRawText(d.bytes)
	case sqlite3.BLOB:
		ctx.ResultBlob(d.bytes)
	}
}

func runCompare(s *Session, ctx sqlite3.Context, args []datum) {
	if a, b, _, ok := s.alignedNumbers(ctx, args); ok {
		ctx.ResultInt(a.Cmp(b))
	}
}

// minMaxFunc returns an SQL function that yields the smaller of two numbers if sign is -1, and the greater if
// sign is 1. On a tie it yields the first.
func minMaxFunc(sign int) func(*Session, sqlite3.Context, []datum) {
	return func(s *Session, ctx sqlite3.Context, args []datum) {
		if a, b, _, ok := s.alignedNumbers(ctx, args); ok {
			if b.Cmp(a) == sign {
				args = args[1:]
			}
			setResult(ctx, args[0])
		}
	}
}
