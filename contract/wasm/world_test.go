package wasm_test

import (
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"aergo/contract/templates"
	"aergo/contract/vm"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// world is an in-memory state that maps state keys to rows. Calls run on it as they do in a block. Its
// administrator is ada.
type world struct {
	t         testing.TB
	rt        *vm.Runtime
	rows      map[string][]byte
	caller    string
	steps     uint64 // step limit of calls; 0 for the default
	onOutcome func(*execution.Outcome)
}

func newWorld(t testing.TB) *world {
	return &world{t: t, rt: vm.New(), rows: map[string][]byte{}, caller: "ada", onOutcome: func(*execution.Outcome) {}}
}

// withPuppets returns a world with an instantiated copy of the module modules.Puppet under each of the names.
func withPuppets(t testing.TB, names ...string) *world {
	w := newWorld(t)
	for _, name := range names {
		w.set(name, modules.Puppet)
		w.answers("null", name+".instantiate", "")
	}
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
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(w.rows)), func(k string) bool { return !strings.HasPrefix(k, string(prefix)) })
	for i := 0; i < len(keys); i++ {
		more, err := fn([]byte(keys[i]), w.rows[keys[i]])
		if seek, ok := errors.AsType[*execution.Seek](err); ok {
			keys, i = slices.DeleteFunc(keys, func(k string) bool { return k < string(seek.Key) != seek.Back }), -1
			if seek.Back {
				slices.Reverse(keys)
			}
		} else if err != nil || !more {
			return err
		}
	}
	return nil
}

func (w *world) Identity([object.PublicSize]byte) (string, bool, error) { return w.caller, true, nil }
func (w *world) Bearer([object.PublicSize]byte) (string, uint64)        { return w.caller, math.MaxUint64 }
func (w *world) Administers() bool                                      { return w.caller == "ada" }
func (w *world) CallSteps() uint64                                      { return 0 }

func (w *world) Block() execution.Block {
	return execution.Block{Height: 12, TimeMillis: 1_700_000_000_123, Lineage: object.Hash{0xab}}
}

func (w *world) Member(name string) (execution.Member, bool) {
	return execution.Member{Permission: map[bool]string{true: "admin", false: "write"}[name == "ada"]}, true
}

// set installs source as a closed contract, in whichever language recognizes it, and creates its tables.
func (w *world) set(name, source string) {
	w.t.Helper()
	language, _ := w.rt.Languages().ForSource(source)
	rows, err := w.rt.Install(name, source, language.Number, true)
	must.Do(w.t, err)
	maps.Copy(w.rows, rows)
}

// mint installs the token template under name, and mints 100 tokens for ada.
func (w *world) mint(name string) {
	source, _ := templates.Source("token", name)
	w.set(name, source)
	w.answers("null", name+".setup")
	w.answers("true", name+".mint", "ada", 100)
}

// call runs the named function with arguments of type string or int, applies its effects to the state and
// returns the outcome.
func (w *world) call(name string, args ...any) *execution.Outcome {
	w.t.Helper()
	c := &table.Call{Steps: w.steps}
	c.Contract, c.Function, _ = strings.Cut(name, ".")
	for _, a := range args {
		if n, ok := a.(int); ok {
			c.Args = append(c.Args, value.AppendUint(nil, uint64(n)))
		} else {
			c.Args = append(c.Args, value.AppendText(nil, a.(string)))
		}
	}
	names, out := object.NewChunkBuilder(), &execution.Outcome{}
	tx, err := w.rt.Draft(w, c, [object.PublicSize]byte{}, 0, names)
	must.Do(w.t, err)
	must.Do(w.t, w.rt.Run(&tx, w.rt.Prepare(names.Names()), w, nil, out))
	w.onOutcome(out)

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

// answerText returns a call's result as plain text, or the reason why the call was refused.
func answerText(out *execution.Outcome) string {
	switch {
	case out.Exclusion != nil:
		return "refused: " + string(out.Exclusion.Found)
	case out.Result == nil:
		return "null"
	}
	return string(value.AppendPlain(nil, out.Result))
}

func (w *world) answers(want, name string, args ...any) *execution.Outcome {
	w.t.Helper()
	out := w.call(name, args...)
	if got := answerText(out); got != want {
		w.t.Errorf("%s%.200q answers %.400q, want %q", name, args, got, want)
	}
	return out
}

// says makes a call and checks that its result, or the message of its refusal, contains words.
func (w *world) says(words, name string, args ...any) *execution.Outcome {
	w.t.Helper()
	out := w.call(name, args...)
	if got := answerText(out); !strings.Contains(got, words) {
		w.t.Errorf("%s%.200q answers %.600q, want %q in it", name, args, got, words)
	}
	return out
}

// refuses makes a call and checks that it is refused with a message that contains words.
func (w *world) refuses(words, name string, args ...any) *execution.Outcome {
	w.t.Helper()
	out := w.says(words, name, args...)
	if out.Exclusion == nil {
		w.t.Errorf("%s%.200q is not refused", name, args)
	}
	return out
}

// eventsOf returns the events of a call, each as contract.name and its values.
func eventsOf(out *execution.Outcome) (all string) {
	for _, e := range out.Events {
		all += e.Contract + "." + e.Name
		for _, v := range e.Values {
			all += string(value.AppendJSON(nil, v))
		}
		all += " "
	}
	return all
}
