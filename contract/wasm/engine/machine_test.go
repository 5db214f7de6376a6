package engine

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"

	"aergo/contract/wasm/meter"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

var programs = flag.Int("programs", 30, "how many random modules are compared")

const i32, i64 = modules.I32, modules.I64

type functions = []modules.Function

func rewrite(t testing.TB, module string) *meter.Module {
	t.Helper()
	m, err := meter.Rewrite([]byte(module))
	must.Do(t, err)
	return m
}

// outcome is everything observable about a call of a module's function f.
type outcome struct {
	results string
	err     error
	fuel    int64 // fuel used; 0 if the call ran out of fuel
	memory  [sha256.Size]byte
}

func outcomeOf(results []uint64, err error, fuel int64, memory []byte) outcome {
	if errors.Is(err, ErrFuel) {
		return outcome{err: err}
	}
	return outcome{fmt.Sprint(results), err, fuel, sha256.Sum256(memory)}
}

// sharedMachine lets the instances of tests reuse the stacks and memories of earlier instances.
var sharedMachine = &Machine{}

// start returns a new instance of m, and a pointer to its remaining fuel. All its imports trap.
func start(t testing.TB, machine *Machine, m *meter.Module) (*Instance, *int64) {
	t.Helper()
	left := int64(1 << 40)
	in, err := machine.Start(&Session{}, m, &left, func(int, []uint64) error { return ErrTrap })
	must.Do(t, err)
	return in, &left
}

func run(t testing.TB, machine *Machine, m *meter.Module, fuel int64) outcome {
	t.Helper()
	in, left := start(t, machine, m)
	defer in.Close()

	*left = fuel
	results, err := in.Call("f")
	if err != nil && !errors.Is(err, ErrTrap) && !errors.Is(err, ErrStack) && !errors.Is(err, ErrFuel) {
		t.Fatal(err)
	}
	return outcomeOf(results, err, fuel-*left, in.Memory())
}

// runOnAll calls the function f of m in the engine and on the oracle, and returns their common outcome.
func runOnAll(t testing.TB, m *meter.Module, fuel int64) outcome {
	t.Helper()
	want := newOracle(t, m).run(fuel)
	if got := run(t, sharedMachine, m, fuel); got != want {
		t.Fatalf("the engine gives %v, and the oracle %v, for %x", got, want, m.Code)
	}
	return want
}

func moduleWithCode(code string, others ...modules.Function) string {
	return modules.Module{Memory: "\x00\x01", Functions: append(functions{{Name: "f", Locals: i32, Code: code}}, others...)}.String()
}

// The expected fuel costs were computed by hand from the specification.
func TestInstructionsUseExactlyTheSpecifiedFuel(t *testing.T) {
	const entry, run = 32 + 1, 4
	c := modules.Const
	for name, want := range map[string]struct {
		code string
		fuel int64
		err  error
	}{
		"nothing":             {"\x01", 0, nil},
		"a sum":               {c(1) + c(2) + "\x6a\x1a", 4, nil},
		"a float":             {c(1) + "\xb7\x9f\x1a", 3 + 4, nil},
		"a branch not taken":  {c(0) + "\x04\x40" + c(1) + "\x1a\x0b", 2, nil},
		"a branch taken":      {c(1) + "\x04\x40" + c(1) + "\x1a\x05\x00\x0b", 2 + run + 2, nil},
		"a value carried":     {"\x02\x7f" + c(1) + "\x0c\x00" + c(2) + "\x0b\x1a", 2 + 1 + 2 + run + 1, nil},
		"ten rounds":          {"\x03\x40\x20\x00" + c(1) + "\x6a\x22\x00" + c(10) + "\x48\x0d\x00\x0b", 1 + 10*(run+4+7), nil},
		"a call":              {c(1) + "\x10\x01", 2 + 32 + 2, nil},
		"three pages":         {c(3) + "\x40\x00\x1a", 2 + 16 + 3*2048, nil},
		"pages beyond":        {c(512) + "\x40\x00\x1a", 2 + 16, nil},
		"filling":             {c(0) + c(1) + c(807) + "\xfc\x0b\x00", 3 + 16 + 100, nil},
		"a trap pays its run": {c(1) + c(0) + "\x6d\x1a", 4, ErrTrap},
	} {
		m := rewrite(t, moduleWithCode(want.code, modules.Function{Parameters: i32, Locals: i64}))
		if got := runOnAll(t, m, entry+want.fuel); got.fuel != entry+want.fuel || !errors.Is(got.err, want.err) {
			t.Errorf("%s burns %d, want %d: %v", name, got.fuel-entry, want.fuel, got.err)
		}
		if got := runOnAll(t, m, entry+want.fuel-1); !errors.Is(got.err, ErrFuel) {
			t.Errorf("%s with too little comes to %v", name, got.err)
		}
	}
}

