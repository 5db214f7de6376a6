package bytecode

// block is an open block, loop or if, or the function itself. Wherever paths join, all operands are at home.
type block struct {
	height              int // of the operands below it
	parameters, results int

	isLoop bool
	start  int   // of a loop
	toElse int   // the jump of an if to its else branch; 0 if there is none to resolve
	toEnd  []int // the jumps to its end
}

// arity returns the number of values that a branch to the block carries.
func (b *block) arity() int {
	if b.isLoop {
		return b.parameters
	}
	return b.results
}

func (t *translator) innermost() *block { return &t.blocks[len(t.blocks)-1] }

// target reads a label, and returns its block.
func (t *translator) target() *block { return &t.blocks[len(t.blocks)-1-t.index()] }

// label returns the place of the next instruction, for a jump to it.
func (t *translator) label() int {
	t.canRedirect = false
	return len(t.Code)
}

// resolve lets an earlier jump lead to the next instruction.
func (t *translator) resolve(jump int) { t.Code[jump].Value = uint64(t.label()) }

// dropBlockOperands follows an instruction that leaves the block. An else or an end comes next, since the
// meter writes no unreachable code.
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
	t.settleTop(maxDeferred)
	b.height, b.start = len(t.operands)-b.parameters, t.label()
	if op == wasmIf {
		b.toElse = len(t.Code)
		t.emit(Instruction{Op: JumpUnless, A: condition})
	}
	t.blocks = append(t.blocks, b)
}

func (t *translator) beginElse() {
	b := t.innermost()
	t.settleTop(b.results)
	t.emitJump(Instruction{Op: Jump}, b)

	t.resolve(b.toElse)
	b.toElse = 0
	t.replace(b.height, b.parameters)
}

func (t *translator) endBlock() {
	b := t.innermost()
	t.settleTop(b.results)
	if b.toElse != 0 {
		t.resolve(b.toElse)
	}
	for _, jump := range b.toEnd {
		t.resolve(jump)
	}

	t.replace(b.height, b.results)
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

// isInPlace reports whether the values that a branch carries have the same homes at its target.
func (t *translator) isInPlace(to *block) bool {
	return to.arity() == 0 || len(t.operands)-to.arity() == to.height
}

// emitBranch emits one Jump, however many values it carries, unless some of them must be settled first.
func (t *translator) emitBranch(to *block) {
	n, jump := to.arity(), Instruction{Op: Jump}
	t.settleTop(n)
	if !t.isInPlace(to) {
		jump.To, jump.A, jump.B = t.home(to.height), t.home(len(t.operands)-n), uint16(n)
	}
	t.emitJump(jump, to)
}

func (t *translator) translateBranchIf() {
	condition, to := t.popSlot(), t.target()
	t.settleTop(to.arity())
	if t.isInPlace(to) {
		t.emitJump(Instruction{Op: JumpIf, A: condition}, to)
		return
	}

	skip := len(t.Code)
	t.emit(Instruction{Op: JumpUnless, A: condition})
	t.emitBranch(to)
	t.resolve(skip)
}

func (t *translator) translateBranchTable() {
	index, last := t.popSlot(), t.unsigned()
	t.settleTop(maxDeferred)
	t.emit(Instruction{Op: JumpTable, A: index, Value: last})
	for range last + 1 {
		t.emitBranch(t.target())
	}
	t.dropBlockOperands()
}
