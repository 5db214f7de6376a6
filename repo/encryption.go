package repo

import (
	"context"
	"errors"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/encrypt"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
)

type (
	// EncryptionChange says how the encryption of a repository is to change.
	EncryptionChange = encrypt.Change
	// EncryptionStatus describes the encryption of a repository.
	EncryptionStatus = encrypt.Status
)

// Encrypt encrypts the repository whose folder is fs, or changes its encryption. If the change creates a new
// data key, handles that are open on the folder have to be opened again.
func Encrypt(ctx context.Context, fs billy.Filesystem, opts Options, change EncryptionChange) (EncryptionStatus, error) {
	return encrypt.Apply(ctx, fs, opts.plumbingOptions(), change)
}

// Unlock returns the decrypted files of the repository whose folder is fs, or fs itself if it is not
// encrypted. If adding encryption was interrupted, Unlock finishes that first.
func Unlock(fs billy.Filesystem, opts Options) (billy.Filesystem, error) {
	fs, _, err := unlock(fs, opts)
	return fs, err
}

func unlock(fs billy.Filesystem, opts Options) (billy.Filesystem, plumbing.Config, error) {
	files, c, err := plumbing.Unlock(fs, opts.Keys)
	if !errors.Is(err, plumbing.ErrHalfEncrypted) {
		return files, c, err
	}
	if _, err := Encrypt(context.Background(), fs, opts, EncryptionChange{}); err != nil {
		return nil, c, err
	}
	return plumbing.Unlock(fs, opts.Keys)
}

// DataKeys returns the repository's data keys, in the form that crypt.Import reads. A caller must use them to
// encrypt any data that it stores in the repository's folder. The result is empty if the repository is not
// encrypted.
func (r *Repo) DataKeys(context.Context) ([]byte, error) { return r.in.Cipher().Export(), nil }

// CipherOf returns the result of DataKeys as a cipher, which is nil if the repository is not encrypted.
func CipherOf(ctx context.Context, r Maintainer) (*crypt.Cipher, error) {
	keys, err := r.DataKeys(ctx)
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	return crypt.Import(keys)
}
