package program

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"aergo/contract"
	"aergo/contract/engine"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/contract/script"
	"aergo/contract/table"
	"aergo/contract/value"
	"aergo/repo/object"
	"aergo/repo/state/key"
)

// A source may have cases in its comments, each of which begins with the rows that are given before it:
//
//	-- given: accounts {"id":"a","owner":"ada","balance":100}
//	-- case: transfer('a', 'b', 50) by ada  answers 50
//	-- case: transfer('a', 'b', 500) by ada  refuses balance >= 0
//
// Behind answers stands what the function returns, as JSON; behind refuses a part of the reason.

// Tried is a case and what came of it.
type Tried struct {
	Line      int // in the source, from 1
	Case      string
	Want, Got string
	Steps     int
	Holds     bool
}

// memory is rows by state key, as a view.
type memory struct {
	rows   map[string][]byte
	caller string
}

// Exists implements contract.View.
func (m *memory) Exists(k []byte) (bool, error) { return m.rows[string(k)] != nil, nil }

// Field implements contract.View.
func (m *memory) Field(k []byte, name string) ([]byte, bool, error) {
	v, ok := table.Lookup(m.rows[string(k)], name)
	return v, ok, nil
}

// Row implements contract.View.
func (m *memory) Row(k []byte) ([]byte, bool, error) {
	row := m.rows[string(k)]
	return row, row != nil, nil
}

// Rows implements contract.View.
func (m *memory) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	for _, k := range slices.Sorted(maps.Keys(m.rows)) {
		if strings.HasPrefix(k, string(prefix)) {
			if more, err := fn([]byte(k), m.rows[k]); err != nil || !more {
				return err
			}
		}
	}
	return nil
}

// Identity implements contract.View.
func (m *memory) Identity([object.PublicSize]byte) (string, bool, error) { return m.caller, true, nil }

// Administers implements contract.View.
func (m *memory) Administers() bool { return true }

// Block implements contract.View.
func (m *memory) Block() contract.Block { return contract.Block{} }

// Member implements contract.View.
func (m *memory) Member(string) (contract.Member, bool) { return contract.Member{}, false }

// Bearer implements contract.View.
func (m *memory) Bearer(k [object.PublicSize]byte) (string, uint64) {
	name, _, _ := m.Identity(k)
	return name, math.MaxUint64
}

// CallSteps implements contract.View.
func (m *memory) CallSteps() uint64 { return 0 }

const (
	givenMark = "-- given:"
	caseMark  = "-- case:"
	tried     = "contract" // the name of the contract that is tried
)

// wrong says what is wrong with a line of a source; 0 is none.
func wrong(line int, err error) error {
	at := &engine.Error{Line: line, Column: min(line, 1), Message: err.Error()}
	if inner := new(engine.Error); errors.As(err, &inner) {
		at.Help = inner.Help
	}
	return at
}

// Try runs the cases in the comments of a source that compiles to p. The error is an *engine.Error about a comment that looks
// like a case and is none, or about a table that cannot be made.
func Try(source string, language uint64, p *engine.Interface) ([]Tried, error) {
	rt := New()
	start, err := rt.begin(source, language, p)
	if err != nil {
		return nil, wrong(0, err)
	}
	var out []Tried
	number := 0
	for line := range strings.Lines(source) {
		number++
		line = strings.TrimSpace(line)
		if text, ok := strings.CutPrefix(line, givenMark); ok {
			if err := rt.given(start, strings.TrimSpace(text)); err != nil {
				return nil, wrong(number, err)
			}
		}
		text, ok := strings.CutPrefix(line, caseMark)
		if !ok {
			continue
		}
		t, err := rt.try(p, &memory{rows: maps.Clone(start.rows)}, strings.TrimSpace(text))
		if err != nil {
			return nil, wrong(number, err)
		}
		t.Line = number
		out = append(out, t)
	}
	return out, nil
}

// begin returns the tables of a program, without rows.
func (rt *Runtime) begin(source string, language uint64, p *engine.Interface) (*memory, error) {
	m := &memory{rows: map[string][]byte{}, caller: "somebody"}
	for _, t := range p.Tables {
		s, err := SchemaOf(t)
		if err != nil {
			return nil, fmt.Errorf("table %s: %w", t.Name, err)
		}
		k, err := key.Schema(t.Name)
		if err != nil {
			return nil, err
		}
		if m.rows[string(k)], err = table.AppendRow(nil, s.Fields()); err != nil {
			return nil, err
		}
	}
	k, err := contractKey(tried)
	if err != nil {
		return nil, err
	}
	m.rows[string(k)], err = table.AppendRow(nil, []value.Field{
		{Name: KindField, Enc: value.AppendText(nil, KindProgram)},
		{Name: LanguageField, Enc: value.AppendUint(nil, language)},
		{Name: SourceField, Enc: value.AppendText(nil, source)},
	})
	return m, err
}

