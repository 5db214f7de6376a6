package directory

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/internal/hint"
)

// ErrMayNotAct reports that an identity may not make changes, because it is unknown, is not currently valid,
// or is a server.
var ErrMayNotAct = hint.With(errors.New("this identity may not make changes"),
	"aergo directory show lists the identities; choose another with AERGO_IDENTITY, or ask an administrator for access")

// MayAct returns nil if the holder of a key may submit changes at all: transactions, branches or tags. The
// key's permissions determine separately which branches it may change. While the Directory has no identities,
// any key passes, and the owner controls the changes only by choosing which blocks to sign. A server may not
// act, except in a network, where a node and its operator share one key. now returns the time in milliseconds
// since 1970, and is called only if the identity's validity is limited.
func (d *Directory) MayAct(k Key, name string, now func() uint64) error {
	if k == d.Owner.Key || d.identities.len() == 0 {
		return nil
	}
	record, known := d.Record(k)
	i := d.Identity(record.Identity)
	isCurrent := known && i != nil && record.State == Current
	if isServer := isCurrent && i.Kind == Server; record.State != Revoked && !isServer && d.anyoneWrites() {
		return nil // a grant to anyone needs no identity
	}
	if !known {
		return hint.With(fmt.Errorf("%s: %w: its key %x is not known to this repository", name, ErrMayNotAct, k[:4]),
			"this key has no access to the repository; send the output of aergo directory key to an administrator, who runs "+
				"aergo directory add NAME --key KEY --grant write, or choose another identity with AERGO_IDENTITY")
	}
	switch {
	case record.State == Revoked:
		return fmt.Errorf("%s: %w: its key is revoked", name, ErrMayNotAct)
	case !isCurrent:
		return hint.With(fmt.Errorf("%s: %w: its key has been replaced", name, ErrMayNotAct),
			"choose the identity that has the new key with AERGO_IDENTITY; aergo directory show lists the current keys")
	case i.Kind == Server && d.network == nil:
		return hint.With(fmt.Errorf("%s: %w: it is a server, not a client", name, ErrMayNotAct),
			"a server cannot sign changes; choose a person's identity with AERGO_IDENTITY (aergo directory show lists them)")
	case i.Since == 0 && i.Until == 0:
		return nil
	}
	at := now()
	switch {
	case at < i.Since:
		return hint.With(fmt.Errorf("%s: %w: it is not valid before %s",
			name, ErrMayNotAct, time.UnixMilli(int64(i.Since)).UTC().Format(time.DateTime)),
			"wait until then, or ask an administrator to run aergo directory add NAME --since DATE")
	case !i.isValidAt(at):
		return fmt.Errorf("%s: %w: it expired at %s", name, ErrMayNotAct, time.UnixMilli(int64(i.Until)).UTC().Format(time.DateTime))
	}
	return nil
}

// anyoneWrites reports whether there are branches on which anyone may write.
func (v *View) anyoneWrites() bool {
	return slices.ContainsFunc(v.GrantsTo(nil), func(g Grant) bool { return g.May >= Write })
}

// SharedAddress returns an address that two servers both use, and their names. It returns false if there is
// none.
func (v *View) SharedAddress() (address string, names [2]string, shared bool) {
	owners := map[string]string{}
	for _, i := range v.Identities() {
		if i.Kind != Server || i.Key == (Key{}) {
			continue
		}
		for _, at := range i.Addresses {
			if first, taken := owners[at]; taken {
				return at, [2]string{first, i.Name}, true
			}
			owners[at] = i.Name
		}
	}
	return "", names, false
}

// ServerAt returns the server that an address such as aergo://PEER@HOST:PORT/REPOSITORY refers to, or nil if
// there is none. Either the PEER or the HOST:PORT part may be missing.
func (v *View) ServerAt(address string) *Identity {
	split := func(address string) (peerOrPlace, place string) {
		authority, _, _ := strings.Cut(strings.TrimPrefix(address, "aergo://"), "/")
		peerOrPlace, place, _ = strings.Cut(authority, "@")
		return peerOrPlace, place
	}

	wanted, _ := split(address)
	for _, i := range v.Identities() {
		for _, at := range i.Addresses {
			if peer, place := split(at); i.Kind == Server && wanted != "" && (wanted == peer || wanted == place) {
				return i
			}
		}
	}
	return nil
}

// checkAddressesFree returns an error if i is a server and another server already uses one of its addresses.
func (a *specBuilder) checkAddressesFree(i Identity) error {
	if i.Kind != Server {
		return nil
	}
	for _, other := range a.Identities() {
		if other.Name == i.Name || other.Kind != Server || other.Key == (Key{}) {
			continue
		}
		for _, at := range i.Addresses {
			if slices.Contains(other.Addresses, at) {
				return hint.With(fmt.Errorf("address %s: %w: it belongs to %s", at, ErrBadChange, other.Name),
					"give each server its own address; aergo directory show lists the identities")
			}
		}
	}
	return nil
}
