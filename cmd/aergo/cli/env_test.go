package cli

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"aergo/cmd/aergo/ui"
	"aergo/repo/key"
	"aergo/repo/local"
)

// TestIdentityPrefersVariableThenFileThenUserName checks where the name of the signing identity comes from.
// An environment variable overrides the identity file, which overrides the operating system's user name.
func TestIdentityPrefersVariableThenFileThenUserName(t *testing.T) {
	home := t.TempDir()
	variables := map[string]string{}
	user := "grace"
	a := &App{UI: &ui.Streams{}, Env: Environment{
		Getenv:   func(name string) string { return variables[name] },
		UserName: func() (string, error) { return user, nil },
	}}
	expect := func(want string) {
		t.Helper()
		if got, err := a.identity(home); err != nil || got != want {
			t.Errorf("identity %q, %v, want %q", got, err, want)
		}
	}
	expect("grace")
	user = "DOMAIN\\grace hopper"
	expect("grace-hopper")
	if err := os.WriteFile(filepath.Join(home, local.IdentityFile), []byte("ada\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	expect("ada")
	variables["AERGO_IDENTITY"] = "bob"
	expect("bob")
	variables["AERGO_IDENTITY"] = "../bob"
	if _, err := a.identity(home); !errors.Is(err, key.ErrBadName) {
		t.Errorf("a bad name: %v", err)
	}
}

func TestRequoteAdaptsOnlyExamples(t *testing.T) {
	text := "Ada's and Ben's\n  aergo put t 'a b' \"it's Cy's\""
	if got := Requote("windows", text); got != "Ada's and Ben's\n  aergo put t \"a b\" \"it's Cy's\"" || Requote("linux", text) != text {
		t.Errorf("got %s", got)
	}
}
