package pgquery

import (
	"cmp"
	"context"
	"slices"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

type value = pgtype.Value

// The SQLSTATE codes that only this package reports.
const (
	codeNegativeLimit     = "2201W"
	codeNegativeOffset    = "2201X"
	codeFrameOffset       = "22013"
	codeNullValue         = "22004"
	codeNoMemory          = "53200"
	codeDuplicateAlias    = "42712"
	codeWrongObject       = "42809"
	codeUndefinedFunction = "42883"
	codeGenerated         = "428C9"
	codeColumnReference   = "42P10"
	codeNoType            = "42P18"
	codeRecursion         = "42P19"
	codeWindowing         = "42P20"
)

// Options configures the compilation and execution of a statement.
type Options struct {
	Env      *pgtype.Env
	Catalogs []Catalog // searched before Store
	Store    Store
	// Params are the types that the client states for $1, $2 and so on, and 0 where it states none.
	Params []pgtype.Type
	// Values holds the values of the parameters, if they are already known. Only AS OF needs them at compile
	// time.
	Values []pgtype.Value
	// MemoryBytes limits the memory for the compiled statement and the rows that it buffers. 0 means 256 MiB.
	MemoryBytes int64
	// Reserve, if not nil, is called before the statement uses more memory, and with a negative amount when
	// the statement releases memory.
	Reserve func(moreBytes int64) error
	// ShowsExceptions lets the result of a query have an [Exception] in a column of any type.
	ShowsExceptions bool
}

// Plan is a statement that is ready to run once.
type Plan struct {
	Columns []Column // nil if the statement returns no rows
	Params  []pgtype.Type

	compiler *compiler
	result   *relation
	change   *change // nil for a query
}

// compiler holds the state of one statement while it is compiled and while it runs. Its methods, and the
// closures that they return, panic at the first error; the exported functions recover.
type compiler struct {
	Options
	ctx context.Context

	isStatement bool     // false for a lone expression, such as a default or a check
	revision    string   // the revision for tables without AS OF
	views       []string // the views being expanded
	used        frames   // the frames read by the query being compiled; see trackFrames
	volatile    int      // the number of volatile function calls compiled so far
	guarded     int      // depth of constructs such as CASE, which may skip their operands

	sources   []*pgparse.Source         // the tables that the statement names
	bound     map[*pgparse.Expr]binding // the columns that stars have been expanded to
	common    map[*pgparse.CommonTable]*commonTable
	constants []*expr   // evaluated before any row is read, as in Postgres
	changes   []*change // the data-modifying queries of WITH
	joins     []*join   // for Explain
	written   map[rowID]bool
	stops     []func() // end the WITH queries that were read in part

	memory memory
	ticks  uint
}

func check(err error) {
	if err != nil {
		panic(pgparse.Failure{Err: err})
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func errorf(code, format string, args ...any) error { return pgparse.Errorf(code, format, args...) }

func unsupported(format string, args ...any) error { return pgparse.Unsupported(format, args...) }

func newCompiler(ctx context.Context, opts Options) *compiler {
	c := &compiler{Options: opts, ctx: ctx}
	c.Params = slices.Clone(opts.Params)
	c.memory = memory{maxBytes: cmp.Or(opts.MemoryBytes, defaultMemoryBytes), reserve: opts.Reserve}
	return c
}

// Compile resolves the names and types of a statement. Canceling ctx also stops the plan's execution.
func Compile(ctx context.Context, st *pgparse.Statement, opts Options) (p *Plan, err error) {
	defer pgparse.Catch(&err)

	c := newCompiler(ctx, opts)
	c.isStatement, c.sources = true, st.Tables
	for len(c.Params) < st.Params {
		c.Params = append(c.Params, 0)
	}
	p = &Plan{compiler: c}
	if st.Change != nil {
		p.change = c.change(st.Change, &scope{}, true)
		p.result = p.change.relation
	} else {
		p.result = c.resolveUnknownColumns(c.queryAt(st.Query, &scope{}, true))
		p.result.keepExceptions()
	}
	if p.change == nil || p.result.columns != nil {
		p.Columns = append([]Column{}, p.result.columns...)
	}
	for i, col := range p.Columns {
		p.Columns[i].Mod = modOf(col)
	}

	for i, t := range c.Params {
		if t == 0 || t == pgtype.Unknown {
			c.Params[i] = pgtype.Text
		}
	}
	p.Params = c.Params
	return p, nil
}

// IsVolatile reports whether the plan calls a function such as nextval or random.
func (p *Plan) IsVolatile() bool { return p.compiler.volatile > 0 }

// Run executes the plan, and calls fn with each result row, which is valid until fn returns. It returns the
// number of rows that a query returned or that a change affected.
func (p *Plan) Run(params []pgtype.Value, fn func(row []pgtype.Value) error) (count uint64, err error) {
	c := p.compiler
	defer c.memory.close()
	defer c.stopQueries()
	defer pgparse.Catch(&err)

	if len(params) < len(c.Params) {
		return 0, pgparse.Errorf(pgparse.CodeNoParameter, "there is no parameter $%d", len(params)+1)
	}
	c.Values = params
	for _, x := range c.constants {
		x.eval()
	}

	p.result.run(func(row []value) bool {
		count++
		check(fn(row))
		return true
	})
	// Last first, as in Postgres: a change may read the rows of an earlier change, and finish discards them.
	for _, inner := range slices.Backward(c.changes) {
		inner.finish()
	}
	if p.change != nil {
		count = p.change.count
	}
	return count, nil
}

// CompileExpr compiles an expression over the columns of a row. If as.Type is set, the result is converted as
// if it were assigned to a column of that type.
func CompileExpr(
	ctx context.Context, e *pgparse.Expr, columns []Column, as Column, opts Options,
) (f func(row []pgtype.Value) (pgtype.Value, error), err error) {
	defer pgparse.Catch(&err)

	c := newCompiler(ctx, opts)
	in := newFrame(len(columns))
	x := c.expr(e, (&scope{clause: "this expression"}).with(c.rangeOver("", in, columns)))
	if as.Type != 0 {
		x = c.assign(x, as)
	}
	return func(row []value) (v value, err error) {
		defer pgparse.Catch(&err)
		in.row = row
		return x.eval(), nil
	}, nil
}

// tick counts a unit of work, and periodically checks whether the statement was canceled.
func (c *compiler) tick() {
	c.ticks++
	if c.ticks%1024 == 0 {
		check(c.ctx.Err())
	}
}

// maxNodes limits the operations that one evaluation of an expression runs.
const maxNodes = 1 << 21

// countNode charges one node of the compiled statement to the memory budget. Views and BETWEEN can make that
// much larger than the statement's text.
func (c *compiler) countNode(operands int) {
	c.tick()
	c.memory.charge(nodeBytes + operandBytes*int64(min(operands, 2))) // a list of values needs no more
}
