package key

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"sync"

	"aergo/internal/hint"
	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// EncryptionFile holds the age identities of a keyring, which decrypt repositories. A passphrase protects
// this file alone, and the signing keys are encrypted to it. So a process derives one key from the
// passphrase, however many keys it uses, and changing the passphrase replaces one file.
const EncryptionFile = "encryption"

const encryptionMaxBytes = 1 << 20

// Secrets tells a keyring where to find secrets that are not in its folder.
type Secrets struct {
	// File, if not empty, is the path of an identity file to use in place of EncryptionFile. It is never
	// written, and its permissions are not checked, since mounted secrets often belong to a group.
	File string
	// Passphrase is called when the identity file is protected. It may be nil.
	Passphrase func() (string, error)
}

// WithSecrets returns a keyring for the same folder that uses secrets.
func (k *Keyring) WithSecrets(secrets Secrets) *Keyring {
	out := *k
	out.secrets = &secrets
	return &out
}

var errNoEncryptionKey = fmt.Errorf("%w: your keys include no encryption key", crypt.ErrNoKey)

func (k *Keyring) externalFile() string {
	if k == nil || k.secrets == nil {
		return ""
	}
	return k.secrets.File
}

func (k *Keyring) readEncryptionFile() ([]byte, error) {
	if at := k.externalFile(); at != "" {
		text, err := os.ReadFile(at)
		return text, hint.With(err, "set AERGO_ENCRYPTION_KEY to the path of an identity file of age, or unset it")
	}
	if k == nil {
		return nil, errNoEncryptionKey
	}
	text, err := keyFiles.Read(k.fs, EncryptionFile, encryptionMaxBytes)
	if errors.Is(err, ErrNoKey) {
		return nil, errNoEncryptionKey
	}
	return text, err
}

// HasIdentities reports whether the keyring has an encryption key, usable or not.
func (k *Keyring) HasIdentities() bool {
	_, err := k.readEncryptionFile()
	return !errors.Is(err, errNoEncryptionKey)
}

// IsProtected reports whether the encryption key needs a passphrase.
func (k *Keyring) IsProtected() bool {
	text, _ := k.readEncryptionFile() // using the key reports a failure
	return crypt.IsProtected(text)
}

// Identities returns the encryption keys. The error wraps crypt.ErrNoKey if there are none, as in a nil
// keyring.
func (k *Keyring) Identities() (*crypt.Identities, error) {
	ids, _, err := k.unlock()
	return ids, err
}

// unlocked caches the identities in protected files, by a hash of file and passphrase. A daemon makes a
// keyring for each caller, and decrypting is slow by design.
var unlocked = sync.Map{}

func (k *Keyring) unlock() (ids *crypt.Identities, passphrase string, err error) {
	text, err := k.readEncryptionFile()
	if err != nil {
		return nil, "", err
	}
	if !crypt.IsProtected(text) {
		ids, err = crypt.ParseIdentities(text)
		return ids, "", err
	}
	if k.secrets == nil || k.secrets.Passphrase == nil {
		return nil, "", fmt.Errorf("%w: they need a passphrase", crypt.ErrPassphrase)
	}
	if passphrase, err = k.secrets.Passphrase(); err != nil {
		return nil, "", err
	}

	id := sha256.Sum256(append(text, passphrase...))
	if ids, ok := unlocked.Load(id); ok {
		return ids.(*crypt.Identities), passphrase, nil
	}
	if ids, err = crypt.UnlockIdentities(text, passphrase); err != nil {
		return nil, "", err
	}
	unlocked.Store(id, ids)
	return ids, passphrase, nil
}

// EnsureIdentities is like Identities, but creates an encryption key if there is none.
func (k *Keyring) EnsureIdentities() (ids *crypt.Identities, isNew bool, err error) {
	ids, err = k.Identities()
	if k == nil || !errors.Is(err, errNoEncryptionKey) {
		return ids, false, err
	}

	if ids, err = crypt.GenerateIdentity(nil); err != nil {
		return nil, false, err
	}
	err = k.createEncryptionFile(ids, "")
	if errors.Is(err, ErrExists) && k.HasIdentities() { // another process created the file first
		ids, err = k.Identities()
		return ids, false, err
	}
	return ids, err == nil, err
}

func (k *Keyring) createEncryptionFile(ids *crypt.Identities, passphrase string) error {
	text, err := ids.Encode(passphrase)
	if err != nil {
		return err
	}
	if err := k.fs.MkdirAll(".", 0o700); err != nil {
		return fmt.Errorf("create keyring: %w", err)
	}
	return keyFiles.Create(k.fs, EncryptionFile, text)
}

func (k *Keyring) replaceEncryptionFile(ids *crypt.Identities, passphrase string) error {
	if at := k.externalFile(); at != "" {
		return hint.With(fmt.Errorf("%s: %w: aergo does not change a key outside its home", at, os.ErrPermission),
			"change that file with age or age-keygen, or unset AERGO_ENCRYPTION_KEY")
	}
	text, err := ids.Encode(passphrase)
	if err != nil {
		return err
	}
	return durable.Replace(k.fs, EncryptionFile, text, durable.SecretMode)
}

// SetPassphrase protects the encryption key, which it creates if necessary, and all signing keys. The empty
// passphrase removes the protection. After a crash every key can still be loaded, and the call can be
// repeated.
func (k *Keyring) SetPassphrase(ctx context.Context, passphrase string) error {
	ids, err := k.Identities()
	switch {
	case errors.Is(err, errNoEncryptionKey):
		if passphrase == "" {
			return nil
		}
		if ids, err = crypt.GenerateIdentity(nil); err == nil {
			err = k.createEncryptionFile(ids, passphrase)
		}
	case err == nil:
		err = k.replaceEncryptionFile(ids, passphrase)
	}
	if err != nil {
		return err
	}
	return k.rewriteKeys(ctx, ids, passphrase != "")
}

// RenewIdentity adds a new encryption key, which is used from now on. The older keys stay in the file.
func (k *Keyring) RenewIdentity(ctx context.Context) (*crypt.Identities, error) {
	older, passphrase, err := k.unlock()
	if err != nil {
		return nil, err
	}
	ids, err := crypt.GenerateIdentity(older)
	if err != nil {
		return nil, err
	}
	if err := k.replaceEncryptionFile(ids, passphrase); err != nil || passphrase == "" {
		return ids, err
	}
	return ids, k.rewriteKeys(ctx, ids, true)
}

// rewriteKeys writes all signing keys again. If isSealed is set, they are encrypted to the newest age key in
// ids, and otherwise they are written unencrypted.
func (k *Keyring) rewriteKeys(ctx context.Context, ids *crypt.Identities, isSealed bool) error {
	var recipients []string
	if isSealed {
		recipients = []string{ids.Recipient()}
	}

	names, err := k.List(ctx)
	for _, name := range names {
		priv, keyErr := k.load(name, func() (*crypt.Identities, error) { return ids, nil })
		var text []byte
		if keyErr == nil {
			text, keyErr = encodeFor(name, priv, recipients)
		}
		if keyErr == nil {
			keyErr = durable.Replace(k.fs, name+keySuffix, text, durable.SecretMode)
		}
		err = errors.Join(err, keyErr)
	}
	return err
}

// SealFile returns the content of a key file with its private key encrypted to recipients. Any other content
// is returned as it is.
func SealFile(text []byte, recipients []string) ([]byte, error) {
	name, priv, err := decodeFile(text)
	if err != nil {
		return text, nil // already sealed, or not a key file
	}
	return encodeFor(name, priv, recipients)
}
