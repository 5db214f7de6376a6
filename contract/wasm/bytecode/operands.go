package bytecode

// operand is a value on WebAssembly's stack. Each height of the stack has a slot, its home. A constant or a
// local is not copied there until necessary, so that the four instructions of "a = b + 1" become one. Such an
// operand is deferred.
//
// A deferred local must be materialized, that is, copied to its home, before the local changes. All operands
// must be materialized where a block begins, because only some of the paths through the block would do so
// later.
type operand struct {
	slot       uint16
	isConstant bool
	value      uint64
}

// maxDeferred is how many operands on top of the stack may be deferred, that is, not yet copied into their
// stack slots. It bounds the search for operands that must be copied, and so keeps the translation's time
// linear.
const maxDeferred = 8

// home returns the slot in the function's frame that is reserved for the given position of WebAssembly's
// operand stack.
func (t *translator) home(height int) uint16 { return toSlot(t.firstOperand + height) }

// toSlot converts n to a slot number, and panics unless it is below MaxFrame, a bound that compiled code
// relies on. The limits of package meter keep frames well below MaxFrame.
func toSlot(n int) uint16 {
	if n >= MaxFrame {
		panic("a frame is too large")
	}
	return uint16(n)
}

func (t *translator) emit(in Instruction) {
	t.Code = append(t.Code, in)
	t.canRedirect = false
}

// emitResult emits an instruction that pushes its result.
func (t *translator) emitResult(in Instruction) {
	in.To = t.home(len(t.operands))
	t.push(operand{slot: in.To})
	t.emit(in)
	t.canRedirect = true
}

func (t *translator) emitMove(to uint16, from operand) {
	if from != (operand{slot: to}) {
		t.emit(Instruction{Op: Move, To: to, B: from.slot, IsConstant: from.isConstant, Value: from.value})
	}
}

func (t *translator) push(o operand) {
	if deepest := len(t.operands) - maxDeferred; deepest >= 0 {
		t.materialize(deepest)
	}
	t.operands = append(t.operands, o)
}

func (t *translator) pop() operand {
	o := t.operands[len(t.operands)-1]
	t.operands = t.operands[:len(t.operands)-1]
	return o
}

// popSlot pops an operand, and returns the register (slot) that holds it. A constant is first stored in a
// register, for instructions that cannot take a constant.
func (t *translator) popSlot() uint16 {
	if top := len(t.operands) - 1; t.operands[top].isConstant {
		t.materialize(top)
	}
	return t.pop().slot
}

// replaceOperands replaces the operands above height on the stack with n new operands. Each new operand is
// stored in the slot that belongs to its stack position.
func (t *translator) replaceOperands(height, n int) {
	t.operands = t.operands[:height]
	for i := range n {
		t.push(operand{slot: t.home(height + i)})
	}
}

func (t *translator) materialize(height int) {
	t.emitMove(t.home(height), t.operands[height])
	t.operands[height] = operand{slot: t.home(height)}
}

// materializeTop copies the top n operands, or all if there are fewer, to the slots that belong to their
// positions on the operand stack (see [translator.home]).
func (t *translator) materializeTop(n int) {
	for height := max(len(t.operands)-min(n, maxDeferred), 0); height < len(t.operands); height++ {
		t.materialize(height)
	}
}

// setLocal pops an operand into a local's slot.
func (t *translator) setLocal(slot uint16) {
	value := t.pop()
	for height := max(len(t.operands)-maxDeferred, 0); height < len(t.operands); height++ {
		if t.operands[height] == (operand{slot: slot}) {
			t.materialize(height)
		}
	}

	last, home := &t.Code[len(t.Code)-1], t.home(len(t.operands))
	if t.canRedirect && last.To == home && value == (operand{slot: home}) {
		last.To = slot
		return
	}
	t.emitMove(slot, value)
}
