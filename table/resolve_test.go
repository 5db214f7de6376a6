package table

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"
	"unicode/utf8"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/value"
)

// ruleResolver is a resolver with one rule, for the named fields or for all fields. It records the conflicts
// that it is asked to resolve.
type ruleResolver struct {
	fields string // "" for all; "-" for none
	looks  []string
	rule   func(base, ours, theirs []byte) (execution.Resolution, error)
	asked  []string
	ours   []string // the target's row, as passed to each call
}

// Mends implements execution.Resolver.
func (r *ruleResolver) Mends(string) bool { return false }

func (r *ruleResolver) Looks(_, field string) ([]string, bool) {
	return r.looks, r.fields == "" || strings.Contains(r.fields, field)
}

func (r *ruleResolver) Resolve(c *execution.Conflict) (execution.Resolution, error) {
	r.asked = append(r.asked, c.Field)
	r.ours = append(r.ours, string(value.AppendJSONObject(nil, FieldList(c.Ours))))
	base, _ := Lookup(c.Base, c.Field)
	ours, _ := Lookup(c.Ours, c.Field)
	theirs, _ := Lookup(c.Theirs, c.Field)
	return r.rule(base, ours, theirs)
}

func sumRule(base, ours, theirs []byte) (execution.Resolution, error) {
	sum := value.AppendUint(nil, 0)
	for i, enc := range [][]byte{ours, theirs, base} {
		if value.Absent(enc) {
			continue
		}
		var err error
		if i == 2 {
			if enc, err = value.AppendNegated(nil, enc); err != nil {
				return execution.Resolution{}, err
			}
		}
		if sum, err = value.Add(sum, enc); err != nil {
			return execution.Resolution{}, err
		}
	}
	return execution.Resolution{Value: sum}, nil
}

func answerRule(enc []byte) func(_, _, _ []byte) (execution.Resolution, error) {
	return func(_, _, _ []byte) (execution.Resolution, error) { return execution.Resolution{Value: enc}, nil }
}

func excludeRule(reason string) func(_, _, _ []byte) (execution.Resolution, error) {
	return func(_, _, _ []byte) (execution.Resolution, error) {
		return execution.Resolution{Exclude: true, Reason: reason}, nil
	}
}

// sourceSides returns the rows before and after tx on the state made, where it was authored. It returns nil
// if tx is excluded there.
func sourceSides(t testing.TB, rt *Runtime, tx *object.Transaction, dict any, made state) []execution.Side {
	t.Helper()
	var out execution.Outcome
	must.Do(t, rt.Run(tx, dict, made, nil, &out))
	if out.Verdict == object.VerdictExcluded {
		return nil
	}
	after := made.clone()
	after.apply(t, &out)
	var all []execution.Side
	for i := range out.Effects {
		k := string(out.Effects[i].Key)
		all = append(all, execution.Side{Key: []byte(k), Base: made[k], Theirs: after[k]})
	}
	return all
}

// runInMerge runs tx on target, confined to its declared accesses, and applies the outcome.
func runInMerge(
	t testing.TB, rt *Runtime, tx *object.Transaction, dict any, m *execution.MergeContext, target state,
) (*execution.Outcome, error) {
	t.Helper()
	var list []execution.Access
	rt.Declare(tx, dict, m.Resolver, func(a execution.Access) { list = append(list, a) })
	view := confine(target, list)
	out := &execution.Outcome{}
	if err := rt.Run(tx, dict, view, m, out); err != nil {
		return out, err
	}
	if (out.Verdict == object.VerdictExcluded) != (out.Exclusion != nil) ||
		!(out.Verdict == object.VerdictApplied || out.Verdict == object.VerdictResolved) && len(out.Effects) > 0 {
		t.Fatalf("verdict %v with exclusion %v and %d effects", out.Verdict, out.Exclusion, len(out.Effects))
	}
	view.checkEffects(t, out.Effects)
	target.apply(t, out)
	return out, nil
}

