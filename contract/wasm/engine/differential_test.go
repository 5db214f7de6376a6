package engine

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/contract/wasm/meter"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

const f32, f64 = modules.F32, modules.F64

// pair holds two instances of one module: the engine's and the oracle's.
type pair struct {
	t        *testing.T
	oracle   *oracle
	instance *Instance
}

func newPair(t *testing.T, m *meter.Module) *pair {
	in, _ := start(t, sharedMachine, m)
	return &pair{t, newOracle(t, m), in}
}

// call calls a function on both instances, and compares the results, the error and the remaining fuel.
func (p *pair) call(name string, args ...uint64) {
	const fuel = 1 << 24
	want, wantLeft, wantErr := p.oracle.call(name, fuel, args...)
	left := p.instance.ownerFuel
	*left = fuel
	got, err := p.instance.Call(name, args...)
	if !slices.Equal(got, want) || !errors.Is(err, wantErr) || *left != wantLeft && !errors.Is(err, ErrFuel) {
		p.t.Fatalf("%s%x gives %x, %v and leaves %d; the oracle has %x, %v, %d", name, args, got, err, *left, want, wantErr, wantLeft)
	}
}

// close compares the memories, and closes the engine's instance.
func (p *pair) close() {
	if !bytes.Equal(p.instance.Memory(), p.oracle.memory()) {
		p.t.Fatal("the engine leaves another memory than the oracle")
	}
	p.instance.Close()
}

// edgeValues returns the bit patterns of a type's boundary values, at which instructions change their
// behaviour.
func edgeValues(typ string) (all []uint64) {
	if typ == i32 || typ == i64 {
		for _, n := range []uint64{
			0, 1, 2, 7, 31, 32, 33, 63, 64, 65, 0x80, 0x8000, 1<<24 + 1, 1<<31 - 1, 1 << 31, 1 << 32, 1<<53 + 1, 1<<62 + 1<<38 + 1,
			1<<63 - 1, 1 << 63, 1<<63 + 1<<39 + 1, 0x123456789abcdef1,
		} {
			all = append(all, n, -n)
		}
	} else {
		for _, x := range []float64{
			0, 0.5, 0.1, 1, 1.5, 2.5, 3, 1<<23 - 0.5, 1<<31 - 0.5, 1<<31 + 0.5, 1<<31 + 1, 1<<31 - 128, 1<<32 - 0.5, 1 << 32, 1<<52 - 0.5,
			1<<63 - 1024, 1 << 63, 1<<64 - 2048, 1 << 64, 0x1p-149, 0x1p-150, 0x1p-1074, math.MaxFloat32, 0x1.ffffffp127, math.Inf(1),
		} {
			if typ == f32 {
				all = append(all, toF32(float32(x)), toF32(float32(-x)))
			} else {
				all = append(all, math.Float64bits(x), math.Float64bits(-x))
			}
		}
		all = append(all, 0x7ff8_0000_7fc0_0000, 0xfff0_0001_ff80_0001) // quiet and signalling NaNs of both widths
	}

	clearHighBits(all, slices.Repeat([]meter.Type{meter.Type(typ[0])}, len(all)))
	slices.Sort(all)
	return slices.Compact(all)
}

func constant(typ string, bits uint64) string {
	switch typ {
	case i32:
		return modules.Const(int32(bits))
	case i64:
		return modules.Const64(int64(bits))
	case f32:
		return "\x43" + string(binary.LittleEndian.AppendUint32(nil, uint32(bits)))
	}
	return "\x44" + string(binary.LittleEndian.AppendUint64(nil, bits))
}

// typeOf finds the operand type, the number of operands and the result type with which a numeric instruction
// is valid.
func typeOf(t *testing.T, op string) (from string, operands int, to string) {
	for _, from := range []string{i32, i64, f32, f64} {
		for _, to := range []string{i32, i64, f32, f64} {
			for operands := 1; operands <= 2; operands++ {
				f := modules.Function{Parameters: from, Results: to, Code: strings.Repeat("\x20\x00", operands) + op}
				if _, err := meter.Rewrite([]byte(modules.Module{Functions: functions{f}}.String())); err == nil {
					return from, operands, to
				}
			}
		}
	}
	t.Fatalf("instruction %x is never valid", op)
	return "", 0, ""
}