// SchemaOf returns the schema that CREATE TABLE says. Other tables may refer to the table.
func SchemaOf(t *engine.Table) (*table.Schema, error) {
	s := (&table.Schema{Key: t.Key}).Copy()
	for i, c := range t.Columns {
		typ, err := value.ParseType(c.Type)
		if err != nil {
			return nil, err
		}
		s = s.With(table.Column{Name: c.Name, Type: typ, Position: uint64(i)})
	}
	rel := relation.Of(t.Name, s)
	s.Rules = append(s.Rules, (&rule.Rule{ID: string(rule.Referenced), Kind: rule.Referenced}).Field())
	for _, d := range t.Rules {
		r, err := rule.New(rel, d)
		if err != nil {
			return nil, err
		}
		s.Rules = append(s.Rules, r.Field())
	}
	return s, nil
}

// given adds a row, as TABLE {...} says it.
func (rt *Runtime) given(m *memory, text string) error {
	name, json, _ := strings.Cut(text, " ")
	fields, err := value.ParseJSONObject([]byte(strings.TrimSpace(json)))
	if err != nil {
		return fmt.Errorf("given: want TABLE {...}: %w", err)
	}
	t, err := rt.open(m, name)
	if err != nil || t == nil {
		return fmt.Errorf("given: the source makes no table %s", name)
	}
	var columns []string
	var values []engine.Value
	for _, f := range fields {
		v, err := engine.Of(f.Enc)
		if err != nil {
			return err
		}
		columns, values = append(columns, f.Name), append(values, v)
	}
	tuple, data, err := t.newRow(columns, values)
	if err != nil {
		return fmt.Errorf("given: %w", err)
	}
	return m.take(rt, func(out *contract.Outcome) {
		out.Add(key.RowFromEncoded(name, tuple), contract.EffectPut).Row = data
	})
}

// take makes the effects that fn adds to an outcome, held to the rules.
func (m *memory) take(rt *Runtime, fn func(out *contract.Outcome)) error {
	var out contract.Outcome
	fn(&out)
	broken, err := rt.book.Hold(m, &out, rule.Anyone)
	if err == nil && broken != nil {
		err = errors.New(broken.Words)
	}
	if err != nil {
		return err
	}
	for i := range out.Effects {
		e := &out.Effects[i]
		before := m.rows[string(e.Key)]
		row, exists, err := rt.Apply(before, before != nil, e)
		if err != nil {
			return err
		}
		if !exists {
			row = nil
		}
		m.rows[string(e.Key)] = row
	}
	return nil
}

// isSame says whether a value in JSON is what a function has returned: 5 is 5.00.
func isSame(result []byte, want string) bool {
	enc, err := value.ParseJSON([]byte(want))
	if err != nil {
		return false
	}
	a, errA := engine.Of(result)
	b, errB := engine.Of(enc)
	return errA == nil && errB == nil && string(a.Identity(nil)) == string(b.Identity(nil))
}

// try runs a case.
func (rt *Runtime) try(p *engine.Interface, m *memory, text string) (Tried, error) {
	name, args, rest, err := script.ParseCall(text)
	if err != nil {
		return Tried{}, fmt.Errorf("want FUNCTION(...) [by NAME] answers VALUE, or refuses WORDS: %w", err)
	}
	m.caller = "somebody"
	words := strings.Fields(rest)
	if len(words) > 1 && words[0] == "by" {
		m.caller, words = words[1], words[2:]
	}
	if len(words) == 0 || words[0] != "answers" && words[0] != "refuses" {
		return Tried{}, errors.New("want answers VALUE, or refuses WORDS, behind the call")
	}
	f := p.Function(name)
	if f == nil {
		return Tried{}, fmt.Errorf("there is no function %s", name)
	}
	by, _, _ := strings.Cut(rest, words[0])
	t := Tried{Case: strings.TrimSpace(strings.TrimSuffix(text, rest) + by), Want: strings.Join(words[1:], " ")}
	if of, said, ok := strings.Cut(t.Want, "."+name+": "); ok && words[0] == "refuses" && !strings.Contains(of, " ") {
		t.Want = said // as aergo call says it, with the name of the contract
	}
	c := &Call{Contract: tried, Function: name, Digest: f.Digest}
	for _, a := range args {
		enc, err := a.Append(nil)
		if err != nil {
			return Tried{}, err
		}
		c.Args = append(c.Args, enc)
	}
	var out contract.Outcome
	err = rt.newWork(m, nil).call(c, engine.DefaultSteps, &out)
	t.Steps = int(out.CostUnits)
	refused := new(engine.Refusal)
	switch {
	case errors.As(err, &refused):
		t.Got = "refuses " + refused.Words
	case err != nil:
		return t, err
	case out.Exclusion != nil:
		t.Got = "refuses " + string(out.Exclusion.Found)
	case out.Result == nil:
		t.Got = "answers null"
	default:
		t.Got = "answers " + string(value.AppendJSON(nil, out.Result))
	}
	t.Holds = t.Got == words[0]+" "+t.Want || words[0] == "answers" && out.Result != nil && isSame(out.Result, t.Want) || words[0] == "refuses" && strings.HasPrefix(t.Got, "refuses ") && strings.Contains(t.Got, t.Want)
	t.Want = words[0] + " " + t.Want
	return t, nil
}
