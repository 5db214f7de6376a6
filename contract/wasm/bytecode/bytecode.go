// Package bytecode translates a metered WebAssembly module from stack code to register code. Package engine
// interprets the register code.
//
// The registers are the 64-bit slots of a function's frame:
//
//	parameters or results | link | other locals | operands
//
// In a slot that holds a 32-bit value, the upper 32 bits are always zero. A callee's frame begins at its
// arguments, among the caller's operands, and the callee leaves its results there. The link slot has the
// return address in its lower half, and the distance to the caller's frame in its upper half.
//
// The translation takes time and memory in proportion to the module's size. It reads only the output of
// package meter, which is a valid module that counts its own fuel. So the register code is never stored, and
// its format may change freely.
package bytecode

import "aergo/contract/wasm/meter"

// MaxFrame is the maximum number of slots in a function's frame.
const MaxFrame = 2048

// Program is a translated module. It is immutable.
type Program struct {
	// Code has the instructions of all functions. The first is a Stop, so a return address of 0 returns to
	// the host.
	Code    []Instruction
	Exports map[string]Function
	Table   []Element
	// Globals holds the initial values of the module's global variables. The last two variables are
	// meter.Fuel and meter.Stack.
	Globals []uint64
	Memory  meter.Limits // in pages
	Data    []Segment
}

// Function is a function's offset in Program.Code, and its type.
type Function struct {
	Entry uint32
	meter.Signature
}

// Link returns an index into the stack frame of a function of type s. The frame's entry at that index holds
// the return address and the distance to the caller's frame.
func Link(s meter.Signature) int { return max(len(s.Parameters), len(s.Results)) }

// Element is an entry of a module's table of functions for indirect calls. Functions with equal signatures
// have the same Type. Type is 0 if the entry has no function.
type Element struct{ Type, Entry uint32 }

// Segment is a part of the initial memory.
type Segment struct {
	Offset uint32
	Bytes  []byte
}

// Instruction is an operation on the slots To, A and B. Its first operand x is slot A. Its second operand y
// is slot B, or Value if IsConstant is set.
type Instruction struct {
	Op         Op
	IsConstant bool
	To, A, B   uint16
	Value      uint64
}

// Op is the opcode of an instruction in the register-based bytecode into which this package translates
// WebAssembly.
type Op byte

// The operations of this bytecode that differ from WebAssembly's.
const (
	Stop         Op = iota // Stop returns to the host.
	Trap                   // Trap ends the call with a trap.
	Move                   // To = y
	Clear                  // Clear zeroes B slots, starting at To.
	Select                 // To = x if slot Value is not 0, and y otherwise
	Jump                   // Jump copies B slots from A to To, and jumps to Value.
	JumpIf                 // JumpIf jumps to Value if x is not 0.
	JumpUnless             // JumpUnless jumps to Value if x is 0.
	JumpTable              // JumpTable skips min(x, Value) of the Jumps that follow it.
	Call                   // Call calls the entry Value, with the callee's frame at To and its link at B.
	CallIndirect           // CallIndirect is like Call for element x of the table, whose type must be Value.
	Return                 // Return returns through the link x.
	Import                 // Import runs import number Value on the first B slots.
	Check                  // Check calls the meter's host function if x is negative.
	GetGlobal              // To = global Value
	SetGlobal              // global Value = x
	AddToGlobal            // global B += Value
	MemoryCopy             // MemoryCopy copies y bytes from address x to the address in To.
	MemoryFill             // MemoryFill sets y bytes at the address in To to x.
)

// The saturating conversions, which have prefixed opcodes in WebAssembly.
const (
	I32TruncSatF32S Op = iota + 0x20
	I32TruncSatF32U
	I32TruncSatF64S
	I32TruncSatF64U
	I64TruncSatF32S
	I64TruncSatF32U
	I64TruncSatF64S
	I64TruncSatF64U
)

