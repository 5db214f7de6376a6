package engine

import (
	"strings"
	"testing"

	"aergo/contract/wasm/bytecode"
	"aergo/internal/test/modules"
)

// Loading is charged by meter.Module.Instructions, so the size of the generated code must be proportional to
// that count. Each of these modules tries to produce a lot of code at a low price.
func TestCodeGrowsWithThePriceOfLoading(t *testing.T) {
	const n, maxInstructions = 2000, 2 // for each charged instruction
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
		m := rewrite(t, modules.Module{Memory: "\x00\x01", Functions: functions{f, {}}}.String())
		if p := bytecode.Translate(m); len(p.Code) > maxInstructions*m.Instructions {
			t.Errorf("%s: %d instructions become %d", name, m.Instructions, len(p.Code))
		}
	}
}
