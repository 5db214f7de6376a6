package bridge_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// BenchmarkSplit moves all of 100,000 rows into two ledgers, by a column that is not the key.
func BenchmarkSplit(b *testing.B) {
	var file strings.Builder
	file.WriteString("id,region,customer,total\n")
	for id := range 100_000 {
		fmt.Fprintf(&file, "%d,%s,customer %d,%d.%02d\n", id, []string{"eu", "us"}[id%2], id%5000, id%900, id%100)
	}

	for b.Loop() {
		b.StopTimer()
		m := newMachine(b)
		_, err := m.at("shop").Import(b.Context(), strings.NewReader(file.String()), repo.ImportRequest{Table: "orders", Format: "csv"})
		must.Do(b, err)
		repotest.Commit(b, m.at("shop"), "Orders")
		b.StartTimer()

		m.split("shop", "orders", "region", "eu=eu", "us=us")
	}
}
