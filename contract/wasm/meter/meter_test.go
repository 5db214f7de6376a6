package meter

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/modules"
	"aergo/internal/test/random"
)

const i32, i64 = modules.I32, modules.I64

type functions = []modules.Function

// moduleWithCode returns a module with a memory, a constant global, and one function that has one local and
// runs code.
func moduleWithCode(code string) string {
	return modules.Module{
		Memory: "\x00\x01", Globals: []string{i32 + "\x00\x41\x00\x0b"}, Functions: functions{{Locals: i32, Code: code}},
	}.String()
}

func wantError(t *testing.T, name, module, words string, isUnsupported bool) {
	t.Helper()
	_, err := Rewrite([]byte(module))
	if e, ok := errors.AsType[*Error](err); !ok || !strings.Contains(e.Words, words) || e.IsUnsupported != isUnsupported {
		t.Errorf("%s: the error is %#v, want %q", name, err, words)
	}
}

func TestInvalidModulesAreRejected(t *testing.T) {
	for name, c := range map[string][2]string{
		"a text":                 {"CREATE TABLE", "not a module"},
		"a section twice":        {moduleWithCode("") + modules.Section(10, "\x00"), "out of its place"},
		"the fuel":               {moduleWithCode("\x42\x7f\x24\x01"), "no global 1"},
		"the stack":              {moduleWithCode("\x42\x7f\x24\x02"), "no global 2"},
		"a scratch local":        {moduleWithCode("\x41\x00\x40\x00\x21\x01"), "no local 1"},
		"the wrapping block":     {moduleWithCode("\x0c\x01"), "no label 1"},
		"the host's type":        {moduleWithCode("\x02\x01\x0b"), "no type 1"},
		"a shifted function":     {moduleWithCode("\x10\x01"), "no function 1"},
		"a constant global":      {moduleWithCode("\x41\x00\x24\x00"), "is constant"},
		"a wrong operand":        {moduleWithCode("\x42\x00\x21\x00"), "wrong type"},
		"one that nothing runs":  {moduleWithCode("\x00\x42\x00\x21\x00"), "wrong type"},
		"an operand from below":  {moduleWithCode("\x41\x00\x02\x40\x1a\x0b\x1a"), "lacks an operand"},
		"a value that is left":   {moduleWithCode("\x41\x00"), "more than its results"},
		"an if without an else":  {moduleWithCode("\x41\x00\x04\x7f\x41\x00\x0b\x1a"), "without an else"},
		"an else without an if":  {moduleWithCode("\x05"), "no if"},
		"labels that differ":     {moduleWithCode("\x02\x7f\x41\x00\x41\x00\x0e\x01\x00\x01\x0b\x1a"), "different numbers"},
		"code behind the end":    {moduleWithCode("\x0b\x01"), "longer than its content"},
		"no end":                 {moduleWithCode("\x02\x40"), "too early"},
		"a long number":          {moduleWithCode("\x41\x80\x80\x80\x80\x10\x1a"), "more than 32 bits"},
		"a large alignment":      {moduleWithCode("\x41\x00\x28\x03\x00\x1a"), "alignment"},
		"no table":               {moduleWithCode("\x41\x00\x11\x00\x00"), "no table"},
		"data beyond the memory": {modules.Module{Memory: "\x00\x01", Data: []string{"\x00\x41\x7f\x0b\x01a"}}.String(), "does not fit"},
		"a name twice":           {modules.Module{Functions: functions{{Name: "f"}, {Name: "f"}}}.String(), "twice"},
	} {
		wantError(t, name, c[0], c[1], false)
	}
}

func TestUnsupportedFeaturesAreRejected(t *testing.T) {
	for name, c := range map[string][2]string{
		"vectors":      {moduleWithCode("\xfd\x0c"), "0xfd"},
		"threads":      {modules.Module{Memory: "\x03\x01\x01"}.String(), "shared"},
		"tail calls":   {moduleWithCode("\x12\x00"), "0x12"},
		"table.grow":   {moduleWithCode("\xfc\x0f\x00"), "0xfc 15"},
		"references":   {modules.Module{Functions: functions{{Locals: "\x6f"}}}.String(), "reference"},
		"a start":      {modules.Module{}.String() + modules.Section(8, "\x00"), "start"},
		"passive data": {modules.Module{Data: []string{"\x01\x00"}}.String(), "passive"},
		"2^32-1 locals": {strings.Replace(moduleWithCode("\x01\x01\x01\x01"), "\x01\x7f\x01\x01\x01\x01", "\xff\xff\xff\xff\x0f\x7f", 1),
			"locals"},
	} {
		wantError(t, name, c[0], c[1], true)
	}
}

