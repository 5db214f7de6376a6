package vm

import (
	"fmt"
	"testing"

	"aergo/contract/lang"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/table/execution"
)

// BenchmarkCalls measures whole calls as a block makes them: it predicts their accesses, decodes and runs
// them, and checks the rules of their tables. The rows are in a map.
func BenchmarkCalls(b *testing.B) {
	token, _ := templates.Source("token", "coin")
	w := newWorld(b)
	w.isAdmin = true
	w.set("coin", 2, token)
	w.call("coin.setup")
	w.call("coin.mint", lang.OfText("ada"), lang.OfInt(1_000_000))
	w.call("coin.mint", lang.OfText("ben"), lang.OfInt(1_000_000))

	measure := func(name, function string, args ...lang.Value) {
		tx, dict := w.draft(function, args...)
		declarer, out := w.rt.Declarer(w), &execution.Outcome{}
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				must.Do(b, declarer.Declare(tx, dict, nil, func(execution.Access) {}))
				must.Do(b, w.rt.Run(tx, dict, w, nil, out))
				if out.Exclusion != nil {
					b.Fatalf("%s", out.Exclusion.Found)
				}
			}
		})
	}
	measure("transfer", "coin.transfer", lang.OfText("ben"), lang.OfInt(5))
	measure("first-transfer", "coin.transfer", lang.OfText("cy"), lang.OfInt(5))

	for _, loop := range [][2]string{
		{"sum", "LET a = a + i"},
		{"branches", "IF i % 3 = 0 OR i % 5 = 0 THEN LET a = (a * 31 + i) % 1000003; ELSE LET a = a - 1; END IF"},
		{"interest", "LET a = round(a * 1.0001 + i / 4, 2)"},
		{"calls", "LET a = CALL add(a, i)"},
	} {
		w.set(loop[0], 2, fmt.Sprintf(`CREATE PRIVATE FUNCTION add(x INTEGER, y INTEGER) RETURNS INTEGER AS RETURN x + y; END;
			CREATE FUNCTION run() AS LET a = 0; FOR i IN 1..20000 LOOP %s; END LOOP; RETURN a; END;`, loop[1]))
		measure("loop-"+loop[0], loop[0]+".run")
	}
}