func TestNothingRunsWithoutEnd(t *testing.T) {
	c := modules.Const
	deep := runOnAll(t, rewrite(t, moduleWithCode("\x10\x00")), 1<<30)
	const frames = MaxSlots/(meter.FrameSlots+2) + 1
	if !errors.Is(deep.err, ErrStack) || deep.fuel != 34*frames+7*portionFuel {
		t.Errorf("a recursion comes to %v", deep)
	}

	for name, code := range map[string]string{
		"a loop":         "\x03\x40\x0c\x00\x0b",
		"a table's loop": "\x03\x40" + c(0) + "\x0e\x00\x00\x0b",
		"copying 4 GiB":  c(0) + c(0) + c(-1) + "\xfc\x0a\x00\x00",
		"copying again":  "\x03\x40" + c(0) + c(1) + c(60000) + "\xfc\x0a\x00\x00\x0c\x00\x0b",
	} {
		if got := runOnAll(t, rewrite(t, moduleWithCode(code)), 1<<20); !errors.Is(got.err, ErrFuel) {
			t.Errorf("%s comes to %v", name, got)
		}
	}
}

func TestNaNsAreCanonical(t *testing.T) {
	const quiet, signalling = "\x44\x23\x01\x00\x00\x00\x00\xf8\x7f", "\x44\x56\x04\x00\x00\x00\x00\xf0\xff"
	zero := modules.Const(0) + "\xb7"
	for code, want := range map[string]uint64{
		quiet + signalling + "\xa0\xbd": 0x7ff8 << 48, zero + zero + "\xa3\xbd": 0x7ff8 << 48, signalling + "\xb6\xbc\xad": 0x7fc00000,
		signalling + "\x9a\xbd": 0x7ff0<<48 | 0x456, // negation keeps the NaN's payload
	} {
		m := modules.Module{Functions: functions{{Name: "f", Results: i64, Code: code}}}
		if got := runOnAll(t, rewrite(t, m.String()), 100); got.results != fmt.Sprint([]uint64{want}) {
			t.Errorf("%x comes to %v, want %d", code, got, want)
		}
	}
}

func TestInstancesShareNothing(t *testing.T) {
	c := modules.Const
	// The function grows its memory, returns the sum of two memory words and a global, and then changes all
	// three.
	m := rewrite(t, modules.Module{Memory: "\x00\x01", Globals: []string{i32 + "\x01" + c(0) + "\x0b"}, Functions: functions{{
		Name: "f", Results: i32, Code: c(1) + "\x40\x00\x1a" + c(8) + "\x28\x00\x00" + c(70000) + "\x28\x00\x00\x6a\x23\x00\x6a" +
			c(8) + c(1) + "\x36\x00\x00" + c(70000) + c(1) + "\x36\x00\x00" + c(1) + "\x24\x00",
	}}}.String())
	var machine Machine
	for range 3 {
		if got := run(t, &machine, m, 1<<20); got.results != "[0]" {
			t.Fatalf("an instance finds %v", got)
		}
	}
}

func TestTheModulesThatWereUsedLastAreKept(t *testing.T) {
	var machine Machine
	of := func(name byte) *meter.Module {
		return &meter.Module{Hash: [32]byte{name}, Instructions: meter.MaxInstructions}
	}
	first := machine.load(of('a'))
	for _, name := range []byte("bcadae") {
		machine.load(of(name))
	}
	var kept []byte
	for _, l := range machine.cache {
		kept = append(kept, l.Hash[0])
	}
	if string(kept) != "dae" || !slices.Contains(machine.cache, first) {
		t.Errorf("it keeps %s", kept)
	}
}

func TestASessionPaysForLoadingOnce(t *testing.T) {
	var machine Machine
	of := func(name byte) *meter.Module {
		return &meter.Module{Hash: [32]byte{name}, Instructions: meter.MaxInstructions - 4000}
	}
	paid := func(names string) (which string) {
		var s Session
		for _, name := range []byte(names) {
			fuel := int64(loadingFuel * meter.MaxInstructions)
			_, err := s.load(&machine, of(name), &fuel)
			must.Do(t, err)
			if fuel == 0 {
				which += string(name)
			}
		}
		return which
	}
	for range 2 { // the machine's cache must not affect the cost
		if got := paid("ababcca"); got != "abca" {
			t.Errorf("it pays for %s", got)
		}
	}

	var s Session
	short, fuel := int64(loadingFuel*meter.MaxInstructions-1), int64(1<<40)
	if _, err := s.load(&machine, of('z'), &short); !errors.Is(err, ErrFuel) || len(s.paid) > 0 {
		t.Errorf("with too little fuel it comes to %v, and has %d modules", err, len(s.paid))
	}
	first, _ := s.load(&machine, of('z'), &fuel)
	paid("abcdef")
	if again, _ := s.load(&machine, of('z'), &fuel); again != first {
		t.Error("others have it load a module again")
	}
}

