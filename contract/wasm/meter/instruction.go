package meter

import "encoding/binary"

// readInstruction reads the immediates that follow op, checks the operand types, and writes the instruction
// unless it is unreachable.
func (w *rewriter) readInstruction(op byte) {
	b := &w.body
	switch op {
	case opBlock, opLoop, opIf:
		w.readBlockStart(op)
	case opElse:
		w.readElse()
	case opEnd:
		w.readEnd()
	case opNop:
	default:
		isReachable, before := b.isReachable(), len(b.run)
		price := w.readPlain(op)
		if !isReachable {
			b.run = b.run[:before]
			return
		}
		b.price += price
		if op == opBrIf {
			w.endRun()
		}
	}
}

// readPlain copies an instruction that neither opens nor closes a WebAssembly block to the rewritten code,
// and returns its cost in fuel.
func (w *rewriter) readPlain(op byte) int {
	b := &w.body
	switch {
	case op > opF64Const && op <= opLastNumeric:
		return w.readNumeric(op)
	case op >= opLocalGet && op <= opGlobalSet:
		w.readVariable(op)
	case op >= opI32Const && op <= opF64Const:
		t := I32 - Type(op-opI32Const)
		b.run = w.literal(b.run.op(op), t)
		w.push(t)
	case op >= opFirstLoad && op < opMemorySize:
		w.readMemoryAccess(op)
	case op == opBr, op == opBrIf, op == opReturn:
		return w.readBranch(op)
	case op == opBrTable:
		return w.readBranchTable()
	case op == opCall, op == opCallIndirect:
		return w.readCall(op)
	case op == opUnreachable:
		b.run = b.run.op(op)
		b.markUnreachable()
	case op == opDrop:
		b.run = b.run.op(op)
		w.pop(anyType)
	case op == opSelect, op == opSelectTyped:
		w.readSelect(op)
	case op == opMemorySize:
		w.readMemoryIndex()
		b.run = b.run.op(op, 0)
		w.push(I32)
	case op == opMemoryGrow:
		return w.readMemoryGrow()
	case op == opPrefix:
		return w.readPrefixed(w.u32())
	default:
		w.unsupported("instruction %#02x is unknown, or one of references, vectors, threads, tail calls or exceptions", op)
	}
	return 1
}

func (w *rewriter) readNumeric(op byte) int {
	b, n := &w.body, numericOf(op)
	w.apply([]Type{n.from, n.from}[:n.operands], n.to)
	b.run = b.run.op(op)
	if !n.computesNaN {
		return 1
	}

	x, nan, equal := b.scratch(n.to), canonical32, byte(opF32Eq)
	if n.to == F64 {
		nan, equal = canonical64, opF64Eq
	}
	b.run = append(b.run.with(opLocalTee, x), nan...).with(opLocalGet, x).with(opLocalGet, x).op(equal, opSelect)
	return floatFuel
}

func (w *rewriter) readVariable(op byte) {
	b := &w.body
	var i int
	var ok bool
	v := global{isMutable: true}
	if op < opGlobalGet {
		if i, ok = w.index(len(b.locals), "local"); ok {
			v.Type = b.locals[i]
		}
	} else if i, ok = w.index(len(w.globals), "global"); ok {
		v = w.globals[i]
	}
	b.run = b.run.with(op, i)

	if op == opGlobalSet && !v.isMutable {
		w.invalid("global %d is constant", i)
	}
	if op != opLocalGet && op != opGlobalGet {
		w.pop(v.Type)
	}
	if op != opLocalSet && op != opGlobalSet {
		w.push(v.Type)
	}
}

func (w *rewriter) readSelect(op byte) {
	t := anyType
	if op == opSelectTyped {
		if w.u32() != 1 {
			w.invalid("a select does not have exactly one type")
		}
		t = w.valueType()
	}
	w.pop(I32)
	w.push(w.pop(w.pop(t)))
	w.body.run = w.body.run.op(opSelect)
}

// readMemoryAccess reads a load or a store. Its alignment is a hint, and is not passed on.
func (w *rewriter) readMemoryAccess(op byte) {
	a := accesses[op-opFirstLoad]
	if w.u32() > a.alignment || w.Memory == nil {
		w.invalid("there is no memory, or an alignment is larger than its value")
	}
	w.body.run = binary.AppendUvarint(w.body.run.op(op, 0), uint64(w.u32()))

	if op < opFirstStore {
		w.apply([]Type{I32}, a.value)
	} else {
		w.apply([]Type{I32, a.value})
	}
}

// readMemoryIndex reads and validates an instruction's memory index. It returns false if the reader has an
// error.
func (w *rewriter) readMemoryIndex() bool {
	if w.byte() != 0 || w.Memory == nil {
		w.invalid("an instruction names a memory that is not there")
	}
	return w.err == nil
}

// readMemoryGrow reads a memory.grow and returns its price. The metered code charges for pages before it
// allocates them, and charges for none if they would exceed the maximum.
func (w *rewriter) readMemoryGrow() int {
	b := &w.body
	if !w.readMemoryIndex() {
		return 0
	}
	w.apply([]Type{I32}, I32)

	c := appendSigned(b.run.with(opLocalTee, b.scratch(I32)).op(opI32Const), int64(w.maxPages()))
	c = code(c).op(opMemorySize, 0, opI32Sub, opI32LeU, opIf, byte(noType))
	b.run = w.appendPayment(c, opI64Mul, PageFuel).op(opEnd).with(opLocalGet, b.scratch(I32)).op(opMemoryGrow, 0)
	return bulkFuel
}

// appendPayment appends code that deducts fuel for the amount in the i32 scratch local. To get the fuel, the
// code applies op, a multiplication or a division, to that amount and the argument by.
func (w *rewriter) appendPayment(c code, op byte, by int) code {
	fuel := w.fuelGlobal()
	c = c.with(opGlobalGet, fuel).with(opLocalGet, w.body.scratch(I32)).op(opI64ExtendU).i64(by).op(op, opI64Sub)
	return c.with(opGlobalSet, fuel).with(opGlobalGet, fuel).callHostIfNegative()
}

// readPrefixed reads an instruction that follows opPrefix, and returns its price.
func (w *rewriter) readPrefixed(op uint32) int {
	b := &w.body
	switch {
	case op <= lastSaturating:
		w.apply([]Type{F32 - Type(op>>1&1)}, I32-Type(op>>2))
		b.run = b.run.op(opPrefix, byte(op))
		return 1
	case op != opMemoryCopy && op != opMemoryFill:
		w.unsupported("instruction 0xfc %d is unknown, or one of tables or passive segments", op)
		return 0
	}

	w.readMemoryIndex()
	w.apply([]Type{I32, I32, I32})
	b.run = w.appendPayment(b.run.with(opLocalTee, b.scratch(I32)), opI64DivU, bytesPerFuel).op(opPrefix, byte(op), 0)
	if op == opMemoryCopy {
		w.readMemoryIndex()
		b.run = b.run.op(0)
	}
	return bulkFuel
}
