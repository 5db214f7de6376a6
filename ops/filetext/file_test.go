package filetext

import (
	"testing"

	"aergo/format/formats"
	"aergo/internal/test/must"
	"aergo/ops/query"
)

func TestQueryKnowsTheFilesWithCells(t *testing.T) {
	suffixes := []string{".txt", ".CSV"}
	for _, name := range formats.Names() {
		f, err := formats.ByName(name)
		must.Do(t, err)
		suffixes = append(suffixes, f.Suffixes()...)
	}
	for _, suffix := range suffixes {
		name := FormatOf("a" + suffix)
		want := name != "" && (formats.IsSeparated(name) || formats.HasForm(name))
		if got := query.HasCells("a" + suffix); got != want {
			t.Errorf("HasCells(a%s) = %t, want %t", suffix, got, want)
		}
	}
}
