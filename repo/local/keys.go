package local

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/net/rpc"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
)

const (
	encryptionKeyVariable = "AERGO_ENCRYPTION_KEY"
	passphraseVariable    = "AERGO_PASSPHRASE_FILE"
)

// Keys returns the user's keyring. The field Home must be set.
func (u User) Keys() *key.Keyring {
	secrets := key.Secrets{File: u.getenv(encryptionKeyVariable), Passphrase: u.Passphrase}
	if file := u.getenv(passphraseVariable); file != "" {
		secrets.Passphrase = func() (string, error) { return ReadPassphrase(file) }
	}
	return key.NewKeyring(durable.Disk(filepath.Join(u.Home, rpc.KeysFolder))).WithSecrets(secrets)
}

// ReadPassphrase returns the first line of a file, which must not be empty.
func ReadPassphrase(file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("%w: %v", crypt.ErrPassphrase, err) //nolint:errorlint // it must not pass for a missing key
	}
	line, _, _ := strings.Cut(string(text), "\n")
	line = strings.TrimSuffix(line, "\r")
	if line == "" {
		return "", fmt.Errorf("%w: the first line of %s is empty", crypt.ErrPassphrase, file)
	}
	return line, nil
}

// SpoolFiles returns a folder for the temporary files of transfers. They are encrypted if keys has an
// encryption key, because a clone receives data before it has a data key.
func SpoolFiles(path string, keys *key.Keyring) (billy.Filesystem, error) {
	if !keys.HasIdentities() {
		return durable.Disk(path), nil
	}
	ids, err := keys.Identities()
	if err != nil {
		return nil, err
	}
	return ids.Cipher().WrapMixed(durable.Disk(path)), nil
}
