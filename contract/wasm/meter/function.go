package meter

import "slices"

// body is a function that is being validated and written, in one pass.
//
// It is paid by runs: instructions that are entered at the first one alone, and left at the last one or by a
// trap. Each run takes its price from the fuel before it begins. Whether any is left is asked only where time
// could otherwise pass without bounds: at the head of a loop, on the way into a function and out of it, and
// before work on much memory.
type body struct {
	locals   []Type
	operands []Type
	blocks   []block

	done       code // the runs so far
	run        code // the present one, without its payment
	price      int  // of that
	isLoopHead bool // it begins a loop
	entryPrice int  // of the first run, which is paid with the function; -1 during it

	instructions, joins, mostOperands int
	needsScratch                      bool
}

// block is a block, loop or branch of an if that is open, or the function itself.
type block struct {
	op byte
	Signature
	height int // of the operands below it

	isLeft    bool // what follows in it is unreachable, and takes operands of any type
	isDropped bool // all of it is unreachable
	isTarget  bool // of a branch that is written
	checkedAt int  // where the br_table stands that has looked at it last
}

// labelTypes returns the types that a branch to the block carries.
func (b *block) labelTypes() []Type {
	if b.op == opLoop {
		return b.Parameters
	}
	return b.Results
}

// readFunction reads the body of the next function, and writes it.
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
	w.limit(uint64(w.Instructions), MaxInstructions, "instructions")
	w.out[sectionCode].add(appendSized(nil, w.wrapFunction(w.functions[index])))
}

func (b *body) size() int { return b.instructions + b.joins*len(b.locals) }

func (w *rewriter) declareLocals(parameters int) {
	b := &w.body
	w.each(MaxBytes, "groups of locals", func() {
		n, t := uint64(w.u32()), w.valueType()
		w.locals += n
		w.limit(uint64(len(b.locals)-parameters)+n, maxParameters, "locals of a function")
		w.limit(w.locals, maxTogether, "locals of all functions")
		if w.err == nil {
			b.locals = append(b.locals, slices.Repeat([]Type{t}, int(n))...)
		}
	})
}

// scratchTypes are those of the locals that metering adds to a function that needs any.
var scratchTypes = []Type{I32, F32, F64}

// scratch returns the local of a type that metering keeps a value in.
func (b *body) scratch(t Type) int {
	b.needsScratch = true
	return len(b.locals) + slices.Index(scratchTypes, t)
}

// wrapFunction returns the function as the metered module has it: its body is a block, which every return
// leaves, between what takes its slots of the stack and what gives them back.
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
	slots := FrameSlots + len(b.locals) + b.mostOperands + b.size()/sizePerSlot
	c = c.adjustGlobal(stack, opI64Sub, slots).adjustGlobal(fuel, opI64Sub, b.entryPrice)
	c = c.with(opGlobalGet, fuel).with(opGlobalGet, stack).op(opI64Or).callHostIfNegative()

	c = w.appendResultType(c.op(opBlock), typ).op(b.done...)
	return c.adjustGlobal(stack, opI64Add, slots).with(opGlobalGet, fuel).callHostIfNegative().op(opEnd)
}

// appendResultType appends the type of a block that takes nothing, and leaves the results of a function's
// type.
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

// endRun writes the present run behind its payment, and begins another.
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

func (b *body) isReachable() bool { return !b.top().isLeft && !b.top().isDropped }

// markUnreachable notes that nothing reaches the rest of the innermost block.
func (b *body) markUnreachable() { b.operands, b.top().isLeft = b.operands[:b.top().height], true }

func (w *rewriter) push(types ...Type) {
	b := &w.body
	b.operands = append(b.operands, types...)
	b.mostOperands = max(b.mostOperands, len(b.operands))
	w.limit(uint64(len(b.operands)), maxOperands, "operands of a function at a time")
}

// pop takes an operand of a type, which may be anyType, and returns what is known of its type.
func (w *rewriter) pop(want Type) Type {
	b := &w.body
	w.peek(want)
	if len(b.operands) == b.top().height {
		return want
	}

	got := b.operands[len(b.operands)-1]
	b.operands = b.operands[:len(b.operands)-1]
	return max(got, want) // anyType is the least
}

// peek fails unless the operands on top have some types.
func (w *rewriter) peek(types ...Type) {
	b := &w.body
	own := b.operands[b.top().height:]
	if len(own) < len(types) && !b.top().isLeft {
		w.invalid("an instruction lacks an operand")
	}
	for i := 1; i <= min(len(own), len(types)); i++ {
		if got, want := own[len(own)-i], types[len(types)-i]; got != want && got != anyType && want != anyType {
			w.invalid("an operand is of the wrong type")
		}
	}
}

// apply takes operands of some types, and leaves results of others.
func (w *rewriter) apply(operands []Type, results ...Type) {
	b := &w.body
	w.peek(operands...)
	b.operands = b.operands[:max(len(b.operands)-len(operands), b.top().height)]
	w.push(results...)
}
