package admin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/key"
)

// formerKeysFile lists the keyring names of the keys with which a node has signed before its present one,
// the newest first. Other old keys in the keyring have voted on another machine, and must not vote here.
const formerKeysFile = plumbing.NetworkFolder + "/keys"

// maxFormerKeys is the number of former keys that a node keeps although they have no seat.
const maxFormerKeys = 4

// NodeKeys returns the keys with which a node signs, the newest first. It returns none if the keyring lacks
// the node's key.
//
// If d has given the node's delegate a new key that is in the keyring, and isOwn accepts the delegate's
// entry, that key becomes the node's key. A former key stays as long as it is among voters, which is nil if
// they are not known.
func NodeKeys(
	ctx context.Context, r *plumbing.Repository, d *directory.Directory, voters []key.Public, isOwn func(*directory.Identity) bool,
) (keys []key.Private, err error) {
	text, err := durable.ReadFile(r.FS, formerKeysFile, 4<<10)
	if err := plumbing.Ignore(err, os.ErrNotExist); err != nil {
		return nil, err
	}
	names := slices.Compact(append([]string{Sealer(r)}, strings.Fields(string(text))...))
	var kept []string
	for _, name := range names {
		s, err := r.Signer(ctx, name)
		if errors.Is(err, key.ErrNoKey) && len(keys) > 0 {
			continue
		}
		if err != nil {
			return nil, plumbing.Ignore(err, key.ErrNoKey)
		}
		keys = append(keys, s.Private)
		if len(kept) < maxFormerKeys || voters == nil || slices.Contains(voters, s.Private.Public()) {
			kept = append(kept, name)
		}
	}

	record, isKnown := d.Record(keys[0].Public())
	if !isKnown || record.State == directory.Current || !isOwn(d.Identity(record.Identity)) {
		return keys, nil
	}
	name, next, err := FindKey(ctx, r, d.Identity(record.Identity).Key)
	if err != nil {
		return keys, plumbing.Ignore(err, key.ErrNoKey)
	}
	former := strings.Join(kept, "\n")
	if err := durable.Replace(r.FS, formerKeysFile, []byte(former), 0o600); err != nil {
		return nil, err
	}
	return append([]key.Private{next}, keys...), SealAs(ctx, r, name)
}

// FindKey looks for a key in the keyring, and returns it with its name there. The error wraps key.ErrNoKey.
func FindKey(ctx context.Context, r *plumbing.Repository, k key.Public) (string, key.Private, error) {
	names, err := r.Opts.Keys.List(ctx)
	if err != nil {
		return "", key.Private{}, err
	}
	for _, name := range names {
		if public, err := r.Opts.Keys.Public(ctx, name); err != nil || public != k {
			continue
		}
		if s, err := r.Signer(ctx, name); err == nil {
			return name, s.Private, nil
		}
	}
	return "", key.Private{}, fmt.Errorf("key %s: %w", k.Short(), key.ErrNoKey)
}
