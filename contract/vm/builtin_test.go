package vm

import (
	"slices"
	"strings"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/rule"
	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table/execution"
)

func keyedBy(name, column string) *lang.Table {
	return &lang.Table{Name: name, Key: []string{column}, Columns: []lang.Column{{Name: column, Type: "text"}}}
}

// withNotary returns a world with the built-in contract notary, which records texts either in its own table
// or in a table that the call names.
func withNotary(t *testing.T) *world {
	text := func(names ...string) (all []lang.Column) {
		for _, name := range names {
			all = append(all, lang.Column{Name: name, Type: "text"})
		}
		return all
	}
	note := func(c *builtin.Call, table, column string) (lang.Value, error) {
		in, err := c.Open(table)
		if err == nil {
			err = c.Pay(len(c.Args[0].Text()))
		}
		if err != nil {
			return lang.Value{}, err
		}
		return lang.Value{}, c.Insert(in, []string{column}, c.Args[:1])
	}

	part := builtin.Part{Tables: []*lang.Table{keyedBy("notes", "id")}, Functions: []builtin.Function{
		{
			Function: lang.Function{Name: "note", Parameters: text("id")},
			Run:      func(c *builtin.Call) (lang.Value, error) { return note(c, "notes", "id") },
		},
		{
			Function: lang.Function{Name: "into", Parameters: text("id", "table", "column")},
			Run:      func(c *builtin.Call) (lang.Value, error) { return note(c, c.Args[1].Text(), c.Args[2].Text()) },
			Defines: func(args []lang.Value) []*lang.Table {
				return []*lang.Table{keyedBy(args[1].Text(), args[2].Text())}
			},
		},
		{
			Function: lang.Function{Name: "relay"},
			Run: func(c *builtin.Call) (lang.Value, error) {
				answer, _, err := c.CallAs("far:away", "open", "who", nil, c.StepsLeft())
				return answer, err
			},
		},
	}}
	w := newWorld(t)
	w.rt.builtins = []languages.Builtin{{Name: "notary", New: func(name string) *builtin.Contract { return builtin.New(name, "", part) }}}
	return w
}

func texts(all ...string) (values []lang.Value) {
	for _, s := range all {
		values = append(values, lang.OfText(s))
	}
	return values
}

func TestABuiltinContractMakesItsTablesOnce(t *testing.T) {
	w := withNotary(t)
	premises := func() (n int) {
		tx, dict := w.draft("notary.into", texts("a", "more", "id")...)
		must.Do(t, w.rt.Declarer(w).Declare(tx, dict, nil, func(a execution.Access) {
			if a.Mode == execution.Write && a.Premise == execution.DependsOnAll {
				n++
			}
		}))
		return n
	}

	w.refuses("id must be of type TEXT", "notary.note", lang.OfInt(1))
	if len(w.rows) > 0 || premises() != 2 {
		t.Fatalf("a refused call leaves %d rows, and the first one changes %d premises", len(w.rows), premises())
	}
	w.answers("null", "notary.into", texts("a", "more", "id")...)
	if out := w.answers("null", "notary.into", texts("bcd", "more", "id")...); len(out.Effects) != 1 || out.CostUnits != 3 || premises() != 0 {
		t.Errorf("the second call changes %d premises, and comes to %+v", premises(), out)
	}
	w.refuses("cannot get", "notary.into", texts("c", "more", "other")...)

	written, err := w.rt.Written(w)
	slices.Sort(written)
	if err != nil || !slices.Equal(written, []string{"more", "notes"}) {
		t.Errorf("calls write %q, %v", written, err)
	}
	w.steps = 2
	w.refuses(lang.TooManySteps, "notary.note", texts("abc")...)
}

func TestABuiltinContractTakesOverNoTable(t *testing.T) {
	w := withNotary(t)
	w.set("own", 2, `CREATE TABLE mine (id TEXT PRIMARY KEY);`)
	bare, err := key.Row("bare", key.Text("a"))
	must.Do(t, err)
	w.rows[string(bare)] = []byte{0}

	w.refuses("has not made it", "notary.into", texts("a", "mine", "id")...)
	w.refuses("has not made it", "notary.into", texts("a", "bare", "id")...)
}

func TestNoAdministratorChangesWhatIsBuiltIn(t *testing.T) {
	w := withNotary(t)
	w.isAdmin = true
	w.answers("null", "notary.note", texts("a")...)
	schema := func(name string) []byte {
		k, err := key.Schema(name)
		must.Do(t, err)
		return k
	}
	row, err := contractKey("notary")
	must.Do(t, err)
	claim := (&rule.Rule{Kind: rule.Closed, By: "notary"}).Field().Enc

	for name, e := range map[string]execution.Effect{
		"drop":      {Key: schema("notes"), Kind: execution.EffectDelete},
		"open":      {Key: schema("notes"), Fields: []execution.FieldEffect{{Name: closedField(), Kind: execution.FieldUnset}}},
		"copy":      {Key: schema("forged"), Kind: execution.EffectPut, Row: w.rows[string(schema("notes"))]},
		"claim":     {Key: schema("forged"), Fields: []execution.FieldEffect{{Name: closedField(), Value: claim}}},
		"same name": {Key: row, Kind: execution.EffectPut},
	} {
		why, err := w.rt.checkClosed(w, &execution.Outcome{Effects: []execution.Effect{e}})
		if err != nil || why == nil || !strings.Contains(string(why.Found), BuiltIn) {
			t.Errorf("%s: %+v, %v", name, why, err)
		}
	}
}

func TestContractsAndBuiltinOnesCallEachOther(t *testing.T) {
	w := withNotary(t)
	w.set("open", 2, `CREATE FUNCTION who() AS RETURN caller(); END;
		CREATE FUNCTION note() AS CALL notary.note('a'); END;
		CREATE FUNCTION make() AS CALL notary."into"('a', 'more', 'id'); END;`)
	w.set("shut", 2, `CREATE FUNCTION relay() AS CALL notary.relay(); END;`, closed)

	w.refuses("there is no table notes yet", "open.note")
	w.answers(`"far:away"`, "notary.relay")
	w.answers("null", "open.note")
	w.refuses("makes tables", "open.make")
	w.refuses(CallsOpen, "shut.relay")
}
