//go:build long

package edit_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aergo/format"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Appends and removals on two branches merge for a long list, which is stored in pieces, just as for a short
// one. This holds even though each branch has rewritten the stored list in the meantime.
func TestLongListsMergeWhatWasAppended(t *testing.T) {
	random.Each(t, 5, func(t *testing.T, seed uint64) {
		rng := rand.New(rand.NewPCG(seed, 1))
		r := repotest.New(t)
		want := map[string]bool{}
		var first [][]byte
		for i := range 8000 {
			word := fmt.Sprintf("word %d", i)
			want[word], first = true, append(first, value.AppendText(nil, word))
		}
		change := func(code table.Code, word string) []table.Spec {
			want[word] = code == table.Append
			return []table.Spec{
				{Code: code, Table: "t", Key: []key.Component{key.Text("a")}, Fields: []value.Field{{Name: "words", Enc: value.AppendText(nil, word)}}},
			}
		}
		apply := func(all ...[]table.Spec) {
			_, err := r.Apply(t.Context(), "test", all)
			must.Do(t, err)
		}
		apply([]table.Spec{
			{
				Code: table.Put, Table: "t", Key: []key.Component{key.Text("a")},
				Fields: []value.Field{{Name: "words", Enc: value.AppendList(nil, first...)}},
			},
		})
		repotest.Commit(t, r, "base")
		repotest.CheckoutNew(t, r, "side")
		maxBytes := 64 // a merge cannot repack, so the row has a reference and the changes of both sides
		for side, name := range []string{"side", "master"} {
			var all [][]table.Spec
			for i := range 100 + rng.IntN(400) {
				if rng.IntN(3) == 0 {
					all = append(all, change(table.Remove, fmt.Sprintf("word %d", 2*rng.IntN(4000)+side)))
				} else {
					all = append(all, change(table.Append, strings.Repeat(name+" ", 1+rng.IntN(40))+fmt.Sprint(i)))
				}
			}
			for _, tx := range all {
				maxBytes += len(tx[0].Fields[0].Enc)
			}
			apply(all...)
			repotest.Commit(t, r, name)
			if side == 0 {
				repotest.Checkout(t, r, "master")
			}
		}
		m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
		must.Do(t, err)
		row, err := r.Get(t.Context(), "t", "a", "")
		must.Do(t, err)
		if len(m.Excluded) > 0 || !value.IsLong(row.Fields[0].Enc) || len(row.Fields[0].Enc) > maxBytes {
			t.Fatalf("%d are excluded, and the list has %d bytes in its row", len(m.Excluded), len(row.Fields[0].Enc))
		}
		whole, err := repo.WholeRow(t.Context(), r, row)
		must.Do(t, err)
		n := 0
		for e := range value.Elements(whole.Fields[0].Enc) {
			word, _ := value.AsText(e)
			if !want[string(word)] {
				t.Fatalf("%s is there", word)
			}
			n++
		}
		for _, there := range want {
			if there {
				n--
			}
		}
		if n != 0 {
			t.Errorf("the list lacks %d words", -n)
		}
		repotest.Sound(t, r)

		// Importing a file with the same list changes nothing.
		var file bytes.Buffer
		w := format.NewJSONLinesWriter(&file)
		must.Do(t, r.Rows(t.Context(), "t", "", func(row repo.Row) error { return w.WriteRow(row.Tuple, whole.Data) }))
		must.Do(t, w.Close())
		in, err := r.Import(t.Context(), &file, repo.ImportRequest{Table: "t", Format: "json", Key: []string{"key"}})
		must.Do(t, err)
		if in.Unchanged != 1 {
			t.Errorf("an import of the same rows: %+v", in)
		}
	})
}
