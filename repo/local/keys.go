package local

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/hint"
	"aergo/net/rpc"
	"aergo/net/transfer"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
)

const (
	keyVariable           = "AERGO_KEY"
	encryptionKeyVariable = "AERGO_ENCRYPTION_KEY"
	passphraseVariable    = "AERGO_PASSPHRASE_FILE"
)

// Keys returns the user's keyring. The field Home must be set.
func (u User) Keys() *key.Keyring {
	secrets := key.Secrets{File: u.getenv(encryptionKeyVariable), Passphrase: u.Passphrase}
	if file := u.getenv(passphraseVariable); file != "" {
		secrets.Passphrase = func() (string, error) { return ReadPassphrase(file) }
	}
	keys := key.NewKeyring(durable.Disk(filepath.Join(u.Home, rpc.KeysFolder))).WithSecrets(secrets)
	if !u.tokenKey.IsZero() {
		return keys.With(u.tokenIdentity, u.tokenKey)
	}
	if name, private, _ := KeyFromEnvironment(u.getenv); name != "" { // withDefaults reports a bad key
		return keys.With(name, private)
	}
	return keys
}

// KeyFromEnvironment returns the key in AERGO_KEY with the name of its identity, or no name if the variable
// is empty. It holds the text of a key file. Any blanks may stand for the line breaks, since some services
// take only secrets of one line.
func KeyFromEnvironment(getenv func(string) string) (name string, private key.Private, err error) {
	var text []byte
	for line := range slices.Chunk(strings.Fields(getenv(keyVariable)), 2) {
		text = append(text, strings.Join(line, " ")+"\n"...)
	}
	if text == nil {
		return "", private, nil
	}
	files := memfs.New()
	if err := util.WriteFile(files, keyVariable, text, 0o600); err != nil {
		return "", private, err
	}
	if name, private, err = key.ReadFile(files, keyVariable); err != nil {
		return "", private, hint.With(err, "set "+keyVariable+" to the whole text of a key file without a passphrase: AERGO_HOME/keys/NAME.key")
	}
	return name, private, nil
}

// explainStranger replaces a host's "not found", behind which it hides private repositories, for a user who
// had no key before this command.
func (u User) explainStranger(err error) error {
	refusal, ok := errors.AsType[*transfer.RemoteError](err)
	if ok && refusal.Code == transfer.CodeNoRepository && u.getenv(tokensVariable) == "" {
		return hint.With(fmt.Errorf("you had no key for %s, and the host has no public repository at that address%.0w", u.Identity, err),
			"in a CI job, set "+keyVariable+" to the text of its key file; otherwise send the output of aergo directory key to an administrator")
	}
	return err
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
		return keylessSpool{durable.Disk(path), keys}, nil
	}
	ids, err := keys.Identities()
	if err != nil {
		return nil, err
	}
	return ids.Cipher().WrapMixed(durable.Disk(path)), nil
}

// keylessSpool is the spool of a user who had no encryption key when the connection began. A clone creates
// that key once it learns that its source is encrypted.
type keylessSpool struct {
	billy.Filesystem
	keys *key.Keyring
}

// OpenFile implements billy.Filesystem. It encrypts the file if there is a key by now.
func (s keylessSpool) OpenFile(name string, flag int, perm os.FileMode) (billy.File, error) {
	if !s.keys.HasIdentities() {
		return s.Filesystem.OpenFile(name, flag, perm)
	}
	encrypted, err := SpoolFiles(s.Root(), s.keys)
	if err != nil {
		return nil, err
	}
	return encrypted.OpenFile(name, flag, perm)
}
