package native

import (
	"math"

	"aergo/contract/wasm/bytecode"
)

// shortRun is how many instructions the interpreter runs in the time that it takes to enter and leave machine
// code. Entering machine code is therefore not worthwhile within the last shortRun instructions before it
// returns to the interpreter, and these instructions get no entry points.
const shortRun = 3

// assemble returns the machine code of a program. entries has, for each instruction, the offset at which
// execution may enter the machine code, or 0 if it may not enter there.
func assemble(p *bytecode.Program) (text []byte, entries []uint32) {
	const typicalBytes = 16 // machine code per instruction
	isTarget := make([]bool, len(p.Code))
	for _, in := range p.Code {
		if in.Op == bytecode.Jump || in.Op == bytecode.JumpIf || in.Op == bytecode.JumpUnless {
			isTarget[in.Value] = true
		}
	}

	// Execution also arrives from elsewhere at the start of a function, which follows a Return instruction,
	// and at the instruction after a call. Neither place needs a mark in isTarget, because the assembler
	// already assumes there that rax holds no value (inRAX is noSlot).
	a := &assembler{text: make([]byte, 0, typicalBytes*len(p.Code)), inRAX: noSlot}
	offsets, entries := make([]uint32, len(p.Code)), make([]uint32, len(p.Code))
	for a.pc = range p.Code {
		if isTarget[a.pc] {
			a.inRAX = noSlot
		}
		offsets[a.pc] = uint32(len(a.text))
		canEnter := a.inRAX == noSlot

		if !a.compileControl(&p.Code[a.pc], len(p.Table)) && !a.compileOperation(&p.Code[a.pc]) {
			a.exit(a.pc)
			clear(entries[max(a.pc-shortRun, 0):a.pc])
		} else if canEnter {
			entries[a.pc] = offsets[a.pc]
		}
	}

	a.link(offsets)
	return a.text, entries
}

// compileControl compiles a jump, a call or a return, and reports whether it did.
func (a *assembler) compileControl(in *bytecode.Instruction, elements int) bool {
	switch in.Op {
	case bytecode.Jump:
		if in.B > 1 { // The interpreter copies several values, so that templates stay short.
			return false
		}
		if in.B == 1 {
			a.load(rax, in.A)
			a.store(in.To)
		}
		a.jump(in.Value)
	case bytecode.JumpIf:
		a.load(rax, in.A)
		a.emit(testX)
		a.jumpIf(notEqual, in.Value)
	case bytecode.JumpUnless:
		a.load(rax, in.A)
		a.emit(testX)
		a.jumpIf(equal, in.Value)
	case bytecode.JumpTable:
		a.load(rax, in.A)
		a.loadConstant(rcx, in.Value)
		a.emit(compare + "\x0f\x47\xc1") // cmova eax, ecx
		a.emit32("\x05", uint32(a.pc+1)) // add eax, n
		a.dispatch()
	case bytecode.Call:
		a.pushFrame(in)
		a.jump(in.Value)
	case bytecode.CallIndirect:
		a.load(rax, in.A)
		a.emit32(truncateX+"\x3d", uint32(elements)) // cmp eax, n
		a.exitIf(aboveOrEqual)
		a.emit32("\x81\x3c\xc3", uint32(in.Value)) // cmp dword [rbx+8*rax], n
		a.exitIf(notEqual)
		a.emit("\x8b\x44\xc3\x04") // mov eax, [rbx+8*rax+4]
		a.pushFrame(in)
		a.dispatch()
	case bytecode.Return:
		a.load(rcx, in.A)
		a.emit("\x89\xc8" + wide + "\xc1\xe9\x20")        // mov eax, ecx; shr rcx, 32
		a.emit(wide + "\xc1\xe1\x03" + wide + "\x29\xcf") // shl rcx, 3; sub rdi, rcx
		a.dispatch()
	case bytecode.Check:
		a.load(rax, in.A)
		a.emit(wide + testX)
		a.exitIf(negative)
	default:
		return false
	}
	return true
}

// pushFrame emits code that stores a call's return address and frame offset (the link), and then switches to
// the callee's frame. That code leaves rax unchanged.
func (a *assembler) pushFrame(call *bytecode.Instruction) {
	a.emitSlot(wide+"\x8d", rdx, call.To) // lea rdx, [slot]
	a.emit("\x4c\x39\xd2")                // cmp rdx, r10
	a.exitIf(above)

	a.loadConstant(rcx, uint64(call.To)<<32|uint64(a.pc+1))
	a.emitSlot(wide+"\x89", rcx, call.B) // mov [slot], rcx
	a.emit(wide + "\x89\xd7")            // mov rdi, rdx
}

