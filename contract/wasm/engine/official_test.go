//go:build official

package engine

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aergo/contract/wasm/meter"
	"aergo/internal/test/must"
)

// command is one command in a script of WebAssembly's official test suite, in the format that wast2json
// writes.
type command struct {
	Type, Filename, Name string
	Line                 int
	Action               struct {
		Type, Module, Field string
		Args                []literal
	}
	Expected []literal
}

type literal struct {
	Type  string
	Value any
}

func (l literal) bits() uint64 {
	n, _ := strconv.ParseUint(fmt.Sprint(l.Value), 10, 64)
	return n
}

// matches reports whether the result got equals the literal. Where the suite allows several NaNs, only the
// canonical NaN matches, because metering produces no other.
func (l literal) matches(got uint64) bool {
	if !strings.HasPrefix(fmt.Sprint(l.Value), "nan:") {
		return got == l.bits()
	}
	return l.Type == "f32" && got == 0x7fc00000 || l.Type == "f64" && got == 0x7ff8<<48
}

// script is the state of one file of the test suite while it runs.
type script struct {
	t       *testing.T
	file    string
	machine *Machine
	fuel    int64
	modules map[string]*Instance // by name, "" for the latest; nil if the module is not run
	counts  map[string]int
	trace   *[]string
}

// TestOfficialWebAssemblySuitePassesWithKnownDigest runs the tests of WebAssembly 2.0 from the folder
// AERGO_WASM_TESTS.
func TestOfficialWebAssemblySuitePassesWithKnownDigest(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join(os.Getenv("AERGO_WASM_TESTS"), "*.json"))
	files = slices.DeleteFunc(files, func(f string) bool { return strings.HasPrefix(filepath.Base(f), "simd_") })
	if len(files) == 0 {
		t.Fatal("there are no tests: make interop SUITE=wasm finds them")
	}

	var trace []string
	counts := map[string]int{}
	for _, file := range files {
		var all struct{ Commands []command }
		text, err := os.ReadFile(file)
		must.Do(t, err)
		must.Do(t, json.Unmarshal(text, &all))
		s := &script{t, file, &Machine{}, 0, map[string]*Instance{}, counts, &trace}
		for _, c := range all.Commands {
			counts[s.do(c)]++
		}
	}
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d %s", counts[what], what)
	}

	const want = "e71e8c3fd4b2f59c6719ade491eaac1d8f7a4a9336eb45eb11b0b87030ddc35b" // same as with wazero's interpreter
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(trace, "\n"))))
	t.Logf("digest of %d calls: %s", len(trace), digest)
	if digest != want {
		t.Errorf("the digest should be %s", want)
	}
}

// do runs a command, and returns the category under which the summary counts it.
func (s *script) do(c command) string {
	s.fuel = 1 << 40
	switch {
	case c.Type == "module":
		return s.load(c)
	case c.Type == "assert_unlinkable" || c.Type == "register" || c.Action.Type == "get" || strings.HasSuffix(c.Filename, ".wat"):
		return "commands about linking, exported globals or the text format"
	case c.Filename == "":
		return s.call(c)
	}

	if _, err := s.rewrite(c); err == nil {
		s.t.Errorf("%s:%d: the module is accepted", s.file, c.Line)
	}
	return "bad modules refused"
}

func (s *script) rewrite(c command) (*meter.Module, error) {
	source, err := os.ReadFile(filepath.Join(filepath.Dir(s.file), c.Filename))
	must.Do(s.t, err)
	return meter.Rewrite(source)
}

func (s *script) load(c command) string {
	s.modules[""], s.modules[c.Name] = nil, nil
	m, err := s.rewrite(c)
	if e, ok := errors.AsType[*meter.Error](err); ok && e.IsUnsupported {
		return "good modules with what is left out"
	}
	if err != nil {
		s.t.Errorf("%s:%d: %v", s.file, c.Line, err)
		return "good modules refused"
	}
	if slices.ContainsFunc(m.Imports, func(i meter.Import) bool { return i.Module != "spectest" }) {
		return "good modules that import from others"
	}

	in, err := s.machine.Start(&Session{}, m, &s.fuel, func(int, []uint64) error { return nil }) // the imports of spectest only print
	must.Do(s.t, err)
	s.modules[""], s.modules[c.Name] = in, in
	return "good modules run"
}

// expectedMismatches lists, by file and line, the calls whose expected results need more than MaxPages of
// memory, or depend on changes that another module makes.
var expectedMismatches = map[string][]int{
	"memory_grow.json": {45, 48}, "elem.json": {598, 599, 611, 612, 613}, "linking.json": {209, 215, 275, 288, 349, 406, 407, 419, 452, 453},
}

func (s *script) call(c command) string {
	in := s.modules[c.Action.Module]
	if in == nil {
		return "calls of modules that are not run"
	}
	var args []uint64
	for _, a := range c.Action.Args {
		args = append(args, a.bits())
	}
	results, err := in.Call(c.Action.Field, args...)
	*s.trace = append(*s.trace, fmt.Sprint(filepath.Base(s.file), c.Line, results, err, s.fuel))

	want := map[string]error{"assert_trap": ErrTrap, "assert_exhaustion": ErrStack}[c.Type]
	isRight := errors.Is(err, want) && (c.Type != "assert_return" || slices.EqualFunc(c.Expected, results, literal.matches))
	switch {
	case isRight:
		return "calls right"
	case slices.Contains(expectedMismatches[filepath.Base(s.file)], c.Line):
		return "calls that need more memory, or another module"
	}
	s.t.Errorf("%s:%d: %s%v comes to %x, %v; want %v", filepath.Base(s.file), c.Line, c.Action.Field, args, results, err, c.Expected)
	return "calls wrong"
}
