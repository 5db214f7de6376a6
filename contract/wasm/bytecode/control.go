package bytecode

// block is a WebAssembly block, loop or if whose end has not been reached yet, or the function itself.
// Wherever control paths join, every operand is in its home slot: the slot that belongs to its height on the
// stack.
type block struct {
	height              int // height of the operand stack below the block
	parameters, results int

	isLoop bool
	start  int   // first instruction, for branches to a loop
	toElse int   // the jump from an if to its else branch; 0 if none is left to patch
	toEnd  []int // jumps to patch when the block ends
}

// arity returns the number of values that a branch to the block carries.
func (b *block) arity() int {
	if b.isLoop {
		return b.parameters
	}
	return b.results
}

func (t *translator) innermost() *block { return &t.blocks[len(t.blocks)-1] }

// readTarget reads the label of a WebAssembly branch instruction, and returns the enclosing control block
// that the label refers to.
func (t *translator) readTarget() *block { return &t.blocks[len(t.blocks)-1-t.index()] }

// label returns the offset of the next instruction, and marks it as a jump target.
func (t *translator) label() int {
	t.canRedirect = false
	return len(t.Code)
}

// patchJump points an earlier jump at the next instruction.
func (t *translator) patchJump(jump int) { t.Code[jump].Value = uint64(t.label()) }

// dropBlockOperands discards the innermost block's operands after an unconditional branch or a trap. The next
// instruction is an else or an end, since package meter has removed unreachable code.
func (t *translator) dropBlockOperands() { t.operands = t.operands[:t.innermost().height] }

func (t *translator) beginBlock(op byte) {
	const noResult = -0x40
	b := block{isLoop: op == wasmLoop}
	if typ := t.signed(); typ >= 0 {
		b.parameters, b.results = len(t.types[typ].Parameters), len(t.types[typ].Results)
	} else if typ != noResult {
		b.results = 1
	}

	var condition uint16
	if op == wasmIf {
		condition = t.popSlot()
	}
	t.materializeTop(maxDeferred)
	b.height, b.start = len(t.operands)-b.parameters, t.label()
	if op == wasmIf {
		b.toElse = len(t.Code)
		t.emit(Instruction{Op: JumpUnless, A: condition})
	}
	t.blocks = append(t.blocks, b)
}

func (t *translator) beginElse() {
	b := t.innermost()
	t.materializeTop(b.results)
	t.emitJump(Instruction{Op: Jump}, b)

	t.patchJump(b.toElse)
	b.toElse = 0
	t.replaceOperands(b.height, b.parameters)
}

func (t *translator) endBlock() {
	b := t.innermost()
	t.materializeTop(b.results)
	if b.toElse != 0 {
		t.patchJump(b.toElse)
	}
	for _, jump := range b.toEnd {
		t.patchJump(jump)
	}

	t.replaceOperands(b.height, b.results)
	t.blocks = t.blocks[:len(t.blocks)-1]
}

func (t *translator) emitJump(jump Instruction, to *block) {
	if to.isLoop {
		jump.Value = uint64(to.start)
	} else {
		to.toEnd = append(to.toEnd, len(t.Code))
	}
	t.emit(jump)
}

// isInPlace reports whether the values that a branch instruction passes to its target are already at the
// stack positions where the target expects them.
func (t *translator) isInPlace(to *block) bool {
	return to.arity() == 0 || len(t.operands)-to.arity() == to.height
}

// emitBranch emits a single Jump, however many values the branch passes to its target. Values that have not
// been copied to their stack slots yet are moved there first.
func (t *translator) emitBranch(to *block) {
	n, jump := to.arity(), Instruction{Op: Jump}
	t.materializeTop(n)
	if !t.isInPlace(to) {
		jump.To, jump.A, jump.B = t.home(to.height), t.home(len(t.operands)-n), uint16(n)
	}
	t.emitJump(jump, to)
}

func (t *translator) translateBranchIf() {
	condition, to := t.popSlot(), t.readTarget()
	t.materializeTop(to.arity())
	if t.isInPlace(to) {
		t.emitJump(Instruction{Op: JumpIf, A: condition}, to)
		return
	}

	skip := len(t.Code)
	t.emit(Instruction{Op: JumpUnless, A: condition})
	t.emitBranch(to)
	t.patchJump(skip)
}

func (t *translator) translateBranchTable() {
	index, last := t.popSlot(), t.unsigned()
	t.materializeTop(maxDeferred)
	t.emit(Instruction{Op: JumpTable, A: index, Value: last})
	for range last + 1 {
		t.emitBranch(t.readTarget())
	}
	t.dropBlockOperands()
}
