package wire

import (
	"slices"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"

	"aergo/contract/aergosql/crypt"
)

// Account is an address with its key.
type Account struct {
	Address Address
	key     func() *secp256k1.PrivateKey // a function, so that fmt cannot print the key
}

// NewAccount returns the account of a secret key.
func NewAccount(secret [32]byte) Account {
	key := secp256k1.PrivKeyFromBytes(secret[:])
	return Account{AddressOf(key.PubKey().SerializeUncompressed()[1:]), func() *secp256k1.PrivateKey { return key }}
}

// Sign signs a hash. The same hash always gets the same signature.
func (a Account) Sign(digest Hash) Signature {
	vrs := ecdsa.SignCompact(a.key(), digest[:], false)
	return Signature(slices.Concat(vrs[1:], vrs[:1]))
}

// HasSigned reports whether signature, in the form that Account.Sign returns, is a signature of digest by the
// address a.
func (a Address) HasSigned(digest Hash, signature []byte) bool {
	key := crypt.RecoverSecp256k1(digest[:], signature)
	return key != nil && signature[len(signature)-1] >= unprotectedV && AddressOf(key) == a
}
