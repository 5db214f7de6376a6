package sqledit

import (
	"slices"
	"testing"

	"aergo/sql/pgparse"
	"aergo/table"
	"aergo/table/migration"
)

func TestUpdateRecordsNoMoreThanAMergeNeeds(t *testing.T) {
	t.Parallel()
	columns := []table.Column{{Name: "id"}, {Name: "net"}, {Name: "tax"}, {Name: "note"}}
	schema := &table.Schema{Columns: columns}
	const none, bare, whole = "nothing", "no statement", "the statement"
	for _, c := range []struct {
		sql, want string
		reads     []string
	}{
		{"UPDATE items SET net = net / 100", whole, []string{"net"}},
		{"UPDATE items SET tax = items.net * 2 WHERE id > 5 OR id = 1", whole, []string{"tax", "net", "id"}},
		{"UPDATE items SET net = net * 2 WHERE id NOT IN (1, 2)", whole, []string{"net", "id"}},
		{"UPDATE items SET net = net * 2 WHERE id = net", whole, []string{"net", "id"}},
		{"UPDATE items SET net = net * 2 WHERE id = 1 AND net > 0", none, nil},
		{"UPDATE items SET net = net * 2 WHERE (id = 1 OR id IN (2, 3))", none, nil},
		{"UPDATE items SET net = MD5('secret' || net)", bare, []string{"net"}},
		{"UPDATE items SET net = net * random()", bare, []string{"net"}},
		{"UPDATE items SET net = net / (SELECT max(net) FROM items)", bare, nil},
	} {
		tree, err := pgparse.Parse(c.sql)
		if err != nil {
			t.Fatal(err)
		}
		f := FootprintOf(tree)
		w := &Workspace{step: &Step{Footprint: f, Describe: func() migration.Statement { return migration.Statement{SQL: c.sql} }}}
		keys := func() [][]string { return [][]string{{"id"}} }

		encoded := w.DescribeUpdate("items", "items", schema, keys)
		got := whole
		u, ok := migration.DecodeUpdate(encoded)
		if !ok {
			got = none
		} else if u.Statement == nil {
			got = bare
		}
		if got != c.want || !slices.Equal(u.Reads, c.reads) {
			t.Errorf("%s records %s, want %s that reads %v", c.sql, encoded, c.want, c.reads)
		}
		if again := w.DescribeUpdate("items", "items", schema, keys); again != "" {
			t.Errorf("the second row of %s records %s", c.sql, again)
		}
	}
}
