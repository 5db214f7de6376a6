package lightclient

import (
	"crypto/ed25519"
	"crypto/mldsa"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"aergo/repo/object"
)

// Witness is the public key of a witness, a service that countersigns checkpoints
// (c2sp.org/tlog-witness).
type Witness struct{ verifier note.Verifier }

// ParseWitness parses the key of a witness in the form name+id+key. The key may be for plain Ed25519
// signatures, or for either type of c2sp.org/tlog-cosignature: Ed25519, or ML-DSA-44, which new witnesses
// use. The error wraps object.ErrMalformed.
func ParseWitness(vkey string) (Witness, error) {
	bad := fmt.Errorf("witness %.200q: %w", vkey, object.ErrMalformed)
	name, rest, _ := strings.Cut(vkey, "+")
	id, encoded, _ := strings.Cut(rest, "+")
	public, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil || len(public) == 0 {
		return Witness{}, bad
	}
	var w note.Verifier
	switch algorithm, rest := string(public[:1]), public[1:]; {
	case algorithm == algorithmCosignature && len(rest) == ed25519.PublicKeySize:
		w = cosigner{name: name, public: rest}
	case algorithm == algorithmSubtree && len(rest) == mldsa.MLDSA44PublicKeySize:
		w = subtreeCosigner{name: name, public: rest}
	default:
		v, err := note.NewVerifier(vkey)
		if err != nil {
			return Witness{}, bad
		}
		return Witness{v}, nil
	}
	hash, err := strconv.ParseUint(id, 16, 32)
	if err != nil || len(id) != 8 || uint32(hash) != w.KeyHash() || name == "" || strings.ContainsAny(name, " \t\n") {
		return Witness{}, bad
	}
	return Witness{w}, nil
}

// timeOf returns the Unix time in a signature, or 0 if the signature carries no time.
func (w Witness) timeOf(s note.Signature) uint64 {
	data, err := base64.StdEncoding.DecodeString(s.Base64)
	switch w.verifier.(type) {
	case cosigner, subtreeCosigner:
		if err == nil && len(data) >= 12 {
			return binary.BigEndian.Uint64(data[4:12])
		}
	}
	return 0
}

// cosigner verifies cosignature/v1 signatures, which contain a time.
type cosigner struct {
	name   string
	public ed25519.PublicKey
}

func (c cosigner) Name() string    { return c.name }
func (c cosigner) KeyHash() uint32 { return keyID(c.name, algorithmCosignature, c.public) }

func (c cosigner) Verify(text, sig []byte) bool {
	if len(sig) != 8+ed25519.SignatureSize {
		return false
	}
	return ed25519.Verify(c.public, cosignatureMessage(binary.BigEndian.Uint64(sig), text), sig[8:])
}

// cosignatureMessage returns the message that a cosignature signs.
func cosignatureMessage(timeSeconds uint64, text []byte) []byte {
	return append(fmt.Appendf(nil, "cosignature/v1\ntime %d\n", timeSeconds), text...)
}

// subtreeCosigner verifies ML-DSA-44 cosignatures. They contain a time, and cover the log's origin, size and
// root.
type subtreeCosigner struct {
	name   string
	public []byte
}

func (c subtreeCosigner) Name() string    { return c.name }
func (c subtreeCosigner) KeyHash() uint32 { return keyID(c.name, algorithmSubtree, c.public) }

func (c subtreeCosigner) Verify(text, sig []byte) bool {
	lines := strings.SplitN(string(text), "\n", 4)
	if len(sig) != 8+mldsa.MLDSA44SignatureSize || len(lines) < 4 || len(c.name) > 255 || len(lines[0]) > 255 {
		return false
	}
	size, err := strconv.ParseUint(lines[1], 10, 63)
	root, rootErr := base64.StdEncoding.DecodeString(lines[2])
	public, keyErr := mldsa.NewPublicKey(mldsa.MLDSA44(), c.public)
	if err != nil || rootErr != nil || keyErr != nil || len(root) != object.HashSize {
		return false
	}
	return mldsa.Verify(public, subtreeMessage(c.name, binary.BigEndian.Uint64(sig), lines[0], size, root), sig[8:], nil) == nil
}

// subtreeMessage returns the message that an ML-DSA-44 cosignature signs. The subtree that it describes is
// the whole log.
func subtreeMessage(name string, timeSeconds uint64, origin string, size uint64, root []byte) []byte {
	b := append([]byte("subtree/v1\n\x00"), byte(len(name)))
	b = binary.BigEndian.AppendUint64(append(b, name...), timeSeconds)
	b = append(append(b, byte(len(origin))), origin...)
	b = binary.BigEndian.AppendUint64(b, 0)
	return append(binary.BigEndian.AppendUint64(b, size), root...)
}
