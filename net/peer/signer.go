package peer

import (
	"errors"
	"fmt"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/crypto/pb"
	libpeer "github.com/libp2p/go-libp2p/core/peer"

	"aergo/repo/key"
)

// IdentityOf returns the peer identity of a key that signs transactions, so that a connection proves
// possession of that key. WriteIdentity does not write it.
func IdentityOf(private key.Private) (Identity, error) {
	id, err := IDOf(private.Public())
	if err != nil {
		return Identity{}, err
	}
	return Identity{id: id, key: func() crypto.PrivKey { return signer{private} }}, nil
}

// IDOf returns the ID that names a public key.
func IDOf(public key.Public) (ID, error) {
	k, err := crypto.UnmarshalEd25519PublicKey(public[:])
	if err != nil {
		return "", fmt.Errorf("identity: %w", err)
	}
	id, err := libpeer.IDFromPublicKey(k)
	if err != nil {
		return "", fmt.Errorf("identity: %w", err)
	}
	return ID(id.String()), nil
}

// Key returns the public key that the ID names.
func (id ID) Key() (key.Public, error) {
	p, err := id.raw()
	if err != nil {
		return key.Public{}, err
	}
	public, err := p.ExtractPublicKey()
	if err != nil {
		return key.Public{}, fmt.Errorf("%q: %w: %w", string(id), ErrBadID, err)
	}
	raw, err := public.Raw()
	if err != nil {
		return key.Public{}, fmt.Errorf("%q: %w: %w", string(id), ErrBadID, err)
	}
	return key.PublicFromBytes(raw)
}

// errSecret is returned for an attempt to export a signer's private key.
var errSecret = errors.New("an identity's private key cannot be exported")

// signer adapts a signing key to libp2p's crypto.PrivKey. It signs only handshakes.
type signer struct{ private key.Private }

// Sign implements crypto.PrivKey.
func (s signer) Sign(message []byte) ([]byte, error) {
	sig, err := s.private.SignHandshake(message)
	return sig[:], err
}

// GetPublic implements crypto.PrivKey.
func (s signer) GetPublic() crypto.PubKey {
	public := s.private.Public()
	k, err := crypto.UnmarshalEd25519PublicKey(public[:])
	if err != nil {
		return nil // unreachable: the key always has the right length
	}
	return k
}

// Type implements crypto.Key.
func (s signer) Type() pb.KeyType { return pb.KeyType_Ed25519 }

// Raw implements crypto.Key.
func (s signer) Raw() ([]byte, error) { return nil, errSecret }

// Equals implements crypto.Key.
func (s signer) Equals(other crypto.Key) bool {
	k, ok := other.(crypto.PrivKey)
	return ok && k.GetPublic().Equals(s.GetPublic())
}
