package native

import (
	"encoding/binary"
	"math"
)

const slotBytes = 8

// register is a register's number in machine code.
type register byte

const (
	rax register = 0
	rcx register = 1
	rdx register = 2
)

// noSlot is the value of assembler.inRAX if the register rax does not hold a copy of any slot of the
// function's stack frame.
const noSlot = -1

// assembler accumulates machine code.
type assembler struct {
	text []byte
	pc   int // index of the instruction being compiled
	// inRAX is the stack slot whose value the register rax currently holds. It saves a load if an instruction
	// uses the previous result. It is the only state that passes from the code generated for one instruction
	// to the code for the next.
	inRAX int

	jumps []reference // jumps to other instructions
	exits []reference // jumps that exit to the interpreter
}

// reference is a jump whose distance is not written yet.
type reference struct {
	end int32 // offset in text just after the jump
	pc  int32
}

func (a *assembler) emit(code string) { a.text = append(a.text, code...) }

// emit32 emits an instruction that ends with a number of 32 bits.
func (a *assembler) emit32(code string, n uint32) {
	a.text = binary.LittleEndian.AppendUint32(append(a.text, code...), n)
}

// emitSlot emits an instruction whose operands are a register and a slot: [rdi+8*slot].
func (a *assembler) emitSlot(code string, r register, slot uint16) {
	const frameAndByte, frameAndDword = 0x47, 0x87
	a.emit(code)
	if offset := uint32(slot) * slotBytes; offset <= math.MaxInt8 {
		a.text = append(a.text, frameAndByte|byte(r)<<3, byte(offset))
	} else {
		a.text = binary.LittleEndian.AppendUint32(append(a.text, frameAndDword|byte(r)<<3), offset)
	}
}

// load emits code that copies the value in a stack slot into a register.
func (a *assembler) load(r register, slot uint16) {
	switch {
	case a.inRAX != int(slot):
		a.emitSlot(wide+"\x8b", r, slot) // mov r, [slot]
	case r != rax:
		a.text = append(a.text, wide[0], 0x89, 0xc0|byte(r)) // mov r, rax
	}
	if r == rax {
		a.inRAX = int(slot)
	}
}

func (a *assembler) loadConstant(r register, n uint64) {
	if n <= math.MaxUint32 {
		a.text = binary.LittleEndian.AppendUint32(append(a.text, 0xb8|byte(r)), uint32(n)) // mov r32, n
	} else {
		a.text = binary.LittleEndian.AppendUint64(append(a.text, wide[0], 0xb8|byte(r)), n) // mov r64, n
	}
	if r == rax {
		a.inRAX = noSlot
	}
}

// store emits code that copies the register rax into a slot of the function's stack frame, and records in
// a.inRAX that rax holds that slot's value. Any emitted sequence that changes rax must end with store, or
// reset inRAX.
func (a *assembler) store(slot uint16) {
	a.emitSlot(wide+"\x89", rax, slot) // mov [slot], rax
	a.inRAX = int(slot)
}

func (a *assembler) jump(pc uint64) {
	a.emit32("\xe9", 0)
	a.jumps = append(a.jumps, reference{int32(len(a.text)), int32(pc)})
	a.inRAX = noSlot
}

func (a *assembler) jumpIf(c condition, pc uint64) {
	a.jumps = append(a.jumps, a.emitBranch(c, int(pc)))
}

// exitIf emits a conditional exit from machine code, after which the interpreter runs the current instruction
// from its start. So the code that is emitted for the instruction before this exit must change nothing but
// rax, rcx and rdx.
func (a *assembler) exitIf(c condition) { a.exits = append(a.exits, a.emitBranch(c, a.pc)) }

func (a *assembler) emitBranch(c condition, pc int) reference {
	a.text = append(a.text, 0x0f, 0x80|byte(c), 0, 0, 0, 0)
	return reference{int32(len(a.text)), int32(pc)}
}

// exit emits code that hands instruction pc over to the interpreter.
func (a *assembler) exit(pc int) {
	a.loadConstant(rax, uint64(pc))
	a.emit("\xc3") // ret
}

// dispatch emits a jump to the instruction whose number is in rax.
func (a *assembler) dispatch() {
	a.emit(dispatch)
	a.inRAX = noSlot
}

// link patches the distances of all jumps, given the offset of each instruction. It appends the code of
// conditional exits after all instructions, off the hot path.
func (a *assembler) link(offsets []uint32) {
	resolve := func(r reference, offset int32) { binary.LittleEndian.PutUint32(a.text[r.end-4:], uint32(offset-r.end)) }
	for _, r := range a.jumps {
		resolve(r, int32(offsets[r.pc]))
	}
	for _, r := range a.exits {
		resolve(r, int32(len(a.text)))
		a.exit(int(r.pc))
	}
}
