//go:build node

package gateway

// This test runs the client of a contract in Node.js: `make interop SUITE=node`. It needs node, npm and the
// npm registry.

import (
	"encoding/json"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

const typescript = "typescript@5.9.2"

// runCommand runs a command in dir and returns its standard output.
func runCommand(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), name, args...)
	c.Dir = dir
	var problems strings.Builder
	c.Stderr = &problems
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%s %s: %v: this test needs Node.js, npm and the npm registry\n%s%s", name, strings.Join(args, " "), err, out, problems.String())
	}
	return string(out)
}

// compileClient compiles a contract's client and a program that uses it with strict TypeScript checks, and
// returns their folder.
func compileClient(t *testing.T, contract, program string) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{contract + ".ts", program} {
		text, err := os.ReadFile(filepath.Join("..", "..", "testdata", contract, name))
		must.Do(t, err)
		must.Do(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	must.Do(t, os.WriteFile(filepath.Join(dir, "package.json"), []byte(`{"private":true,"type":"module"}`), 0o600))
	runCommand(t, dir, "npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", typescript)
	runCommand(t, dir, "node", "node_modules/typescript/bin/tsc", "--strict", "--noUnusedLocals", "--exactOptionalPropertyTypes",
		"--target", "es2022", "--module", "es2022", "--moduleResolution", "bundler", "--lib", "es2022,dom", program)
	return dir
}

// TestTypeScriptTakesEveryNumber passes numbers that JavaScript would round through arguments, results, rows
// and events.
func TestTypeScriptTakesEveryNumber(t *testing.T) {
	dir := compileClient(t, "coin", "visit.ts")
	w, s := newFarmWorld(t)
	source, err := os.ReadFile(filepath.Join("..", "..", "testdata", "coin", "coin.sql"))
	must.Do(t, err)
	_, err = s.r.SetContract(t.Context(), "coin", source)
	must.Do(t, err)
	s.commit("ada", "Other coins")
	server := httptest.NewServer(w.gateway())
	t.Cleanup(server.Close)

	s.commit("ada", "By the client", strings.TrimSpace(runCommand(t, dir, "node", "visit.js")))
	got := runCommand(t, dir, "node", "visit.js", server.URL+"/api/v1/repositories/farm")
	want := strings.ReplaceAll(`{"rows":[{"id":"a","amount":"N","price":"1.10"}],"events":[["a","N","1.10"]],"balance":"N","before":null,`+
		`"tried":"2.50","list":["N","1.10","1152921504606847000",1.5,"a",null],"size":3,"rounded":"RangeError"}`, `"N"`, `"`+manyCoins+`"`)
	if strings.TrimSpace(got) != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// TestTypeScriptClient has a program read from a gateway and call a contract, using a client that release 0.2
// generated.
func TestTypeScriptClient(t *testing.T) {
	dir, bank := compileClient(t, "bank", "visit.ts"), filepath.Join("..", "..", "testdata", "bank")
	w := newWorld(t)
	s := w.addEmpty("bank")
	source, err := os.ReadFile(filepath.Join(bank, "bank.sql"))
	must.Do(t, err)
	_, err = s.r.SetContract(t.Context(), "bank", source)
	must.Do(t, err)
	s.commit("ada", "Bank")
	s.commit("ada", "Accounts",
		`{"call":"bank.open","args":["a","a@x",12345678901234567890.50]}`, `{"call":"bank.open","args":["b",null,1]}`,
		`{"call":"bank.transfer","args":["a","b",0.50]}`)
	server := httptest.NewUnstartedServer(nil)
	server.Config = w.gateway().Server()
	server.Start()
	t.Cleanup(server.Close)
	visit := func() (seen struct {
		Rows, Events []any
		Later        int

		Preview, Refused, Line string
	}) {
		out := runCommand(t, dir, "node", "visit.js", server.URL+"/api/v1/repositories/bank", "token-of-ada")
		must.Do(t, json.Unmarshal([]byte(out), &seen))
		return seen
	}
	seen := visit()
	rows, err := json.Marshal(seen.Rows)
	must.Do(t, err)
	const want = `[{"balance":"12345678901234567890.00","id":"a","mail":"a@x","moves":0,"owner":"ada"},{"balance":"1.50","id":"b","mail":null,"moves":0,"owner":"ada"}]`
	if string(rows) != want {
		t.Errorf("rows are\n%s, want\n%s", rows, want)
	}
	if len(seen.Events) != 1 || seen.Later != 0 || seen.Preview != "0.25" ||
		!strings.Contains(seen.Refused, "check (balance >= 0) does not hold") {
		t.Errorf("%+v", seen)
	}
	s.commit("ada", "By the client", strings.TrimSpace(seen.Line))
	if got := repotest.Field(t, s.r, "accounts", "c", "balance"); got != "12345678901234567890.10" {
		t.Errorf("the client has made a balance of %s", got)
	}
	_, err = s.r.SetContract(t.Context(), "bank",
		[]byte("CREATE FUNCTION transfer(sender TEXT, receiver TEXT, amount DECIMAL) AS RETURN 0; END;"))
	must.Do(t, err)
	s.commit("ada", "Another version")
	if seen := visit(); !strings.Contains(seen.Preview, "the function has changed") {
		t.Errorf("the client of another version is told %s", seen.Preview)
	}
}
