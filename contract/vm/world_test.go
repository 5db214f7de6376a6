package vm

import (
	"crypto/sha256"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// world is an in-memory state that maps state keys to rows. Its runtime has an additional language, native,
// for contracts that are written in Go.
type world struct {
	execution.View // nil; supplies the methods that no test calls

	t       testing.TB
	rt      *Runtime
	natives native
	rows    map[string][]byte
	block   execution.Block
	isAdmin bool
	steps   uint64
	scans   int
	visited int // rows visited by all scans
}

func newWorld(t testing.TB) *world {
	w := &world{t: t, rt: New(), natives: native{}, rows: map[string][]byte{}}
	w.rt.languages = append(w.rt.languages, languages.Language{Language: w.natives, Number: nativeNumber})
	return w
}

func (w *world) Exists(k []byte) (bool, error) { return w.rows[string(k)] != nil, nil }

func (w *world) Row(k []byte) ([]byte, bool, error) {
	return w.rows[string(k)], w.rows[string(k)] != nil, nil
}

func (w *world) Field(k []byte, name string) ([]byte, bool, error) {
	enc, ok := table.Lookup(w.rows[string(k)], name)
	return enc, ok, nil
}

func (w *world) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	w.scans++
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(w.rows)), func(k string) bool { return !strings.HasPrefix(k, string(prefix)) })
	each := func(keys []string) error {
		for _, k := range keys {
			w.visited++
			if more, err := fn([]byte(k), w.rows[k]); err != nil || !more {
				return err
			}
		}
		return nil
	}

	err := each(keys)
	seek, ok := errors.AsType[*execution.Seek](err)
	if !ok {
		return err
	}
	at, _ := slices.BinarySearch(keys, string(seek.Key))
	if seek.Back {
		slices.Reverse(keys)
		at = len(keys) - at
	}
	return each(keys[at:])
}

func (w *world) Identity([object.PublicSize]byte) (string, bool, error) { return "ada", true, nil }
func (w *world) Bearer([object.PublicSize]byte) (string, uint64)        { return "ada", math.MaxUint64 }
func (w *world) Administers() bool                                      { return w.isAdmin }
func (w *world) Block() execution.Block                                 { return w.block }
func (w *world) CallSteps() uint64                                      { return w.steps }

// set installs a contract in the given language and creates its tables.
func (w *world) set(name string, language uint64, source string, closed ...bool) {
	w.t.Helper()
	rows, err := w.rt.Install(name, source, language, len(closed) > 0)
	must.Do(w.t, err)
	maps.Copy(w.rows, rows)
}

// closed is the optional argument of set and add that closes a contract, even if it has no tables.
const closed = true

// signedAt is the signing time of all calls in these tests, in milliseconds.
const signedAt = 1000

// draft returns the transaction of a call, and its dictionary.
func (w *world) draft(name string, args ...lang.Value) (*object.Transaction, any) {
	w.t.Helper()
	c := &table.Call{}
	c.Contract, c.Function, _ = strings.Cut(name, ".")
	for _, a := range args {
		enc, err := a.Append(nil)
		must.Do(w.t, err)
		c.Args = append(c.Args, enc)
	}
	names := object.NewChunkBuilder()
	tx, err := w.rt.Draft(w, c, [object.PublicSize]byte{}, signedAt, names)
	must.Do(w.t, err)
	return &tx, w.rt.Prepare(names.Names())
}

// call runs the named function, applies its effects to the state and returns the outcome.
func (w *world) call(name string, args ...lang.Value) *execution.Outcome {
	w.t.Helper()
	tx, dict := w.draft(name, args...)
	out := &execution.Outcome{}
	must.Do(w.t, w.rt.Run(tx, dict, w, nil, out))
	for i := range out.Effects {
		k := string(out.Effects[i].Key)
		row, exists, err := w.rt.Apply(w.rows[k], w.rows[k] != nil, &out.Effects[i])
		must.Do(w.t, err)
		w.rows[k] = append([]byte{}, row...)
		if !exists {
			delete(w.rows, k)
		}
	}
	return out
}

// answers makes a call and checks that its result, as JSON, is want.
func (w *world) answers(want, name string, args ...lang.Value) *execution.Outcome {
	w.t.Helper()
	out := w.call(name, args...)
	got := "null"
	switch {
	case out.Exclusion != nil:
		got = "a refusal: " + string(out.Exclusion.Found)
	case out.Result != nil:
		got = string(value.AppendJSON(nil, out.Result))
	}
	if got != want {
		w.t.Errorf("%s answers %s, want %s", name, got, want)
	}
	return out
}

// refuses makes a call and checks that it is refused with a message that contains words.
func (w *world) refuses(words, name string, args ...lang.Value) {
	w.t.Helper()
	if out := w.call(name, args...); out.Exclusion == nil || !strings.Contains(string(out.Exclusion.Found), words) {
		w.t.Errorf("%s is not refused with %q: %+v", name, words, out.Exclusion)
	}
}

// native is a contract language whose programs are Go functions. It maps source texts to programs, and cannot
// predict accesses.
type native map[string]*nativeProgram

const nativeNumber = 99

type nativeProgram struct {
	lang.Interface
	bodies map[string]body
}

type body func(l lang.Ledger, args []lang.Value) (lang.Value, error)

func (n native) Recognizes(source string) bool { return n[source] != nil }

func (n native) Compile(source string) (lang.Program, error) {
	if n[source] == nil {
		return nil, &lang.Error{Message: "there is no such program"}
	}
	return n[source], nil
}

func (p *nativeProgram) Run(l lang.Ledger, in lang.Invocation) (lang.Value, int, error) {
	answer, err := p.bodies[in.Function.Name](l, in.Args)
	return answer, 1, err
}

// add adds the function f to the native contract name, and installs the contract.
func (w *world) add(name string, f lang.Function, run body, closed ...bool) {
	w.t.Helper()
	p := w.natives[name]
	if p == nil {
		p = &nativeProgram{bodies: map[string]body{}}
		w.natives[name] = p
	}
	f.Digest = sha256.Sum256([]byte(f.Name))
	p.Functions, p.bodies[f.Name] = append(p.Functions, &f), run
	w.rt.compiled.byName.Clear()
	w.set(name, nativeNumber, name, closed...)
}

// calling returns a body that calls a function of another contract.
func calling(contractName, function string) body {
	return func(l lang.Ledger, args []lang.Value) (lang.Value, error) {
		answer, _, err := l.Call(contractName, function, args, lang.DefaultSteps)
		return answer, err
	}
}
