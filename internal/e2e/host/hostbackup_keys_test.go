package host_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/peer"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/server/hostbackup"
)

func addKey(t *testing.T, home, name string, private key.Private) {
	t.Helper()
	must.Do(t, os.MkdirAll(filepath.Join(home, "keys"), 0o700))
	must.Do(t, key.NewKeyring(durable.Disk(filepath.Join(home, "keys"))).Add(t.Context(), name, private))
}

// startDaemon writes the files into the host's root that a daemon writes when it starts. It starts no daemon.
func startDaemon(t *testing.T, h hostbackup.Host) {
	t.Helper()
	_, err := peer.LoadIdentity(durable.Disk(filepath.Join(h.Root, ".daemon")), "identity")
	must.Do(t, err)
	must.Do(t, hostbackup.RecordDaemon(t.Context(), h))
}

func TestNoBackupWithoutTheKeysOfTheHost(t *testing.T) {
	t.Parallel()
	ownerKey := func(h *hostbackup.Host) string { return filepath.Join(h.Home, "keys", hosttest.Owner+".key") }
	for name, c := range map[string]struct {
		change func(t *testing.T, h *hostbackup.Host)
		want   string
	}{
		"empty home": {func(t *testing.T, h *hostbackup.Host) { h.Home = t.TempDir() }, "lacks the key ada"},
		"other key of the same name": {func(t *testing.T, h *hostbackup.Host) {
			h.Home = t.TempDir()
			addKey(t, h.Home, hosttest.Owner, repotest.Key("stranger"))
		}, "a different key has that name"},
		"damaged key": {func(t *testing.T, h *hostbackup.Host) {
			must.Do(t, os.WriteFile(ownerKey(h), []byte("rot"), 0o600))
		}, "lacks the key ada"},
		"key lost before the daemon restarted": {func(t *testing.T, h *hostbackup.Host) {
			must.Do(t, os.Remove(ownerKey(h)))
			startDaemon(t, *h)
		}, "lacks the key ada"},
		"some of the daemon's keys": {func(t *testing.T, h *hostbackup.Host) {
			addKey(t, h.Home, "relay", repotest.Key("relay"))
			startDaemon(t, *h)
			h.Home = t.TempDir()
			addKey(t, h.Home, hosttest.Owner, repotest.Key(hosttest.Owner))
		}, "lacks the key relay"},
		"lost peer key": {func(t *testing.T, h *hostbackup.Host) {
			startDaemon(t, *h)
			must.Do(t, os.Remove(filepath.Join(h.Root, ".daemon", "identity")))
		}, "the daemon's own key"},
		"damaged peer key": {func(t *testing.T, h *hostbackup.Host) {
			must.Do(t, os.WriteFile(filepath.Join(h.Root, ".daemon", "identity"), []byte("rot"), 0o600))
		}, "the daemon's own key"},
		"lost key of a person": {func(t *testing.T, h *hostbackup.Host) {
			must.Do(t, os.RemoveAll(filepath.Join(h.Root, ".daemon", "people", "keys")))
		}, "host's key for ben"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, host := newHost(t)
			backups := t.TempDir()
			good := backUp(t, host, backups, 1)

			c.change(t, &host)
			_, err := hostbackup.Make(t.Context(), host, backups, 1, time.Now())
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want an error with %q", err, c.want)
			}
			if left, _ := filepath.Glob(filepath.Join(backups, "*.tar")); len(left) != 1 || left[0] != good.Path {
				t.Errorf("the folder has %v, want only the good backup", left)
			}
			restore(t, backups)
		})
	}
}

func TestADaemonMayServeRepositoriesWithoutTheirKey(t *testing.T) {
	t.Parallel()
	_, host := newHost(t)
	host.Home = t.TempDir()
	if _, err := hostbackup.Make(t.Context(), host, t.TempDir(), 0, time.Now()); !errors.Is(err, key.ErrNoKey) {
		t.Fatalf("before the home is known to be the daemon's: %v", err)
	}

	startDaemon(t, host)
	var notes []string
	host.Note = func(text string) { notes = append(notes, text) }
	backUp(t, host, t.TempDir(), 0)
	if len(notes) != 2 || !strings.Contains(notes[0], "signs the commits of shop") {
		t.Errorf("the notes are %q, want one for each repository", notes)
	}
}

func TestBackupFollowsLinkedKeysAndTheSettingsOfTheDaemon(t *testing.T) {
	t.Parallel()
	_, host := newHost(t)
	linked := t.TempDir()
	must.Do(t, os.Symlink(filepath.Join(host.Home, "keys"), filepath.Join(linked, "keys")))
	host.Home = linked

	daemon := host
	daemon.Settings = []string{filepath.Join(t.TempDir(), "daemon.toml")}
	must.Do(t, os.WriteFile(daemon.Settings[0], []byte("public = true"), 0o600))
	startDaemon(t, daemon)

	_, home := restore(t, backUp(t, host, t.TempDir(), 0).Path)
	for _, name := range []string{"keys/ada.key", "settings/daemon.toml"} {
		if _, err := os.Stat(filepath.Join(home, name)); err != nil {
			t.Error(err)
		}
	}
}
