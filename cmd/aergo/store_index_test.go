package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// TestIndexesInStore checks that each machine keeps its index entries in its own folder, and drops the
// entries of a value that another machine has erased.
func TestIndexesInStore(t *testing.T) {
	inStores(t, func(t *testing.T, d *runner, store string) {
		d.must("init", "--store", store, "one")
		d.must("init", "--store", store, "two")
		d.must("-C", "one", "sql", "CREATE TABLE t (id INT PRIMARY KEY, word TEXT); CREATE INDEX ON t (word); INSERT INTO t VALUES (1, 'secret')")
		d.must("-C", "one", "commit", "-m", "Start")

		keeps := func(want string) (found bool) {
			t.Helper()
			if out := d.must("-C", "two", "sql", "SELECT word FROM t WHERE word > 'a'"); out != "word\n"+want+"\n" {
				t.Errorf("the other machine finds %q", out)
			}
			files, err := filepath.Glob(filepath.Join(d.folder, "two", ".aergo", "derived", "indexes", "*", "*"))
			must.Do(t, err)
			for _, name := range files {
				data, err := os.ReadFile(name)
				must.Do(t, err)
				found = found || strings.Contains(string(data), "secret")
			}
			return found
		}
		if !keeps("secret") {
			t.Fatal("it has made no index")
		}

		d.must("-C", "one", "put", "t", "1", "word=other")
		d.must("-C", "one", "commit", "-m", "Corrected")
		d.must("-C", "one", "erase", "t", "1", "word", "--reason", "asked")
		if keeps("other") {
			t.Error("it has the value still")
		}
	})
}
