package crypt

import (
	"bytes"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/durable"
)

func newIdentity(t *testing.T) *Identities {
	t.Helper()
	ids, err := GenerateIdentity(nil)
	must.Do(t, err)
	return ids
}

func fixedIdentities(ids *Identities) func() (*Identities, error) {
	return func() (*Identities, error) { return ids, nil }
}

func TestKeyFileOpensForRecipientsOnly(t *testing.T) {
	ada, ben, eve := newIdentity(t), newIdentity(t), newIdentity(t)
	disk := faultfs.New()
	if _, _, err := Load(disk, KeyFile, nil); !errors.Is(err, ErrPlain) {
		t.Errorf("no key file: %v", err)
	}
	cipher := New(ada.Recipient(), ben.Recipient())
	must.Do(t, cipher.Save(disk, Rotating))

	renewed, err := GenerateIdentity(ben)
	must.Do(t, err)
	for _, ids := range []*Identities{ada, ben, renewed} {
		got, state, err := Load(disk, KeyFileCopy, fixedIdentities(ids))
		if err != nil || state != Rotating || !bytes.Equal(got.Export(), cipher.Export()) {
			t.Errorf("state %q, %v", state, err)
		}
	}
	if _, _, err := Load(disk, KeyFile, fixedIdentities(eve)); !errors.Is(err, ErrNoKey) {
		t.Errorf("a stranger: %v", err)
	}

	text := string(read(t, disk, KeyFile))
	for bent, want := range map[string]error{
		text[:40]: ErrDamaged,
		strings.Replace(text, cipher.KeyID(), "00000000", 1):   ErrDamaged,
		strings.Replace(text, "rotating", "spinning", 1):       ErrDamaged,
		strings.Replace(text, `"keys": "YW`, `"keys": "XX`, 1): ErrDamaged,
		strings.Replace(text, `"format": 1`, `"format": 2`, 1): ErrLater,
	} {
		must.Do(t, util.WriteFile(disk, KeyFile, []byte(bent), 0o644))
		if _, _, err := Load(disk, KeyFile, fixedIdentities(ada)); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestBadKeysAreRefused(t *testing.T) {
	ids := newIdentity(t)
	for _, recipient := range []string{"", "age1", ids.secrets[0], ids.Recipient() + "\n" + ids.Recipient(), "#\n" + ids.Recipient()} {
		_, err := New(recipient).Encode(Complete)
		if !errors.Is(err, ErrRecipient) || strings.Contains(err.Error(), ids.secrets[0]) {
			t.Errorf("recipient %.20q: %v", recipient, err)
		}
	}
	for _, data := range []string{"", `{"keys":[]}`, `{"keys":["AAAA"]}`} {
		if _, err := Import([]byte(data)); !errors.Is(err, ErrDamaged) {
			t.Errorf("Import(%q): %v", data, err)
		}
	}
	if _, err := ParseIdentities([]byte("AGE-SECRET-KEY-1")); !errors.Is(err, ErrDamaged) {
		t.Errorf("a cut identity: %v", err)
	}
}

func TestFolderViewHidesKeysAndNoticesRotation(t *testing.T) {
	disk, cipher := faultfs.New(), New(newIdentity(t).Recipient())
	must.Do(t, cipher.Save(disk, Complete))
	view := cipher.WrapFolder(disk)
	if _, err := view.Open(KeyFile); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the view shows the key file: %v", err)
	}
	must.Do(t, durable.Replace(view, KeyFile, []byte("settings"), 0o644))
	infos, err := view.ReadDir("")
	must.Do(t, err)
	names, err := durable.Names(view, ".")
	must.Do(t, err)
	if len(infos) != 1 || infos[0].Size() != 8 || !slices.Equal(names, []string{KeyFile}) || string(read(t, view, KeyFile)) != "settings" {
		t.Errorf("the view has %v", names)
	}

	must.Do(t, cipher.Rotate().Save(disk, Rotating))
	if _, err := view.Open(KeyFile); !errors.Is(err, ErrChanged) {
		t.Errorf("after a rotation: %v", err)
	}
}

func TestRewriteSurvivesACrashAtEveryWrite(t *testing.T) {
	rng, old := random.New(t), New()
	start := faultfs.New()
	files := map[string][]byte{"plain": noise(rng, 9000), "a/old": noise(rng, 300_000), "a/b/empty": {}, "a/bent": noise(rng, 9000)}
	files["a/holds-ciphertext"] = append(make([]byte, pageBytes), New().Encrypt([]byte("a stored backup"))...)
	for name, data := range files {
		if name == "a/old" || name == "a/bent" {
			data = old.Encrypt(data)
		}
		if name == "a/bent" {
			data[0] ^= 1
			clear(files[name][:pageDataBytes])
		}
		must.Do(t, util.WriteFile(start, name, data, 0o644))
	}

	w := Rewriter{Cipher: old.Rotate()}
	newest := newCipher(keySet{Keys: w.Cipher.set.Keys[:1]})
	for n, isDone := 0, false; !isDone; n++ {
		disk := start.Clone()
		disk.SetPlan(faultfs.CrashAt(n))
		isDone = w.Rewrite(t.Context(), disk, ".") == nil
		disk = disk.CrashClone(rng)
		if !isDone {
			must.Do(t, w.Rewrite(t.Context(), disk, "."))
		}
		for name, want := range files {
			if !bytes.Equal(salvage(t, newest.Wrap(disk.SyncedClone()), name), want) {
				t.Fatalf("crash at write %d: %s has changed", n, name)
			}
		}
	}
}

func TestRetiredKeysReadOnlyLocalFiles(t *testing.T) {
	old, disk := New(), memfs.New()
	must.Do(t, util.WriteFile(old.Wrap(disk), "a", []byte("old"), 0o600))
	for _, isShared := range []bool{false, true} {
		next, err := Import(old.Rotate().Retire(isShared).Export())
		must.Do(t, err)
		if _, err := util.ReadFile(next.Wrap(disk), "a"); err == nil {
			t.Errorf("shared %v: the folder accepts the old key", isShared)
		}
		if _, err := util.ReadFile(next.WrapMixed(disk), "a"); (err == nil) != isShared {
			t.Errorf("shared %v: a local file: %v", isShared, err)
		}
	}
}
