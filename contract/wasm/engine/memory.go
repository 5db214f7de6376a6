package engine

import (
	"encoding/binary"
	"math"

	"aergo/contract/wasm/bytecode"
	"aergo/contract/wasm/meter"
)

// The functions that access memory return false if the access is out of bounds. Addresses and sizes have at
// most 33 bits, so their sums cannot wrap.

func (in *Instance) pages() uint64 { return uint64(len(in.state.Memory) / meter.PageBytes) }

// growMemory adds zeroed pages. It returns the previous number of pages, or -1 as an i32 if the memory would
// exceed its maximum.
func (in *Instance) growMemory(pages uint64) uint64 {
	before := in.pages()
	if before+pages > uint64(in.code.Memory.Max) {
		return math.MaxUint32
	}
	in.state.Memory = append(in.state.Memory, make([]byte, pages*meter.PageBytes)...)
	return before
}

func load(op bytecode.Op, memory []byte, address uint64) (uint64, bool) {
	if address+op.Width() > uint64(len(memory)) {
		return 0, false
	}

	b := memory[address:]
	switch op {
	case bytecode.I64Load, bytecode.F64Load:
		return binary.LittleEndian.Uint64(b), true
	case bytecode.I32Load8U, bytecode.I64Load8U:
		return uint64(b[0]), true
	case bytecode.I32Load8S:
		return uint64(uint32(int8(b[0]))), true
	case bytecode.I64Load8S:
		return uint64(int8(b[0])), true
	case bytecode.I32Load16U, bytecode.I64Load16U:
		return uint64(binary.LittleEndian.Uint16(b)), true
	case bytecode.I32Load16S:
		return uint64(uint32(int16(binary.LittleEndian.Uint16(b)))), true
	case bytecode.I64Load16S:
		return uint64(int16(binary.LittleEndian.Uint16(b))), true
	case bytecode.I64Load32S:
		return uint64(int32(binary.LittleEndian.Uint32(b))), true
	}
	return uint64(binary.LittleEndian.Uint32(b)), true
}

func store(op bytecode.Op, memory []byte, address, value uint64) bool {
	if address+op.Width() > uint64(len(memory)) {
		return false
	}

	switch b := memory[address:]; op.Width() {
	case 1:
		b[0] = byte(value)
	case 2:
		binary.LittleEndian.PutUint16(b, uint16(value))
	case 4:
		binary.LittleEndian.PutUint32(b, uint32(value))
	default:
		binary.LittleEndian.PutUint64(b, value)
	}
	return true
}

func copyMemory(memory []byte, to, from, size uint64) bool {
	if max(to, from)+size > uint64(len(memory)) {
		return false
	}
	copy(memory[to:], memory[from:from+size])
	return true
}

func fillMemory(memory []byte, to uint64, value byte, size uint64) bool {
	if to+size > uint64(len(memory)) {
		return false
	}
	if size == 0 {
		return true
	}

	b := memory[to : to+size]
	b[0] = value
	for filled := 1; filled < len(b); filled *= 2 {
		copy(b[filled:], b[:filled])
	}
	return true
}
