package meter

import "slices"

// readBlockStart reads a block, a loop or an if.
func (w *rewriter) readBlockStart(op byte) {
	b := &w.body
	s, written := w.readBlockType()
	if op == opIf {
		w.pop(I32)
	}
	w.apply(s.Parameters)

	isDropped := !b.isReachable()
	b.blocks = append(b.blocks, block{op: op, Signature: s, height: len(b.operands), isDropped: isDropped})
	w.checkLimit(uint64(len(b.blocks)-1), maxNesting, "nested blocks")
	w.push(s.Parameters...)
	if isDropped {
		return
	}

	b.run, b.price = appendSigned(b.run.op(op), written), b.price+1+len(s.Parameters)+len(s.Results)
	if op != opBlock {
		w.endRun()
	}
	if op == opLoop {
		b.isLoopHead, b.price, b.joins = true, roundFuel, b.joins+1
	}
}

// readBlockType reads a block's type. It returns the signature and the signed number that encodes it.
func (w *rewriter) readBlockType() (Signature, int64) {
	from := w.at
	n := w.signed(33)
	switch {
	case w.err != nil:
	case n >= int64(len(w.Types)) || n < 0 && w.at > from+1:
		w.invalid("there is no type %d", n)
	case n >= 0:
		w.checkLimit(uint64(len(w.Types[n].Parameters)), maxResults, "parameters of a block")
		return w.Types[n], n
	case Type(w.data[from]) != noType:
		w.at = from
		return Signature{Results: []Type{w.valueType()}}, n
	}
	return Signature{}, n
}

// checkBlockResults checks that the innermost WebAssembly block leaves its results on the operand stack, and
// nothing else.
func (w *rewriter) checkBlockResults() {
	b := &w.body
	w.apply(b.top().Results)
	if len(b.operands) != b.top().height {
		w.invalid("a block leaves more than its results")
	}
}

// readElse reads an else.
func (w *rewriter) readElse() {
	b, top := &w.body, w.body.top()
	if top.op != opIf {
		w.invalid("an else has no if")
	}
	w.checkBlockResults()
	top.op, top.isUnreachable = opElse, false
	w.push(top.Parameters...)

	if !top.isDropped {
		b.run = b.run.op(opElse)
		w.endRun()
	}
}

// readEnd handles the instruction "end", which closes the innermost block.
func (w *rewriter) readEnd() {
	b, top := &w.body, *w.body.top()
	if top.op == opIf && !slices.Equal(top.Parameters, top.Results) {
		w.invalid("an if without an else leaves other values than it takes")
	}
	w.checkBlockResults()
	b.blocks = b.blocks[:len(b.blocks)-1]
	w.push(top.Results...)
	if top.isDropped {
		return
	}

	b.run = b.run.op(opEnd)
	isJoin := top.op == opIf || top.op == opElse || top.op == opBlock && top.isTarget
	if isJoin {
		b.joins++
	}
	if isJoin || top.isUnreachable {
		w.endRun()
	}
}

// target returns the block that a branch of the given depth goes to, and marks it as a target if the branch
// is reachable.
func (b *body) target(depth int) *block {
	to := &b.blocks[len(b.blocks)-1-depth]
	if b.isReachable() {
		to.isTarget = true
	}
	return to
}

// readBranch reads a br, br_if or return instruction, and returns its cost in fuel.
func (w *rewriter) readBranch(op byte) int {
	b := &w.body
	depth := len(b.blocks) - 1
	if op == opReturn {
		op = opBr
	} else {
		depth, _ = w.index(len(b.blocks), "label")
	}
	b.run = b.run.with(op, depth)

	carried := b.target(depth).labelTypes()
	if op == opBrIf {
		w.pop(I32)
	}
	w.apply(carried, carried...)
	if op == opBr {
		b.markUnreachable()
	}
	return 1 + len(carried)
}

// readBranchTable reads a br_table, and returns its price.
func (w *rewriter) readBranchTable() int {
	b, at, arity := &w.body, w.at, -1
	w.pop(I32)
	n := w.u32()
	b.run = b.run.with(opBrTable, int(n))

	for i := uint64(0); i <= uint64(n) && w.err == nil; i++ {
		depth, _ := w.index(len(b.blocks), "label")
		b.run = appendIndex(b.run, depth)
		to := b.target(depth)
		if to.checkedAt == at {
			continue
		}
		if arity >= 0 && len(to.labelTypes()) != arity {
			w.invalid("the labels of a br_table take different numbers of values")
		}
		to.checkedAt, arity = at, len(to.labelTypes())
		w.peek(to.labelTypes()...)
	}
	if b.isReachable() && w.err == nil {
		b.instructions += int(n) + 1
	}
	b.markUnreachable()
	return 1 + arity
}

// readCall reads a call or a call_indirect, and returns its price.
func (w *rewriter) readCall(op byte) int {
	b := &w.body
	var typ int
	var ok bool
	if op == opCall {
		var f int
		if f, ok = w.index(len(w.functions), "function"); ok {
			typ, b.run = w.functions[f], b.run.with(op, meteredIndex(f))
		}
	} else {
		typ, _ = w.index(len(w.Types), "type")
		_, ok = w.index(w.out[sectionTable].count, "table")
		b.run = b.run.with(op, typ).op(0)
		w.pop(I32)
	}

	if ok {
		w.apply(w.Types[typ].Parameters, w.Types[typ].Results...)
	}
	return 1
}
