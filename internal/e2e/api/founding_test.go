package api_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/admin"
	"aergo/repo"
)

func loadFounding(t *testing.T, folder, name string) admin.LedgerRequest {
	t.Helper()
	file, err := admin.LoadFoundingFile(folder, name, func(string) string { return "" })
	must.Do(t, err)
	return admin.LedgerRequest{File: file}
}

func networkFor(t *testing.T, file *admin.FoundingFile) repo.FoundRequest {
	t.Helper()
	n, err := admin.NewNetwork(file.Network, admin.DefaultSlot, 1)
	must.Do(t, err)
	return repo.FoundRequest{Network: n, Tokens: 1}
}

func TestEveryPresetFoundsANetwork(t *testing.T) {
	t.Parallel()
	presets := admin.Presets()
	for i := 0; i < len(presets); i += tier.Stride(t) {
		req := loadFounding(t, t.TempDir(), presets[i])
		r, err := repo.InitFrom(t.Context(), faultfs.New(), repotest.Options(t), req)
		must.Do(t, err)
		_, err = r.FoundNetwork(t.Context(), networkFor(t, req.File))
		must.Do(t, err)

		d, err := r.Directory(t.Context())
		must.Do(t, errors.Join(err, r.Close()))
		if d.Settings.File != req.File.Hash() || d.Network.Governor != req.File.Governor() {
			t.Errorf("%s: %+v", presets[i], d)
		}
	}
}

// TestFoundingIsAllOrNothing crashes at successive writes while a ledger and its network are founded.
// Repeating the steps must complete the founding exactly once.
func TestFoundingIsAllOrNothing(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	for name, text := range map[string]string{
		"ledger.toml": "[grants]\n'$founder' = 'write'\n[[contract]]\nname = 'club'\nfile = 'club.sql'\n" +
			"[[call]]\nfunction = 'club.enter'\nargs = ['$founder']\n",
		"club.sql": "CREATE TABLE club_members (name TEXT PRIMARY KEY);\n" +
			"CREATE FUNCTION enter(who TEXT) AS INSERT INTO club_members (name) VALUES (who); END;\n",
	} {
		must.Do(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
	}
	req, opts := loadFounding(t, folder, "ledger.toml"), repotest.Options(t)

	for crash, isDone := 1, false; !isDone; crash += tier.Stride(t) {
		fs := faultfs.New()
		fs.SetPlan(faultfs.CrashAt(crash))
		r, err := repo.InitFrom(t.Context(), fs, opts, req)
		if err == nil {
			_, err = r.FoundNetwork(t.Context(), networkFor(t, req.File))
			_ = r.Close() // the file system may have crashed
		}
		isDone = err == nil

		after := fs.SyncedClone()
		if r, err = repo.Open(after, opts); errors.Is(err, repo.ErrNoRepository) {
			r, err = repo.InitFrom(t.Context(), after, opts, req)
		}
		must.Do(t, err)
		if _, err = r.FoundNetwork(t.Context(), networkFor(t, req.File)); isDone == (err == nil) && !errors.Is(err, directory.ErrBadChange) {
			t.Fatalf("after a crash at write %d, the network was founded again: %v", crash, err)
		}

		members := 0
		must.Do(t, r.RowsFrom(t.Context(), "club_members", "HEAD", nil, func(repo.Row) error { members++; return nil }))
		checked, err := r.Fsck(t.Context())
		must.Do(t, err)
		if members != 1 || !r.IsDelegated() || len(checked.Problems) > 0 {
			t.Fatalf("after a crash at write %d: %d members, %+v", crash, members, checked.Problems)
		}
		must.Do(t, r.Close())
	}
}

func TestFoundersKeepTheirRights(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := w.Init("a", "ada")
	bob := repotest.Added("bob")
	bob.Add.Roles = []string{"staff"}
	w.Change(r, bob, repotest.Granted("bob", "*", directory.Admin))

	req := networkFor(t, &admin.FoundingFile{})
	ticket, err := r.TicketOf(t.Context(), "bob", repotest.Key("bob"), "aergo://127.0.0.1:1/a")
	must.Do(t, err)
	req.Delegates = []repo.Ticket{ticket}
	_, err = r.FoundNetwork(t.Context(), req)
	must.Do(t, err)

	d, err := r.Directory(t.Context())
	must.Do(t, err)
	if len(d.Grants) != 1 || d.Grants[0].May != directory.Admin || len(d.Identities[1].Roles) != 1 {
		t.Errorf("grants %+v, identities %+v", d.Grants, d.Identities)
	}
}