// widen maps each type to the code that converts a value to an i64 with all the bits of the value's stack
// slot.
var widen = map[string]string{i32: "\xad", i64: "", f32: "\xbc\xad", f64: "\xbd"}

func TestEveryNumericInstructionAtItsEdges(t *testing.T) {
	var ops []string
	for op := byte(0x45); op <= 0xc4; op++ {
		ops = append(ops, string([]byte{op}))
	}
	for op := range byte(8) {
		ops = append(ops, string([]byte{0xfc, op}))
	}

	for _, op := range ops {
		from, operands, to := typeOf(t, op)
		values, name := edgeValues(from), fmt.Sprintf("%x", op)
		function := func(name, second string) modules.Function {
			return modules.Function{Name: name, Parameters: from + from, Results: i64, Code: "\x20\x00" + second + op + widen[to]}
		}

		m, seconds := modules.Module{Functions: functions{function(name, strings.Repeat("\x20\x01", operands-1))}}, values
		if operands == 1 {
			seconds = nil
		}
		for i, y := range seconds {
			m.Functions = append(m.Functions, function(fmt.Sprint(name, " constant ", i), constant(from, y)))
		}

		all := newPair(t, rewrite(t, m.String()))
		for _, x := range values {
			all.call(name, x, x)
			for i, y := range seconds {
				all.call(name, x, y)
				all.call(m.Functions[1+i].Name, x, 0)
			}
		}
		all.close()
	}
}

func TestEveryAccessAtTheEndOfMemory(t *testing.T) {
	const end = meter.PageBytes
	const valueTypes = i32 + i64 + f32 + f64 + i32 + i32 + i32 + i32 + i64 + i64 + i64 + i64 + i64 + i64 + // loads
		i32 + i64 + f32 + f64 + i32 + i32 + i64 + i64 + i64 // stores
	addresses := []uint64{0, 1, math.MaxInt32, 1 << 31, math.MaxUint32 - 7, math.MaxUint32}
	for a := range uint64(11) {
		addresses = append(addresses, end+1-a)
	}

	for i, typ := range []byte(valueTypes) {
		op := byte(0x28 + i)
		m := modules.Module{
			Memory: "\x01\x01\x02", Functions: functions{{Name: "grow", Results: i32, Code: modules.Const(1) + "\x40\x00"}},
			Data: []string{"\x00" + modules.Const(end-9) + "\x0b" + modules.Sized("\x81\x92\x23\xb4\xc5\x56\xe7\xf8\x89")},
		}
		for _, offset := range []uint64{0, 1, end - 4, math.MaxInt32 - 8, math.MaxInt32, math.MaxUint32} {
			f := modules.Function{Name: fmt.Sprintf("%x+%d", op, offset), Parameters: i32}
			access := string(binary.AppendUvarint([]byte{op, 0}, offset))
			if op < 0x36 {
				f.Results, f.Code = i64, "\x20\x00"+access+widen[string(typ)]
			} else {
				f.Code = "\x20\x00" + constant(string(typ), 0x8172635445362718+offset) + access
			}
			m.Functions = append(m.Functions, f)
		}

		all := newPair(t, rewrite(t, m.String()))
		for range 3 { // the third grow fails at the maximum
			for _, f := range m.Functions[1:] {
				for _, address := range addresses {
					all.call(f.Name, address)
				}
			}
			all.call("grow")
		}
		all.close()
	}
}

