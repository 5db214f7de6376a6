package rule_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

var (
	required   = lang.Rule{Kind: lang.RuleRequired, Columns: []string{"n"}}
	positive   = lang.Rule{Kind: lang.RuleCheck, Check: "n > 0"}
	unique     = lang.Rule{Kind: lang.RuleUnique, Columns: []string{"n"}}
	references = lang.Rule{Kind: lang.RuleReferences, Columns: []string{"team"}, Table: "teams"}
)

func schema() *table.Schema {
	return &table.Schema{Key: []string{"id"}, Columns: []table.Column{
		{Name: "id", Type: value.TypeText},
		{Name: "n", Type: value.TypeInteger, Position: 1},
		{Name: "team", Type: value.TypeText, Position: 2},
	}}
}

// ledger is an in-memory state. Of execution.View it implements only the methods that read rows, since rules
// call no others.
type ledger struct {
	execution.View
	t        *testing.T
	enforcer *rule.Enforcer
	rows     map[string][]byte
}

func newLedger(t *testing.T) *ledger {
	return &ledger{t: t, rows: map[string][]byte{}, enforcer: rule.NewEnforcer()}
}

func (l *ledger) Exists(k []byte) (bool, error) { return l.rows[string(k)] != nil, nil }

func (l *ledger) Row(k []byte) ([]byte, bool, error) {
	return l.rows[string(k)], l.rows[string(k)] != nil, nil
}

func (l *ledger) Rows(prefix []byte, fn func(k, row []byte) (bool, error)) error {
	for _, k := range slices.Sorted(maps.Keys(l.rows)) {
		if !strings.HasPrefix(k, string(prefix)) {
			continue
		}
		if more, err := fn([]byte(k), l.rows[k]); !more || err != nil {
			return err
		}
	}
	return nil
}

// enforce applies effects and returns "" if they satisfy the rules. Otherwise it changes nothing and returns
// the description of the violation.
func (l *ledger) enforce(by string, effects ...execution.Effect) string {
	out := execution.Outcome{Effects: effects}
	broken, err := l.enforcer.Enforce(l, &out, by)
	must.Do(l.t, err)
	if broken != nil {
		return broken.Words
	}

	for _, e := range out.Effects {
		l.rows[string(e.Key)] = e.Row
		if e.Kind == execution.EffectDelete {
			delete(l.rows, string(e.Key))
		}
	}
	return ""
}

// define writes the schema of the table name with the given rules, which replace its current rules. It
// returns the description of a violation, or "".
func (l *ledger) define(name string, rules ...*rule.Rule) string {
	s := schema()
	for _, r := range rules {
		s.Rules = append(s.Rules, r.Field())
	}
	k, err := key.Schema(name)
	must.Do(l.t, err)
	row, err := table.AppendRow(nil, s.Fields())
	must.Do(l.t, err)
	return l.enforce("", execution.Effect{Key: k, Kind: execution.EffectPut, Row: row})
}

func (l *ledger) rule(d lang.Rule) *rule.Rule {
	r, err := rule.New(relation.Of("t", schema()), d)
	must.Do(l.t, err)
	return r
}

// do runs a transaction such as `t a {"n":1} + t b`, in which each operation has a table, a key and optional
// fields. An operation without fields deletes the row.
func (l *ledger) do(by, transaction string) string {
	var effects []execution.Effect
	for op := range strings.SplitSeq(transaction, " + ") {
		words := strings.Fields(op)
		k, err := key.Row(words[0], key.Text(words[1]))
		must.Do(l.t, err)

		e := execution.Effect{Key: k, Kind: execution.EffectDelete}
		if len(words) > 2 {
			fields, err := value.ParseJSONObject([]byte(words[2]))
			must.Do(l.t, err)
			e.Kind = execution.EffectPut
			e.Row, err = table.AppendRow(nil, fields)
			must.Do(l.t, err)
		}
		effects = append(effects, e)
	}
	return l.enforce(by, effects...)
}

func (l *ledger) want(what, got, want string) {
	l.t.Helper()
	if got != want {
		l.t.Fatalf("%s: broken is %q, want %q", what, got, want)
	}
}

