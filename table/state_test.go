package table

import (
	"fmt"
	"maps"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/execution"
	"aergo/table/value"
)

// state is a map of rows by state key. As a View, it allows every access.
type state map[string][]byte

func (s state) Exists(k []byte) (bool, error) {
	_, ok := s[string(k)]
	return ok, nil
}

func (s state) Field(k []byte, name string) ([]byte, bool, error) {
	row, ok := s[string(k)]
	if !ok {
		return nil, false, nil
	}
	v, ok := Lookup(row, name)
	return v, ok, nil
}

func (s state) Row(k []byte) ([]byte, bool, error) {
	row, ok := s[string(k)]
	return row, ok, nil
}

// Rows implements execution.View. Table operations never call it.
func (s state) Rows([]byte, func(key, row []byte) (bool, error)) error {
	return execution.ErrUndeclared
}

func (s state) Identity([object.PublicSize]byte) (string, bool, error) { return "", true, nil }

func (s state) Administers() bool { return true }

func (s state) Block() execution.Block { return execution.Block{} }

func (s state) Member(string) (execution.Member, bool) { return execution.Member{}, false }

func (s state) Bearer([object.PublicSize]byte) (string, uint64) { return "", 0 }

func (s state) CallSteps() uint64 { return 0 }

// apply applies the effects of out to s.
func (s state) apply(t testing.TB, out *execution.Outcome) {
	t.Helper()
	for i := range out.Effects {
		e := &out.Effects[i]
		old, exists := s[string(e.Key)]
		row, exists, err := Apply(nil, old, exists, e)
		if err != nil {
			t.Fatalf("apply: %v", err)
		}
		if !exists {
			delete(s, string(e.Key))
			continue
		}
		if err := CheckRow(row); err != nil {
			t.Fatalf("apply made a bad row: %v", err)
		}
		s[string(e.Key)] = row
	}
}

func (s state) clone() state {
	c := state{}
	maps.Copy(c, s)
	return c
}

// confinedView is a View that refuses any access that the transaction did not declare.
type confinedView struct {
	execution.View
	declared map[string]execution.Mode
}

func unit(a execution.Access) string { return fmt.Sprintf("%x/%d/%s", a.Key, a.Part, a.Field) }

func confine(v execution.View, list []execution.Access) *confinedView {
	c := &confinedView{View: v, declared: map[string]execution.Mode{}}
	for _, a := range list {
		u := unit(a)
		if had, ok := c.declared[u]; ok && had != a.Mode {
			c.declared[u] = execution.Write
		} else {
			c.declared[u] = a.Mode
		}
	}
	return c
}

func (c *confinedView) allow(a execution.Access, weakest execution.Mode) error {
	mode, ok := c.declared[unit(a)]
	if !ok || mode == execution.Delta && weakest == execution.Read {
		return fmt.Errorf("unit %q of %x: %w", a.Field, a.Key, execution.ErrUndeclared)
	}
	return nil
}

func (c *confinedView) Exists(k []byte) (bool, error) {
	if err := c.allow(execution.Access{Key: k, Part: execution.PartExistence}, execution.Read); err != nil {
		return false, err
	}
	return c.View.Exists(k)
}

func (c *confinedView) Field(k []byte, name string) ([]byte, bool, error) {
	err := c.allow(execution.Access{Key: k, Part: execution.PartField, Field: name}, execution.Delta)
	if err != nil {
		if err = c.allow(execution.Access{Key: k, Part: execution.PartRow}, execution.Read); err != nil {
			return nil, false, err
		}
	}
	return c.View.Field(k, name)
}

func (c *confinedView) Row(k []byte) ([]byte, bool, error) {
	if err := c.allow(execution.Access{Key: k, Part: execution.PartRow}, execution.Read); err != nil {
		return nil, false, err
	}
	return c.View.Row(k)
}

