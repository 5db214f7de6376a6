// Package encrypt adds encryption to an existing repository, rotates its data key, and changes who can
// decrypt it. It never removes encryption, but a clone can be made without it.
//
// A change first replaces the key file, which records that files are being rewritten, and then rewrites them
// one at a time. An interrupted rotation therefore leaves a usable repository. If adding encryption is
// interrupted, the next command that opens the repository completes it.
package encrypt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
)

// A Change says how the encryption of a folder is to change. The zero value encrypts a plain folder, and
// finishes an interrupted change.
type Change struct {
	// Rotate rewrites all files with a new data key. It also replaces the caller's older keys among the
	// recipients by the newest.
	Rotate bool
	// Add and Remove list recipients. Removing implies Rotate, since a recipient may have kept the data key.
	Add, Remove []string
}

// Status describes the encryption of a folder.
type Status struct {
	Encrypted  bool     `json:"encrypted"`
	Key        string   `json:"key,omitempty"` // the name of the data key
	Recipients []string `json:"recipients,omitempty"`
	Unfinished bool     `json:"unfinished,omitempty"` // some files may not have the data key yet
}

// StatusOf returns the Status for a folder's cipher and state. A nil cipher means an unencrypted folder.
func StatusOf(c *crypt.Cipher, state crypt.State) Status {
	if c == nil {
		return Status{}
	}
	return Status{true, c.KeyID(), c.Recipients(), state != crypt.Complete}
}

// Plan returns the cipher and the [crypt.State] that a folder gets when this change of its encryption begins.
// now is the current cipher, or nil for an unencrypted folder.
func (ch Change) Plan(now *crypt.Cipher, state crypt.State, opts plumbing.Options) (*crypt.Cipher, crypt.State, error) {
	for _, recipient := range ch.Remove {
		if !slices.Contains(now.Recipients(), recipient) {
			return nil, "", hint.With(fmt.Errorf("%w: %.14q... is not among the recipients", crypt.ErrRecipient, recipient),
				"aergo encryption status lists them")
		}
	}
	if now == nil {
		next, err := plumbing.NewCipher(opts, ch.Add)
		return next, crypt.Adding, err
	}

	recipients := append(now.Recipients(), ch.Add...)
	if !ch.Rotate && len(ch.Remove) == 0 {
		return now.WithRecipients(recipients), state, nil
	}
	ids, err := opts.Keys.Identities()
	if err != nil {
		return nil, "", err
	}
	if slices.Contains(ch.Remove, ids.Recipient()) {
		return nil, "", hint.With(fmt.Errorf("%w: you cannot remove your own key", crypt.ErrRecipient),
			"ask another recipient to remove it; to replace it, run aergo encryption key --new and then aergo encryption rotate")
	}
	recipients = slices.DeleteFunc(recipients, func(r string) bool { return ids.Owns(r) || slices.Contains(ch.Remove, r) })
	if state == crypt.Complete {
		state = crypt.Rotating
	}
	return now.Rotate().WithRecipients(append(recipients, ids.Recipient())), state, nil
}

// Apply changes the encryption of the repository in a folder, which it leaves open. Handles that were opened
// before a new data key fail with crypt.ErrChanged from then on.
func Apply(ctx context.Context, stored billy.Filesystem, opts plumbing.Options, ch Change) (_ Status, err error) {
	r, err := open(stored, opts)
	if err != nil {
		return Status{}, err
	}
	defer func() { err = errors.Join(err, r.Release()) }()
	unlock, err := lockAll(ctx, r)
	if err != nil {
		return Status{}, err
	}
	defer unlock()

	now, state, err := plumbing.LoadCipher(stored, opts.Keys) // reload under the lock
	if err != nil {
		return Status{}, err
	}
	if err := r.RefreshConfig(); err != nil {
		return Status{}, err
	}
	next, nextState, err := ch.Plan(now, state, r.Opts)
	if err == nil {
		_, err = next.Encode(nextState) // reject a bad recipient before writing anything
	}
	if err != nil {
		return Status{}, err
	}
	if nextState == crypt.Complete {
		return StatusOf(next, nextState), save(ctx, stored, next, nextState)
	}

	volumes, err := blobstore.OwnedFolders(r)
	if err != nil {
		return Status{}, err
	}
	if state == crypt.Complete {
		if err := checkRoom(append(volumes, stored)); err != nil {
			return Status{}, err
		}
	}
	if state != crypt.Adding {
		if err := prepare(ctx, r, next); err != nil {
			return Status{}, err
		}
	}
	if err := save(ctx, stored, next, nextState); err != nil {
		return Status{}, err
	}
	err = rewriteAll(ctx, r, next, volumes)
	if err != nil && !errors.Is(err, errOldObjects) {
		if errors.Is(err, syscall.ENOSPC) {
			err = problem.Explain(err, "the disk is full, and only some files are rewritten", "free some space, and run aergo encryption on")
		}
		return Status{}, err
	}
	next = next.Retire(!r.IsDurableWhenSynced())
	return StatusOf(next, crypt.Complete), cmp.Or(save(ctx, stored, next, crypt.Complete), err)
}

// save writes the key file and its copy.
func save(ctx context.Context, stored billy.Filesystem, cipher *crypt.Cipher, state crypt.State) error {
	return inOneCommit(ctx, stored, func() error { return cipher.Save(stored, state) })
}

// open opens a repository in any state of encryption, without recovery.
func open(stored billy.Filesystem, opts plumbing.Options) (*plumbing.Repository, error) {
	cipher, _, err := plumbing.LoadCipher(stored, opts.Keys)
	if err != nil {
		return nil, err
	}
	fs := cipher.WrapFolder(stored)
	c, err := plumbing.ReadConfig(fs)
	if err != nil {
		return nil, err
	}
	return plumbing.OpenConfigured(fs, opts, c)
}

// prepare recovers any interrupted work in the repository, and fails if its packs are damaged. For an
// unencrypted repository it also writes the encrypted configuration, which is ignored until a key file
// exists.
func prepare(ctx context.Context, r *plumbing.Repository, next *crypt.Cipher) error {
	r.RefreshErasures(ctx)
	if err := r.Recover(ctx); err != nil {
		return err
	}
	if err := blobstore.TruncateAllTornTails(ctx, r); err != nil || r.Cipher() != nil {
		return err
	}

	config, err := durable.ReadFile(r.FS, plumbing.ConfigFile, 1<<20)
	if err != nil {
		return err
	}
	return inOneCommit(ctx, r.FS, func() error { return durable.Replace(r.FS, crypt.SealedConfig, next.Encrypt(config), 0o644) })
}

// RepairKeyFile replaces a lost or damaged key file by its copy, and reports whether it did.
func RepairKeyFile(stored billy.Filesystem, keys *key.Keyring) (bool, error) {
	_, _, fault := crypt.Load(stored, crypt.KeyFile, keys.Identities)
	if _, err := plumbing.ReadConfig(stored); err == nil || fault == nil || errors.Is(fault, crypt.ErrLater) {
		return false, nil
	}

	cipher, state, err := crypt.Load(stored, crypt.KeyFileCopy, keys.Identities)
	if err != nil {
		return false, plumbing.Ignore(err, crypt.ErrPlain)
	}
	return true, cipher.Save(stored, state)
}
