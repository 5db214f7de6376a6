package meter

// Type is a value type, encoded as in the binary format.
type Type byte

// The types of values.
const (
	I32 Type = 0x7f
	I64 Type = 0x7e
	F32 Type = 0x7d
	F64 Type = 0x7c

	vector    Type = 0x7b
	funcRef   Type = 0x70
	externRef Type = 0x6f
	noType    Type = 0x40 // type of a block without results
	anyType   Type = 0    // type of an operand in unreachable code
)

// Opcodes that the rewriter emits or handles specially.
const (
	opUnreachable  = 0x00
	opNop          = 0x01
	opBlock        = 0x02
	opLoop         = 0x03
	opIf           = 0x04
	opElse         = 0x05
	opEnd          = 0x0b
	opBr           = 0x0c
	opBrIf         = 0x0d
	opBrTable      = 0x0e
	opReturn       = 0x0f
	opCall         = 0x10
	opCallIndirect = 0x11
	opDrop         = 0x1a
	opSelect       = 0x1b
	opSelectTyped  = 0x1c
	opLocalGet     = 0x20
	opLocalSet     = 0x21
	opLocalTee     = 0x22
	opGlobalGet    = 0x23
	opGlobalSet    = 0x24
	opFirstLoad    = 0x28
	opFirstStore   = 0x36
	opMemorySize   = 0x3f
	opMemoryGrow   = 0x40
	opI32Const     = 0x41
	opI64Const     = 0x42
	opF64Const     = 0x44
	opI32LeU       = 0x4d
	opI64LtS       = 0x53
	opF32Eq        = 0x5b
	opF64Eq        = 0x61
	opI32Sub       = 0x6b
	opI64Add       = 0x7c
	opI64Sub       = 0x7d
	opI64Mul       = 0x7e
	opI64DivU      = 0x80
	opI64Or        = 0x84
	opI64ExtendU   = 0xad
	opLastNumeric  = 0xc4
	opPrefix       = 0xfc // precedes the opcodes below

	lastSaturating = 7
	opMemoryCopy   = 10
	opMemoryFill   = 11
)

// constOf returns the opcode of the const instruction for type t.
func constOf(t Type) byte { return opI32Const + byte(I32-t) }

// accesses describes the loads and stores, indexed by opcode minus opFirstLoad.
var accesses = [...]struct {
	value     Type
	alignment uint32 // log2 of the maximum alignment
}{
	{I32, 2}, {I64, 3}, {F32, 2}, {F64, 3}, {I32, 0}, {I32, 0}, {I32, 1}, {I32, 1}, {I64, 0}, {I64, 0}, {I64, 1}, {I64, 1},
	{I64, 2}, {I64, 2},
	{I32, 2}, {I64, 3}, {F32, 2}, {F64, 3}, {I32, 0}, {I32, 1}, {I64, 0}, {I64, 1}, {I64, 2},
}

// numericOp describes the operand and result types of a range of consecutive opcodes.
type numericOp struct {
	last     byte // last opcode of the range
	operands int
	from, to Type
	// computesNaN is set if the result may be a NaN whose bits depend on the processor.
	computesNaN bool
}

// numerics describes the instructions after opF64Const, in order of opcode.
var numerics = [...]numericOp{
	{0x45, 1, I32, I32, false}, {0x4f, 2, I32, I32, false}, // comparisons
	{0x50, 1, I64, I32, false}, {0x5a, 2, I64, I32, false},
	{0x60, 2, F32, I32, false}, {0x66, 2, F64, I32, false},

	{0x69, 1, I32, I32, false}, {0x78, 2, I32, I32, false}, // arithmetic; abs, neg and copysign change only the sign bit
	{0x7b, 1, I64, I64, false}, {0x8a, 2, I64, I64, false},
	{0x8c, 1, F32, F32, false}, {0x91, 1, F32, F32, true}, {0x97, 2, F32, F32, true}, {0x98, 2, F32, F32, false},
	{0x9a, 1, F64, F64, false}, {0x9f, 1, F64, F64, true}, {0xa5, 2, F64, F64, true}, {0xa6, 2, F64, F64, false},

	{0xa7, 1, I64, I32, false}, {0xa9, 1, F32, I32, false}, {0xab, 1, F64, I32, false}, // conversions
	{0xad, 1, I32, I64, false}, {0xaf, 1, F32, I64, false}, {0xb1, 1, F64, I64, false},
	{0xb3, 1, I32, F32, false}, {0xb5, 1, I64, F32, false}, {0xb6, 1, F64, F32, true},
	{0xb8, 1, I32, F64, false}, {0xba, 1, I64, F64, false}, {0xbb, 1, F32, F64, true},

	{0xbc, 1, F32, I32, false}, {0xbd, 1, F64, I64, false}, {0xbe, 1, I32, F32, false}, {0xbf, 1, I64, F64, false}, // reinterprets
	{0xc1, 1, I32, I32, false}, {opLastNumeric, 1, I64, I64, false}, // sign extensions
}

// numericOf returns the description of a numeric instruction. Its opcode must be greater than opF64Const, and
// at most opLastNumeric.
func numericOf(op byte) *numericOp {
	i := 0
	for numerics[i].last < op {
		i++
	}
	return &numerics[i]
}

// The const instructions for the canonical NaNs, which replace every NaN that arithmetic produces.
const (
	canonical32 = "\x43\x00\x00\xc0\x7f"
	canonical64 = "\x44\x00\x00\x00\x00\x00\x00\xf8\x7f"
)
