//go:build long

package edit_test

import (
	"bytes"
	"fmt"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

func TestLongCommitSquashesMoreRowsThanItReadsAtOnce(t *testing.T) {
	const rows = 140_000
	r := repotest.New(t)
	repotest.Apply(t, r, repotest.PutLine("a", 1))
	for _, text := range []string{"first", "second"} {
		file := []byte("id,text\n")
		for i := range rows {
			file = fmt.Appendf(file, "%d,%s\n", i, text)
		}
		_, err := r.Import(t.Context(), bytes.NewReader(file), repo.ImportRequest{Table: "u", Format: "csv", Key: []string{"id"}})
		must.Do(t, err)
	}
	done, err := r.Commit(t.Context(), repo.CommitRequest{Message: "Rows", Squashes: true})
	must.Do(t, err)
	if done.Transactions < rows || done.Transactions > rows+10 {
		t.Errorf("the commit has %d transactions for %d rows", done.Transactions, rows)
	}
	repotest.Verify(t, r)
}