func TestRowsAreHeldToRules(t *testing.T) {
	const taken, noTeam = "t: there is a row with this n already", "t: there is no row in teams with this team"
	for _, c := range []struct {
		rule  lang.Rule
		steps [][2]string // a transaction, and the expected violation
	}{
		{required, [][2]string{{`t a {"n":0}`}, {`t b {}`, "t: n is required"}, {`t a {"n":null}`, "t: n is required"}, {`t a`}}},
		{positive, [][2]string{{`t a {"n":1}`}, {`t a {"n":0}`, "t: check (n > 0) does not hold"}, {`t b {}`}}},
		{unique, [][2]string{
			{`t a {"n":1} + t b {"n":2}`},
			{`t c {"n":1}`, taken},
			{`t c {"n":3} + t d {"n":3}`, taken},
			{`t a {"n":2} + t b {"n":1}`}, // only the transaction's final state is checked
			{`t c {} + t d {}`},           // NULL equals nothing
			{`t a`},
			{`t c {"n":2}`},
		}},
		{references, [][2]string{
			{`t a {"team":"x"}`, noTeam},
			{`t a {"team":"x"} + t b {"team":"x"} + t c {} + teams x {}`},
			{`t a`},
			{`teams x`, "teams: other rows refer to this one"},
			{`teams x + t b {}`},
			{`t a {"team":"x"}`, noTeam},
		}},
	} {
		t.Run(string(c.rule.Kind), func(t *testing.T) {
			l := newLedger(t)
			l.want("teams", l.define("teams", &rule.Rule{ID: "referenced", Kind: rule.Referenced}), "")
			l.want("t", l.define("t", l.rule(c.rule)), "")
			for _, step := range c.steps {
				l.want(step[0], l.do("", step[0]), step[1])
			}
		})
	}
}

func TestNewRulesHoldForOldRows(t *testing.T) {
	l := newLedger(t)
	l.want("table", l.define("t"), "")
	l.want("rows", l.do("", `t a {"n":0} + t b {"n":0} + t c {}`), "")

	l.want("required", l.define("t", l.rule(required)), "t: n is required")
	l.want("check", l.define("t", l.rule(positive)), "t: check (n > 0) does not hold")
	l.want("unique", l.define("t", l.rule(unique)), "t: there is a row with this n already")
	l.want("references", l.define("t", l.rule(references)), "t: team refers to teams, which is no table with a key of as many columns")
}

func TestARuleThatGoesLeavesNothingBehind(t *testing.T) {
	l := newLedger(t)
	l.want("table", l.define("t"), "")
	l.want("rows", l.do("", `t a {"n":1} + t b {"n":2}`), "")
	before := maps.Clone(l.rows)

	l.want("with", l.define("t", l.rule(unique)), "")
	l.want("without", l.define("t"), "")
	if !maps.EqualFunc(l.rows, before, slices.Equal) {
		t.Errorf("the state is %q, and was %q", l.rows, before)
	}
}

func TestOnlyItsContractChangesAClosedTable(t *testing.T) {
	const closed = "t: only functions of contract bank change its rows"
	l := newLedger(t)
	l.want("table", l.define("t", &rule.Rule{ID: "closed", Kind: rule.Closed, By: "bank"}), "")
	for by, want := range map[string]string{"": closed, "shop": closed, "bank": ""} {
		l.want("by "+by, l.do(by, `t a {}`), want)
	}
}

func TestNewRejectsInvalidChecks(t *testing.T) {
	for check, want := range map[string]string{"m > 0": "has no column m", "n": "is not a condition", "team > 0": "refuses every row"} {
		_, err := rule.New(relation.Of("t", schema()), lang.Rule{Kind: lang.RuleCheck, Check: check})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("check (%s): %v, want %q", check, err, want)
		}
	}
}

func TestNewKeepsQuotedColumnApartFromKeywords(t *testing.T) {
	for check, want := range map[string]string{`NOT"n"=0`: "NOT n=0", `"n"IN(1)OR"team"IS NULL`: "n IN(1)OR team IS NULL"} {
		r, err := rule.New(relation.Of("t", schema().Copy()), lang.Rule{Kind: lang.RuleCheck, Check: check})
		if err != nil || r.Text != want {
			t.Errorf("%s becomes %+v, want %s: %v", check, r, want, err)
		}
	}
}
