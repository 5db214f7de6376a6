package edit_test

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// Two branches change the columns of one table, and edit it. Merging in either direction yields the same
// columns, or both merges report a conflict.
func TestSchemasMergeInEitherOrder(t *testing.T) {
	conflicts, merges := 0, 0
	random.Each(t, 120, func(t *testing.T, seed uint64) {
		rng := rand.New(rand.NewPCG(seed, 3))
		r := repotest.New(t)
		_, err := r.Import(t.Context(), strings.NewReader("id,a,b,c\n1,1,2.50,x\n2,2,3.50,y\n"),
			repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
		must.Do(t, err)
		repotest.Commit(t, r, "base")
		for _, name := range []ref.Name{"a", "b"} {
			repotest.Checkout(t, r, "master")
			repotest.CheckoutNew(t, r, name)
			for range 1 + rng.IntN(2) {
				_, err := r.ChangeSchema(t.Context(), randomSchemaChange(rng))
				if err != nil && !errors.Is(err, repo.ErrColumns) {
					t.Fatal(err)
				}
			}
			repotest.Apply(t, r, `{"op":"put","table":"t","key":"3","fields":{}}`)
			repotest.Commit(t, r, string(name))
		}
		var schemas [2]string
		var excluded [2]int
		for i, sides := range [][2]ref.Name{{"a", "b"}, {"b", "a"}} {
			repotest.Checkout(t, r, sides[0])
			repotest.CheckoutNew(t, r, sides[0]+sides[1])
			m, err := r.Merge(t.Context(), repo.MergeRequest{Source: string(sides[1])})
			must.Do(t, err)
			excluded[i] = len(m.Excluded)
			s, err := r.Schema(t.Context(), "t", "")
			must.Do(t, err)
			text, err := json.Marshal(s)
			must.Do(t, err)
			schemas[i] = string(text)
			must.Do(t, r.Rows(t.Context(), "t", "", func(repo.Row) error { return nil }))
		}
		switch {
		case (excluded[0] > 0) != (excluded[1] > 0):
			t.Errorf("%d conflicts one way, %d the other:\n%s\n%s", excluded[0], excluded[1], schemas[0], schemas[1])
		case excluded[0] > 0:
			conflicts++
		default:
			merges++
			if schemas[0] != schemas[1] {
				t.Errorf("the schemas differ:\n%s\n%s", schemas[0], schemas[1])
			}
		}
		repotest.Verify(t, r)
	})
	if conflicts == 0 || merges == 0 {
		t.Errorf("%d conflicts and %d merges: the test looks at one of them only", conflicts, merges)
	}
}

// randomSchemaChange returns a change of a few columns.
func randomSchemaChange(r *rand.Rand) repo.SchemaChange {
	names := []string{"a", "b", "c", "d"}
	name := func() string { return names[r.IntN(len(names))] }
	c := repo.SchemaChange{Table: "t"}
	switch r.IntN(5) {
	case 0:
		c.Rename = []repo.ColumnRename{{From: name(), To: []string{"d", "e", "f"}[r.IntN(3)]}}
	case 1:
		c.Drop = []string{name()}
	case 2:
		c.Columns = []table.Column{{Name: name(), Type: []value.Type{value.TypeText, value.TypeDecimal, value.TypeInteger}[r.IntN(3)]}}
	case 3:
		c.Order = []string{name()}
	case 4:
		c.Columns = []table.Column{{Name: []string{"e", "f"}[r.IntN(2)], Type: value.TypeText}}
	}
	return c
}
