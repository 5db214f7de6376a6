package aergosql

import (
	"sync/atomic"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// This file defines the bytecode. docs/spec/bytecode.md describes each instruction.

// opcode is the operation of an instruction. The machine tells groups of opcodes by their order.
type opcode uint8

const (
	opCharge opcode = iota
	opMove
	opJump
	opEval

	opAdd
	opSubtract
	opMultiply
	opDivide
	opRemainder
	opEqual
	opUnequal
	opLess
	opAtMost
	opGreater
	opAtLeast
	opConcat
	opIs
	opNegate
	opNot
	opInvert
	opIsNull
	opLike
	opCast
	opIndex
	opGrow
	opList
	opInList
	opBuiltin
	opFormula

	opAnd
	opOr
	opEndAnd
	opEndOr
	opWhen
	opThen
	opMatch
	opCoalesce

	opColumn
	opAggregate
	opScalar
	opExists
	opCollect
	opInQuery

	opLine
	opIf
	opRequire
	opRange
	opNext
	opEach
	opRows
	opTry
	opInsert
	opUpdate
	opDelete
	opEmit
	opCall
	opReturn
	opExit
)

// operand is a register if it is zero or more, and otherwise the constant with the index ^operand.
type operand = int32

// instruction is one operation of the register machine. By convention a is the register that gets the result,
// and b and c are operands or indexes into the tables of the code.
type instruction struct {
	op opcode
	// steps are charged before the operation. They stand for parts of the source that cost one step each, and
	// between which nothing else can fail.
	steps   int32
	a, b, c int32
	jump    int32
}

// code is a compiled function, row condition or formula.
type code struct {
	instructions []instruction
	origins      []origin // by instruction
	regions      []region
	variables    int // they are the first registers
	registers    int

	constants []lang.Value
	lists     [][]operand
	routines  []routine
	columns   []*syntax.Column
	casts     []*syntax.Cast
	builtins  []builtinCall
	queries   []*query
	writes    []*write
	calls     []call
	blocks    []*block
}

// origin says which part of the source an instruction belongs to. Only a failure reads it.
type origin struct {
	line   int32 // of the innermost statement; 0 for none
	region int32 // of the innermost expression; none outside expressions
}

// none is an index that refers to nothing.
const none = -1

// region is the instructions of one expression. A prediction that ignores a refusal in it goes on at its end,
// with an unknown result.
type region struct {
	parent int32
	result int32
	end    int32
	// The real run may skip a speculative expression if the guard is unknown.
	isSpeculative bool
	guard         operand
}

// span is the instructions from one index up to another, exclusive.
type span struct{ from, to int32 }

// routine is an expression that an instruction evaluates on demand, such as a query's condition for each row.
type routine struct {
	span
	steps  int32 // charged after the instructions
	result operand
}

// block describes a compound statement, or a REQUIRE.
type block struct {
	conditions []routine
	bodies     []span
	assigns    []int // the variables that the bodies set
	query      *query
	name       string   // of the loop's row, or the default message
	message    *routine // nil for the default
}

type builtinCall struct {
	name      string
	run       builtin
	takesNull bool
}

type call struct {
	*syntax.Call
	own *function // nil for a function of another contract
}

// query is the plan of a SELECT. The embedded tree gives its shape, and the fields hold the routines of its
// expressions.
type query struct {
	*syntax.Query
	items         []routine // a star has none
	from          []source
	where         []*condition
	group         []routine
	order         []routine // an order by an item has none
	arguments     []routine // by aggregate; count(*) has none
	having        *routine
	limit, offset *routine
	union         *query
}

// source is a table of a query or a write.
type source struct {
	*syntax.Source
	on []*condition
}

// condition is a term of WHERE or ON. Which terms a search can use depends on the tables' columns, so the
// planner decides that at run time, from the names in the tree.
type condition struct {
	tree  syntax.Expr
	whole routine
	sides [2]routine // of a comparison; of BETWEEN its bounds

	// planned is the planner's last decision, if that depends on nothing but one table.
	planned atomic.Pointer[usage]
}

// write is the plan of an INSERT, an UPDATE or a DELETE.
type write struct {
	from    []source // its table
	columns []string
	rows    [][]routine // an UPDATE has one
	query   *query
	where   []*condition
}
