package wasm_test

import (
	"bytes"
	"compress/flate"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/contract/wasm"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

const i32 = modules.I32

type functions = []modules.Function

// minimalModule returns a contract whose execute function runs code. Its memory has four regions, described
// at these addresses:
//   - 16: the text {"ok":{}}
//   - 32: the region that allocate always returns
//   - 48: a region of 128 KiB plus one byte
//   - 64: a region that ends beyond the memory
func minimalModule(code string, imports ...modules.Function) modules.Module {
	regions, _ := hex.DecodeString("80000000090000000900000000000000" + "00010000001000000000000000000000" +
		"00000000010002000100020000000000" + "ffffffff0200000002000000")
	at := func(offset int32, data string) string {
		return "\x00" + modules.Const(offset) + "\x0b" + modules.Sized(data)
	}
	return modules.Module{Imports: imports, Memory: "\x00\x03",
		Data: []string{at(16, string(regions)), at(128, `{"ok":{}}`)}, Functions: functions{
			{Name: "execute", Parameters: i32 + i32 + i32, Results: i32, Code: code + modules.Const(16)},
			{Name: "allocate", Parameters: i32, Results: i32, Code: modules.Const(32)},
			{Name: "deallocate", Parameters: i32}, {Name: "interface_version_8"},
		}}
}

func TestCompileRejectsLikeCosmWasmCheck(t *testing.T) {
	adding := func(f modules.Function) func(*modules.Module) {
		return func(m *modules.Module) { m.Functions = append(m.Functions, f) }
	}
	for words, change := range map[string]func(m *modules.Module){
		"":                                  adding(modules.Function{Name: "requires_cosmwasm_2_2"}),
		"does not export interface_version": func(m *modules.Module) { m.Functions = m.Functions[:3] },
		"does not export deallocate":        func(m *modules.Module) { m.Functions[2].Name = "" },
		"only interface_version_8":          adding(modules.Function{Name: "interface_version_7"}),
		`capability "osmosis"`:              adding(modules.Function{Name: "requires_osmosis"}),
		"query does not have the type":      adding(modules.Function{Name: "query"}),
		"more than one result":              adding(modules.Function{Results: i32 + i32, Code: "\x00"}),
		"without a maximum":                 func(m *modules.Module) { m.Memory = "\x01\x03\x03" },
		"needs one memory":                  func(m *modules.Module) { m.Memory, m.Data = "", nil },
		"table needs a maximum":             func(m *modules.Module) { m.Table = "\x00\x01" },
		"CosmWasm does not have":            func(m *modules.Module) { m.Imports = functions{{Name: "fd_write"}} },
		"db_read with a type that":          func(m *modules.Module) { m.Imports = functions{{Name: "db_read"}} },
	} {
		m := minimalModule("")
		change(&m)
		if _, err := new(wasm.Language).Compile(m.String()); (err == nil) != (words == "") || !strings.Contains(fmt.Sprint(err), words) {
			t.Errorf("want %q: %v", words, err)
		}
	}
}

func TestPackRoundTripsAndEnforcesSizeLimits(t *testing.T) {
	var l wasm.Language
	r, noise := random.New(t), make([]byte, 2*wasm.MaxPackedBytes)
	for i := range noise {
		noise[i] = byte(r.UintN(8)) // about as compressible as code
	}
	for _, source := range []string{string(noise), strings.Repeat("\x00", 100_000)} {
		packed, err := l.Pack(source)
		must.Do(t, err)
		if got, ok := l.Unpack(packed); !ok || got != source {
			t.Errorf("%d bytes do not come back from %d", len(source), len(packed))
		}
		if _, ok := l.Unpack(packed[:len(packed)/2]); ok {
			t.Error("half of them are unpacked")
		}
	}
	if _, err := l.Pack(string(noise) + string(noise)); err == nil {
		t.Error("a module is packed that no row holds")
	}

	var bomb bytes.Buffer
	w, _ := flate.NewWriter(&bomb, flate.BestSpeed)
	_, _ = w.Write(make([]byte, 1<<20))
	must.Do(t, w.Close())
	if got, ok := l.Unpack(bomb.Bytes()); ok || len(got) > 9*bomb.Len() {
		t.Errorf("%d bytes are unpacked to %d", bomb.Len(), len(got))
	}
}

func TestEntryPointsEnforceOrderRightsAndReadOnlyQueries(t *testing.T) {
	w := newWorld(t)
	w.set("a", modules.Puppet)
	w.refuses("a.instantiate has to run first", "a.execute", "")
	w.caller = "ben"
	w.refuses("only an administrator", "a.instantiate", "put owner ben")
	w.caller = "ada"
	w.answers(`{"funds":[],"sender":"ada"}`, "a.instantiate", "put owner ada;who")
	w.answers("null", "a.instantiate", "put owner again")
	w.answers("null", "a.migrate", "put owner again")
	w.answers("ada", "a.query", "get owner")

	w.answers(`{"block":{"chain_id":"aergo-ab000000000000000000000000000000","height":12,"time":"1700000000123000000"},`+
		`"contract":{"address":"contract:a"},"transaction":null}`, "a.query", "env")
	w.refuses("a query cannot write", "a.query", "put k v")
	w.refuses("a query cannot write", "a.query", "del owner")
	w.refuses("a.execute: no money", "a.execute", `put k v;say {"error":"no money"}`)
	w.refuses("a.execute: at line 5", "a.execute", "fail at line 5")
	w.refuses("has trapped", "a.execute", "trap")
	w.refuses("valid CosmWasm result", "a.execute", "say {}")
	w.refuses("must be a text", "a.execute", 5)
	w.answers("", "a.query", "get k")

	w.answers("ada", "a.sudo", "get owner")
	w.caller = "ben"
	w.refuses("only an administrator", "a.sudo", "")
}

// Step counts are part of a block's meaning, so they must never change.
func TestStepsAreFixed(t *testing.T) {
	w := newWorld(t)
	m := minimalModule("").String()
	w.set("bare", m)
	w.set("a", modules.Puppet)
	// The expected steps pay for loading four functions with 26 entries, creating an instance with three
	// pages, calling allocate three times and execute once, passing in the environment and the sender,
	// and reading nine bytes of JSON.
	want := 4000 + 36 + 34 + 33 + 32 + 26 + len(m)/32 + (8000+len(m)/8+8*26+3*2048+3*34+36+7)/8 + 167/16 + 27/16 + 9
	got := []uint64{w.call("bare.execute", "").CostUnits}
	for _, c := range [][2]string{
		{"instantiate", "put a 1;put b 2"}, {"execute", "inc a;del b;back _ _;check ben"},
		{"execute", modules.Send(modules.Execute("a", "get a", "always", ""))}, {"execute", "recurse"}, {"execute", "more"},
	} {
		got = append(got, w.call("a."+c[0], c[1]).CostUnits)
	}
	if !slices.Equal(got, []uint64{uint64(want), 7930, 8986, 12726, 241125, 139929}) {
		t.Errorf("the calls take %v steps, and the first should take %d", got, want)
	}
}

// An engine initializes every table element again for each instance. That takes about as long as a step, so
// each element must be charged.
func TestElementsArePaid(t *testing.T) {
	w, m := newWorld(t), minimalModule("")
	m.Table = "\x01" + modules.Number(2500) + modules.Number(2500)
	m.Elements = slices.Repeat([]string{"\x00\x41\x00\x0b" + modules.Sized(strings.Repeat("\x00", 2500))}, 4)
	w.set("a", m.String())
	if steps := w.answers("null", "a.execute", "").CostUnits; steps < 2*10_000 {
		t.Errorf("to load and set 10,000 elements takes %d steps", steps)
	}
}

func TestStorageKeepsOrderedKeysWithinSizeLimits(t *testing.T) {
	w := withPuppets(t, "a")
	w.answers("null", "a.execute", "put \x01é% {\"n\":1};put b 2;put ~ 3;put c 4")
	w.answers("\x01é%={\"n\":1},b=2,c=4,~=3,", "a.query", "up _ _")
	w.answers("c=5,bb=6,", "a.execute", "del b;put c 5;put bb 6;back b ~")
	w.answers("\x01é%6", "a.query", "names")

	var rows []string
	must.Do(t, w.rt.Select(w, "a_store", []string{"key", "value"}, func(v []lang.Value) {
		rows = append(rows, v[0].String()+" "+v[1].String())
	}))
	if want := []string{`'%01~c3~a9%25' '{"n":1}'`, "'bb' '6'", "'c' '5'", "'~7e' '3'"}; !slices.Equal(rows, want) {
		t.Errorf("the table has %q", rows)
	}

	w.answers("v", "a.execute", strings.ReplaceAll("put K v;get K", "K", strings.Repeat("k", 880)))
	w.refuses("the limit is 880", "a.execute", "put "+strings.Repeat("k", 881)+" v")
	w.refuses("as stored in its table", "a.execute", "get "+strings.Repeat("é", 147))
	w.answers("null", "a.execute", "put k "+strings.Repeat("v", 128<<10))
	w.refuses("a value has 131073 bytes", "a.execute", "put k v"+strings.Repeat("v", 128<<10))

	w.set("thief", `CREATE FUNCTION steal() AS DELETE FROM a_store; END;`)
	w.refuses("only functions of contract a", "thief.steal")
}

func TestAddressCheckAcceptsOnlyWellFormedAddresses(t *testing.T) {
	w := withPuppets(t, "a")
	stranger := "key:" + strings.Repeat("0f", 32)
	for _, address := range []string{
		"ada", "Ada@example.org", "contract:a", stranger, "0x" + strings.Repeat("a", 40), strings.Repeat("n", 64),
	} {
		w.answers(address, "a.query", "check "+address)
	}
	for _, address := range []string{
		"", "ada ", "a\nb", "key:0f", stranger + "0", "key:" + strings.Repeat("0F", 32), strings.Repeat("n", 65),
	} {
		w.says("an address is a name", "a.query", "check "+address)
	}
}

func TestEventsAreEmittedUnlessKeyOrTypeIsInvalid(t *testing.T) {
	w := withPuppets(t, "a")
	const pair = `[{"key":"to","value":"ben"},{"key":"to","value":"cy"}]`
	out := w.answers("null", "a.execute", `say {"ok":{"attributes":`+pair+`,"events":[{"type":"paid","attributes":[]}]}}`)
	if got := eventsOf(out); got != `a.wasm["to","ben"]["to","cy"] a.wasm-paid ` {
		t.Errorf("it emits %s", got)
	}
	w.refuses("begins with _", "a.execute", `say {"ok":{"attributes":[{"key":"_contract_address","value":"contract:b"}]}}`)
	w.refuses("the type of an event", "a.execute", `say {"ok":{"events":[{"type":"`+strings.Repeat("t", 129)+`"}]}}`)
}

func TestAHostileModuleIsRefused(t *testing.T) {
	c := modules.Const
	reading, writing := modules.Function{Name: "db_read", Parameters: i32, Results: i32},
		modules.Function{Name: "db_write", Parameters: i32 + i32}
	circular := minimalModule("", reading)
	circular.Functions[1].Code = c(16) + "\x10\x00"
	lying := minimalModule("")
	lying.Functions[1].Code = c(16)

	for words, m := range map[string]modules.Module{
		"not in its memory":   minimalModule(c(64)+"\x10\x00\x1a", reading),
		"names a region":      minimalModule(c(-4)+"\x10\x00\x1a", reading),
		"or too small":        lying,
		"a key has 131073":    minimalModule(c(48)+"\x10\x00\x1a", reading),
		"a value has 131073":  minimalModule(c(16)+c(48)+"\x10\x00", writing),
		"while it allocates":  circular,
		"there is no iterato": minimalModule(c(1)+"\x10\x00\x1a", modules.Function{Name: "db_next", Parameters: i32, Results: i32}),
		"3 is not a valid": minimalModule(c(0)+c(0)+c(3)+"\x10\x00\x1a",
			modules.Function{Name: "db_scan", Parameters: i32 + i32 + i32, Results: i32}),
		"a query has 131073": minimalModule(c(48)+"\x10\x00\x1a", modules.Function{Name: "query_chain", Parameters: i32, Results: i32}),
		"BLS12-381": minimalModule(c(0)+c(0)+"\x10\x00\x1a",
			modules.Function{Name: "bls12_381_aggregate_g1", Parameters: i32 + i32, Results: i32}),
	} {
		w := newWorld(t)
		w.set("a", m.String())
		w.refuses(words, "a.execute", "")
	}

	w := withPuppets(t, "a")
	w.refuses("too deep", "a.execute", "recurse")
	w.steps = 20_000
	for _, message := range []string{"loop", "more", "put k v;over", "up _ _;over", "ask {};over"} {
		if out := w.refuses("more than 20000 steps", "a.execute", message); out.CostUnits != 20_001 {
			t.Errorf("%s takes %d steps", message, out.CostUnits)
		}
	}
}
