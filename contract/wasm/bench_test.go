package wasm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/contract/wasm/meter"
	"aergo/internal/test/modules"
)

// timeOfSteps calls execute on each of the contracts in turn, and reports the time per step.
func timeOfSteps(b *testing.B, w *world, message string, contracts ...string) {
	steps := uint64(0)
	for _, name := range contracts {
		w.call(name+".execute", message)
	}
	for i := 0; b.Loop(); i++ {
		steps += w.call(contracts[i%len(contracts)]+".execute", message).CostUnits
	}
	b.ReportMetric(float64(b.Elapsed())/float64(steps), "ns/step")
}

// dense returns a contract close to the limit on instructions. It has count functions that are never called
// and that repeat code, where one repetition counts as price instructions.
func dense(code string, price, count int) string {
	m := minimalModule("")
	f := modules.Function{
		Locals: strings.Repeat(i32, min(100, 10_000/count)), Code: strings.Repeat(code, max(meter.MaxInstructions/count-300, 0)/price),
	}
	m.Functions = append(m.Functions, slices.Repeat(functions{f}, count)...)
	return m.String()
}

// BenchmarkHostile measures hostile contracts, to find the operations that take the most time per step.
func BenchmarkHostile(b *testing.B) {
	b.Run("AERGOSQL", func(b *testing.B) {
		w := newWorld(b)
		w.set("a", `CREATE FUNCTION execute(msg TEXT) AS LET n = 0; FOR i IN 1..100000000 LOOP LET n = n + i; END LOOP; END;`)
		timeOfSteps(b, w, "", "a")
	})
	for name, message := range map[string]string{
		"instance": "", "loop": "loop", "memory": "more", "recursion": "recurse", "write": "put k v;over", "scan": "put k v;del j;up _ _;over",
		"value": "put k " + strings.Repeat("v", 50_000) + ";over", "query": smart("b", "") + ";over", "no query": "ask {};over",
		"JSON": `say {"ok":{"messages":[` + strings.Repeat("{},", 100_000) + `{}]}}`,
	} {
		b.Run(name, func(b *testing.B) { timeOfSteps(b, withPuppets(b, "a", "b"), message, "a") })
	}

	calling := minimalModule("\x03\x40\x10\x04\x0c\x00\x0b")
	calling.Functions = append(calling.Functions, modules.Function{})
	locals := minimalModule("\x03\x40\x10\x04\x0c\x00\x0b")
	locals.Functions = append(locals.Functions, modules.Function{Locals: strings.Repeat(i32, 100)})
	elements := minimalModule("")
	elements.Table = "\x01" + modules.Number(2500) + modules.Number(2500)
	elements.Elements = slices.Repeat([]string{"\x00\x41\x00\x0b" + modules.Sized(strings.Repeat("\x00", 2500))}, 50)
	arithmetic := minimalModule("\x03\x40" + modules.Const(1) + strings.Repeat("\x45\x45\x45\x45\x67", 100) + "\x1a\x0c\x00\x0b")
	for name, m := range map[string]string{
		"arithmetic": arithmetic.String(),
		"calls":      calling.String(), "locals": locals.String(), "functions": dense("", 1, 15000), "elements": elements.String(),
	} {
		b.Run(name, func(b *testing.B) {
			w := newWorld(b)
			w.set("a", m)
			timeOfSteps(b, w, "", "a")
		})
	}

	// Use more modules than the cache holds, so that every call has to load a module.
	loads := "\x20\x00" + strings.Repeat("\x28\x00\x00", 8) + "\x1a"
	for code, price := range map[string]int{"\x20\x00\x1a": 2, "\x20\x00\x0d\x00": 6, loads: 15} {
		b.Run(fmt.Sprintf("loading %.5x", code), func(b *testing.B) {
			w, names := newWorld(b), []string{}
			w.steps = 2_000_000
			for i := range 4 {
				names = append(names, fmt.Sprint("a", i))
				w.set(names[i], modules.Version(dense(code, price, 1), names[i]))
			}
			timeOfSteps(b, w, "", names...)
		})
	}
}
