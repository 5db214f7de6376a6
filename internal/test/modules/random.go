package modules

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"strings"
)

// Random returns a valid module that soon returns or traps. It exports a memory m, and a function f that has
// no parameters and returns an i64. Without floats it computes no NaN, so its result is fully determined by
// the specification.
func Random(r *rand.Rand, withFloats bool) string {
	g := &generator{Rand: r, types: I32 + I64}
	if withFloats {
		g.types += F32 + F64
	}

	m := Module{
		Memory: "\x01\x01\x04", Exports: []string{Sized("m") + "\x02\x00"}, Data: []string{"\x00" + Const(8) + "\x0b" + Sized("some bytes")},
	}
	for _, t := range []byte(g.types) {
		m.Globals = append(m.Globals, string(t)+"\x01"+g.constant(t)+"\x0b")
	}
	m.Globals = append(m.Globals, I32+"\x01"+Const(40)+"\x0b") // the remaining iterations, shared by all loops

	var table strings.Builder
	for i := range 1 + r.IntN(4) {
		g.add(Function{Parameters: g.types[:r.IntN(3)], Results: string(g.anyType())})
		table.WriteString(Number(i))
	}
	g.add(Function{Name: "f", Results: I64})
	m.Functions, m.Table = g.functions, "\x00\x05"
	m.Elements = []string{"\x00" + Const(0) + "\x0b" + Sized(table.String())}
	return m.String()
}

type generator struct {
	*rand.Rand
	types     string // the value types in use; global i has the type types[i]
	functions []Function
	locals    string
	labels    []byte // the value type of each enclosing label, innermost last
}

// The types of branch targets that are not value types: emptyLabel stands for a block without a result, and
// loopLabel for a loop.
const emptyLabel, loopLabel = 0x40, 0

// add generates the code of f and adds it to the module. The function has up to 48 locals that are set at the
// start and stored at the end, so that a compiler runs out of registers: register spilling is where compilers
// have bugs.
func (g *generator) add(f Function) {
	f.Locals = strings.Repeat(g.types, 1+g.IntN(12))
	g.locals, g.labels = f.Parameters+f.Locals, []byte(f.Results)

	var first, last strings.Builder
	for i, t := range []byte(g.locals) {
		at, place := Const(int32(512+8*i)), byte(strings.IndexByte(g.types, t))
		if i >= len(f.Parameters) {
			first.WriteString(g.value(t, 1) + "\x21" + Number(i))
		}
		last.WriteString(at + "\x20" + Number(i) + string([]byte{0x36 + place, 0, 0}))
	}
	f.Code = first.String() + g.statements(3) + g.value(f.Results[0], 4) + last.String()
	g.functions = append(g.functions, f)
}

func (g *generator) anyType() byte { return g.types[g.IntN(len(g.types))] }

func (g *generator) local(t byte) string {
	for {
		if i := g.IntN(len(g.locals)); g.locals[i] == t {
			return Number(i)
		}
	}
}

// Opcodes of the loads and stores of all widths, indexed by the position of their type.
var (
	loads  = [...]string{"\x28\x2c\x2d\x2e\x2f", "\x29\x30\x31\x32\x33\x34\x35", "\x2a", "\x2b"}
	stores = [...]string{"\x36\x3a\x3b", "\x37\x3c\x3d\x3e", "\x38", "\x39"}
)

// access returns a memory instruction with one of the given opcodes and a small random offset.
func (g *generator) access(opcodes string) string {
	return string([]byte{opcodes[g.IntN(len(opcodes))], 0, byte(g.IntN(8))})
}

