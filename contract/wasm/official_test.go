//go:build official

package wasm_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/table/execution"
)

// readOfficialModule reads the named contract from $AERGO_WASMVM, which must be the testdata folder of
// CosmWasm's wasmvm.
func readOfficialModule(t testing.TB, name string) string {
	t.Helper()
	module, err := os.ReadFile(filepath.Join(os.Getenv("AERGO_WASMVM"), name+".wasm"))
	must.Do(t, err)
	return string(module)
}

// TestOfficialWasmvmContractsGiveKnownDigest runs wasmvm's test contracts, and checks a digest of all
// outcomes.
func TestOfficialWasmvmContractsGiveKnownDigest(t *testing.T) {
	const want = "203ab6119524b370d1c90d063a399e5faea5e0660a5954d6f7500a31fe4d1910" // same as with wazero's interpreter
	w, all := newWorld(t), sha256.New()
	w.onOutcome = func(out *execution.Outcome) {
		_, _ = fmt.Fprintln(all, answerText(out), out.CostUnits, eventsOf(out), len(out.Effects))
	}
	for _, name := range []string{"queue", "hackatom", "reflect", "cyberpunk", "ibc_reflect"} {
		w.set(name, readOfficialModule(t, name))
	}
	w.mint("gold")
	useQueue(w)
	useHackatom(w)
	useReflect(w)
	useCyberpunk(w)
	useFloaty(w, 5)
	w.answers("null", "ibc_reflect.instantiate", `{"reflect_code_id":1}`)
	w.answers(`{"accounts":[]}`, "ibc_reflect.query", `{"list_accounts":{}}`)
	digest := sumOf(all)
	t.Logf("digest of wasmvm's contracts: %s", digest)
	if digest != want {
		t.Errorf("the digest should be %s", want)
	}
}

func sumOf(h hash.Hash) string { return fmt.Sprintf("%x", h.Sum(nil)) }

func useQueue(w *world) {
	w.answers("null", "queue.instantiate", "{}")
	for _, n := range []int{17, 22, 5} {
		w.answers("null", "queue.execute", fmt.Sprintf(`{"enqueue":{"value":%d}}`, n))
	}
	w.answers(`{"sum":44}`, "queue.query", `{"sum":{}}`)
	w.answers(`{"counters":[[17,22],[22,0],[5,39]]}`, "queue.query", `{"reducer":{}}`)
	w.answers(`{"value":17}`, "queue.execute", `{"dequeue":{}}`)
	w.answers(`{"count":2}`, "queue.query", `{"count":{}}`)
	w.answers(`{"empty":[],"early":[1,2],"late":[]}`, "queue.query", `{"list":{}}`)
	w.answers(`{}`, "queue.query", `{"open_iterators":{"count":5000}}`)
	w.refuses("unknown variant `push`", "queue.execute", `{"push":{}}`)
}

func useHackatom(w *world) {
	w.refuses("an address is a name", "hackatom.instantiate", `{"verifier":"a b","beneficiary":"ben"}`)
	w.answers("null", "hackatom.instantiate", `{"verifier":"fred","beneficiary":"ben"}`)
	w.answers(`{"verifier":"fred"}`, "hackatom.query", `{"verifier":{}}`)
	w.refuses("Unauthorized", "hackatom.execute", `{"release":{}}`)
	w.says(`{"hashed":`, "hackatom.query", `{"recurse":{"depth":3,"work":5}}`)
	w.refuses("This page intentionally faulted", "hackatom.execute", `{"panic":{}}`)
	w.refuses("more than 16 deep", "hackatom.execute", `{"message_loop":{}}`)
	for _, message := range []string{"cpu_loop", "storage_loop", "memory_loop"} {
		w.refuses("more than 1000000 steps", "hackatom.execute", `{"`+message+`":{}}`)
	}
	w.refuses("memory.grow failed", "hackatom.execute", `{"allocate_large_memory":{"pages":1600}}`)

	w.answers("true", "gold.transfer", "contract:hackatom", 10)
	w.answers("null", "hackatom.sudo", `{"steal_funds":{"recipient":"cy","amount":[{"amount":"7","denom":"gold"}]}}`)
	w.answers("7", "gold.balanceOf", "cy")
}

func useReflect(w *world) {
	w.answers("null", "reflect.instantiate", "{}")
	sending := func(message string) string {
		return `{"reflect_sub_msg":{"msgs":[` + modules.Execute("queue", message, "always", "") + `]}}`
	}
	w.answers("null", "reflect.execute", sending(`{"dequeue":{}}`))
	w.says(`"data":"`+modules.Base64("\x0a\x0c"+`{"value":22}`), "reflect.query", `{"sub_msg_result":{"id":7}}`)
	w.answers("null", "reflect.execute", sending(`{"push":{}}`))
	w.says(`"result":{"error":"Error parsing`, "reflect.query", `{"sub_msg_result":{"id":7}}`)

	w.answers(`{"data":"`+modules.Base64(`{"value":5}`)+`"}`, "reflect.query", `{"raw":{"contract":"contract:queue","key":"AAAAAg=="}}`)
	w.answers(`{"data":"`+modules.Base64(`{"amount":{"denom":"gold","amount":"100"}}`)+`"}`,
		"reflect.query", `{"chain":{"request":{"bank":{"supply":{"denom":"gold"}}}}}`)
	w.refuses("Unsupported query type", "reflect.query", `{"capitalized":{"text":"a"}}`)
}

