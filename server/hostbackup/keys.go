package hostbackup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/problem"
	"aergo/net/peer"
	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/crypt"
	"aergo/repo/key"
	"aergo/server/people"
)

// peerKeyFile is the file in the daemon's folder that holds the key by which clones recognize the host.
const peerKeyFile = "identity"

// requiredKey is a key from the home folder of the daemon's user that a restored host needs in order to work
// like the original.
type requiredKey struct {
	name    string // name in the keyring
	purpose string // completes "the key NAME, which"
	accepts func(key.Public) bool
}

func requireExactly(name string, public key.Public, purpose string) requiredKey {
	return requiredKey{name, purpose, func(found key.Public) bool { return found == public }}
}

// findSigningKey returns the key that signs the blocks of a repository: its owner's, or in a network its
// delegate's.
func findSigningKey(ctx context.Context, name string, r *repo.Repo) (requiredKey, error) {
	d, err := r.Inside().CurrentDirectory(ctx)
	if err != nil {
		return requiredKey{}, err
	}
	required := requireExactly(r.Inside().Config().Owner, d.Owner.Key, "signs the commits of "+name)
	if d.Network() != nil {
		now := r.Inside().Now()
		required.accepts = func(found key.Public) bool { return found == d.Owner.Key || d.Holder(found, now) != nil }
	}
	return required, nil
}

// checkPeopleKeys checks that the private keys which the registry stores for people are readable. For a
// person whose key is not in the registry, the daemon signs with a key from the home folder of the user who
// runs the daemon. checkPeopleKeys adds such keys to c.required.
func (c *backupJob) checkPeopleKeys(ctx context.Context, registry *people.Registry) error {
	roll, err := registry.Snapshot()
	if err != nil {
		return err
	}
	for _, person := range roll.People {
		switch {
		case person.Left:
		case !person.Kept:
			c.required = append(c.required, requireExactly(person.Name, person.Key, "the daemon uses to sign for that person"))
		default:
			if _, err := registry.PrivateKey(ctx, person); err != nil {
				return problem.WithHint("restore an earlier backup into empty folders, and copy the key from its root",
					fmt.Errorf("no backup was made: cannot read the host's key for %s: %w", person.Name, err))
			}
		}
	}
	return nil
}

// keySet is the keys in a backup.
type keySet struct {
	home    map[string]key.Public // by name; unreadable keys are omitted
	peer    peer.Identity
	peerErr error // error from reading the daemon's peer key
}

// readKeys checks the files in a host's archive, and returns the keys that a restored host would find.
func (c *backupJob) readKeys(ctx context.Context, hostArchive *backup.ArchiveFolder) (keySet, error) {
	daemonFiles, homeFiles, err := unpack(hostArchive)
	if err != nil {
		return keySet{}, err
	}
	daemonKeys, err := newMemoryFS(daemonFiles, ".")
	if err != nil {
		return keySet{}, err
	}
	homeKeys, err := newMemoryFS(homeFiles, keysFolder)
	if err != nil {
		return keySet{}, err
	}

	var set keySet
	set.peer, set.peerErr = peer.ReadIdentity(c.cipher.WrapMixed(daemonKeys), peerKeyFile)
	set.home, err = readPublicKeys(ctx, homeKeys)
	return set, errors.Join(err, ctx.Err())
}

// readPublicKeys returns the keys in a folder, by name.
func readPublicKeys(ctx context.Context, folder billy.Filesystem) (map[string]key.Public, error) {
	ring, all := key.NewKeyring(folder), map[string]key.Public{}
	names, err := ring.List(ctx)
	for _, name := range names {
		public, err := ring.Public(ctx, name)
		if err == nil { // skip unreadable keys, which the daemon cannot use either
			all[name] = public
		}
	}
	return all, err
}

// newMemoryFS returns an in-memory file system with the given files that lie directly in folder.
func newMemoryFS(all files, folder string) (billy.Filesystem, error) {
	fs := memfs.New()
	for name, data := range all {
		if path.Dir(name) != folder {
			continue
		}
		if err := util.WriteFile(fs, path.Base(name), data, 0o600); err != nil {
			return nil, err
		}
	}
	return fs, nil
}

func (s keySet) has(required requiredKey) bool {
	public, exists := s.home[required.name]
	return exists && required.accepts(public)
}

// checkKeys returns an error unless a host restored from the new backup would have the keys of this host.
// keys is the key set of the new backup, and earlier that of the previous backup.
//
// A daemon can serve a repository whose key it has never had. A missing key is therefore tolerated, but only
// if the backup has certainly read the daemon's home, and the key has not vanished from there.
func (c *backupJob) checkKeys(keys, earlier keySet) error {
	isAbsent := errors.Is(keys.peerErr, peer.ErrNoIdentity) // normal before the daemon's first start
	if keys.peerErr != nil && (!isAbsent || earlier.peerErr == nil || c.daemon.Home != "") {
		return problem.WithHint("restore an earlier backup into empty folders, and copy .daemon/identity from its root",
			fmt.Errorf("no backup was made: cannot read the daemon's own key: %w", keys.peerErr))
	}

	isDaemonHome := c.daemon.hasHome(c.Home)
	for _, required := range c.required {
		public, hadKey := c.daemon.Keys[required.name]
		hadKey = hadKey && required.accepts(public) || earlier.has(required)
		switch {
		case keys.has(required):
		case isDaemonHome && !hadKey:
			c.note("the key %s, which %s, is missing from the daemon and from this backup", required.name, required.purpose)
		default:
			return c.refuseMissingKey(keys, required)
		}
	}

	if isDaemonHome { // the operator may have removed other keys on purpose
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(c.daemon.Keys)) {
		required := requireExactly(name, c.daemon.Keys[name], "the daemon was started with")
		if !keys.has(required) {
			return c.refuseMissingKey(keys, required)
		}
	}
	return nil
}

func (c *backupJob) refuseMissingKey(keys keySet, required requiredKey) error {
	err := fmt.Errorf("no backup was made: %s lacks the key %s, which %s: %w", c.Home, required.name, required.purpose, key.ErrNoKey)
	if _, exists := keys.home[required.name]; exists {
		err = fmt.Errorf("%w (a different key has that name)", err)
	}

	switch {
	case c.daemon.Home == "":
		return problem.WithHint("set AERGO_HOME to the daemon's home; if the daemon lacks the key too, restart aergo daemon first", err)
	case c.daemon.hasHome(c.Home):
		return problem.WithHint("restore an earlier backup into empty folders with aergo daemon restore, and copy the key from there", err)
	}
	return problem.WithHint("set AERGO_HOME to "+c.daemon.Home+", then run aergo daemon backup "+c.dest, err)
}

// protectKey returns the form in which a key file from the home folder is stored in a backup, or nil if the
// file must be left out. Encrypting a backup would be pointless if it exposed the key that decrypts it, or a
// key with read access to the running host.
func (c *backupJob) protectKey(name string, data []byte) ([]byte, error) {
	if strings.HasPrefix(name, key.EncryptionFile) && path.Ext(name) != ".key" && !crypt.IsProtected(data) {
		c.note("the backup does not hold your encryption key, since that has no passphrase; keep a copy of it elsewhere")
		return nil, nil
	}
	return key.SealFile(data, c.cipher.Recipients())
}
