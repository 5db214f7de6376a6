package plumbing

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/problem"
	"aergo/repo/crypt"
	"aergo/repo/key"
	"aergo/repo/object"
)

// An encrypted repository differs from a plain one only in its FS, which is a view provided by package crypt.
// So everything written through FS is encrypted. Code that stores data elsewhere must use Repository.Cipher.

var (
	// ErrEncrypted means that a folder is encrypted, and has to be read through Unlock.
	ErrEncrypted = problem.New("repo.encrypted", "the repository is encrypted")
	// ErrHalfEncrypted means that adding encryption is under way, or was interrupted. Package encrypt
	// finishes it.
	ErrHalfEncrypted = problem.New("repo.half-encrypted", "the repository is only partly encrypted")
)

// Cipher returns the repository's keys, or nil if it is not encrypted.
func (r *Repository) Cipher() *crypt.Cipher {
	return crypt.Of(r.Base().FS)
}

// LoadCipher reads the key file of a folder. It returns a nil cipher if there is none.
func LoadCipher(fs billy.Filesystem, keys *key.Keyring) (*crypt.Cipher, crypt.State, error) {
	c, state, err := crypt.Load(crypt.Stored(fs), crypt.KeyFile, keys.Identities)
	if errors.Is(err, crypt.ErrLater) {
		err = fmt.Errorf("%w: %w: %w", ErrFormat, object.ErrLater, err)
	}
	return c, state, Ignore(err, crypt.ErrPlain)
}

// Unlock returns the files of a repository, decrypted if necessary, and its configuration.
func Unlock(fs billy.Filesystem, keys *key.Keyring) (billy.Filesystem, Config, error) {
	c, err := ReadConfig(fs)
	if !errors.Is(err, ErrEncrypted) {
		return fs, c, err
	}

	cipher, state, err := LoadCipher(fs, keys)
	if err != nil {
		return fs, Config{}, err
	}
	if state == crypt.Adding {
		return fs, Config{}, ErrHalfEncrypted
	}
	fs = cipher.WrapFolder(fs)
	c, err = ReadConfig(fs)
	return fs, c, err
}

// NewCipher returns a new data key for the caller and other recipients. It gives the caller an encryption key
// if necessary.
func NewCipher(opts Options, others []string) (*crypt.Cipher, error) {
	ids, err := EnsureIdentities(opts.Keys, opts.Note)
	if err != nil {
		return nil, err
	}
	return crypt.New(append([]string{ids.Recipient()}, others...)...), nil
}

// EnsureIdentities returns a user's encryption keys. If it has to create the first one, it calls note, which
// may be nil.
func EnsureIdentities(keys *key.Keyring, note func(line string)) (*crypt.Identities, error) {
	ids, isNew, err := keys.EnsureIdentities()
	if isNew && note != nil {
		note("created your encryption key in AERGO_HOME/keys/" + key.EncryptionFile + "; keep a copy elsewhere, " +
			"since nothing can be decrypted without it, and protect it with aergo encryption passphrase")
	}
	return ids, err
}

// encryptNew returns the files through which a new repository is to be written. If an interrupted Create has
// left a key file, its key is used again, since the other leftovers are encrypted with it.
func encryptNew(fs billy.Filesystem, opts Options) (billy.Filesystem, error) {
	cipher, _, err := LoadCipher(fs, opts.Keys)
	if err == nil && cipher == nil && opts.Encrypt {
		cipher, err = NewCipher(opts, opts.Recipients)
	}
	return cipher.WrapFolder(fs), err
}

// saveKeys writes the key file of a new repository, and encrypts the leftovers of an interrupted Init.
func (r *Repository) saveKeys(ctx context.Context) error {
	cipher, stored := r.Cipher(), crypt.Stored(r.FS)
	if cipher == nil {
		return nil
	}
	if err := cipher.Save(stored, crypt.Complete); err != nil {
		return err
	}
	w := crypt.Rewriter{Cipher: cipher}
	return errors.Join(w.Rewrite(ctx, stored, PacksFolder), w.Rewrite(ctx, stored, RefsFolder))
}

// checkEncryptionUnchanged fails with crypt.ErrChanged if another process has encrypted the folder or rotated
// its key. This handle would then mistake intact files for damaged ones.
func (r *Repository) checkEncryptionUnchanged() error {
	if r.Config().stamp.Holds(r.FS, ConfigFile) {
		return nil
	}
	if _, err := ReadConfig(r.FS); hasEncryptionChanged(err) {
		return crypt.ErrChanged
	}
	return nil
}

func hasEncryptionChanged(err error) bool {
	return errors.Is(err, ErrEncrypted) || errors.Is(err, crypt.ErrChanged)
}
