package local_test

import (
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/local"
)

// TestRelativeConfigHomeIsIgnored checks that a relative XDG_CONFIG_HOME is ignored, because it would name a
// different folder in each working folder.
func TestRelativeConfigHomeIsIgnored(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("XDG_CONFIG_HOME", "relative")
	want := filepath.Join(home, ".config")
	if runtime.GOOS != "linux" {
		t.Setenv("XDG_CONFIG_HOME", "")
		want = ""
	}
	if got, err := local.ConfigHome(); err != nil || want != "" && got != want {
		t.Errorf("the folder is %q, %v", got, err)
	}
}

// TestConfigHomeOfAJob checks that without HOME, as under cron, the home folder comes from the system's user
// database.
func TestConfigHomeOfAJob(t *testing.T) {
	t.Setenv("HOME", "")
	t.Setenv("XDG_CONFIG_HOME", "")
	got, err := local.ConfigHome()
	if u, unknown := user.Current(); unknown == nil && runtime.GOOS == "linux" && got != filepath.Join(u.HomeDir, ".config") {
		t.Errorf("the folder is %q, %v", got, err)
	}
}

func TestUsualIdentityFollowsTheLogin(t *testing.T) {
	home := t.TempDir()
	expect := func(login, want string) {
		t.Helper()
		if got, err := local.UsualIdentity(home, func() (string, error) { return login, nil }); got != want || err != nil {
			t.Errorf("%s: got %q, %v; want %s", login, got, err, want)
		}
	}
	expect(`PC\ada`, "ada")
	expect(`AzureAD\José O'Neil`, "Jose-ONeil")
	expect(`PC\Иван`, "user-cc0781")

	must.Do(t, os.Mkdir(filepath.Join(home, "keys"), 0o700))
	must.Do(t, os.WriteFile(filepath.Join(home, "keys", "owner.key"), nil, 0o600))
	expect(`PC\ada`, "owner")
	expect("ada", "ada")
}
