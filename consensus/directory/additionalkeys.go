package directory

import (
	"fmt"
	"slices"

	"aergo/internal/hint"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// From edition 2 on a client may have additional keys besides the key in its row: a key that a host stores,
// and a key for each machine. All belong to the same person, so people are counted by name.

// KeyOf pairs a key with the name of its identity.
type KeyOf struct {
	Name string
	Key  Key
}

// IsKept reports whether a host stores the private key of k. It asks the nearest Directory that knows the
// key, starting with d and continuing upstream.
func (d *Directory) IsKept(k Key) bool {
	for at := d; at != nil; at = at.Source() {
		if r := at.record(k); r != nil {
			return r.Kept
		}
	}
	return false
}

// isAdditionalKey reports whether r is a current key other than the primary key of its identity.
func (v *View) isAdditionalKey(r *KeyRecord) bool {
	i := v.Identity(r.Identity)
	return r.State == Current && i != nil && i.Key != r.Key
}

// currentKeys returns the current keys of an identity, oldest first.
func (v *View) currentKeys(name string) []KeyRecord {
	return slices.DeleteFunc(v.Keys(name), func(r KeyRecord) bool { return r.State != Current })
}

func (a *specBuilder) attach(k KeyOf) ([]table.Spec, error) {
	switch known := a.Identity(k.Name); {
	case k.Name == a.Owner.Name, known != nil && known.Kind == Server:
		return nil, hint.With(fmt.Errorf("identity %s: %w: the owner and servers can have only one key", k.Name, ErrBadChange),
			"to replace the key, run aergo directory rotate NAME --key KEY")
	case known == nil:
		return nil, fmt.Errorf("%q: %w", k.Name, ErrUnknown)
	case known.Key == Key{}:
		return nil, hint.With(fmt.Errorf("identity %s: %w: its key is revoked", k.Name, ErrBadChange),
			"give it a new key first: aergo directory rotate NAME --key KEY")
	case k.Key == Key{}:
		return nil, hint.With(fmt.Errorf("identity %s: %w: it needs a key", k.Name, ErrBadChange),
			"give the key with --key KEY; aergo directory key prints the key of the person who runs it")
	}

	if err := a.checkKeyFree(k.Key, k.Name); err != nil {
		return nil, err
	}
	return []table.Spec{a.keySpec(k.Key, k.Name, Current, 0)}, nil
}

func (a *specBuilder) detach(k KeyOf) ([]table.Spec, error) {
	if r := a.record(k.Key); r == nil || r.Identity != k.Name || r.State != Current {
		return nil, hint.With(fmt.Errorf("key %x: %w: it is not a current key of %s", k.Key[:4], ErrBadChange, k.Name),
			"check the key and the name; aergo directory show lists the identities and their keys")
	}
	specs := []table.Spec{a.keySpec(k.Key, k.Name, Revoked, 0)}
	if a.Identity(k.Name).Key != k.Key {
		return specs, nil
	}

	// The key being revoked is the identity's primary key, so the newest of its other keys becomes the
	// primary key.
	others := slices.DeleteFunc(a.currentKeys(k.Name), func(r KeyRecord) bool { return r.Key == k.Key })
	if len(others) == 0 {
		return nil, hint.With(fmt.Errorf("key %x: %w: it is the only key of %s", k.Key[:4], ErrBadChange, k.Name),
			"add another key first, or revoke the whole identity with aergo directory revoke NAME")
	}
	first := value.Field{Name: fieldKey, Enc: value.AppendBytes(nil, others[len(others)-1].Key[:])}
	row := []rowkey.Component{rowkey.Text(k.Name)}
	return append(specs, table.Spec{Code: table.Put, Table: tableIdentities, Key: row, Fields: []value.Field{first}}), nil
}
