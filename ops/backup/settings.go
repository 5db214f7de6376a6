package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/access"
	"aergo/ops/encrypt"
	"aergo/ops/inventory"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/oplog"
)

// RepairSettings replaces a lost or damaged configuration with the newest one in the operation log or,
// failing that, with one from a backup. It returns a description of the source, or "" if no repair was
// needed. A repository with such damage cannot be opened until it is repaired.
func RepairSettings(ctx context.Context, fs billy.Filesystem, keys *key.Keyring, from ...*ArchiveFolder) (source string, err error) {
	isKeyFileRestored, err := encrypt.RepairKeyFile(fs, keys)
	if err != nil {
		return "", err
	}
	if _, err := plumbing.ReadConfig(fs); errors.Is(err, plumbing.ErrEncrypted) {
		cipher, _, err := plumbing.LoadCipher(fs, keys)
		if err != nil {
			return "", err
		}
		fs = cipher.WrapFolder(fs)
	}

	source, err = repairConfig(ctx, fs, keys, from)
	if err == nil && source == "" && isKeyFileRestored {
		source = crypt.KeyFileCopy
	}
	return source, err
}

func repairConfig(ctx context.Context, fs billy.Filesystem, keys *key.Keyring, from []*ArchiveFolder) (source string, err error) {
	_, fault := plumbing.ReadConfig(fs)
	if _, err := fs.Stat(plumbing.OperationsFile); fault == nil || errors.Is(fault, object.ErrLater) || err != nil {
		return "", nil //nolint:nilerr // opening the repository reports it
	}
	var found plumbing.Config
	for entry, err := range oplog.New(fs, plumbing.OperationsFile).List(ctx) {
		if err != nil {
			break // a backup may still have the configuration
		}
		for _, ch := range entry.Refs {
			if ch.Name == plumbing.ConfigFile && source == "" && json.Unmarshal(ch.After, &found) == nil {
				source = fmt.Sprintf("operation %d", entry.N)
			}
		}
	}
	for _, a := range from {
		if source != "" {
			break
		}
		if _, found, err = plumbing.Unlock(a, keys); err != nil {
			return "", err
		}
		source = "the backup of " + a.Manifest.Made.Format("2006-01-02 15:04")
	}
	if source == "" {
		return "", fault
	}
	found.FitVersion()
	if found, err = withBlockEdition(ctx, fs, found); err != nil {
		return "", fmt.Errorf("%s from %s: %w", plumbing.ConfigFile, source, err)
	}
	if err := fs.Rename(plumbing.ConfigFile, plumbing.ConfigFile+inventory.DamagedSuffix); plumbing.Ignore(err, os.ErrNotExist) != nil {
		return "", err
	}
	return source, errors.Join(plumbing.WriteConfig(fs, found), durable.Folder(fs, "."))
}

// withBlockEdition returns c with its edition set to that of the repository's blocks, which may have been
// upgraded since c was saved. It fails if the repository does not have the Directory that c names.
func withBlockEdition(ctx context.Context, fs billy.Filesystem, c plumbing.Config) (plumbing.Config, error) {
	r, err := plumbing.OpenConfigured(fs, plumbing.Options{Actor: access.LocalUser()}, c)
	if err != nil {
		return c, err
	}
	objects, err := r.OpenStore()
	if err == nil {
		var has bool
		if has, err = objects.Has(ctx, c.Directory); err == nil && !has {
			err = hint.With(fmt.Errorf("%w: it belongs to another repository", plumbing.ErrReplaced),
				"use a backup of this repository; to restore the other one, give it a new folder")
		}
	}
	if err == nil {
		_ = r.FitConfig(ctx, branch.Chain{Objects: objects}) // other damage is repaired afterwards
	}
	return r.Config(), errors.Join(err, r.Close())
}
