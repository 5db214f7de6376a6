package key_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/crypt"
	"aergo/repo/key"
)

func withPassphrase(fs *faultfs.FS, passphrase string) *key.Keyring {
	return key.NewKeyring(fs).WithSecrets(key.Secrets{Passphrase: func() (string, error) { return passphrase, nil }})
}

func TestPassphraseProtectsAllKeys(t *testing.T) {
	t.Parallel()
	fs, ctx := faultfs.New(), t.Context()
	ring := withPassphrase(fs, "open sesame")
	ada, err := ring.Create(ctx, "ada", nil)
	must.Do(t, err)
	must.Do(t, ring.SetPassphrase(ctx, "open sesame"))
	_, err = ring.Create(ctx, "ben", nil)
	must.Do(t, err)

	for _, name := range []string{"ada.key", "ben.key", key.EncryptionFile} {
		text, err := util.ReadFile(fs, name)
		if err != nil || bytes.Contains(text, []byte("\nseed ")) || bytes.Contains(text, []byte("AGE-SECRET-KEY")) {
			t.Errorf("%s is not protected: %v", name, err)
		}
	}
	for _, locked := range []*key.Keyring{key.NewKeyring(fs), withPassphrase(fs, ""), withPassphrase(fs, "open barley")} {
		if _, err := locked.Load(ctx, "ada"); !errors.Is(err, crypt.ErrPassphrase) {
			t.Errorf("without the passphrase: %v", err)
		}
		if public, err := locked.Public(ctx, "ada"); err != nil || public != ada.Public() {
			t.Errorf("the public key: %v", err)
		}
	}

	must.Do(t, ring.SetPassphrase(ctx, ""))
	if _, again, err := key.ReadFile(fs, "ada.key"); err != nil || again.Public() != ada.Public() {
		t.Errorf("after removing the passphrase: %v", err)
	}
}

func TestRenewedIdentityOpensOldData(t *testing.T) {
	ring := key.NewKeyring(faultfs.New())
	if _, err := ring.Identities(); !errors.Is(err, crypt.ErrNoKey) || ring.HasIdentities() {
		t.Errorf("an empty keyring: %v", err)
	}
	old, isNew, err := ring.EnsureIdentities()
	must.Do(t, err)
	sealed, err := crypt.Seal([]byte("secret"), old.Recipient())
	must.Do(t, err)
	_, err = ring.RenewIdentity(t.Context())
	must.Do(t, err)

	now, isNewAgain, err := ring.EnsureIdentities()
	must.Do(t, err)
	secret, err := now.Unseal(sealed)
	if err != nil || string(secret) != "secret" || now.Recipient() == old.Recipient() || !isNew || isNewAgain {
		t.Errorf("got %q, %v", secret, err)
	}
}

func TestExternalIdentityIsNeverWritten(t *testing.T) {
	file := filepath.Join(t.TempDir(), "identity")
	ring := key.NewKeyring(faultfs.New()).WithSecrets(key.Secrets{File: file})
	if _, _, err := ring.EnsureIdentities(); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
	ids, err := crypt.GenerateIdentity(nil)
	must.Do(t, err)
	text, err := ids.Encode("")
	must.Do(t, errors.Join(err, os.WriteFile(file, text, 0o644)))
	if _, err := ring.RenewIdentity(t.Context()); !errors.Is(err, os.ErrPermission) {
		t.Errorf("renewing it: %v", err)
	}
}

func TestDamagedSealedKeyIsRefused(t *testing.T) {
	fs, ctx := faultfs.New(), t.Context()
	ring := key.NewKeyring(fs)
	ids, _, err := ring.EnsureIdentities()
	must.Do(t, err)
	ada, err := ring.Create(ctx, "ada", nil)
	must.Do(t, err)
	ben, err := key.Generate(nil)
	must.Do(t, err)
	plain, err := util.ReadFile(fs, "ada.key")
	must.Do(t, err)
	sealed, err := key.SealFile(plain, []string{ids.Recipient()})
	must.Do(t, err)

	swapped := bytes.Replace(sealed, []byte(ada.Public().String()), []byte(ben.Public().String()), 1)
	for i, text := range [][]byte{sealed, swapped, sealed[:len(sealed)-1], sealed[:30]} {
		must.Do(t, util.WriteFile(fs, "ada.key", text, 0o600))
		if _, err := ring.Load(ctx, "ada"); (i == 0) != (err == nil) || i > 0 && !errors.Is(err, key.ErrBadKeyFile) {
			t.Errorf("file %d: %v", i, err)
		}
	}

	must.Do(t, util.WriteFile(fs, "ada.key", bytes.Replace(sealed, []byte("sealed "), []byte("device "), 1), 0o600))
	if _, err := ring.Load(ctx, "ada"); !errors.Is(err, key.ErrLater) {
		t.Errorf("a seed that is kept in another way: %v", err)
	}
}
