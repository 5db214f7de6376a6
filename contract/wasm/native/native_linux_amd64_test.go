package native

import (
	"os"
	"strings"
	"testing"

	"aergo/contract/wasm/bytecode"
	"aergo/contract/wasm/meter"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
)

// The results of machine code are tested in package engine, which compares them with the results of two
// interpreters.

func translate(t *testing.T, functions ...modules.Function) (*meter.Module, *bytecode.Program) {
	t.Helper()
	m, err := meter.Rewrite([]byte(modules.Module{Memory: "\x00\x01", Functions: functions}.String()))
	must.Do(t, err)
	return m, bytecode.Translate(m)
}

// run runs the first function with plenty of fuel and metered stack, until machine code returns.
func run(t *testing.T, p *bytecode.Program, stackSlots int) (s *State, next bytecode.Op, frame int) {
	t.Helper()
	c, entry := Compile(p), int(p.Exports["f"].Entry)
	if !c.CanRun(entry) {
		t.Fatal("the function is not compiled")
	}
	s = &State{Stack: make([]uint64, stackSlots), Globals: []uint64{1 << 40, 1 << 40}}
	pc, frame := c.Run(s, entry, 0)
	return s, p.Code[pc].Op, frame
}

func TestLoopsAndCallsNeedNoInterpreter(t *testing.T) {
	c := modules.Const
	_, p := translate(t,
		modules.Function{
			Name: "f", Results: modules.I32, Locals: modules.I32, Code: "\x03\x40\x20\x00\x10\x01\x22\x00" + c(1000) + "\x48\x0d\x00\x0b\x20\x00",
		},
		modules.Function{Parameters: modules.I32, Results: modules.I32, Code: "\x20\x00" + c(7) + "\x6a"})
	if s, next, frame := run(t, p, 2*bytecode.MaxFrame); next != bytecode.Stop || frame != 0 || s.Stack[0] != 1001 {
		t.Errorf("it returns at operation %d in frame %d, with %d", next, frame, s.Stack[0])
	}
}

func TestFramesStayOnTheStackWhateverTheMeterSays(t *testing.T) {
	const room = 100
	_, p := translate(t, modules.Function{Name: "f", Code: "\x10\x00"})
	if _, next, frame := run(t, p, bytecode.MaxFrame+room); next != bytecode.Call || frame != room {
		t.Errorf("it returns at operation %d in frame %d", next, frame)
	}
}

func TestCodeIsNotWritable(t *testing.T) {
	_, p := translate(t, modules.Function{})
	c := Compile(p)
	mappings, err := os.ReadFile("/proc/self/maps")
	must.Do(t, err)
	if !c.CanRun(1) || strings.Contains(string(mappings), " rwx") {
		t.Errorf("the mappings are\n%s", mappings)
	}
}

// Loading is charged by meter.Module.Instructions, so the size of the generated code must be proportional to
// that count. Each of these modules tries to produce a lot of code at a low price.
func TestCodeGrowsWithThePriceOfLoading(t *testing.T) {
	const n, maxInstructions, maxBytes = 2000, 2, 48 // limits per charged instruction
	const get, drop = "\x20\x00", "\x1a"
	values := strings.Repeat(get, 32)
	for name, code := range map[string]string{
		"loads":         get + strings.Repeat("\x28\x00\x00", n) + drop,
		"divisions":     get + strings.Repeat(modules.Const(-7)+"\x6f", n) + drop,
		"calls":         strings.Repeat("\x10\x01", n),
		"loops":         strings.Repeat("\x03\x40", n) + strings.Repeat("\x0b", n),
		"a deep stack":  strings.Repeat(get, 900) + strings.Repeat(get+"\x22\x00", 90) + strings.Repeat(drop, 990),
		"branches":      values + get + strings.Repeat(get+"\x0d\x00", n) + "\x0c\x00",
		"a table":       values + get + get + "\x0e" + modules.Number(n) + strings.Repeat("\x00", n+1),
		"float NaNs":    get + "\xb2" + strings.Repeat("\x91", n) + drop,
		"memory growth": get + strings.Repeat("\x40\x00", n) + drop,
	} {
		f := modules.Function{Results: strings.Repeat(modules.I32, 32), Locals: strings.Repeat(modules.I32, 100), Code: code + values}
		m, p := translate(t, f, modules.Function{})
		text, _ := assemble(p)
		if len(p.Code) > maxInstructions*m.Instructions || len(text) > maxBytes*m.Instructions {
			t.Errorf("%s: %d instructions become %d, in %d bytes", name, m.Instructions, len(p.Code), len(text))
		}
	}
}
