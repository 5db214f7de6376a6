// Package native compiles bytecode to machine code, on Linux on amd64.
//
// One wrong result would split a network, so the compiler is as simple as possible. It replaces each
// instruction with a fixed template, in one pass, and allocates no registers: all values stay in the slots
// that the interpreter uses. Machine code and the interpreter can therefore alternate at any instruction, and
// the rare or subtle cases are left to the interpreter: traps, imports, floats, and growing or copying
// memory.
package native

import (
	"runtime"
	"unsafe"

	"aergo/contract/wasm/bytecode"
)

// Code is a compiled program. It is safe for concurrent use, and the garbage collector frees it.
type Code struct {
	text []byte // machine code, in executable pages
	// entries holds each instruction's offset in text, or 0 if machine code cannot be entered at that
	// instruction.
	entries []uint32
	table   []bytecode.Element
}

// State is the part of an instance that its code reads and writes.
type State struct {
	Stack   []uint64
	Globals []uint64
	Memory  []byte
}

// registers holds the values that enter loads into the processor's registers.
type registers struct {
	target      unsafe.Pointer
	frame       *uint64
	lastFrame   *uint64 // the highest frame that still has bytecode.MaxFrame slots of stack
	memory      *byte
	memoryBytes uint64
	globals     *uint64
	table       *bytecode.Element
	entries     *uint32
	text        *byte
}

// Compile returns the machine code of a program. It returns nil if there is no compiler for this system, or
// if the system refuses to make memory executable.
func Compile(p *bytecode.Program) *Code {
	if !IsSupported {
		return nil
	}

	text, entries := assemble(p)
	c := &Code{text: mapExecutable(text), entries: entries, table: p.Table}
	if c.text == nil {
		return nil
	}
	runtime.AddCleanup(c, unmap, c.text)
	return c
}

// CanRun reports whether machine code can take over at an instruction.
func (c *Code) CanRun(pc int) bool { return c != nil && c.entries[pc] != 0 }

// Run executes machine code from instruction pc, for which CanRun must be true. frame is the stack slot at
// which the current frame begins. Run returns the next instruction, which the interpreter must run, and that
// instruction's frame.
//
// Go cannot preempt machine code. The caller bounds its running time by the fuel that it puts into the
// globals.
func (c *Code) Run(s *State, pc, frame int) (int, int) {
	r := registers{
		target: unsafe.Pointer(&c.text[c.entries[pc]]), text: &c.text[0], entries: &c.entries[0], table: unsafe.SliceData(c.table),
		frame: &s.Stack[frame], lastFrame: &s.Stack[len(s.Stack)-bytecode.MaxFrame], globals: &s.Globals[0],
		memory: unsafe.SliceData(s.Memory), memoryBytes: uint64(len(s.Memory)),
	}
	next := enter(&r)
	runtime.KeepAlive(c)
	return int(next), int((uintptr(unsafe.Pointer(r.frame)) - uintptr(unsafe.Pointer(&s.Stack[0]))) / slotBytes)
}
