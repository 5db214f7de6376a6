package people

import (
	"encoding/hex"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// proofDomain is the signing domain of the proofs that a user possesses a key. A public key is not secret.
// Without a proof, a user could register another person's key, appear as the author of everything that the
// key signs, and get the key revoked by leaving the host.

const proofDomain key.Domain = "aergo/machine/v1"

// NewKeyProof returns the public key of private, together with its signature of name. This proves that the
// key's holder claims it for the named person.
func NewKeyProof(name string, private key.Private) string {
	return private.Public().String() + "." + private.Sign(proofDomain, object.Hash{}, object.Sum([]byte(name))).String()
}

// readProof verifies a proof from NewKeyProof for name, and returns its key. If trusted is set, it also
// accepts a bare public key.
func readProof(name, typed string, trusted bool) (key.Public, error) {
	hint := "on the machine with the key, copy the output of aergo people prove " + name
	public, signed, hasProof := strings.Cut(strings.TrimSpace(typed), ".")
	k, err := key.ParsePublic(public)
	if err != nil {
		return key.Public{}, problem.Usagef(hint, "%.70q is not a key", public)
	}
	if trusted && !hasProof {
		return k, nil
	}

	raw, _ := hex.DecodeString(signed) // invalid hex gives a short signature, which fails below
	signature, err := key.SignatureFromBytes(raw)
	if err != nil || key.Verify(k, proofDomain, object.Hash{}, object.Sum([]byte(name)), signature) != nil {
		return key.Public{}, problem.Usagef(hint, "the key %s lacks a proof that it belongs to %s", k.Short(), name)
	}
	return k, nil
}