func TestCopyingAndFillingAtTheEndOfMemory(t *testing.T) {
	const end, arguments = meter.PageBytes, "\x20\x00\x20\x01\x20\x02"
	all := newPair(t, rewrite(t, modules.Module{Memory: "\x00\x01", Functions: functions{
		{Name: "copy", Parameters: i32 + i32 + i32, Code: arguments + "\xfc\x0a\x00\x00"},
		{Name: "fill", Parameters: i32 + i32 + i32, Code: arguments + "\xfc\x0b\x00"},
	}}.String()))
	values := []uint64{end, end + 1, math.MaxUint32, end - 5, 5, 3, 0}
	for _, size := range values {
		for _, to := range values {
			for _, from := range values {
				all.call("fill", to, from, size)
				all.call("copy", to, from, size)
			}
		}
	}
	all.close()
}

func TestIndirectCallsCheckTheElementAndItsType(t *testing.T) {
	all := newPair(t, rewrite(t, modules.Module{
		Imports: functions{{Name: "host", Results: i32}},
		Functions: functions{
			{Results: i32, Code: modules.Const(7)}, {Results: i64, Code: modules.Const64(8)},
			{Name: "f", Parameters: i32, Results: i32, Code: "\x20\x00\x11\x00\x00"}, // an equal type, at another index
		},
		Table: "\x00\x05", Elements: []string{"\x00" + modules.Const(1) + "\x0b" + modules.Sized("\x00\x02\x01")},
	}.String()))
	for _, element := range []uint64{0, 1, 2, 3, 4, 5, 6, 1 << 29, math.MaxUint32} {
		all.call("f", element)
	}
	all.close()
}

// wazero 1.12 compiles this module wrongly for arm64: 100 % 7 comes out as 100. The
// quotient and the remainder share a virtual register. With 24 other values alive, the allocator evicts the
// quotient, but stores the register only after its last definition, and so reloads a slot that is not set.
func TestARemainderAmongManyLiveValues(t *testing.T) {
	const alive = 24
	var before, after string
	for i := range alive {
		before += "\x20\x00" + modules.Const64(int64(1+i)) + "\x7c\x21" + modules.Number(2+i)
		after += "\x20" + modules.Number(2+i) + "\x7e"
	}
	all := newPair(t, rewrite(t, modules.Module{Functions: functions{{
		Name: "f", Parameters: i64 + i64, Results: i64, Locals: strings.Repeat(i64, alive),
		Code: before + "\x20\x00\x20\x01\x82" + modules.Const64(0) + after + "\x7c",
	}}}.String()))
	all.call("f", 100, 7)
	all.close()
}

// stackCode generates random code that works on a deep stack of i64s, with blocks, branches and calls that
// take and leave several values. It targets the engine's deferred operands, which compiler output rarely
// stresses.
type stackCode struct {
	*rand.Rand
	strings.Builder
	height int   // stack height above the innermost block's base
	labels []int // arity of each enclosing label, innermost last
}

// arities are the numbers of values that blocks take and leave. Function len(arities)*i+j has the type that
// takes arities[i] and leaves arities[j].
var arities = []int{0, 1, 2, 11}

const stackLocals = 4

func (g *stackCode) write(change int, code ...string) {
	g.WriteString(strings.Join(code, ""))
	g.height += change
}

func (g *stackCode) local() string { return modules.Number(g.IntN(stackLocals)) }

// fillTo pushes values until the stack height is at least n.
func (g *stackCode) fillTo(n int) {
	for g.height < n {
		g.write(1, []string{"\x20" + g.local(), modules.Const64(g.Int64() >> g.IntN(64)), "\x23\x00"}[g.IntN(5)%3])
	}
}

// reduceTo pushes or combines values until the stack height is exactly n.
func (g *stackCode) reduceTo(n int) {
	for g.fillTo(n); g.height > max(n, 1); {
		g.write(-1, []string{"\x7c", "\x7d", "\x85"}[g.IntN(3)])
	}
	if g.height > n {
		g.write(-1, "\x23\x00\x7c\x24\x00")
	}
}

// condition pushes an i32. It does not add to g.height, because the next instruction consumes the value.
func (g *stackCode) condition() {
	g.write(0, []string{
		modules.Const(g.Int32N(3)), "\x20" + g.local() + "\xa7" + modules.Const(3) + "\x71",
		"\x23\x00" + modules.Const64(7) + "\x7c\x24\x00\x23\x00" + modules.Const64(3) + "\x82\xa7", // a different value each time it runs
	}[g.IntN(3)])
}