func TestResolverDeterminesVerdictAndRows(t *testing.T) {
	const applied, noop, resolved, excluded = object.VerdictApplied, object.VerdictNoop, object.VerdictResolved, object.VerdictExcluded
	one := func(c Code, k, fields string, flags Flags, unset ...string) []Spec {
		return []Spec{spec(t, c, k, fields, flags, unset...)}
	}
	both := func(a, b []Spec) []Spec { return append(append([]Spec{}, a...), b...) }
	schema := `{"key":["id"],"col":{"id":["text",0],"a":["integer",1],"b":["any",2]}}`
	anyColumn := value.AppendList(nil, value.AppendText(nil, "any"), value.AppendUint(nil, 1))
	for _, test := range []struct {
		name      string
		saw, runs rows
		do        []Spec
		rule      *ruleResolver // nil means sumRule for all fields
		verdict   object.Verdict
		reason    object.Reason
		op        uint64
		asked     string
		want      rows // the resulting state; nil if unchanged
	}{
		{name: "a field both changed", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`}, do: one(Put, "k", `{"a":13}`, 0),
			verdict: resolved, asked: "a", want: rows{"k": `{"a":11}`}},
		{name: "both the same", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":13}`}, do: one(Put, "k", `{"a":13}`, 0), verdict: noop},
		{name: "one alike, one not", saw: rows{"k": `{"a":10,"b":1}`}, runs: rows{"k": `{"a":13,"b":2}`}, do: one(Put, "k", `{"a":13,"b":3}`, 0),
			verdict: resolved, asked: "b", want: rows{"k": `{"a":13,"b":4}`}},
		{name: "two fields", saw: rows{"k": `{"a":10,"b":1}`}, runs: rows{"k": `{"a":8,"b":2}`}, do: one(Put, "k", `{"a":13,"b":3,"c":1}`, 0),
			verdict: resolved, asked: "a b", want: rows{"k": `{"a":11,"b":4,"c":1}`}},
		{name: "a field without a rule", saw: rows{"k": `{"a":10,"b":1}`},
			runs: rows{"k": `{"a":8,"b":2}`}, do: one(Put, "k", `{"a":13,"b":3}`, 0),
			rule: &ruleResolver{fields: "a", rule: sumRule}, verdict: excluded, reason: object.ReasonFieldChanged, asked: "a"},
		{name: "no rule", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`}, do: one(Put, "k", `{"a":13}`, 0),
			rule: &ruleResolver{fields: "-"}, verdict: excluded, reason: object.ReasonFieldChanged},
		{name: "unset by one", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`}, do: one(Put, "k", ``, 0, "a"),
			verdict: resolved, asked: "a", want: rows{"k": `{"a":-2}`}},
		{name: "unset by the other", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{}`}, do: one(Put, "k", `{"a":13}`, 0),
			verdict: resolved, asked: "a", want: rows{"k": `{"a":3}`}},
		{name: "the answer takes the field away", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`}, do: one(Put, "k", `{"a":13}`, 0),
			rule: &ruleResolver{rule: answerRule(value.AppendAbsent(nil))}, verdict: resolved, asked: "a", want: rows{"k": `{}`}},
		{
			name: "a row that is gone", saw: rows{"k": `{"a":10}`}, runs: rows{},
			do: one(Put, "k", `{"a":13}`, 0), verdict: excluded, reason: object.ReasonRowGone,
		},

		{name: "rows both made by put", runs: rows{"k": `{"a":8}`}, do: one(Put, "k", `{"a":13,"b":2}`, 0),
			verdict: resolved, asked: "a", want: rows{"k": `{"a":21,"b":2}`}},
		{name: "rows both made by insert", runs: rows{"k": `{"a":8,"c":7}`}, do: one(Insert, "k", `{"a":13,"b":2}`, 0),
			verdict: resolved, asked: "a", want: rows{"k": `{"a":21,"b":2,"c":7}`}},
		{name: "the same row inserted", runs: rows{"k": `{"a":8}`}, do: one(Insert, "k", `{"a":8}`, 0), verdict: noop},
		{name: "a part of the row inserted", runs: rows{"k": `{"a":8,"b":1}`}, do: one(Insert, "k", `{"a":8}`, 0), verdict: noop},
		{
			name: "other fields inserted", runs: rows{"k": `{"a":8}`}, do: one(Insert, "k", `{"b":8}`, 0),
			verdict: resolved, want: rows{"k": `{"a":8,"b":8}`},
		},
		{name: "other fields inserted, no rule", runs: rows{"k": `{"a":8}`}, do: one(Insert, "k", `{"b":8}`, 0),
			rule: &ruleResolver{fields: "a", rule: sumRule}, verdict: excluded, reason: object.ReasonRowExists},
		{name: "inserted, one field without a rule", runs: rows{"k": `{"a":8,"b":1}`}, do: one(Insert, "k", `{"a":13,"b":2}`, 0),
			rule: &ruleResolver{fields: "a", rule: sumRule}, verdict: excluded, reason: object.ReasonRowExists, asked: "a"},
		{
			name: "inserted where the row went and came", saw: rows{}, runs: rows{"k": `{}`},
			do: one(Insert, "k", `{"a":1}`, 0), verdict: resolved, want: rows{"k": `{"a":1}`},
		},

		{
			name: "exact put", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`},
			do: one(Put, "k", `{"a":13}`, Exact), verdict: excluded, reason: object.ReasonFieldChanged,
		},
		{
			name: "exact insert", runs: rows{"k": `{"a":8}`}, do: one(Insert, "k", `{"a":13}`, Exact),
			verdict: excluded, reason: object.ReasonRowExists,
		},
		{
			name: "forced put", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`},
			do: one(Put, "k", `{"a":13}`, Force), want: rows{"k": `{"a":13}`},
		},
		{name: "forced insert", runs: rows{"k": `{"a":8}`}, do: one(Insert, "k", `{"b":13}`, Force), want: rows{"k": `{"b":13}`}},
		{name: "incr", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`}, do: one(Incr, "k", `{"a":3}`, 0), want: rows{"k": `{"a":11}`}},
		{
			name: "append", saw: rows{"k": `{}`}, runs: rows{"k": `{"l":["x"]}`},
			do: one(Append, "k", `{"l":"y"}`, 0), want: rows{"k": `{"l":["x","y"]}`},
		},
		{
			name: "del", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`},
			do: one(Del, "k", ``, 0), verdict: excluded, reason: object.ReasonRowChanged,
		},
		{
			name: "replace", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`},
			do: one(Replace, "k", `{"a":13}`, 0), verdict: excluded, reason: object.ReasonRowChanged,
		},
		{name: "define", saw: rows{"": schema}, runs: rows{"": strings.Replace(schema, `"integer",1`, `"text",1`, 1)},
			do:      []Spec{{Code: Define, Table: "t", Fields: []value.Field{{Name: "col.a", Enc: anyColumn}}}},
			verdict: excluded, reason: object.ReasonFieldChanged},

		{name: "two rows at once", saw: rows{"k": `{"a":10}`, "l": `{"a":1}`}, runs: rows{"k": `{"a":8}`, "l": `{"a":2}`},
			do:      both(one(Put, "k", `{"a":13}`, 0), one(Put, "l", `{"a":5}`, 0)),
			verdict: resolved, asked: "a a", want: rows{"k": `{"a":11}`, "l": `{"a":6}`}},
		{name: "two rows, one untouched", saw: rows{"k": `{"a":10}`, "l": `{"a":1}`}, runs: rows{"k": `{"a":8}`, "l": `{"a":1}`},
			do:      both(one(Put, "k", `{"a":13}`, 0), one(Put, "l", `{"a":5}`, 0)),
			verdict: resolved, asked: "a", want: rows{"k": `{"a":11}`, "l": `{"a":5}`}},
		{name: "two rows, one without a rule", saw: rows{"k": `{"a":10}`, "l": `{"b":1}`}, runs: rows{"k": `{"a":8}`, "l": `{"b":2}`},
			do: both(one(Put, "k", `{"a":13}`, 0), one(Put, "l", `{"b":5}`, 0)), rule: &ruleResolver{fields: "a", rule: sumRule},
			verdict: excluded, reason: object.ReasonFieldChanged, op: 1, asked: "a"},
		{name: "two rows, all written by both", saw: rows{"k": `{"a":10}`, "l": `{"a":1}`}, runs: rows{"k": `{"a":13}`, "l": `{"a":5}`},
			do: both(one(Put, "k", `{"a":13}`, 0), one(Put, "l", `{"a":5}`, 0)), verdict: noop},
		{name: "two rows, one written by both", saw: rows{"k": `{"a":10}`, "l": `{"a":1}`}, runs: rows{"k": `{"a":13}`, "l": `{"a":1}`},
			do: both(one(Put, "k", `{"a":13}`, 0), one(Put, "l", `{"a":5}`, 0)), verdict: resolved, want: rows{"k": `{"a":13}`, "l": `{"a":5}`}},
		{name: "two fields of a row, one by one", saw: rows{"k": `{"a":10,"b":1}`}, runs: rows{"k": `{"a":8,"b":2}`},
			do: both(one(Put, "k", `{"a":13}`, 0), one(Put, "k", `{"b":5}`, 0)), verdict: resolved, asked: "a b", want: rows{"k": `{"a":11,"b":6}`}},
		{name: "a row made and changed on", runs: rows{"k": `{"b":2}`},
			do:      both(one(Insert, "k", `{"a":13}`, 0), one(Put, "k", `{"b":5}`, 0)),
			verdict: resolved, asked: "b", want: rows{"k": `{"a":13,"b":7}`}},
		// The source's rows are known only before and after a transaction, not between its operations.
		{name: "a field twice", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`},
			do: both(one(Put, "k", `{"a":11}`, 0), one(Put, "k", `{"a":13}`, 0)), verdict: excluded, reason: object.ReasonFieldChanged},
		{name: "a field put and counted on", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`},
			do: both(one(Put, "k", `{"a":11}`, 0), one(Incr, "k", `{"a":5}`, 0)), verdict: excluded, reason: object.ReasonFieldChanged},
		{name: "a delta and a put beside it", saw: rows{"k": `{"a":10,"b":1}`}, runs: rows{"k": `{"a":8,"b":1}`},
			do: both(one(Put, "k", `{"a":13}`, 0), one(Incr, "k", `{"b":5}`, 0)), verdict: resolved, asked: "a", want: rows{"k": `{"a":11,"b":6}`}},

		{name: "left out", saw: rows{"k": `{"a":10}`}, runs: rows{"k": `{"a":8}`}, do: one(Put, "k", `{"a":13}`, 0),
			rule: &ruleResolver{rule: excludeRule("not now")}, verdict: excluded, reason: object.ReasonResolver, asked: "a"},
		{name: "left out as a whole", saw: rows{"k": `{"a":10}`, "l": `{"a":1}`}, runs: rows{"k": `{"a":10}`, "l": `{"a":2}`},
			do: both(one(Put, "k", `{"a":13}`, 0), one(Put, "l", `{"a":5}`, 0)), rule: &ruleResolver{rule: excludeRule("not now")},
			verdict: excluded, reason: object.ReasonResolver, op: 1, asked: "a"},
		{name: "inserted and left out", runs: rows{"k": `{"a":8}`}, do: one(Insert, "k", `{"a":13}`, 0),
			rule: &ruleResolver{rule: excludeRule("not now")}, verdict: excluded, reason: object.ReasonResolver, asked: "a"},
		{name: "what fits no column comes first", saw: rows{"k": `{"a":10}`},
			runs: rows{"": schema, "k": `{"a":8}`}, do: one(Put, "k", `{"a":"x"}`, 0),
			verdict: excluded, reason: object.ReasonType},
		{name: "what fits no column comes first, inserted", runs: rows{"": schema, "k": `{"a":8}`}, do: one(Insert, "k", `{"a":"x"}`, 0),
			verdict: excluded, reason: object.ReasonType},
	} {
		t.Run(test.name, func(t *testing.T) {
			rule := test.rule
			if rule == nil {
				rule = &ruleResolver{rule: sumRule}
			}
			rt, saw, target := NewRuntime(), stateOf(t, test.saw), stateOf(t, test.runs)
			names, payload := author(t, saw, test.do...)
			tx, dict := &object.Transaction{Payload: payload}, rt.Prepare(names)
			m := &execution.MergeContext{Resolver: rule, Sides: sourceSides(t, rt, tx, dict, saw)}
			out, err := runInMerge(t, rt, tx, dict, m, target)
			must.Do(t, err)
			if out.Verdict != test.verdict || strings.Join(rule.asked, " ") != test.asked {
				t.Errorf("%v, asked about %q; want %v, %q", out.Verdict, rule.asked, test.verdict, test.asked)
			}
			if x := out.Exclusion; x != nil && (x.Reason != test.reason || x.Op != test.op) {
				t.Errorf("excluded as %v at operation %d, want %v at %d", x.Reason, x.Op, test.reason, test.op)
			}
			want := test.want
			if want == nil {
				want = stateOf(t, test.runs).rows(t)
			}
			if got := target.rows(t); !maps.Equal(got, want) {
				t.Errorf("rows are %v, want %v", got, want)
			}
		})
	}
}

// mergeConflictingPut merges a put that changes a from 10 to 13 into a state that holds the row target. If
// change is not nil, it first modifies the source's side.
func mergeConflictingPut(t *testing.T, r *ruleResolver, target string, change func(*execution.Side)) (*execution.Outcome, error) {
	t.Helper()
	rt, saw := NewRuntime(), stateOf(t, rows{"k": `{"a":10}`})
	names, payload := author(t, saw, spec(t, Put, "k", `{"a":13}`, 0))
	tx, dict := &object.Transaction{Payload: payload}, rt.Prepare(names)
	m := &execution.MergeContext{Resolver: r, Sides: sourceSides(t, rt, tx, dict, saw)}
	if change != nil {
		change(&m.Sides[0])
	}
	return runInMerge(t, rt, tx, dict, m,
		stateOf(t, rows{"": `{"key":["id"],"col":{"id":["text",0],"a":["integer",1],"b":["any",2]}}`, "k": target}))
}

// The resolver is not called unless the source's row is known as the author saw it.
func TestConflictStaysWhereTheSourceIsNotKnown(t *testing.T) {
	for name, change := range map[string]func(*execution.Side){
		"another row":         func(s *execution.Side) { s.Key = stateKey(t, "other") },
		"another base":        func(s *execution.Side) { s.Base = rowOf(t, `{"a":9}`) },
		"no base":             func(s *execution.Side) { s.Base = nil },
		"another outcome":     func(s *execution.Side) { s.Theirs = rowOf(t, `{"a":14}`) },
		"the row was deleted": func(s *execution.Side) { s.Theirs = nil },
	} {
		r := &ruleResolver{rule: sumRule}
		out, err := mergeConflictingPut(t, r, `{"a":8}`, change)
		if err != nil || out.Verdict != object.VerdictExcluded || out.Exclusion.Reason != object.ReasonFieldChanged || len(r.asked) > 0 {
			t.Errorf("%s: %v, %+v, asked about %q", name, err, out.Exclusion, r.asked)
		}
	}
}

// An answer that does not fit the column causes an error that names the cell, not a verdict.
func TestAnswersThatDoNotFit(t *testing.T) {
	sentinel := fmt.Errorf("%w: line 3", execution.ErrResolver)
	for _, test := range []struct {
		name, says string
		rule       func(_, _, _ []byte) (execution.Resolution, error)
	}{
		{"a text for an integer", `t.a: the answer "x" does not fit: type`, answerRule(value.AppendText(nil, "x"))},
		{"the rule fails", "line 3", func(_, _, _ []byte) (execution.Resolution, error) { return execution.Resolution{}, sentinel }},
	} {
		out, err := mergeConflictingPut(t, &ruleResolver{rule: test.rule}, `{"a":8}`, nil)
		if !errors.Is(err, execution.ErrResolver) || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%s: %v, %v", test.name, err, out.Verdict)
		}
	}
}

// A rule sees only the field that it decides, and the fields that it declares in Looks.
func TestRulesSeeWhatTheyLookAt(t *testing.T) {
	r := &ruleResolver{looks: []string{"c", "b", "a"}, rule: sumRule}
	if _, err := mergeConflictingPut(t, r, `{"a":8,"b":1,"d":2}`, nil); err != nil || len(r.ours) != 1 || r.ours[0] != `{"a":8,"b":1}` {
		t.Errorf("%v, ours is %q", err, r.ours)
	}
}

func TestReasonsAreCutAtACharacter(t *testing.T) {
	for _, reason := range []string{
		"short", strings.Repeat("x", 256), strings.Repeat("x", 257), strings.Repeat("é", 200),
		"x" + strings.Repeat("é", 200), strings.Repeat("𝄞", 100),
	} {
		out, err := mergeConflictingPut(t, &ruleResolver{rule: excludeRule(reason)}, `{"a":8}`, nil)
		must.Do(t, err)
		found := string(out.Exclusion.Found)
		last, _ := utf8.DecodeRuneInString(reason[len(found)%len(reason):])
		if !strings.HasPrefix(reason, found) || len(found) > object.MaxReasonBytes || !utf8.ValidString(found) ||
			len(found) < len(reason) && len(found)+utf8.RuneLen(last) <= object.MaxReasonBytes {
			t.Errorf("%d bytes became %d: %q", len(reason), len(found), found)
		}
	}
}

// On any state, a resolver does not change the outcome of a transaction that applies without it, and is
// called only for a transaction that would be excluded for a conflict. It reads only declared rows, and grows
// no row by more than was declared.
func TestResolverLeavesTheRestAlone(t *testing.T) {
	g := generator{random.New(t)}
	rt := NewRuntime()
	answered := 0
	for i := range 3000 {
		saw, at := g.model(), g.model()
		names, payload := encode(t, saw, g.transaction(saw))
		tx, dict := &object.Transaction{Payload: payload}, rt.Prepare(names)
		long := value.AppendText(nil, strings.Repeat("long ", 1+i%50))
		r := &ruleResolver{looks: []string{"a"}, rule: func(_, _, _ []byte) (execution.Resolution, error) {
			return execution.Resolution{Value: long}, nil
		}}
		plain, target := at.state(t), at.state(t)
		want, err := runInMerge(t, rt, tx, dict, &execution.MergeContext{}, plain)
		must.Do(t, err)
		got, err := runInMerge(t, rt, tx, dict, &execution.MergeContext{Resolver: r, Sides: sourceSides(t, rt, tx, dict, saw.state(t))}, target)
		if errors.Is(err, execution.ErrResolver) { // the answer does not fit the column
			continue
		}
		must.Do(t, err)
		decided := got.Verdict != want.Verdict
		if decided && (want.Exclusion == nil || !want.Exclusion.Reason.Conflict()) ||
			!decided && len(r.asked) > 0 && want.Verdict != object.VerdictExcluded {
			t.Fatalf("%v with the resolver, %v (%+v) without; asked about %q", got.Verdict, want.Verdict, want.Exclusion, r.asked)
		}
		if !decided && !maps.Equal(plain.rows(t), target.rows(t)) {
			t.Fatalf("%v without the resolver, %v with it", plain.rows(t), target.rows(t))
		}
		if got.Verdict == object.VerdictResolved {
			answered++
		}
		checkGrowth(t, rt, tx, dict, r, at.state(t), target)
	}
	if answered < 50 {
		t.Errorf("only %d were resolved", answered)
	}
}

func checkGrowth(t *testing.T, rt *Runtime, tx *object.Transaction, dict any, r execution.Resolver, before, after state) {
	t.Helper()
	grow := map[string]*execution.Growth{}
	rt.Declare(tx, dict, r, func(a execution.Access) {
		if grow[string(a.Key)] == nil {
			grow[string(a.Key)] = &execution.Growth{}
		}
		grow[string(a.Key)].Add(&a)
	})
	for k, row := range after {
		may := 0
		if g := grow[k]; g != nil {
			may = g.Bytes()
		}
		if got := len(row) - len(before[k]); got > may {
			t.Fatalf("a row grew by %d bytes, declared %d", got, may)
		}
	}
}
