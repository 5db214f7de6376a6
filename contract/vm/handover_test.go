package vm

import (
	"slices"
	"strings"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// withOrders returns a world with three orders in a closed table, and the built-in contract giver, which
// hands rows over to another ledger.
func withOrders(t *testing.T) *world {
	give := builtin.Function{
		Function:  lang.Function{Name: "give", Parameters: []lang.Column{{Name: "table", Type: "text"}, {Name: "where", Type: "text"}}},
		HandsOver: true,
		Run: func(c *builtin.Call) (lang.Value, error) {
			in, err := c.Open(c.Args[0].Text())
			if err != nil {
				return lang.Value{}, err
			}
			left := int64(0)
			err = c.HandOver(in, "there", c.Args[1].Text(), func(_ lang.Row, leaves bool) error {
				if leaves {
					left++
				}
				return nil
			})
			return lang.OfInt(left), err
		},
	}
	part := builtin.Part{Tables: []*lang.Table{keyedBy("gifts", "id")}, Functions: []builtin.Function{give}}

	w := newWorld(t)
	w.rt.builtins = []languages.Builtin{{Name: "giver", New: func(name string) *builtin.Contract { return builtin.New(name, "", part) }}}
	w.set("shop", 2, `CREATE TABLE orders (id TEXT PRIMARY KEY, region TEXT) CLOSED;
		CREATE FUNCTION add(n TEXT, r TEXT) AS INSERT INTO orders (id, region) VALUES (n, nullif(r, '')); END;
		CREATE FUNCTION move(n TEXT, r TEXT) AS UPDATE orders SET region = r WHERE id = n; END;`)
	for _, order := range [][]string{{"a", "eu"}, {"b", "us"}, {"c", ""}} {
		w.answers("null", "shop.add", texts(order...)...)
	}
	return w
}

func TestRowsThatAreHandedOverDoNotComeBack(t *testing.T) {
	w := withOrders(t)
	w.refuses("no condition", "giver.give", texts("orders", "town = 'x'")...)
	w.refuses(BuiltIn, "giver.give", texts("gifts", "id = 'x'")...)
	w.answers("1", "giver.give", texts("orders", "region = 'eu'")...)

	w.refuses("this row has been handed over to there", "shop.add", texts("a", "us")...)
	w.refuses("rows with region = 'eu' have been handed over to there", "shop.add", texts("d", "eu")...)
	w.refuses("rows with region = 'eu'", "shop.move", texts("b", "eu")...)
	w.answers("null", "shop.add", texts("d", "")...)

	if out := w.answers("2", "giver.give", texts("orders", "id >= 'c'")...); len(out.Effects) != 3 {
		t.Errorf("rows whose keys tell where they are leave entries: %+v", out.Effects)
	}
	w.refuses("rows with id >= 'c'", "shop.add", texts("c", "us")...)
	w.refuses("this row has been", "shop.add", texts("a", "us")...)
	if written, err := w.rt.BuiltinTables(w); err != nil || !slices.Contains(written, "orders") {
		t.Errorf("built-in contracts have written %q, %v", written, err)
	}
}

func TestNoAdministratorTakesAHandoverBack(t *testing.T) {
	w := withOrders(t)
	w.isAdmin = true
	w.answers("1", "giver.give", texts("orders", "region = 'eu'")...)
	schema, err := key.Schema("orders")
	must.Do(t, err)

	for _, f := range []execution.FieldEffect{
		{Name: handoverField(), Kind: execution.FieldUnset},
		{Name: handoverField(), Value: value.AppendList(nil)},
		{Name: table.KeyField, Kind: execution.FieldUnset},
	} {
		why, err := w.rt.checkClosed(w, &execution.Outcome{Effects: []execution.Effect{{Key: schema, Fields: []execution.FieldEffect{f}}}})
		if err != nil || why == nil || !strings.Contains(string(why.Found), "keeps its key and the rule") {
			t.Errorf("%s: %+v, %v", f.Name, why, err)
		}
	}
}