func (g *stackCode) sequence(depth, results int) {
	for range g.IntN(10) {
		g.instruction(depth)
	}
	if g.IntN(6) > 0 {
		g.reduceTo(results)
		return
	}

	first := g.IntN(len(g.labels))
	carried, targets := g.labels[len(g.labels)-1-first], []string{modules.Number(first)}
	for i, n := range g.labels {
		if n == carried {
			targets = append(targets, modules.Number(len(g.labels)-1-i))
		}
	}
	g.fillTo(carried)
	if g.IntN(2) == 0 {
		g.write(0, "\x0c", targets[0])
		return
	}
	g.condition()
	g.write(0, "\x0e", modules.Number(len(targets)-1), strings.Join(targets, ""))
}

func (g *stackCode) instruction(depth int) {
	typ := g.IntN(len(arities) * len(arities))
	takes, leaves := arities[typ/len(arities)], arities[typ%len(arities)]
	switch choice := g.IntN(12); {
	case choice < 2:
		g.fillTo(min(g.height+1+g.IntN(10), 40))
	case choice < 4:
		g.fillTo(2)
		g.write(-1, string([]byte{"\x7c\x7d\x7e\x85\x89\x1a"[g.IntN(6)]}))
	case choice == 4:
		g.fillTo(1)
		g.write(-1, "\x21", g.local())
	case choice == 5:
		g.fillTo(1)
		g.write(0, "\x22", g.local())
	case choice == 6:
		g.fillTo(2)
		g.condition()
		g.write(-1, "\x1b")
	case choice == 7:
		g.fillTo(takes)
		direct, indirect := "\x10"+modules.Number(typ), modules.Const(int32(typ))+"\x11"+modules.Number(typ)+"\x00"
		g.write(leaves-takes, []string{direct, indirect}[g.IntN(2)])
	case choice == 8:
		label := g.IntN(len(g.labels))
		g.fillTo(g.labels[len(g.labels)-1-label])
		g.condition()
		g.write(0, "\x0d", modules.Number(label))
	case depth > 0:
		g.block(depth-1, typ, takes, leaves)
	}
}

func (g *stackCode) block(depth, typ, takes, leaves int) {
	const opBlock, opLoop, opIf = "\x02", "\x03", "\x04"
	g.fillTo(takes)
	op, below, label := []string{opBlock, opLoop, opIf}[g.IntN(3)], g.height-takes, leaves
	switch op {
	case opLoop:
		label = takes
	case opIf:
		g.condition()
	}

	g.write(0, op, modules.Number(typ))
	g.labels, g.height = append(g.labels, label), takes
	g.sequence(depth, leaves)
	if op == opIf && (takes != leaves || g.IntN(2) == 0) {
		g.write(takes-g.height, "\x05")
		g.sequence(depth, leaves)
	}
	g.write(below+leaves-g.height, "\x0b")
	g.labels = g.labels[:len(g.labels)-1]
}

func randomStackModule(r *rand.Rand) string {
	m := modules.Module{Globals: []string{i64 + "\x01" + modules.Const64(1) + "\x0b"}}
	var elements string
	for _, takes := range arities {
		for _, leaves := range arities {
			g := &stackCode{Rand: r}
			for i := range takes {
				g.write(1, "\x20", modules.Number(i))
			}
			g.reduceTo(leaves)
			elements += modules.Number(len(m.Functions))
			m.Functions = append(m.Functions, modules.Function{
				Parameters: strings.Repeat(i64, takes), Results: strings.Repeat(i64, leaves),
				Locals: strings.Repeat(i64, stackLocals), Code: g.String(),
			})
		}
	}
	m.Table, m.Elements = "\x00"+modules.Number(len(elements)), []string{"\x00" + modules.Const(0) + "\x0b" + modules.Sized(elements)}

	// The results of the inner block are returned with the locals and the global.
	g := &stackCode{Rand: r, labels: []int{arities[3]}}
	for i := range stackLocals {
		g.write(0, modules.Const64(r.Int64()), "\x21", modules.Number(i))
	}
	g.write(0, "\x02\x03")
	g.sequence(4, arities[3])
	g.write(0, "\x0b\x20\x00\x20\x01\x20\x02\x20\x03\x23\x00")
	m.Functions = append(m.Functions, modules.Function{
		Name: "f", Results: strings.Repeat(i64, arities[3]+stackLocals+1), Locals: strings.Repeat(i64, stackLocals), Code: g.String(),
	})
	return m.String()
}

