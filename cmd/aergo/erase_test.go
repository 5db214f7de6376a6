package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/branch/erasure"
	"aergo/internal/test/must"
	"aergo/ops/erase"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table/value"
)

// forgeErasure has ada sign an erasure that declares the note "second" of the row x in the table t, and that
// puts the head's state in the place of its parent's.
func forgeErasure(t testing.TB, folder, home string) {
	t.Helper()
	ctx := t.Context()
	api, err := local.Open(ctx, folder, local.User{Home: home, Identity: "ada"})
	must.Do(t, err)
	defer api.Close()

	r := api.(*repo.Repo).Inside()
	head, err := r.Resolve(ctx, "HEAD")
	must.Do(t, err)
	parent, err := r.Resolve(ctx, "HEAD~1")
	must.Do(t, err)
	signer, err := r.Signer(ctx, "ada")
	must.Do(t, err)
	row := string(rowkey.Append(nil, rowkey.Text("x")))
	must.Do(t, r.Update(ctx, "erase", func(c *plumbing.Change) error {
		_, err := erase.Sign(ctx, c, nil, signer, "forged", erasure.Record{
			Values: []erasure.Value{{Table: "t", Key: row, Field: "note", Hash: object.Sum(value.AppendText(nil, "second"))}},
			States: []erasure.Replacement{{Object: parent.Header.State, By: head.Header.State}},
			Blocks: []object.Hash{parent.ID},
		})
		return err
	}))
}

// cmdForgeErasure calls forgeErasure: forge-erasure FOLDER
func cmdForgeErasure(ts *testscript.TestScript, _ bool, args []string) {
	forgeErasure(storyOf(ts).t, ts.MkAbs(args[0]), ts.Getenv("AERGO_HOME"))
}

func TestPushToAStoreRefusesMadeUpAndWritersErasures(t *testing.T) {
	inStores(t, func(t *testing.T, ada *runner, store string) {
		ada.must("init", "prices")
		for _, note := range []string{"second", "third"} {
			ada.must("-C", "prices", "put", "t", "x", "note="+note)
			ada.must("-C", "prices", "commit", "-m", "Note")
		}
		ada.must("-C", "prices", "share", store)

		ben := newRunner(t)
		variables := map[string]string{"AERGO_HOME": filepath.Join(ben.folder, "home"), "AERGO_IDENTITY": "ben"}
		ben.env.Getenv = func(name string) string { return variables[name] }
		key := strings.TrimSpace(ben.must("directory", "key"))
		ada.must("-C", "prices", "directory", "add", "ben", "--grant", "admin", "--key", key, "--of", "origin")
		ben.must("clone", store, "prices")
		ben.must("-C", "prices", "erase", "t", "x", "--reason", "mine")
		ada.must("-C", "prices", "directory", "grant", "ben", "write", "--of", "origin")
		if code := ben.run(t.Context(), "-C", "prices", "sync"); code != 4 {
			t.Errorf("the writer's sync exits with %d: %s", code, ben.err.String())
		}

		forgeErasure(t, filepath.Join(ada.folder, "prices"), filepath.Join(ada.folder, "home"))
		if code := ada.run(t.Context(), "-C", "prices", "push"); code == 0 || !strings.Contains(ada.err.String(), erase.ErrOther.Error()) {
			t.Errorf("the push of a made-up erasure says: %s", ada.err.String())
		}
		ada.must("clone", store, "later")
		if out := ada.must("-C", "later", "get", "t", "x", "note", "--at", "HEAD~1"); out != "second\n" {
			t.Errorf("the earlier note is %q", out)
		}
	})
}
