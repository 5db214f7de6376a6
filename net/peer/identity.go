package peer

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/go-git/go-billy/v5"
	"github.com/libp2p/go-libp2p/core/crypto"
	libp2p "github.com/libp2p/go-libp2p/core/peer"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/durable"
)

// ID names a peer by its public key, as libp2p writes it: 12D3KooW...
type ID string

var (
	// ErrBadID is returned for a string that is not a peer ID.
	ErrBadID = problem.New("peer.bad-id", "not a valid peer ID")
	// ErrNoIdentity is returned when the identity file does not exist.
	ErrNoIdentity = problem.New("peer.no-identity", "the peer identity does not exist")
	// ErrIdentityExists is returned when writing an identity file would overwrite another.
	ErrIdentityExists = problem.New("peer.identity-exists", "the peer identity already exists")
	// ErrBadIdentity is returned for an identity file that is malformed or accessible to other users.
	ErrBadIdentity = problem.New("peer.bad-identity", "invalid identity file")
)

// ParseID parses the ID of a peer with an Ed25519 key. It accepts only the canonical form.
func ParseID(s string) (ID, error) {
	id, err := libp2p.Decode(s)
	if err != nil || id.String() != s {
		return "", fmt.Errorf("%q: %w", s, ErrBadID)
	}
	public, err := id.ExtractPublicKey()
	if err != nil || public.Type() != crypto.Ed25519 {
		return "", fmt.Errorf("%q: %w with an Ed25519 key", s, ErrBadID)
	}
	return ID(s), nil
}

// raw returns the ID in libp2p's binary form.
func (id ID) raw() (libp2p.ID, error) {
	p, err := libp2p.Decode(string(id))
	if err != nil {
		return "", fmt.Errorf("%q: %w", string(id), ErrBadID)
	}
	return p, nil
}

// Identity is the key of this machine, or of one host on it. It prints as its ID.
type Identity struct {
	id  ID
	key func() crypto.PrivKey // a function, so that fmt cannot print the key
}

// NewIdentity generates an identity from 32 bytes of random. If random is nil, it uses crypto/rand.
func NewIdentity(random io.Reader) (Identity, error) {
	if random == nil {
		random = rand.Reader
	}
	var seed [ed25519.SeedSize]byte
	if _, err := io.ReadFull(random, seed[:]); err != nil {
		return Identity{}, hint.With(fmt.Errorf("identity: read random bytes: %w", err),
			"the system's source of random numbers failed; check that /dev/urandom is readable, and try again")
	}
	return identityFromSeed(seed)
}

func identityFromSeed(seed [ed25519.SeedSize]byte) (Identity, error) {
	private, err := crypto.UnmarshalEd25519PrivateKey(ed25519.NewKeyFromSeed(seed[:]))
	if err != nil {
		return Identity{}, fmt.Errorf("identity: %w", err)
	}
	id, err := libp2p.IDFromPrivateKey(private)
	if err != nil {
		return Identity{}, fmt.Errorf("identity: %w", err)
	}
	return Identity{id: ID(id.String()), key: func() crypto.PrivKey { return private }}, nil
}

// ID returns the peer ID of the identity's public key.
func (i Identity) ID() ID { return i.id }

// String returns the ID.
func (i Identity) String() string { return string(i.id) }

// An identity file has three lines of text, each ended by a line feed:
//
//	aergo-peer 1
//	id ID
//	seed HEX
//
// HEX is the RFC 8032 seed, as 64 lower-case digits. The ID is redundant: it reveals a damaged seed, and
// shows a reader which peer the file belongs to.
const (
	identityHeader   = "aergo-peer 1"
	identityMaxBytes = 512
)

var identityFiles = durable.KeyFiles{
	Name: "identity file", ErrMissing: ErrNoIdentity, ErrExists: ErrIdentityExists,
	ErrNotFile: ErrBadIdentity, ErrPermissions: ErrBadIdentity,
}

// ReadIdentity reads an identity file. The error wraps ErrNoIdentity if the file does not exist, and
// ErrBadIdentity if it is damaged or accessible to anyone but its owner.
func ReadIdentity(fs billy.Filesystem, name string) (Identity, error) {
	text, err := identityFiles.Read(fs, name, identityMaxBytes)
	if err != nil {
		return Identity{}, err
	}
	i, err := decodeIdentity(string(text))
	if err != nil {
		return Identity{}, hint.With(fmt.Errorf("%s: %w", name, err), "restore that file from a backup; "+
			"without one, move it away and start aergo daemon, which then gets a new peer ID to tell the others")
	}
	return i, nil
}

// decodeIdentity parses an identity file. It accepts only the text that encodeIdentity writes, and its errors
// never show the seed.
func decodeIdentity(text string) (Identity, error) {
	lines := strings.Split(text, "\n")
	if len(text) > identityMaxBytes || len(lines) != 4 || lines[0] != identityHeader || lines[3] != "" {
		return Identity{}, fmt.Errorf("%w: expected three lines, starting with %q", ErrBadIdentity, identityHeader)
	}
	id, named := strings.CutPrefix(lines[1], "id ")
	digits, seeded := strings.CutPrefix(lines[2], "seed ")
	var seed [ed25519.SeedSize]byte
	if !named || !seeded || len(digits) != 2*len(seed) || strings.ToLower(digits) != digits {
		return Identity{}, fmt.Errorf("%w: expected an ID and a seed of %d hex digits", ErrBadIdentity, 2*len(seed))
	}
	if _, err := hex.Decode(seed[:], []byte(digits)); err != nil {
		return Identity{}, fmt.Errorf("%w: the seed is not hex", ErrBadIdentity)
	}
	i, err := identityFromSeed(seed)
	if err != nil {
		return Identity{}, err
	}
	if string(i.id) != id {
		return Identity{}, fmt.Errorf("%w: the seed does not match the ID", ErrBadIdentity)
	}
	return i, nil
}

func encodeIdentity(i Identity) ([]byte, error) {
	raw, err := i.key().Raw()
	if err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}
	return fmt.Appendf(nil, "%s\nid %s\nseed %x\n", identityHeader, i.id, raw[:ed25519.SeedSize]), nil
}

// WriteIdentity writes a new identity file that only its owner can read, and returns once the file is
// durable. If the file exists, it is left unchanged and the error wraps ErrIdentityExists. The file appears
// atomically: it is first written as name + ".new".
func WriteIdentity(fs billy.Filesystem, name string, i Identity) error {
	text, err := encodeIdentity(i)
	if err != nil {
		return err
	}
	return identityFiles.Create(fs, name, text)
}

// LoadIdentity reads an identity file, and makes a new one if there is none.
func LoadIdentity(fs billy.Filesystem, name string) (Identity, error) {
	i, err := ReadIdentity(fs, name)
	if !errors.Is(err, ErrNoIdentity) {
		return i, err
	}
	if i, err = NewIdentity(nil); err != nil {
		return Identity{}, err
	}
	err = WriteIdentity(fs, name, i)
	if errors.Is(err, ErrIdentityExists) {
		return ReadIdentity(fs, name) // another process created the file first
	}
	return i, err
}
