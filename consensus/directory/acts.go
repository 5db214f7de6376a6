package directory

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/internal/hint"
)

// ErrMayNotAct says that an identity is unknown, is not valid now, or is a server, and so brings nothing in.
var ErrMayNotAct = hint.With(errors.New("this identity may not make changes"),
	"aergo directory show lists the identities; choose another with AERGO_IDENTITY, or ask an administrator for access")

// MayAct returns nil if the holder of a key may bring something in at all: transactions, branches or tags.
// Its permissions say on which branches. As long as the Directory knows nobody, its owner decides alone, by
// signing. A server may not act, except in a network, where a node and its operator share one key. now is the
// time in milliseconds since 1970, and is asked for only where it matters.
func (d *Directory) MayAct(k Key, name string, now func() uint64) error {
	if k == d.Owner.Key || len(d.identities) == 0 {
		return nil
	}
	record, known := d.Record(k)
	i := d.identities[record.Identity]
	isCurrent := known && i != nil && record.State == Current
	if isServer := isCurrent && i.Kind == Server; record.State != Revoked && !isServer && d.anyoneWrites() {
		return nil // which takes no identity
	}
	if !known {
		return hint.With(fmt.Errorf("%s: %w: its key %x is not in the Directory", name, ErrMayNotAct, k[:4]),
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
	return slices.ContainsFunc(v.grants, func(g Grant) bool { return g.Subject == Anyone && g.May >= Write })
}

// SharedAddress returns an address that two servers have, and their names; false if there is none.
func (v *View) SharedAddress() (address string, names [2]string, shared bool) {
	of := map[string]string{}
	for _, i := range v.Identities() {
		if i.Kind != Server || i.Key == (Key{}) {
			continue
		}
		for _, at := range i.Addresses {
			if first, taken := of[at]; taken {
				return at, [2]string{first, i.Name}, true
			}
			of[at] = i.Name
		}
	}
	return "", names, false
}

// ServerAt returns the server that an address such as aergo://PEER@HOST:PORT/REPOSITORY leads to, and nil if
// there is none. Either the peer or its place may be missing.
func (v *View) ServerAt(address string) *Identity {
	parts := func(address string) (peerOrPlace, place string) {
		authority, _, _ := strings.Cut(strings.TrimPrefix(address, "aergo://"), "/")
		peerOrPlace, place, _ = strings.Cut(authority, "@")
		return peerOrPlace, place
	}

	wanted, _ := parts(address)
	for _, i := range v.Identities() {
		for _, at := range i.Addresses {
			if peer, place := parts(at); i.Kind == Server && wanted != "" && (wanted == peer || wanted == place) {
				return i
			}
		}
	}
	return nil
}

// checkAddressesFree fails if another server has one of the addresses of a server.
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
