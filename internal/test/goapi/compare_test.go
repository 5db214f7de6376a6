package goapi_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/goapi"
	"aergo/internal/test/must"
)

// The released module has one promised package, api, which exposes types of the package inner.
const (
	releasedAPI = `package api
import "m/inner"
type Request = inner.Request
type Store interface{ Get(key string) []byte }
type DB struct{ Name string }
const Limit = 10
func Open(path string) (*DB, error) { return nil, nil }
func (*DB) Run(Request) inner.Result { return inner.Result{} }
func (*DB) Print(inner.Result) {}
func (*DB) Inside() inner.Engine { return 0 }`

	releasedInner = `package inner
type Request struct{ Text string }
type Result struct{ Rows int }
type Engine int`
)

// describe returns the API of a module with one file in each package, after a round trip through its text
// form.
func describe(t *testing.T, packages map[string]string) goapi.Description {
	t.Helper()
	dir := t.TempDir()
	must.Do(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module m\ngo 1.26\n"), 0o644))
	for name, text := range packages {
		must.Do(t, os.Mkdir(filepath.Join(dir, name), 0o755))
		must.Do(t, os.WriteFile(filepath.Join(dir, name, "a.go"), []byte(text), 0o644))
	}

	promise := goapi.Promise{Module: "m", Packages: []string{"api"}, Except: []string{"api.DB.Inside"}}
	described, err := goapi.Describe(t.Context(), dir, promise)
	must.Do(t, err)
	parsed, err := goapi.Parse(described.String())
	must.Do(t, err)
	return parsed
}

func TestCompareFindsBreaks(t *testing.T) {
	released := describe(t, map[string]string{"api": releasedAPI, "inner": releasedInner})
	for _, c := range []struct{ old, edited, want string }{
		{"func Open", "func open", "api.Open: removed"},
		{"*DB) Run", "*DB) run", "api.DB.Run: removed"},
		{"path string", "path string, options ...int", "api.Open: changed"},
		{"Get(key string) []byte", "Get(key string) string", "api.Store.Get: changed"},
		{"const Limit", "var Limit", "api.Limit: changed"},
		{"Name string", "Name string; tags []string", "api.DB.(comparable): removed"},
		{"Text string", "SQL string", "inner.Request.Text: removed"},
		{"Rows int", "Rows int64", "inner.Result.Rows: changed"},
		{"Request = inner.Request", "Request = inner.Result", "inner.Request.Text: removed"},
		{"Print(inner.Result) {}", "Print(Copy) {}; type Copy inner.Result", "api.DB.Run: <inner.Result> has become"},

		{"Get(key string) []byte", "Get(name string) []uint8; Close()", ""},
		{"Name string", "Name string; Size int", ""},
		{"*DB) Run", "DB) Run", ""},
		{"Engine int", "Engine float64", ""},
	} {
		edit := strings.NewReplacer(c.old, c.edited)
		current := describe(t, map[string]string{"api": edit.Replace(releasedAPI), "inner": edit.Replace(releasedInner)})
		breaks := goapi.Compare(released, current)
		if c.want == "" && len(breaks) > 0 || c.want != "" && (len(breaks) != 1 || !strings.HasPrefix(breaks[0], c.want)) {
			t.Errorf("%q to %q: got %q, want %q", c.old, c.edited, breaks, c.want)
		}
	}

	if breaks := goapi.Compare(released, describe(t, map[string]string{"inner": releasedInner})); len(breaks) != 1 {
		t.Errorf("without the package: %q", breaks)
	}
}

func TestCompareFollowsMovedAndRenamedTypes(t *testing.T) {
	rename := strings.NewReplacer("inner", "ops", "Result", "Answer", "package api", "package db", "DB", "Database")
	moved := describe(t, map[string]string{
		"ops": rename.Replace(releasedInner),
		"db":  rename.Replace(releasedAPI),
		"api": `package api
import "m/db"
type ( Request = db.Request; Store = db.Store; DB = db.Database )
const Limit = db.Limit
func Open(path string) (*DB, error) { return db.Open(path) }`,
	})
	released := describe(t, map[string]string{"api": releasedAPI, "inner": releasedInner})
	if breaks := goapi.Compare(released, moved); len(breaks) > 0 {
		t.Errorf("got %q, want none", breaks)
	}
}
