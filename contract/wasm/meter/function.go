package meter

import "slices"

// body is a function that is being validated and rewritten in a single pass.
//
// Fuel is charged per run: a sequence of instructions that is entered only at its start, and left only at its
// end or by a trap. Each run deducts its price from the fuel before it begins. The remaining fuel is checked
// only where execution could otherwise take unbounded time: at the head of a loop, on entering and leaving a
// function, and before bulk memory operations.
type body struct {
	locals   []Type
	operands []Type
	blocks   []block

	done       code // code of the finished runs
	run        code // code of the current run, without its fuel charge
	price      int  // price of the current run
	isLoopHead bool // the current run begins a loop
	entryPrice int  // price of the first run, charged on function entry; -1 until that run ends

	instructions, joins, maxHeight int
	needsScratch                   bool
}

// block is an open block, loop or arm of an if, or the function itself.
type block struct {
	op byte
	Signature
	height int // height of the operand stack below the block

	isUnreachable bool // the rest of the block is unreachable, so operands may have any type
	isDropped     bool // the whole block is unreachable
	isTarget      bool // a reachable branch goes to the block
	checkedAt     int  // offset of the last br_table that checked the block's types
}

// labelTypes returns the types that a branch to the block carries.
func (b *block) labelTypes() []Type {
	if b.op == opLoop {
		return b.Parameters
	}
	return b.Results
}

// readFunction reads and validates the body of the module's next function, and writes the body to the output
// with fuel metering added.
func (w *rewriter) readFunction() {
	index := len(w.Imports) + w.bodies
	if index >= len(w.functions) {
		w.invalid("there are more functions than were announced")
		return
	}

	s, b := w.Types[w.functions[index]], &w.body
	*b = body{
		locals: append(b.locals[:0], s.Parameters...), operands: b.operands[:0], done: b.done[:0], run: b.run[:0], entryPrice: -1,
		blocks: append(b.blocks[:0], block{op: opBlock, Signature: Signature{Results: s.Results}}),
	}
	w.declareLocals(len(s.Parameters))
	for len(b.blocks) > 0 && w.err == nil {
		w.readInstruction(w.byte())
	}
	w.endRun()

	b.entryPrice, b.instructions = b.entryPrice+entryFuel+len(b.locals), b.instructions+entryFuel+len(b.locals)
	w.Instructions, w.bodies = w.Instructions+b.instructions, w.bodies+1
	w.checkLimit(uint64(w.Instructions), MaxInstructions, "instructions")
	w.out[sectionCode].add(appendSized(nil, w.wrapFunction(w.functions[index])))
}

func (b *body) size() int { return b.instructions + b.joins*len(b.locals) }

func (w *rewriter) declareLocals(parameters int) {
	b := &w.body
	w.each(MaxBytes, "groups of locals", func() {
		n, t := uint64(w.u32()), w.valueType()
		w.locals += n
		w.checkLimit(uint64(len(b.locals)-parameters)+n, maxParameters, "locals of a function")
		w.checkLimit(w.locals, maxTogether, "locals of all functions")
		if w.err == nil {
			b.locals = append(b.locals, slices.Repeat([]Type{t}, int(n))...)
		}
	})
}

// scratchTypes lists the types of the scratch locals that metering adds to a function when it needs them.
var scratchTypes = []Type{I32, F32, F64}

// scratch returns the index of the temporary local variable of type t that metering adds to the function.
func (b *body) scratch(t Type) int {
	b.needsScratch = true
	return len(b.locals) + slices.Index(scratchTypes, t)
}