// compileOperation compiles an instruction that does not change the control flow, and reports whether it did.
func (a *assembler) compileOperation(in *bytecode.Instruction) bool {
	switch op := in.Op; {
	case op == bytecode.Move:
		a.loadY(rax, in)
	case op == bytecode.Clear:
		a.loadConstant(rax, 0)
		for i := range in.B {
			a.store(in.To + i)
		}
		return true
	case op == bytecode.Select:
		a.load(rdx, uint16(in.Value))
		a.loadOperands(in)
		a.emit("\x85\xd2" + wide + "\x0f\x44\xc1") // test edx, edx; cmovz rax, rcx
	case op == bytecode.GetGlobal:
		a.emit32("\x49\x8b\x81", uint32(in.Value)*slotBytes) // mov rax, [r9+n]
	case op == bytecode.SetGlobal:
		a.load(rax, in.A)
		a.emit32("\x49\x89\x81", uint32(in.Value)*slotBytes) // mov [r9+n], rax
		return true
	case op == bytecode.AddToGlobal:
		a.loadConstant(rcx, in.Value)
		a.emit32("\x49\x01\x89", uint32(in.B)*slotBytes) // add [r9+n], rcx
		return true
	case accesses[op] != "":
		return a.compileAccess(in)
	case op >= bytecode.I32Eqz && op <= bytecode.I64GeU:
		a.compileComparison(in)
	case arithmetic[op] != "":
		a.loadOperands(in)
		a.emit(arithmetic[op])
	case divisions[op] != "":
		a.compileDivision(in)
	default:
		return false
	}

	a.store(in.To)
	return true
}

func (a *assembler) loadY(r register, in *bytecode.Instruction) {
	if in.IsConstant {
		a.loadConstant(r, in.Value)
	} else {
		a.load(r, in.B)
	}
}

// loadOperands loads the instruction's first operand into rax, and its second operand, if it has one, into
// rcx.
func (a *assembler) loadOperands(in *bytecode.Instruction) {
	if in.Op.IsBinary() || in.Op == bytecode.Select {
		a.loadY(rcx, in)
	}
	a.load(rax, in.A)
}

func (a *assembler) compileComparison(in *bytecode.Instruction) {
	a.loadOperands(in)
	first := bytecode.I32Eqz
	if in.Op >= bytecode.I64Eqz {
		first = bytecode.I64Eqz
		a.emit(wide)
	}
	if in.Op == first {
		a.emit(testX)
	} else {
		a.emit(compare)
	}

	a.text = append(a.text, 0x0f, 0x90|byte(comparisons[in.Op-first]), 0xc0) // setcc al
	a.emit("\x0f\xb6\xc0")                                                   // movzx eax, al
}

// compileDivision leaves the divisors 0 and -1 to the interpreter, since only they can trap.
func (a *assembler) compileDivision(in *bytecode.Instruction) {
	a.loadOperands(in)
	prefix := ""
	if in.Op >= bytecode.I64DivS {
		prefix = wide
	}

	a.emit(prefix + "\x8d\x51\x01") // lea edx, [rcx+1]
	a.emit(prefix + "\x83\xfa\x01") // cmp edx, 1
	a.exitIf(belowOrEqual)
	a.emit(divisions[in.Op])
}

// compileAccess compiles a load or a store, and reports whether it did. Every access is bounds-checked: its
// end address is computed in 64 bits, where it cannot wrap, and the bytes are addressed relative to that end.
func (a *assembler) compileAccess(in *bytecode.Instruction) bool {
	width, isStore := in.Op.Width(), in.Op >= bytecode.I32Store
	if in.Value+width > math.MaxInt32 {
		return false
	}

	value := rax
	if isStore {
		value = rcx
		a.load(rcx, in.B)
	}
	a.load(rax, in.A)
	a.emit32(truncateX+wide+"\x8d\x90", uint32(in.Value+width)) // lea rdx, [rax+n]
	a.emit("\x4c\x39\xc2")                                      // cmp rdx, r8
	a.exitIf(above)

	a.emit(accesses[in.Op])
	a.text = append(a.text, 0x44|byte(value)<<3, 0x16, -byte(width)) // value, [rsi+rdx-width]
	if !isStore {
		a.store(in.To)
	}
	return true
}
