package bytecode

import (
	"encoding/binary"
	"strings"

	"aergo/contract/wasm/meter"
)

// The sections that package meter writes, in their order.
const (
	sectionType     = 1
	sectionImport   = 2
	sectionFunction = 3
	sectionTable    = 4
	sectionMemory   = 5
	sectionGlobal   = 6
	sectionExport   = 7
	sectionElement  = 9
	sectionCode     = 10
	sectionData     = 11
)

// translator holds the state of translating one module. Until resolveEntries has run, calls, exports and
// table elements refer to a function by its index, and not by the offset of its code.
type translator struct {
	reader
	*Program

	types     []meter.Signature
	typeIDs   []uint32          // Element.Type for each type index
	idsByText map[string]uint32 // Element.Type for each encoded signature
	functions []int             // the type of each function, imports first
	entries   []uint32          // entry offsets of the functions translated so far

	body
}

// Translate returns the bytecode of a module.
func Translate(m *meter.Module) *Program {
	const headerBytes = 8
	p := &Program{Code: make([]Instruction, 1, 1+len(m.Code)/5), Exports: map[string]Function{}}
	t := &translator{reader: m.Code[headerBytes:], Program: p, idsByText: map[string]uint32{}}
	for len(t.reader) > 0 {
		section := t.byte()
		t.index() // section size
		for range t.index() {
			t.readEntry(section)
		}
	}

	t.resolveEntries()
	return p
}

func (t *translator) readEntry(section byte) {
	switch section {
	case sectionType:
		t.readType()
	case sectionImport:
		t.readImport()
	case sectionFunction:
		t.functions = append(t.functions, t.index())
	case sectionTable:
		t.byte() // element type
		t.Table = make([]Element, t.limits().Min)
	case sectionMemory:
		t.Memory = t.limits()
	case sectionGlobal:
		t.bytes(2) // value type and mutability
		t.Globals = append(t.Globals, t.expression())
	case sectionExport:
		name, isFunction := strings.CutPrefix(string(t.sized()), meter.Exported)
		t.byte() // export kind
		index := t.index()
		if isFunction {
			t.Exports[name] = Function{uint32(index), t.types[t.functions[index]]}
		}
	case sectionElement:
		elements := t.Table[t.segmentOffset():]
		for i := range t.index() {
			function := t.index()
			elements[i] = Element{t.typeIDs[t.functions[function]], uint32(function)}
		}
	case sectionCode:
		t.index() // body size
		t.translateFunction(t.types[t.functions[len(t.entries)]])
	case sectionData:
		t.Data = append(t.Data, Segment{t.segmentOffset(), t.sized()})
	}
}

func (t *translator) readType() {
	start := t.reader
	t.byte() // function type marker
	t.types = append(t.types, meter.Signature{Parameters: t.valueTypes(), Results: t.valueTypes()})

	text := string(start[:len(start)-len(t.reader)])
	if t.idsByText[text] == 0 {
		t.idsByText[text] = uint32(len(t.types))
	}
	t.typeIDs = append(t.typeIDs, t.idsByText[text])
}

// readImport translates an import into a wrapper function, so that direct calls and calls through the
// function table treat all functions alike. The first import needs no wrapper: it is the host function that
// package meter adds, and only the instruction Check calls it.
func (t *translator) readImport() {
	t.sized() // the module's name
	t.sized() // the function's name
	t.byte()  // import kind
	typ := t.index()
	t.functions = append(t.functions, typ)

	link := uint16(Link(t.types[typ]))
	t.entries = append(t.entries, uint32(len(t.Code)))
	if imported := len(t.functions) - 2; imported >= 0 {
		t.Code = append(t.Code, Instruction{Op: Import, B: link, Value: uint64(imported)}, Instruction{Op: Return, A: link})
	}
}

// resolveEntries replaces the index of each referenced function by the offset of its first instruction.
func (t *translator) resolveEntries() {
	for pc := range t.Code {
		if in := &t.Code[pc]; in.Op == Call {
			in.Value = uint64(t.entries[in.Value])
		}
	}
	for i, e := range t.Table {
		t.Table[i].Entry = t.entries[e.Entry]
	}
	for name, f := range t.Exports {
		t.Exports[name] = Function{t.entries[f.Entry], f.Signature}
	}
}

// reader holds the bytes of a valid module that have not been read yet.
type reader []byte

func (r *reader) bytes(n int) []byte {
	b := (*r)[:n:n]
	*r = (*r)[n:]
	return b
}

func (r *reader) byte() byte    { return r.bytes(1)[0] }
func (r *reader) index() int    { return int(r.unsigned()) }
func (r *reader) sized() []byte { return r.bytes(r.index()) }

// skip consumes prefix if the input begins with it, and reports whether it did.
func (r *reader) skip(prefix string) bool {
	found := len(*r) >= len(prefix) && string((*r)[:len(prefix)]) == prefix
	if found {
		r.bytes(len(prefix))
	}
	return found
}

func (r *reader) unsigned() uint64 {
	n, size := binary.Uvarint(*r)
	r.bytes(size)
	return n
}

func (r *reader) signed() (n int64) {
	for shift := 0; ; shift += 7 {
		b := r.byte()
		if b < 0x80 {
			return n | int64(int8(b<<1)>>1)<<shift
		}
		n |= int64(b&0x7f) << shift
	}
}

func (r *reader) valueTypes() []meter.Type {
	types := make([]meter.Type, r.index())
	for i := range types {
		types[i] = meter.Type(r.byte())
	}
	return types
}

func (r *reader) limits() meter.Limits {
	return meter.Limits{HasMax: r.byte() == 1, Min: uint32(r.unsigned()), Max: uint32(r.unsigned())}
}

// constant reads the operand of a const instruction.
func (r *reader) constant(op byte) uint64 {
	switch op {
	case wasmI32Const:
		return uint64(uint32(r.signed()))
	case wasmI64Const:
		return uint64(r.signed())
	case wasmF32Const:
		return uint64(binary.LittleEndian.Uint32(r.bytes(4)))
	}
	return binary.LittleEndian.Uint64(r.bytes(8))
}

// expression reads a const instruction and its end.
func (r *reader) expression() uint64 {
	value := r.constant(r.byte())
	r.byte()
	return value
}

func (r *reader) segmentOffset() uint32 {
	r.byte() // flags: always an active segment
	return uint32(r.expression())
}
