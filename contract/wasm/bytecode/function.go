package bytecode

import "aergo/contract/wasm/meter"

// The WebAssembly opcodes that have no Op with the same number.
const (
	wasmUnreachable  = 0x00
	wasmBlock        = 0x02
	wasmLoop         = 0x03
	wasmIf           = 0x04
	wasmElse         = 0x05
	wasmEnd          = 0x0b
	wasmBr           = 0x0c
	wasmBrIf         = 0x0d
	wasmBrTable      = 0x0e
	wasmCall         = 0x10
	wasmCallIndirect = 0x11
	wasmDrop         = 0x1a
	wasmSelect       = 0x1b
	wasmLocalGet     = 0x20
	wasmLocalSet     = 0x21
	wasmLocalTee     = 0x22
	wasmGlobalGet    = 0x23
	wasmGlobalSet    = 0x24
	wasmI32Const     = 0x41
	wasmI64Const     = 0x42
	wasmF32Const     = 0x43
	wasmF64Const     = 0x44
	wasmPrefix       = 0xfc

	prefixedMemoryCopy = 10
	prefixedMemoryFill = 11
)

// checkCode is the WebAssembly sequence that package meter inserts to call the host when the fuel or the
// stack is used up: i64.const 0, i64.lt_s, if, call 0, end. The string omits the first opcode, i64.const, and
// begins with its operand 0.
const checkCode = "\x00\x53\x04\x40\x10\x00\x0b"

// body is the function that is being translated.
type body struct {
	parameters   int
	link         int
	firstOperand int // slot of the bottom of the operand stack
	operands     []operand
	blocks       []block
	// canRedirect is set if the last instruction computes a result and no jump targets the next instruction.
	// The last instruction may then be changed to write its result directly to a local variable, instead of
	// to the result's slot on the operand stack.
	canRedirect bool
}

func (t *translator) translateFunction(s meter.Signature) {
	locals := t.index()
	t.bytes(2 * locals) // the meter declares each local as its own two-byte group
	link := Link(s)
	t.body = body{
		parameters: len(s.Parameters), link: link, firstOperand: link + 1 + locals,
		operands: t.operands[:0], blocks: append(t.blocks[:0], block{results: len(s.Results)}),
	}

	t.entries = append(t.entries, uint32(len(t.Code)))
	if locals > 0 {
		t.emit(Instruction{Op: Clear, To: toSlot(link + 1), B: uint16(locals)})
	}
	for len(t.blocks) > 0 {
		t.translateInstruction(t.byte())
	}
	for i, result := range t.operands {
		t.emitMove(uint16(i), result)
	}
	t.emit(Instruction{Op: Return, A: toSlot(link)})
}

func (t *translator) translateInstruction(op byte) {
	switch op {
	case wasmUnreachable:
		t.emit(Instruction{Op: Trap})
		t.dropBlockOperands()
	case wasmBlock, wasmLoop, wasmIf:
		t.beginBlock(op)
	case wasmElse:
		t.beginElse()
	case wasmEnd:
		t.endBlock()
	case wasmBr:
		t.emitBranch(t.readTarget())
		t.dropBlockOperands()
	case wasmBrIf:
		t.translateBranchIf()
	case wasmBrTable:
		t.translateBranchTable()
	case wasmCall:
		function := t.index()
		t.emitCall(Instruction{Op: Call, Value: uint64(function)}, t.types[t.functions[function]])
	case wasmCallIndirect:
		typ := t.index()
		t.byte() // table index
		t.emitCall(Instruction{Op: CallIndirect, A: t.popSlot(), Value: uint64(t.typeIDs[typ])}, t.types[typ])
	case wasmDrop:
		t.pop()
	case wasmSelect:
		condition, y, x := t.popSlot(), t.popSlot(), t.popSlot()
		t.emitResult(Instruction{Op: Select, A: x, B: y, Value: uint64(condition)})
	case wasmLocalGet:
		t.push(operand{slot: t.local()})
	case wasmLocalSet:
		t.setLocal(t.local())
	case wasmLocalTee:
		slot := t.local()
		t.setLocal(slot)
		t.push(operand{slot: slot})
	case wasmGlobalGet:
		t.translateGlobalGet()
	case wasmGlobalSet:
		t.emit(Instruction{Op: SetGlobal, A: t.popSlot(), Value: t.unsigned()})
	case wasmI32Const, wasmI64Const, wasmF32Const, wasmF64Const:
		if op == wasmI64Const && t.skip(checkCode) {
			t.emit(Instruction{Op: Check, A: t.popSlot()})
		} else {
			t.push(operand{isConstant: true, value: t.constant(op)})
		}
	case wasmPrefix:
		t.translatePrefixed(t.byte())
	default:
		t.translateOperation(Op(op))
	}
}

