package key

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strings"

	"aergo/repo/crypt"
)

// A sealed key file has version 2. In place of the seed it has an age file of the seed's 32 bytes, in base64:
//
//	aergo-key 2
//	name NAME
//	public HEX
//	sealed BASE64
//
// The first word of the last line says how the seed is stored. Words other than "sealed" are reserved for
// later releases.
const (
	sealedHeader   = fileKind + "2\n"
	sealedFormat   = sealedHeader + "name %s\npublic %s\nsealed %s\n"
	sealedMaxBytes = 1 << 20
)

// sealedKey is the content of a key file whose private key is encrypted.
type sealedKey struct {
	name   string
	public Public
	seed   []byte // encrypted
}

func isSealed(text []byte) bool { return bytes.HasPrefix(text, []byte(sealedHeader)) }

// encodeFor returns the content of a key file. If there are recipients, the private key is encrypted to them.
func encodeFor(name string, priv Private, recipients []string) ([]byte, error) {
	if len(recipients) == 0 {
		return encodeFile(name, priv), nil
	}
	seed, err := crypt.Seal(priv.secret()[:SeedSize], recipients...)
	return sealedKey{name, priv.Public(), seed}.encode(), err
}

func (s sealedKey) encode() []byte {
	return fmt.Appendf(nil, sealedFormat, s.name, s.public, base64.StdEncoding.EncodeToString(s.seed))
}

// decodeSealed is the inverse of encode. As in decodeFile, its errors begin with a line number.
func decodeSealed(text []byte) (s sealedKey, err error) {
	invalid := fmt.Errorf("2: %w: want a name, a public key and a sealed seed", ErrBadKeyFile)
	words := strings.Fields(string(text))
	if len(words) != 8 {
		return s, invalid
	}
	if words[6] != "sealed" {
		return s, fmt.Errorf("4: %w: it keeps the seed in a way that this program does not know", ErrLater)
	}

	s.name = words[3]
	s.public, err = ParsePublic(words[5])
	if err == nil {
		s.seed, err = base64.StdEncoding.DecodeString(words[7])
	}
	if err != nil || CheckName(s.name) != nil || !bytes.Equal(s.encode(), text) {
		return s, invalid
	}
	return s, nil
}

func (s sealedKey) unseal(identities func() (*crypt.Identities, error)) (Private, error) {
	ids, err := identities()
	var seed []byte
	if err == nil {
		seed, err = ids.Unseal(s.seed)
	}
	if err != nil {
		return Private{}, fmt.Errorf("4: the key is encrypted: %w", err)
	}

	if len(seed) == SeedSize {
		if priv := FromSeed([SeedSize]byte(seed)); priv.Public() == s.public {
			return priv, nil
		}
	}
	return Private{}, fmt.Errorf("4: %w: the seed does not match the public key", ErrBadKeyFile)
}

// IsSameFile reports whether two key files hold the same key under the same name, sealed or not.
func IsSameFile(a, b []byte) bool {
	identify := func(text []byte) (string, Public, error) {
		if name, private, err := decodeFile(text); err == nil {
			return name, private.Public(), nil
		}
		sealed, err := decodeSealed(text)
		return sealed.name, sealed.public, err
	}
	nameA, keyA, errA := identify(a)
	nameB, keyB, errB := identify(b)
	return errA == nil && errB == nil && nameA == nameB && keyA == keyB
}
