package peer

import (
	"errors"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/internal/test/must"
	"aergo/repo/key"
)

// If a peer connects with a signing key as its identity, the remote side can recover the public key from the
// peer's ID.
func TestSignersAreKnownByTheirKeys(t *testing.T) {
	private, err := key.Generate(nil)
	must.Do(t, err)
	identity, err := IdentityOf(private)
	must.Do(t, err)
	server := startEcho(t, Options{})
	client := start(t, Options{Identity: identity})
	if _, err := roundTrip(t, client, server.Addresses()[0]); err != nil {
		t.Fatal(err)
	}
	seen := server.Peers()
	if len(seen) != 1 || seen[0] != identity.ID() {
		t.Fatalf("peers %v", seen)
	}
	if public, err := seen[0].Key(); err != nil || public != private.Public() {
		t.Errorf("key %s, %v", public, err)
	}
	if err := WriteIdentity(memfs.New(), "identity", identity); err == nil {
		t.Error("a signing key was written to an identity file")
	}
	if _, err := ID("nonsense").Key(); !errors.Is(err, ErrBadID) {
		t.Errorf("nonsense: %v", err)
	}
	// Such a host can listen too, although it has no secret from which to derive keys for its sockets.
	listening := startEcho(t, Options{Identity: identity})
	if _, err := roundTrip(t, start(t, Options{}), listening.Addresses()[0]); err != nil {
		t.Error(err)
	}
}