// The operations on memory, with WebAssembly's opcodes. The address is x + Value, and a store writes y.
const (
	I32Load Op = iota + 0x28
	I64Load
	F32Load
	F64Load
	I32Load8S
	I32Load8U
	I32Load16S
	I32Load16U
	I64Load8S
	I64Load8U
	I64Load16S
	I64Load16U
	I64Load32S
	I64Load32U

	I32Store
	I64Store
	F32Store
	F64Store
	I32Store8
	I32Store16
	I64Store8
	I64Store16
	I64Store32

	MemorySize
	MemoryGrow
)

// The numeric operations, with WebAssembly's opcodes. Each sets To from x, or from x and y.
const (
	I32Eqz Op = iota + 0x45
	I32Eq
	I32Ne
	I32LtS
	I32LtU
	I32GtS
	I32GtU
	I32LeS
	I32LeU
	I32GeS
	I32GeU

	I64Eqz
	I64Eq
	I64Ne
	I64LtS
	I64LtU
	I64GtS
	I64GtU
	I64LeS
	I64LeU
	I64GeS
	I64GeU

	F32Eq
	F32Ne
	F32Lt
	F32Gt
	F32Le
	F32Ge

	F64Eq
	F64Ne
	F64Lt
	F64Gt
	F64Le
	F64Ge

	I32Clz
	I32Ctz
	I32Popcnt
	I32Add
	I32Sub
	I32Mul
	I32DivS
	I32DivU
	I32RemS
	I32RemU
	I32And
	I32Or
	I32Xor
	I32Shl
	I32ShrS
	I32ShrU
	I32Rotl
	I32Rotr

	I64Clz
	I64Ctz
	I64Popcnt
	I64Add
	I64Sub
	I64Mul
	I64DivS
	I64DivU
	I64RemS
	I64RemU
	I64And
	I64Or
	I64Xor
	I64Shl
	I64ShrS
	I64ShrU
	I64Rotl
	I64Rotr

	F32Abs
	F32Neg
	F32Ceil
	F32Floor
	F32Trunc
	F32Nearest
	F32Sqrt
	F32Add
	F32Sub
	F32Mul
	F32Div
	F32Min
	F32Max
	F32Copysign

	F64Abs
	F64Neg
	F64Ceil
	F64Floor
	F64Trunc
	F64Nearest
	F64Sqrt
	F64Add
	F64Sub
	F64Mul
	F64Div
	F64Min
	F64Max
	F64Copysign

	I32WrapI64
	I32TruncF32S
	I32TruncF32U
	I32TruncF64S
	I32TruncF64U
	I64ExtendI32S
	I64ExtendI32U
	I64TruncF32S
	I64TruncF32U
	I64TruncF64S
	I64TruncF64U
	F32ConvertI32S
	F32ConvertI32U
	F32ConvertI64S
	F32ConvertI64U
	F32DemoteF64
	F64ConvertI32S
	F64ConvertI32U
	F64ConvertI64S
	F64ConvertI64U
	F64PromoteF32

	I32ReinterpretF32
	I64ReinterpretF64
	F32ReinterpretI32
	F64ReinterpretI64

	I32Extend8S
	I32Extend16S
	I64Extend8S
	I64Extend16S
	I64Extend32S
)

// IsBinary reports whether op is a numeric operation with two operands.
func (op Op) IsBinary() bool {
	return op >= I32Eq && op <= F64Ge && op != I64Eqz ||
		op >= I32Add && op <= I32Rotr || op >= I64Add && op <= I64Rotr ||
		op >= F32Add && op <= F32Copysign || op >= F64Add && op <= F64Copysign
}

// Width returns the number of bytes that a load or a store accesses.
func (op Op) Width() uint64 { return uint64(widths[op-I32Load]) }

var widths = [...]byte{4, 8, 4, 8, 1, 1, 2, 2, 1, 1, 2, 2, 4, 4, 4, 8, 4, 8, 1, 2, 1, 2, 4}