// compareWithPlain checks that the metered module m gives the same outcome as the original module plain does
// on wazero, without any of aergo's code. It reports whether the two could be compared.
func compareWithPlain(t *testing.T, plain []byte, m *meter.Module) bool {
	const fuel = 1 << 19
	got := runOnAll(t, m, fuel)
	if errors.Is(got.err, ErrFuel) || errors.Is(got.err, ErrStack) {
		return false
	}
	if short := run(t, sharedMachine, m, got.fuel-1); !errors.Is(short.err, ErrFuel) {
		t.Fatalf("with less than its %d fuel it comes to %v", got.fuel, short)
	}
	if bytes.Contains(m.Code, []byte("\x00\x00\xc0\x7f\x20")) || bytes.Contains(m.Code, []byte("\x00\x00\xf8\x7f\x20")) {
		return false // unmetered, a NaN's bits depend on the engine
	}

	runtime := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfigInterpreter().WithMemoryLimitPages(meter.MaxPages))
	defer func() { _ = runtime.Close(t.Context()) }()
	in, err := runtime.InstantiateWithConfig(t.Context(), plain, wazero.NewModuleConfig().WithStartFunctions())
	if err != nil { // wazero also checks custom sections and imports
		return false
	}
	results, err := in.ExportedFunction("f").Call(t.Context())
	if err == nil {
		clearHighBits(results, m.Exports["f"].Results)
	}
	var memory []byte
	if m.Memory != nil {
		memory, _ = in.Memory().Read(0, in.Memory().Size())
	}
	if (err == nil) != (got.err == nil) || fmt.Sprint(results) != got.results || sha256.Sum256(memory) != got.memory {
		t.Fatalf("the plain module comes to %v, %v, and the metered one to %v", results, err, got)
	}
	return true
}

func TestRandomModulesDoWhatThePlainOnesDo(t *testing.T) {
	r := random.New(t)
	for i := range *programs {
		withFloats := i%2 == 1
		plain := modules.Random(r, withFloats)
		if !compareWithPlain(t, []byte(plain), rewrite(t, plain)) && !withFloats {
			t.Fatalf("module %d was not compared: %x", i, plain)
		}
	}
}

// The outcomes of modules are part of a block's meaning, so this digest must be the same on every processor
// and must never change.
func TestOutcomesAreFixed(t *testing.T) {
	r, all := rand.New(rand.NewPCG(1, 2)), sha256.New()
	for range 40 {
		o := runOnAll(t, rewrite(t, modules.Random(r, true)), 1<<19)
		_, _ = fmt.Fprintln(all, o.results, o.err, o.fuel, o.memory)
	}
	if got := fmt.Sprintf("%x", all.Sum(nil)); got != "be83b1317ad7ed16d8ffeb9152a994310488c41fda72c5ba5302868bad328f6c" {
		t.Errorf("the digest is %s", got)
	}
}

func FuzzRewrite(f *testing.F) {
	r := rand.New(rand.NewPCG(3, 4))
	for i := range 8 {
		f.Add([]byte(modules.Random(r, i == 0)))
	}
	f.Add([]byte(moduleWithCode(strings.Repeat("\x02\x40", 3) + "\x10\x00\x0b\x0b\x0b")))

	f.Fuzz(func(t *testing.T, plain []byte) {
		m, err := meter.Rewrite(plain)
		if err != nil {
			return
		}
		if s, has := m.Exports["f"]; has && len(s.Parameters) == 0 {
			compareWithPlain(t, plain, m)
		} else if _, err := prepare(m); err != nil {
			t.Fatal(err)
		}
	})
}

// BenchmarkLoop runs a million rounds of xorshift.
func BenchmarkLoop(b *testing.B) {
	const rounds = 1_000_000
	shift := func(op string, by int64) string {
		return "\x20\x01\x20\x01" + modules.Const64(by) + op + "\x85\x21\x01"
	}
	m := rewrite(b, modules.Module{Functions: functions{{
		Name: "f", Results: i64, Locals: i32 + i64,
		Code: modules.Const64(1) + "\x21\x01\x03\x40" + shift("\x86", 13) + shift("\x88", 7) + shift("\x86", 17) +
			"\x20\x00\x41\x01\x6a\x22\x00" + modules.Const(rounds) + "\x48\x0d\x00\x0b\x20\x01",
	}}}.String())

	var want string
	b.Run("Go", func(b *testing.B) {
		for b.Loop() {
			want = fmt.Sprint([]uint64{xorshift(rounds)})
		}
	})
	b.Run("wazero", func(b *testing.B) {
		for b.Loop() {
			newOracle(b, m).run(1 << 30)
		}
	})
	b.Run("engine", func(b *testing.B) {
		for b.Loop() {
			if got := run(b, sharedMachine, m, 1<<30); want != "" && got.results != want {
				b.Fatal(got)
			}
		}
	})
}

func xorshift(rounds int) uint64 {
	x := uint64(1)
	for range rounds {
		x ^= x << 13
		x ^= x >> 7
		x ^= x << 17
	}
	return x
}
