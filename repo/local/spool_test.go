package local

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/durable"
	"aergo/repo/key"
)

// A clone connects before it knows that it needs an encryption key.
func TestSpoolUsesAKeyThatIsCreatedLater(t *testing.T) {
	folder, keys := t.TempDir(), key.NewKeyring(durable.Disk(t.TempDir()))
	spool, err := SpoolFiles(folder, keys)
	must.Do(t, err)
	_, _, err = keys.EnsureIdentities()
	must.Do(t, err)

	secret := []byte("Qx7secretZk9")
	f, err := spool.OpenFile("part", os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	must.Do(t, err)
	_, err = f.Write(secret)
	must.Do(t, errors.Join(err, f.Close()))
	stored, err := os.ReadFile(filepath.Join(folder, "part"))
	must.Do(t, err)
	if len(stored) == 0 || bytes.Contains(stored, secret) {
		t.Errorf("the spool has %q", stored)
	}
}
