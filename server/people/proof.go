package people

import (
	"encoding/hex"
	"strings"

	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A public key is no secret. Without a proof anybody could register another's, be taken for the author of all
// that it signs, and have it revoked by leaving.

const proofDomain key.Domain = "aergo/machine/v1"

// NewKeyProof returns a public key together with its signature for the name of the person whose machine it is
// on.
func NewKeyProof(name string, private key.Private) string {
	return private.Public().String() + "." + private.Sign(proofDomain, object.Hash{}, object.Sum([]byte(name))).String()
}

// readProof returns the key of what NewKeyProof has written for a name. One that is vouched for may come
// alone.
func readProof(name, typed string, vouched bool) (key.Public, error) {
	hint := "on the machine with the key, copy the output of aergo people prove " + name
	public, signed, hasProof := strings.Cut(strings.TrimSpace(typed), ".")
	k, err := key.ParsePublic(public)
	if err != nil {
		return key.Public{}, problem.Usagef(hint, "%.70q is not a key", public)
	}
	if vouched && !hasProof {
		return k, nil
	}

	raw, _ := hex.DecodeString(signed) // what is no hex is too short then
	signature, err := key.SignatureFromBytes(raw)
	if err != nil || key.Verify(k, proofDomain, object.Hash{}, object.Sum([]byte(name)), signature) != nil {
		return key.Public{}, problem.Usagef(hint, "the key %s lacks a proof that it belongs to %s", k.Short(), name)
	}
	return k, nil
}
