package meter

import (
	"crypto/sha256"
	"slices"
	"strings"
)

// Magic is the prefix of every WebAssembly module.
const Magic = "\x00asm"

const header = Magic + "\x01\x00\x00\x00"

// Module is a valid module. It is immutable.
type Module struct {
	Hash  [sha256.Size]byte // hash of the original module
	Bytes int               // size of the original module
	Code  []byte            // the metered module

	Types   []Signature
	Imports []Import
	Exports map[string]Signature // exported functions only
	// Memory holds the size limits of the module's memory, in pages. Table holds the size limits of its
	// table, in elements. Each is nil if the module has no memory or no table.
	Memory, Table *Limits
	// Instructions measures the size of the module's code. It is the fuel needed to enter each function once
	// and to execute each straight-line sequence of instructions once, plus 1 for each label of a br_table.
	Instructions int
	// Entries counts types with their parameters and results, imports, functions and their bodies, groups of
	// locals, the table, the memory, globals, exports, segments and elements. Each entry costs an engine time
	// to load, however short its encoding is.
	Entries int
}

// Signature is the type of a function.
type Signature struct{ Parameters, Results []Type }

// Equal reports whether two signatures are the same.
func (s Signature) Equal(other Signature) bool {
	return slices.Equal(s.Parameters, other.Parameters) && slices.Equal(s.Results, other.Results)
}

// Import is a function that a module needs.
type Import struct {
	Module, Name string
	Signature
}

// Limits holds the initial and the maximum size of a memory or a table.
type Limits struct {
	Min, Max uint32
	HasMax   bool
}

// The sections, and the order in which they come.
const (
	sectionCustom = iota
	sectionType
	sectionImport
	sectionFunction
	sectionTable
	sectionMemory
	sectionGlobal
	sectionExport
	sectionStart
	sectionElement
	sectionCode
	sectionData
	sectionDataCount

	sectionOrder = "\x01\x02\x03\x04\x05\x06\x07\x08\x09\x0c\x0a\x0b"
)

// The kinds of imports and exports.
const (
	kindFunction = iota
	kindTable
	kindMemory
	kindGlobal
)

// rewriter reads a module and writes the sections of the metered module in the same pass.
type rewriter struct {
	reader
	*Module
	out [sectionDataCount]section

	functions  []int // type index of each function, imports first
	globals    []global
	resultType map[int]int // maps a type with several results to a type with those results and no parameters
	dataCount  int64       // value of the data count section; -1 if there is none
	bodies     int         // number of function bodies read so far
	locals     uint64      // number of locals in all functions so far, excluding parameters
	body       body        // the current function; its buffers are reused for the next
}

type global struct {
	Type
	isMutable bool
}

// Rewrite validates a module and meters it, in time that is linear in its size. The error is an *Error.
func Rewrite(source []byte) (*Module, error) {
	m := &Module{Bytes: len(source), Exports: map[string]Signature{}}
	w := &rewriter{reader: reader{data: source, end: len(source)}, Module: m, resultType: map[int]int{}, dataCount: -1}
	if len(source) > MaxBytes {
		w.unsupported("it has more than %d bytes", MaxBytes)
	}
	if string(w.bytes(uint32(len(header)))) != header {
		w.invalid("it is not a module in version 1 of WebAssembly's binary format")
	}

	for awaited := sectionOrder; w.at < w.end && w.err == nil; {
		id := w.byte()
		if at := strings.IndexByte(awaited, id); at >= 0 {
			awaited = awaited[at+1:]
		} else if id != sectionCustom {
			w.invalid("section %d is unknown, or out of its place", id)
		}
		w.sized(func() { w.readSection(id) })
	}
	if len(w.Imports)+w.bodies != len(w.functions) || w.dataCount >= 0 && w.dataCount != int64(w.out[sectionData].count) {
		w.invalid("there are fewer functions or segments of data than were announced")
	}
	if w.err != nil {
		return nil, w.err
	}

	m.Hash, m.Code, m.Entries = sha256.Sum256(source), w.assemble(), w.entries
	return m, nil
}

func (w *rewriter) readSection(id byte) {
	switch id {
	case sectionCustom:
		w.name()
		w.at = w.end
	case sectionType:
		w.each(MaxFunctions, "types", w.readSignature)
	case sectionImport:
		w.each(MaxImports, "imports", w.readImport)
	case sectionFunction:
		w.readDeclarations()
	case sectionTable:
		w.each(1, "tables", w.readTable)
	case sectionMemory:
		w.each(1, "memories", w.readMemory)
	case sectionGlobal:
		w.each(MaxGlobals, "globals", w.readGlobal)
	case sectionExport:
		names := map[string]bool{}
		w.each(MaxFunctions, "exports", func() { w.readExport(names) })
	case sectionStart:
		w.unsupported("it has a start function")
	case sectionElement:
		w.each(MaxFunctions, "segments of elements", w.readElementSegment)
	case sectionDataCount:
		w.dataCount = int64(w.u32())
	case sectionCode:
		w.each(MaxFunctions, "functions", func() { w.sized(w.readFunction) })
	case sectionData:
		w.each(MaxFunctions, "segments of data", w.readDataSegment)
	}
}

func (w *rewriter) readSignature() {
	if w.byte() != functionType {
		w.invalid("a type is not that of a function")
	}
	var s Signature
	w.each(maxParameters, "parameters of a function", func() { s.Parameters = append(s.Parameters, w.valueType()) })
	w.each(maxResults, "results of a function", func() { s.Results = append(s.Results, w.valueType()) })
	w.Types = append(w.Types, s)
	w.addType(s)
}

