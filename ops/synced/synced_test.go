package synced

import (
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
)

func TestClientOfFindsNamesMarksAndVariables(t *testing.T) {
	home := t.TempDir()
	for _, folder := range []string{".dropbox", "marked/sub", "work"} {
		must.Do(t, os.MkdirAll(filepath.Join(home, folder), 0o755))
	}
	must.Do(t, os.WriteFile(filepath.Join(home, "marked/.dropbox"), nil, 0o644))
	must.Do(t, os.Symlink("marked/sub", filepath.Join(home, "link")))
	env := map[string]string{"OneDriveCommercial": filepath.Join(home, "work")}
	for folder, want := range map[string]string{
		"shop": "", "workshop": "", "marked/a/b": "Dropbox", "link/new": "Dropbox", "work/a": "OneDrive", "OneDrive - Acme/a": "OneDrive",
	} {
		if got := ClientOf(filepath.Join(home, folder), func(name string) string { return env[name] }); got != want {
			t.Errorf("%s: got %q, want %q", folder, got, want)
		}
	}
}

func TestOriginalOfRemovesTheMark(t *testing.T) {
	for file, want := range map[string]string{
		"oplog 2": "oplog", "oplog-PC.durable": "oplog.durable", "pools/a/00000003 (Ben's copy)": "pools/a/00000003",
		"packs/pack-00000001.sync-conflict-20260302-093612-ABC.aergo": "packs/pack-00000001.aergo",

		"oplog": "", "oplog.durable": "", "oplog-PC.damaged": "", "packs/pack-00000001.idx": "", "desktop.ini": "", "config.json.new": "",
	} {
		if got := OriginalOf(file); got != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
}
