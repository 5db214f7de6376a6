//go:build long

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/store/backend"
)

// TestLongDraftsOfARepositoryInAStore checks that drafts stay on their machine until they are committed.
func TestLongDraftsOfARepositoryInAStore(t *testing.T) {
	inStores(t, func(t *testing.T, d *runner, store string) {
		d.must("init", "--store", store, "one")
		d.must("init", "--store", store, "two")
		d.must("-C", "one", "put", "prices", "milk", "cents=99")
		d.must("-C", "one", "commit", "-m", "First")

		path := filepath.Join(d.folder, "one", ".aergo")
		files, err := backend.Open(path, func(string) {})
		must.Do(t, err)
		r, err := repo.Open(files, repo.Options{DerivedPath: filepath.Join(path, "derived")})
		must.Do(t, err)
		desk, err := sheet.Open(t.Context(), r.Inside(), new(sheet.Cache), sheet.Viewer{Branch: "master", Who: repotest.Identity("Bo")})
		must.Do(t, err)
		_, err = desk.Edit(t.Context(), "prices", []sheet.Edit{{Do: sheet.Set, Row: "new-1", Column: "key", Text: "eggs"}})
		must.Do(t, err)
		must.Do(t, r.Close())

		if one, two := d.must("-C", "one", "status"), d.must("-C", "two", "drafts"); !strings.Contains(one, "1 row of Bo") || two != "" {
			t.Errorf("one machine says %q, the other %q", one, two)
		}
		d.must("-C", "one", "drafts", "commit", "Bo", "-m", "Eggs")
		d.must("-C", "two", "get", "prices", "eggs")
	})
}
