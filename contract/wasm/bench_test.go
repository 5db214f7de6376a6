package wasm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/contract/wasm"
	"aergo/contract/wasm/machine"
	"aergo/internal/test/modules"
)

// timeOfSteps calls the execute of a contract, and reports the time of a step.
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

// dense returns a contract of nearly the greatest size, whose functions repeat some code and are never called.
func dense(code string, count int) string {
	m := bare("")
	f := modules.Function{Locals: strings.Repeat(i32, min(100, 10_000/count)), Code: strings.Repeat(code, (wasm.MaxBytes/count-500)/len(code))}
	m.Functions = append(m.Functions, slices.Repeat(functions{f}, count)...)
	return m.String()
}

// BenchmarkHostile looks for the dearest step.
func BenchmarkHostile(b *testing.B) {
	b.Run("AERGOSQL", func(b *testing.B) {
		w := newWorld(b, machine.Interpreter)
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

	calling := bare("\x03\x40\x10\x04\x0c\x00\x0b")
	calling.Functions = append(calling.Functions, modules.Function{})
	locals := bare("\x03\x40\x10\x04\x0c\x00\x0b")
	locals.Functions = append(locals.Functions, modules.Function{Locals: strings.Repeat(i32, 100)})
	for name, m := range map[string]string{"calls": calling.String(), "locals": locals.String(), "functions": dense("\x01", 3000)} {
		b.Run(name, func(b *testing.B) {
			w := newWorld(b, machine.Interpreter)
			w.set("a", m)
			timeOfSteps(b, w, "", "a")
		})
	}

	// More modules than are kept, so that each call loads one.
	for name, code := range map[string]string{"plain": "\x20\x00\x1a", "branches": "\x20\x00\x0d\x00"} {
		b.Run("loading "+name, func(b *testing.B) {
			w, names := newWorld(b, machine.Interpreter), []string{}
			for i := range 4 {
				names = append(names, fmt.Sprint("a", i))
				w.set(names[i], modules.Version(dense(code, 1), names[i]))
			}
			timeOfSteps(b, w, "", names...)
		})
	}
}
