package directory

import (
	"slices"
	"testing"

	"aergo/repo/object"
)

// sealedBy returns the header of a block that key n has sealed, with the given edition and time.
func sealedBy(n byte, edition, atMillis uint64) *object.Header {
	h := &object.Header{Producer: object.Identity{Key: keyOf(n)}, TimeMillis: atMillis}
	if edition > 0 {
		h.Extensions = []object.Extension{{ID: object.ExtensionEdition, Critical: true, Data: object.AppendUint(nil, edition)}}
	}
	return h
}

func directoryWithGrants(grants ...Grant) *Directory {
	d := sampleDirectory()
	d.Genesis, d.Height = object.Hash{1}, 5
	d.setGrants(grants)
	return d
}

func TestRightToSealFollowsGrantsAndEdition(t *testing.T) {
	all := Grant{Anyone, "*", Write}
	server, network := directoryWithGrants(all), directoryWithGrants(all)
	server.Identity("ben").Kind, network.network = Server, &Network{}

	for _, test := range []struct {
		name    string
		at      *Directory
		edition uint64
		want    []byte
	}{
		{"no grants", directoryWithGrants(), 2, []byte{1}},
		{"by name", directoryWithGrants(Grant{"ben", "*", Write}), 2, []byte{1, 2}},
		{"by role", directoryWithGrants(Grant{RolePrefix + "staff", "*", Admin}), 2, []byte{1, 7}},
		{"anyone, of those with a current key that is valid", directoryWithGrants(all), 2, []byte{1, 2, 7, 103}},
		{"on some branches", directoryWithGrants(Grant{"ben", "m*", Write}, Grant{"gus", "**", Write}), 2, []byte{1}},
		{"who proposes", directoryWithGrants(Grant{"ben", "*", Propose}), 2, []byte{1}},
		{"edition 1", directoryWithGrants(all), 1, []byte{1}},
		{"edition 0", directoryWithGrants(all), 0, []byte{1}},
		{"a server", server, 2, []byte{1, 7, 103}},
		{"a network", network, 2, nil},
	} {
		var got []byte
		for _, n := range []byte{1, 2, 3, 4, 5, 6, 7, 99, 103} {
			if test.at.Sealed(sealedBy(n, test.edition, 1000)) {
				got = append(got, n)
			}
			if n != 1 && test.at.Produces(keyOf(n), 1000) {
				t.Errorf("%s: key %d may seal the Directory", test.name, n)
			}
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: the keys %v seal, want %v", test.name, got, test.want)
		}
	}
}

func TestWritersBlockIsNativeInOriginAndForks(t *testing.T) {
	place, h := directoryWithGrants(Grant{"ben", "*", Write}), sealedBy(2, 2, 1000)
	fork := &Directory{Genesis: object.Hash{2}, Owner: object.Identity{Key: keyOf(7)}, Upstream: place}
	bens := &Directory{Genesis: object.Hash{3}, Owner: object.Identity{Key: keyOf(2)}}

	if !place.Native(place, h) || !fork.Native(place, h) {
		t.Error("it is foreign there, or in a fork")
	}
	if bens.Native(place, h) {
		t.Error("what he has sealed by another's rules is his own repository's")
	}
	if place.OwnerFor(h.Producer, 2) != place.Owner {
		t.Error("sealing makes him the owner for a merge logic")
	}
}

func TestBlocksOfFormerWritersAreOutlived(t *testing.T) {
	then := directoryWithGrants(Grant{Anyone, "*", Write})
	later, earlier := directoryWithGrants(), directoryWithGrants()
	later.Height, earlier.Height = 6, 4
	fork, wary := directoryWithGrants(), directoryWithGrants()
	fork.Genesis, wary.Genesis = object.Hash{2}, object.Hash{2}
	wary.record(keyOf(2)).State = Revoked

	for _, test := range []struct {
		name string
		at   *Directory
		by   byte
		want bool
	}{
		{"still a writer", then, 2, false},
		{"the grant is gone", later, 2, true},
		{"dated before the end of validity", then, 5, true},
		{"the owner's", later, 1, false},
		{"in a backup from before", earlier, 2, false},
		{"in a fork", fork, 2, false},
		{"in a fork that has revoked the key", wary, 2, true},
	} {
		if got := test.at.Outlived(then, sealedBy(test.by, 2, 900), func() uint64 { return 1000 }); got != test.want {
			t.Errorf("%s: outlived is %v", test.name, got)
		}
	}

	if !later.Unseats(then, 1000) || then.Unseats(later, 1000) || then.Unseats(then, 1000) {
		t.Error("only taking a right away unseats somebody")
	}
}