// wrapFunction returns the metered code of the function. The original body becomes a block, and each return a
// branch out of that block. The code before the block reserves the function's stack slots, and the code after
// it releases them.
func (w *rewriter) wrapFunction(typ int) code {
	b, s := &w.body, w.Types[typ]
	locals := b.locals[len(s.Parameters):]
	if b.needsScratch {
		locals = slices.Concat(locals, scratchTypes)
	}
	c := code(appendIndex(make([]byte, 0, len(b.done)+2*len(locals)+64), len(locals)))
	for _, t := range locals {
		c = c.op(1, byte(t))
	}

	fuel, stack := w.fuelGlobal(), w.stackGlobal()
	slots := FrameSlots + len(b.locals) + b.maxHeight + b.size()/sizePerSlot
	c = c.adjustGlobal(stack, opI64Sub, slots).adjustGlobal(fuel, opI64Sub, b.entryPrice)
	c = c.with(opGlobalGet, fuel).with(opGlobalGet, stack).op(opI64Or).callHostIfNegative()

	c = w.appendResultType(c.op(opBlock), typ).op(b.done...)
	return c.adjustGlobal(stack, opI64Add, slots).with(opGlobalGet, fuel).callHostIfNegative().op(opEnd)
}

// appendResultType appends a block type with no parameters and with the results of the function type typ.
func (w *rewriter) appendResultType(c code, typ int) code {
	results := w.Types[typ].Results
	switch len(results) {
	case 0:
		return c.op(byte(noType))
	case 1:
		return c.op(byte(results[0]))
	}

	if _, known := w.resultType[typ]; !known {
		w.resultType[typ] = w.addType(Signature{Results: results})
	}
	return appendSigned(c, int64(w.resultType[typ]))
}

// endRun ends the current run, a sequence of instructions whose fuel is charged all at once. It writes the
// fuel charge, followed by the instructions, and begins a new run.
func (w *rewriter) endRun() {
	b := &w.body
	if b.entryPrice < 0 {
		b.entryPrice = b.price
	} else if b.price > 0 {
		b.price += runFuel
		b.done = b.done.adjustGlobal(w.fuelGlobal(), opI64Sub, b.price)
	}
	b.instructions += b.price
	if b.isLoopHead {
		b.done = b.done.with(opGlobalGet, w.fuelGlobal()).callHostIfNegative()
	}
	b.done, b.run, b.price, b.isLoopHead = b.done.op(b.run...), b.run[:0], 0, false
}

func (b *body) top() *block { return &b.blocks[len(b.blocks)-1] }

func (b *body) isReachable() bool { return !b.top().isUnreachable && !b.top().isDropped }

// markUnreachable notes that nothing reaches the rest of the innermost block.
func (b *body) markUnreachable() {
	b.operands, b.top().isUnreachable = b.operands[:b.top().height], true
}

func (w *rewriter) push(types ...Type) {
	b := &w.body
	b.operands = append(b.operands, types...)
	b.maxHeight = max(b.maxHeight, len(b.operands))
	w.checkLimit(uint64(len(b.operands)), maxOperands, "operands of a function at a time")
}

// pop pops an operand of type want, which may be anyType, and returns the most specific type known for it.
func (w *rewriter) pop(want Type) Type {
	b := &w.body
	w.peek(want)
	if len(b.operands) == b.top().height {
		return want
	}

	got := b.operands[len(b.operands)-1]
	b.operands = b.operands[:len(b.operands)-1]
	return max(got, want) // anyType is smaller than every real type
}

// peek records an error unless the operands on top of the stack have the given types.
func (w *rewriter) peek(types ...Type) {
	b := &w.body
	own := b.operands[b.top().height:]
	if len(own) < len(types) && !b.top().isUnreachable {
		w.invalid("an instruction lacks an operand")
	}
	for i := 1; i <= min(len(own), len(types)); i++ {
		if got, want := own[len(own)-i], types[len(types)-i]; got != want && got != anyType && want != anyType {
			w.invalid("an operand is of the wrong type")
		}
	}
}

// apply checks and pops operands of the given types, then pushes the results.
func (w *rewriter) apply(operands []Type, results ...Type) {
	b := &w.body
	w.peek(operands...)
	b.operands = b.operands[:max(len(b.operands)-len(operands), b.top().height)]
	w.push(results...)
}