// checkEffects fails the test if an effect writes anything that was not declared as written.
func (c *confinedView) checkEffects(t testing.TB, effects []execution.Effect) {
	t.Helper()
	for i := range effects {
		e := &effects[i]
		row := c.declared[unit(execution.Access{Key: e.Key, Part: execution.PartRow})]
		existence := c.declared[unit(execution.Access{Key: e.Key, Part: execution.PartExistence})]
		whole := e.Kind != execution.EffectFields
		switch {
		case whole && (row != execution.Write || existence != execution.Write):
			t.Errorf("whole-row effect with row %v and existence %v", row, existence)
		case e.Ensure && existence == execution.Read:
			t.Errorf("effect ensures a row that is declared as read")
		}
		for _, f := range e.Fields {
			mode := c.declared[unit(execution.Access{Key: e.Key, Part: execution.PartField, Field: f.Name})]
			if row != execution.Write && (mode == execution.Read || f.Kind <= execution.FieldUnset && mode != execution.Write) {
				t.Errorf("effect %d on %q with mode %v", f.Kind, f.Name, mode)
			}
		}
	}
}

// dictionary is a Namer.
type dictionary struct{ *object.ChunkBuilder }

func newDictionary() dictionary { return dictionary{object.NewChunkBuilder()} }

// testExecutor takes payloads through every stage: decode, declare, run with confined access, and apply.
type testExecutor struct {
	state  state
	runner *Runner
	out    execution.Outcome
}

func newTestExecutor() *testExecutor { return &testExecutor{state: state{}, runner: NewRunner()} }

// run executes a payload on the executor's state, and applies the outcome.
func (b *testExecutor) run(t testing.TB, names []string, payload []byte) *execution.Outcome {
	t.Helper()
	ops, err := NewDecoder(NewDict(names)).Decode(payload)
	if err != nil {
		t.Fatalf("decode %x: %v", payload, err)
	}
	view := confine(b.state, Declare(ops, nil))
	if err := b.runner.Run(ops, view, &b.out); err != nil {
		t.Fatalf("run: %v", err)
	}
	if (b.out.Verdict == object.VerdictExcluded) != (b.out.Exclusion != nil) {
		t.Fatalf("verdict %v with exclusion %v", b.out.Verdict, b.out.Exclusion)
	}
	if b.out.Verdict != object.VerdictApplied && len(b.out.Effects) > 0 {
		t.Fatalf("verdict %v with effects", b.out.Verdict)
	}
	view.checkEffects(t, b.out.Effects)
	b.state.apply(t, &b.out)
	return &b.out
}

// author encodes specs as a payload, with the preconditions of an author who sees s.
func author(t testing.TB, s state, specs ...Spec) (names []string, payload []byte) {
	t.Helper()
	d := newDictionary()
	payload, err := NewAuthor(d).AppendPayload(nil, s, specs)
	if err != nil {
		t.Fatalf("author: %v", err)
	}
	return d.Names(), payload
}

// jsonFields parses a JSON object as the fields of a row or an operation.
func jsonFields(t testing.TB, text string) []value.Field {
	t.Helper()
	fields, err := value.ParseJSONObject([]byte(text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return fields
}

func rowOf(t testing.TB, text string) []byte {
	t.Helper()
	row, err := AppendRow(nil, jsonFields(t, text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return row
}

func stateKey(t testing.TB, k string) []byte {
	t.Helper()
	b, err := key.Row("t", key.Text(k))
	must.Do(t, err)
	return b
}

// stateOf returns a state with the given JSON rows of table t, by key. The key "" holds the schema, if any.
func stateOf(t testing.TB, rows map[string]string) state {
	t.Helper()
	s := state{}
	for k, text := range rows {
		at := stateKey(t, k)
		if k == "" {
			at, _ = key.Schema("t")
		}
		s[string(at)] = rowOf(t, text)
	}
	return s
}

func (s state) rows(t testing.TB) map[string]string {
	t.Helper()
	rows := map[string]string{}
	for k, row := range s {
		kind, _, tuple, err := key.Split([]byte(k))
		must.Do(t, err)
		name := ""
		if kind == key.KindRow {
			comps, err := key.Decode(tuple)
			must.Do(t, err)
			name = comps[0].String()
		}
		rows[name] = string(value.AppendJSONObject(nil, FieldList(row)))
	}
	return rows
}

// spec returns an operation on table t. fields is a JSON object, or empty.
func spec(t testing.TB, c Code, k, fields string, flags Flags, unset ...string) Spec {
	t.Helper()
	s := Spec{Code: c, Table: "t", Flags: flags, Unset: unset}
	if c != Define {
		s.Key = []key.Component{key.Text(k)}
	}
	if fields != "" {
		s.Fields = jsonFields(t, fields)
	}
	return s
}