func TestEachLimitHolds(t *testing.T) {
	times := strings.Repeat
	with := func(all ...modules.Function) modules.Module { return modules.Module{Functions: all} }
	hundreds := func(n int, f func(string) modules.Function) modules.Module {
		return with(append(slices.Repeat(functions{f(times(i32, 100))}, n/100), f(times(i32, n%100)))...)
	}
	parameters := func(types string) modules.Function { return modules.Function{Parameters: types} }
	locals := func(types string) modules.Function { return modules.Function{Locals: types} }

	for words, c := range map[string]struct {
		most int
		of   func(n int) modules.Module
	}{
		"pages":                    {MaxPages, func(n int) modules.Module { return modules.Module{Memory: "\x00" + modules.Number(n)} }},
		"elements":                 {MaxElements, func(n int) modules.Module { return modules.Module{Table: "\x00" + modules.Number(n)} }},
		"imports":                  {MaxImports, func(n int) modules.Module { return modules.Module{Imports: make(functions, n)} }},
		"types":                    {MaxFunctions, func(n int) modules.Module { return with(make(functions, n)...) }},
		"parameters of a function": {maxParameters, func(n int) modules.Module { return with(parameters(times(i32, n))) }},
		"locals of a function":     {maxParameters, func(n int) modules.Module { return with(locals(times(i64, n))) }},
		"parameters of all":        {maxTogether, func(n int) modules.Module { return hundreds(n, parameters) }},
		"locals of all":            {maxTogether, func(n int) modules.Module { return hundreds(n, locals) }},
		"results": {maxResults, func(n int) modules.Module {
			return with(modules.Function{Results: times(i32, n), Code: "\x00"})
		}},
		"operands": {maxOperands, func(n int) modules.Module {
			return with(modules.Function{Code: times("\x41\x00", n) + "\x00"})
		}},
		"blocks": {maxNesting, func(n int) modules.Module {
			return with(modules.Function{Code: times("\x02\x40", n) + times("\x0b", n)})
		}},
		"instructions": {MaxInstructions, func(n int) modules.Module {
			return with(modules.Function{Code: "\x41\x00" + times("\x45", n-entryFuel-2) + "\x1a"})
		}},
		"entries": {MaxEntries, func(n int) modules.Module {
			const others = 4 // a type, a function, its body and the table
			m := modules.Module{Table: "\x00" + modules.Number(MaxElements), Functions: functions{{}}}
			for n -= others; n > 0; n -= MaxElements {
				m.Elements = append(m.Elements, "\x00\x41\x00\x0b"+modules.Sized(times("\x00", min(n, MaxElements)-1)))
			}
			return m
		}},
		"globals": {MaxGlobals, func(n int) modules.Module {
			return modules.Module{Globals: slices.Repeat([]string{i32 + "\x00\x41\x00\x0b"}, n)}
		}},
	} {
		if _, err := Rewrite([]byte(c.of(c.most).String())); err != nil {
			t.Errorf("%d %s: %v", c.most, words, err)
		}
		wantError(t, words, c.of(c.most+1).String(), words, true)
	}
	wantError(t, "bytes", modules.Version(moduleWithCode(""), times("x", MaxBytes)), "bytes", true)
}

// Rewrite may accept or refuse a truncated or corrupted module, but must not panic.
func TestRewriteDoesNotPanicOnDamagedModules(t *testing.T) {
	r := random.New(t)
	for n := range len(modules.Puppet) {
		_, _ = Rewrite([]byte(modules.Puppet[:n]))
		bent := []byte(modules.Puppet)
		bent[n] = byte(r.Uint32())
		_, _ = Rewrite(bent)
	}
}
