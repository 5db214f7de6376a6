package wasm

import (
	"bytes"
	"encoding/binary"

	"aergo/contract/lang"
	"aergo/contract/wasm/engine"
)

// instance is the state of a running entry point. The host and the module exchange bytes through regions:
// structures in the module's memory with an offset, a capacity and a length of 32 bits each.
type instance struct {
	*call
	running      *engine.Instance
	isQuery      bool
	isAllocating bool
	iterators    []iterator
}

const regionBytes = 12

// runEntryPoint runs an entry point in a new instance of the module, and returns the bytes of the result
// buffer that the entry point returns.
func (c *call) runEntryPoint(entry string, inputs [][]byte) ([]byte, error) {
	in := &instance{call: c, isQuery: entry == query}
	var err error
	if in.running, err = c.machine.Start(c.Session(), c.module, &c.fuel, in.serveImport); err != nil {
		return nil, err
	}
	defer in.running.Close()

	pointers := make([]uint64, len(inputs))
	for i, input := range inputs {
		if pointers[i], err = in.allocateRegion(input); err != nil {
			return nil, err
		}
	}
	results, err := in.running.Call(entry, pointers...)
	if err != nil {
		return nil, err
	}
	return in.readRegion(results[0], maxResultBytes, "a result")
}

// region reads the CosmWasm Region at pointer, a structure that describes a buffer in the module's memory. It
// returns the buffer at its full capacity, and the bytes that hold the buffer's length. Both are valid until
// the module runs again.
func (in *instance) region(pointer uint64) (buffer, length []byte, err error) {
	memory := in.running.Memory()
	if pointer == 0 || pointer+regionBytes > uint64(len(memory)) {
		return nil, nil, errBadRegion()
	}
	offset, capacity := uint64(binary.LittleEndian.Uint32(memory[pointer:])), uint64(binary.LittleEndian.Uint32(memory[pointer+4:]))
	length = memory[pointer+8 : pointer+regionBytes]
	if offset+capacity > uint64(len(memory)) || uint64(binary.LittleEndian.Uint32(length)) > capacity {
		return nil, nil, errBadRegion()
	}
	return memory[offset : offset+capacity], length, nil
}

func errBadRegion() error {
	return lang.Refuse("the module names a region that is not in its memory, or too small")
}

// readRegion returns a copy of the bytes in a CosmWasm region, a buffer in the module's memory. It refuses a
// region of more than limit bytes.
func (in *instance) readRegion(pointer uint64, limit int, what string) ([]byte, error) {
	buffer, length, err := in.region(pointer)
	if err != nil {
		return nil, err
	}
	n := int(binary.LittleEndian.Uint32(length))
	if n > limit {
		return nil, lang.Refuse("%s has %d bytes, and the limit is %d", what, n, limit)
	}
	if err := in.charge(n / bytesPerStep); err != nil {
		return nil, err
	}
	return bytes.Clone(buffer[:n]), nil
}

// writeRegion copies data into a buffer in the module's memory, and records the length. pointer is the
// address of the buffer's descriptor (a region).
func (in *instance) writeRegion(pointer uint64, data []byte) error {
	buffer, length, err := in.region(pointer)
	if err != nil || len(data) > len(buffer) {
		return errBadRegion()
	}
	binary.LittleEndian.PutUint32(length, uint32(copy(buffer, data)))
	return nil
}

// allocateRegion asks the WebAssembly module to allocate a region of its memory, copies data into the region,
// and returns the region's pointer.
func (in *instance) allocateRegion(data []byte) (uint64, error) {
	if err := in.charge(len(data) / bytesPerStep); err != nil {
		return 0, err
	}
	in.isAllocating = true
	results, err := in.running.Call(allocate, uint64(len(data)))
	in.isAllocating = false
	if err != nil {
		return 0, err
	}
	return results[0], in.writeRegion(results[0], data)
}

// appendSection appends a byte string followed by its length as a big-endian uint32. CosmWasm passes a list
// of byte strings as a sequence of such sections.

func appendSection(dst, section []byte) []byte {
	return binary.BigEndian.AppendUint32(append(dst, section...), uint32(len(section)))
}

// splitSections splits data, a sequence of byte strings (sections) that are each followed by their 32-bit
// length. It returns the sections last first. It returns false if data is malformed or has more than limit
// sections.
func splitSections(data []byte, limit int) (sections [][]byte, ok bool) {
	for len(data) >= 4 && len(sections) < limit {
		end := len(data) - 4
		n := uint64(binary.BigEndian.Uint32(data[end:]))
		if n > uint64(end) {
			return nil, false
		}
		sections, data = append(sections, data[end-int(n):end]), data[:end-int(n)]
	}
	return sections, len(data) == 0
}