func (g *generator) constant(t byte) string {
	n := []int64{0, 1, -1, 7, 33, math.MinInt32, math.MinInt64, g.Int64(), g.Int64N(1000)}[g.IntN(9)]
	x := []float64{0, float64(n), 1 / float64(n), math.Inf(-1), math.Float64frombits(0xfff4 << 48), 0.5}[g.IntN(6)]
	switch string(t) {
	case I32:
		return Const(int32(n))
	case I64:
		return Const64(n)
	case F32:
		bits := math.Float32bits(float32(x))
		if math.IsNaN(x) { // converting a NaN gives processor-dependent bits
			bits = 0xffa00001
		}
		return "\x43" + string(binary.LittleEndian.AppendUint32(nil, bits))
	}
	return "\x44" + string(binary.LittleEndian.AppendUint64(nil, math.Float64bits(x)))
}

// operators lists the numeric instructions by ranges of opcodes, with their operand and result types.
var operators = []struct {
	first, last  byte
	takes, gives string
}{
	{0x45, 0x45, I32, I32}, {0x46, 0x4f, I32 + I32, I32}, {0x50, 0x50, I64, I32}, {0x51, 0x5a, I64 + I64, I32},
	{0x5b, 0x60, F32 + F32, I32}, {0x61, 0x66, F64 + F64, I32}, {0x67, 0x69, I32, I32}, {0x6a, 0x78, I32 + I32, I32},
	{0x6a, 0x6c, I32 + I32, I32}, {0x79, 0x7b, I64, I64}, {0x7c, 0x8a, I64 + I64, I64}, {0x7c, 0x7e, I64 + I64, I64},
	{0x8b, 0x91, F32, F32}, {0x92, 0x98, F32 + F32, F32}, {0x99, 0x9f, F64, F64}, {0xa0, 0xa6, F64 + F64, F64},
	{0xa7, 0xa7, I64, I32}, {0xa8, 0xa9, F32, I32}, {0xac, 0xad, I32, I64}, {0xb0, 0xb1, F64, I64}, {0xb2, 0xb3, I32, F32},
	{0xb4, 0xb5, I64, F32}, {0xb6, 0xb6, F64, F32}, {0xb7, 0xb8, I32, F64}, {0xb9, 0xba, I64, F64}, {0xbb, 0xbb, F32, F64},
	{0xbc, 0xbc, F32, I32}, {0xbd, 0xbd, F64, I64}, {0xbe, 0xbe, I32, F32}, {0xbf, 0xbf, I64, F64}, {0xc0, 0xc1, I32, I32},
	{0xc2, 0xc4, I64, I64},
}

func (g *generator) values(types string, depth int) string {
	var code strings.Builder
	for _, t := range []byte(types) {
		code.WriteString(g.value(t, depth))
	}
	return code.String()
}

// small returns code that pushes a random i32, ANDed with mask.
func (g *generator) small(mask int32, depth int) string {
	return g.values(I32, depth) + Const(mask) + "\x71"
}

// within calls the function code with a new WebAssembly branch label in scope, and returns the text that the
// function generates. The label's type is given by the parameter carries.
func (g *generator) within(carries byte, code func() string) string {
	g.labels = append(g.labels, carries)
	defer func() { g.labels = g.labels[:len(g.labels)-1] }()
	return code()
}

// value returns code that pushes a value of type t.
func (g *generator) value(t byte, depth int) string {
	place, choice := strings.IndexByte(g.types, t), g.IntN(16)
	depth--
	if depth < 0 {
		choice %= 3
	}
	block := func() string { return g.within(t, func() string { return g.statements(depth-1) + g.value(t, depth) }) }

	switch choice {
	case 0:
		return g.constant(t)
	case 1:
		return "\x20" + g.local(t)
	case 2:
		return "\x23" + Number(place)
	case 3:
		return g.small(0xff, depth) + g.access(loads[place])
	case 4:
		return "\x02" + string(t) + block() + "\x0b"
	case 5:
		return g.values(I32, depth) + "\x04" + string(t) + block() + "\x05" + block() + "\x0b"
	case 6:
		return g.values(string([]byte{t, t})+I32, depth) + "\x1b"
	case 7:
		return g.value(t, depth) + "\x22" + g.local(t)
	case 8, 9:
		if i := g.IntN(4); i < len(g.functions) && g.functions[i].Results[0] == t {
			call := []string{"\x10" + Number(i), Const(int32(i)) + "\x11" + Number(i) + "\x00"}[choice-8]
			return g.values(g.functions[i].Parameters, depth) + call
		}
	}
	for {
		if o := operators[g.IntN(len(operators))]; o.gives[0] == t && strings.Contains(g.types, o.takes[:1]) {
			op := o.first + byte(g.IntN(int(o.last-o.first)+1))
			return g.values(o.takes, depth) + g.guard(op) + string([]byte{op})
		}
	}
}