func (w *rewriter) readImport() {
	module, name := w.name(), w.name()
	if w.byte() != kindFunction {
		w.unsupported("it imports %.40q, which is not a function", name)
	}
	if t, ok := w.index(len(w.Types), "type"); ok {
		w.Imports, w.functions = append(w.Imports, Import{module, name, w.Types[t]}), append(w.functions, t)
	}
}

func (w *rewriter) readDeclarations() {
	parameters := 0
	w.each(MaxFunctions, "functions", func() {
		if t, ok := w.index(len(w.Types), "type"); ok {
			w.functions, parameters = append(w.functions, t), parameters+len(w.Types[t].Parameters)
			w.out[sectionFunction].add(appendIndex(nil, t))
		}
	})
	w.checkLimit(uint64(parameters), maxTogether, "parameters of all functions")
}

func (w *rewriter) readLimits() *Limits {
	flags := w.byte()
	if flags > 1 {
		w.unsupported("a memory or a table is shared, or has 64 bits")
	}
	l := &Limits{Min: w.u32(), HasMax: flags == 1}
	if l.HasMax {
		l.Max = w.u32()
	}
	if l.HasMax && l.Max < l.Min {
		w.invalid("a memory or a table is larger than it may become")
	}
	return l
}

func (w *rewriter) readTable() {
	if Type(w.byte()) != funcRef {
		w.unsupported("a table holds something other than functions")
	}
	w.Table = w.readLimits()
	w.checkLimit(uint64(w.Table.Min), MaxElements, "elements of a table")
	w.out[sectionTable].add(appendLimits([]byte{byte(funcRef)}, w.Table.Min, w.Table.Min)) // no supported instruction grows a table
}

func (w *rewriter) readMemory() {
	const addressable = 1 << 16
	w.Memory = w.readLimits()
	if w.Memory.Max > addressable {
		w.invalid("a memory may become larger than 4 GiB")
	}
	w.checkLimit(uint64(w.Memory.Min), MaxPages, "pages of memory")
	w.out[sectionMemory].add(appendLimits(nil, w.Memory.Min, w.maxPages()))
}

// maxPages returns the maximum size of the memory, in pages.
func (w *rewriter) maxPages() uint32 {
	if w.Memory.HasMax {
		return min(w.Memory.Max, MaxPages)
	}
	return MaxPages
}

func (w *rewriter) readGlobal() {
	t, mutability := w.valueType(), w.byte()
	if mutability > 1 {
		w.invalid("a global is neither constant nor mutable")
	}
	w.expect(constOf(t))
	entry := w.literal([]byte{byte(t), mutability, constOf(t)}, t)
	w.expect(opEnd)

	w.globals = append(w.globals, global{t, mutability == 1})
	w.out[sectionGlobal].add(append(entry, opEnd))
}

// expect reads an opcode of a constant expression and checks that it is op. Globals cannot be imported, so
// the only valid expression is a constant.
func (w *rewriter) expect(op byte) {
	if w.byte() != op {
		w.invalid("a global or a segment is not initialized by a constant of its type")
	}
}

func (w *rewriter) readExport(names map[string]bool) {
	name := w.name()
	if names[name] {
		w.invalid("%.40q is exported twice", name)
	}
	names[name] = true

	switch w.byte() {
	case kindFunction:
		f, ok := w.index(len(w.functions), "function")
		if ok && f < len(w.Imports) {
			w.unsupported("it exports %.40q, which it imports", name)
		} else if ok {
			w.Exports[name] = w.Types[w.functions[f]]
			w.addExport(Exported+name, kindFunction, meteredIndex(f))
		}
	case kindTable:
		w.index(w.out[sectionTable].count, "table")
	case kindMemory:
		w.index(w.out[sectionMemory].count, "memory")
	case kindGlobal:
		w.index(len(w.globals), "global")
	default:
		w.invalid("%.40q is of a kind that cannot be exported", name)
	}
}

// readSegmentOffset reads a segment's offset in the table or the memory. hasIndex reports whether the segment
// is in the form with an explicit table or memory index.
func (w *rewriter) readSegmentOffset(of *Limits, what string) (offset uint32, hasIndex bool) {
	const formWithIndex = 2
	form := w.u32()
	if form != 0 && form != formWithIndex {
		w.unsupported("a segment is passive, or holds expressions")
	}
	hasIndex = form == formWithIndex
	if hasIndex && w.u32() != 0 || of == nil {
		w.invalid("a segment is for a %s that is not there", what)
	}

	w.expect(opI32Const)
	offset = uint32(w.signed(32))
	w.expect(opEnd)
	return offset, hasIndex
}

func (w *rewriter) readElementSegment() {
	offset, namesTable := w.readSegmentOffset(w.Table, "table")
	if namesTable && w.byte() != kindFunction {
		w.invalid("a segment holds something other than functions")
	}
	var functions section
	w.each(MaxElements, "elements of a segment", func() {
		f, _ := w.index(len(w.functions), "function")
		functions.add(appendIndex(nil, meteredIndex(f)))
	})

	if w.err == nil && uint64(offset)+uint64(functions.count) > uint64(w.Table.Min) {
		w.invalid("a segment does not fit into the table")
	}
	w.out[sectionElement].add(functions.appendTo(appendSegmentOffset(nil, offset)))
}

func (w *rewriter) readDataSegment() {
	offset, _ := w.readSegmentOffset(w.Memory, "memory")
	data := w.bytes(w.u32())
	if w.err == nil && uint64(offset)+uint64(len(data)) > uint64(w.Memory.Min)*PageBytes {
		w.invalid("a segment does not fit into the memory")
	}
	w.out[sectionData].add(appendSized(appendSegmentOffset(nil, offset), data))
}