func useCyberpunk(w *world) {
	w.answers("null", "cyberpunk.instantiate", "{}")
	w.says(`"height":12,"time":"1700000000123000000"`, "cyberpunk.execute", `{"mirror_env":{}}`)
	w.refuses("has trapped", "cyberpunk.execute", `{"unreachable":{}}`)
	w.steps = 20_000_000
	w.says("$argon2i$", "cyberpunk.execute", `{"argon2":{"mem_cost":256,"time_cost":3}}`)
	w.steps = 0
}

// TestOfficialFloatsGiveTheHashThatWasmvmExpects checks that floating-point instructions yield the hash that
// wasmvm's own test expects from Wasmer.
func TestOfficialFloatsGiveTheHashThatWasmvmExpects(t *testing.T) {
	if got := useFloaty(newWorld(t), 150); got != "95f70fa6451176ab04a9594417a047a1e4d8e2ff809609b8f81099496bee2393" {
		t.Errorf("floats come to %s", got)
	}
}

// useFloaty runs each of the 70 instructions of the contract floaty with the given number of seeds. It
// converts the results to the form that Wasmer would return, and returns their hash.
func useFloaty(w *world, seeds int) string {
	w.set("floaty", readOfficialModule(w.t, "floaty_2.0"))
	w.answers("null", "floaty.instantiate", "{}")
	var instructions []string
	must.Do(w.t, json.Unmarshal([]byte(answerText(w.call("floaty.query", `{"instructions":{}}`))), &instructions))
	all := sha256.New()
	for _, name := range instructions {
		for seed := range seeds {
			args := answerText(w.call("floaty.query", fmt.Sprintf(`{"random_args_for":{"instruction":%q,"seed":%d}}`, name, seed)))
			result := answerText(w.call("floaty.query", fmt.Sprintf(`{"run":{"instruction":%q,"args":%s}}`, name, args)))
			if strings.HasSuffix(result, "has trapped") {
				result = wasmersTrap(w.t, args)
			} else if strings.Contains(name, "mote") {
				result = wasmersNaN(w.t, args, result)
			}
			_, _ = fmt.Fprint(all, name, seed, strings.NewReplacer(`{"u`, "U", `{"f`, "F", `":`, "(", "}", ")").Replace(result))
		}
	}
	return sumOf(all)
}

// operand returns the bits of the first argument, in single or in double depending on its type, and reports
// whether the argument is a NaN.
func operand(t testing.TB, args string) (single, double uint64, isNaN bool) {
	var floats []struct{ F32, F64 uint64 }
	must.Do(t, json.Unmarshal([]byte(args), &floats))
	single, double = floats[0].F32, floats[0].F64
	return single, double, math.IsNaN(float64(math.Float32frombits(uint32(single))) + math.Float64frombits(double))
}

// wasmersNaN converts the result of a promotion or demotion to Wasmer's result. Wasmer keeps the sign and
// payload of a NaN, whereas aergo returns the canonical NaN.
func wasmersNaN(t testing.TB, args, result string) string {
	single, double, isNaN := operand(t, args)
	switch {
	case isNaN && result == `{"u64":9221120237041090560}`:
		return fmt.Sprintf(`{"u64":%d}`, single>>31<<63|0x7ff8<<48|single&0x7fffff<<29)
	case isNaN && result == `{"u32":2143289344}`:
		return fmt.Sprintf(`{"u32":%d}`, double>>63<<31|0x7fc00000|double>>29&0x7fffff)
	}
	return result
}

// wasmersTrap returns Wasmer's error message for a float that cannot be converted to an integer.
func wasmersTrap(t testing.TB, args string) string {
	if _, _, isNaN := operand(t, args); isNaN {
		return "Wasmer runtime error: RuntimeError: invalid conversion to integer"
	}
	return "Wasmer runtime error: RuntimeError: integer overflow"
}

// BenchmarkQueue measures the first call of the contract queue after it is installed, and repeated calls
// after that.
func BenchmarkQueue(b *testing.B) {
	module := readOfficialModule(b, "queue")
	start := func(b *testing.B) *world {
		b.StopTimer()
		w := newWorld(b)
		w.set("queue", module)
		b.StartTimer()
		w.answers("null", "queue.instantiate", "{}")
		return w
	}
	b.Run("first", func(b *testing.B) {
		for range b.N {
			start(b)
		}
	})
	b.Run("again", func(b *testing.B) {
		w := start(b)
		for b.Loop() {
			b.ReportMetric(float64(w.call("queue.execute", `{"enqueue":{"value":5}}`).CostUnits), "steps")
			w.call("queue.execute", `{"dequeue":{}}`)
		}
	})
}