// guard returns code that adjusts the last operand of op so that op does not trap, since a trap would end the
// module early. Occasionally it returns no guard.
func (g *generator) guard(op byte) string {
	switch {
	case g.IntN(50) == 0:
	case op >= 0x6d && op <= 0x70:
		return Const(1) + "\x72"
	case op >= 0x7f && op <= 0x82:
		return Const64(1) + "\x84"
	case op == 0xa8, op == 0xa9:
		return "\xfc\x01" + Const(8) + "\x76\xb3"
	case op == 0xb0, op == 0xb1:
		return "\xfc\x07" + Const64(8) + "\x88\xba"
	}
	return ""
}

func (g *generator) statements(depth int) string {
	var code strings.Builder
	for n := g.IntN(4); n > 0 && depth >= 0; n-- {
		code.WriteString(g.statement(depth - 1))
	}
	return code.String()
}

// statement returns code that leaves the stack unchanged.
func (g *generator) statement(depth int) string {
	t := g.anyType()
	place, rounds := strings.IndexByte(g.types, t), Number(len(g.types))
	block := func(carries byte) string { return g.within(carries, func() string { return g.statements(depth) }) }

	switch g.IntN(12) {
	case 0:
		return g.value(t, 2) + "\x24" + Number(place)
	case 1, 2:
		return g.small(0xff, 1) + g.value(t, 2) + g.access(stores[place])
	case 3:
		return "\x02\x40" + block(emptyLabel) + "\x0b"
	case 4:
		return g.values(I32, 2) + "\x04\x40" + block(emptyLabel) + "\x0b"
	case 5:
		return "\x03\x40" + block(loopLabel) + "\x23" + rounds + Const(1) + "\x6b\x24" + rounds + "\x23" + rounds + Const(0) + "\x4a\x0d\x00\x0b"
	case 6, 7:
		return g.branch()
	case 8:
		return g.small(0xff, 1) + g.small(0xff, 1) + g.small(0x3ff, 1) + []string{"\xfc\x0a\x00\x00", "\xfc\x0b\x00"}[g.IntN(2)]
	case 9:
		return g.small(3, 1) + "\x40\x00\x21" + g.local(I32[0])
	}
	return g.value(t, 3) + "\x21" + g.local(t)
}

// branch returns code that may branch out of enclosing blocks. The code after it may be unreachable.
func (g *generator) branch() string {
	depth := g.IntN(len(g.labels))
	carried, dropped := string(g.labels[len(g.labels)-1-depth]), "\x1a"
	switch carried[0] {
	case loopLabel:
		return "\x01"
	case emptyLabel:
		carried, dropped = "", ""
	}

	switch g.IntN(8) {
	case 0:
		return g.values(carried, 1) + "\x0c" + Number(depth)
	case 1:
		return g.value(g.labels[0], 1) + "\x0f"
	case 2, 3: // br_table to the end of a new block, or further out
		inner := g.within(g.labels[len(g.labels)-1-depth], func() string { return g.values(carried, 1) + g.small(3, 1) })
		if carried == "" {
			carried = "\x40"
		}
		return "\x02" + carried + inner + "\x0e\x02\x00" + Number(depth+1) + "\x00\x0b" + dropped
	}
	return g.values(carried+I32, 1) + "\x0d" + Number(depth) + dropped
}