// local reads the index of a local, and returns its slot.
func (t *translator) local() uint16 {
	index := t.index()
	if index < t.parameters {
		return toSlot(index)
	}
	return toSlot(t.link + 1 + index - t.parameters)
}

// translateGlobalGet translates a global.get. It fuses "global.get g, i64.const n, i64.sub, global.set g",
// and the same with i64.add, into one instruction, since package meter inserts that sequence before each run
// of instructions to charge fuel.
func (t *translator) translateGlobalGet() {
	global, ahead := t.index(), t.reader
	if ahead.byte() == wasmI64Const {
		amount, op := ahead.signed(), Op(ahead.byte())
		if op == I64Sub {
			amount = -amount
		}
		if (op == I64Add || op == I64Sub) && ahead.byte() == wasmGlobalSet && ahead.index() == global {
			t.reader = ahead
			t.emit(Instruction{Op: AddToGlobal, B: uint16(global), Value: uint64(amount)})
			return
		}
	}
	t.emitResult(Instruction{Op: GetGlobal, Value: uint64(global)})
}

func (t *translator) emitCall(call Instruction, s meter.Signature) {
	t.materializeTop(len(s.Parameters))
	height := len(t.operands) - len(s.Parameters)
	call.To, call.B = t.home(height), t.home(height+Link(s))
	t.emit(call)
	t.replaceOperands(height, len(s.Results))
}

func (t *translator) translatePrefixed(op byte) {
	in := Instruction{Op: MemoryFill}
	switch op {
	case prefixedMemoryCopy:
		in.Op = MemoryCopy
		t.bytes(2) // memory indexes
	case prefixedMemoryFill:
		t.byte()
	default:
		t.emitResult(Instruction{Op: I32TruncSatF32S + Op(op), A: t.popSlot()})
		return
	}

	in.B, in.A, in.To = t.popSlot(), t.popSlot(), t.popSlot()
	t.emit(in)
}

// translateOperation translates an instruction whose opcode is an Op.
func (t *translator) translateOperation(op Op) {
	switch {
	case op < I32Store:
		t.byte() // alignment hint
		t.emitResult(Instruction{Op: op, A: t.popSlot(), Value: t.unsigned()})
	case op < MemorySize:
		t.byte()
		y, x := t.popSlot(), t.popSlot()
		t.emit(Instruction{Op: op, A: x, B: y, Value: t.unsigned()})
	case op == MemorySize:
		t.byte() // memory index
		t.emitResult(Instruction{Op: op})
	case op == MemoryGrow:
		t.byte()
		t.emitResult(Instruction{Op: op, A: t.popSlot()})
	case op == I64ExtendI32U, op >= I32ReinterpretF32 && op <= F64ReinterpretI64:
		// These conversions change no bits of the operand as it is stored, so they need no instruction.
	case op.IsBinary():
		y := t.pop()
		t.emitResult(Instruction{Op: op, A: t.popSlot(), B: y.slot, IsConstant: y.isConstant, Value: y.value})
	default:
		t.emitResult(Instruction{Op: op, A: t.popSlot()})
	}
}