func TestRandomStackCode(t *testing.T) {
	r, finished := random.New(t), 0
	for range 4 * *programs {
		m := rewrite(t, randomStackModule(r))
		if got := runOnAll(t, m, 1<<13); got.err == nil {
			finished++
			runOnAll(t, m, r.Int64N(got.fuel))
		}
	}
	if finished < 2**programs {
		t.Errorf("only %d modules have finished", finished)
	}
}

func TestLongCallsBurnTheSameFuel(t *testing.T) {
	c := modules.Const
	countDown := modules.Function{Parameters: i32, Code: "\x20\x00\x04\x40\x20\x00" + c(1) + "\x6b\x10\x01\x0b"}
	m := rewrite(t, moduleWithCode("\x03\x40"+c(300)+"\x10\x01\x20\x00"+c(1)+"\x6a\x22\x00"+c(100)+"\x48\x0d\x00\x0b", countDown))
	needed := runOnAll(t, m, 1<<30).fuel
	exact, short := runOnAll(t, m, needed), runOnAll(t, m, needed-1)
	if needed < 1<<20 || exact.err != nil || !errors.Is(short.err, ErrFuel) {
		t.Errorf("it needs %d; with that it gives %v, and with less %v", needed, exact.err, short.err)
	}
}

func TestTheLargestFramesFillTheStack(t *testing.T) {
	const most = 100
	deep := modules.Function{
		Parameters: strings.Repeat(i32, most), Locals: strings.Repeat(i64, most),
		Code: strings.Repeat("\x20\x00", 1024) + "\x10\x01" + strings.Repeat("\x1a", 1024-most),
	}
	got := runOnAll(t, rewrite(t, moduleWithCode(strings.Repeat("\x20\x00", most)+"\x10\x01", deep)), 1<<30)
	if !errors.Is(got.err, ErrStack) {
		t.Errorf("it gives %v", got)
	}
}

func TestTheHostCallsBack(t *testing.T) {
	c := modules.Const
	// The inner call grows the memory, and thereby moves it. The outer call must continue with its operand
	// and its local intact.
	m := rewrite(t, modules.Module{Memory: "\x00\x01", Imports: functions{{Name: "host", Parameters: i32, Results: i32}}, Functions: functions{
		{Name: "f", Parameters: i32, Results: i64, Code: c(1) + "\x20\x00\x6c" + c(5) + "\x10\x00\x28\x00\x00\x6a\x20\x00\x6a\xad"},
		{Name: "inner", Parameters: i32, Results: i32, Code: c(200) + "\x40\x00\x1a" + c(1<<20) + "\x20\x00\x36\x00\x00" + c(1<<20)},
	}}.String())

	var in *Instance
	in, err := new(Machine).Start(&Session{}, m, new(int64(1<<30)), func(_ int, stack []uint64) error {
		results, err := in.Call("inner", 2*stack[0])
		must.Do(t, err)
		stack[0] += results[0] - 5 + 1<<40 // the module must not see the high bits
		return nil
	})
	must.Do(t, err)
	if got, err := in.Call("f", 1<<40+100); err != nil || got[0] != 210 {
		t.Errorf("the call gives %v, %v", got, err)
	}
	if _, err := in.Call("f"); err == nil {
		t.Error("a function is called without its argument")
	}
}
