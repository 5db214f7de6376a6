// Package wallet derives the development accounts of Hardhat and anvil, and hashes messages for them to sign.
// Their keys are public knowledge, so the package protects no secret.
package wallet

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha512"
	"encoding/binary"
	"fmt"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"

	"aergo/contract/evm/wire"
)

// Mnemonic is the phrase from which the accounts are derived.
const Mnemonic = "test test test test test test test test test test test junk"

// Accounts returns the first accounts of Mnemonic, by BIP-39 and the path m/44'/60'/0'/0/N of BIP-32.
func Accounts(count int) []wire.Account {
	seed, _ := pbkdf2.Key(sha512.New, Mnemonic, []byte("mnemonic"), 2048, sha512.Size) // these sizes are valid
	parent := newExtendedKey([]byte("Bitcoin seed"), seed)
	for _, step := range [...]uint32{hardened + 44, hardened + 60, hardened, 0} {
		parent = parent.child(step)
	}

	all := make([]wire.Account, count)
	for i := range all {
		child := parent.child(uint32(i))
		all[i] = wire.NewAccount(child.key.Bytes())
	}
	return all
}

// hardened is the bit that marks a hardened step in a BIP 32 key derivation path. Such a step needs the
// parent's private key.
const hardened = 1 << 31

// extendedKey is a BIP-32 key, from which child keys are derived.
type extendedKey struct {
	key   secp256k1.ModNScalar
	chain []byte
}

func newExtendedKey(chain, data []byte) (out extendedKey) {
	mac := hmac.New(sha512.New, chain)
	mac.Write(data)
	sum := mac.Sum(nil)

	out.key.SetByteSlice(sum[:32])
	out.chain = sum[32:]
	return out
}

func (e extendedKey) child(step uint32) extendedKey {
	private := secp256k1.NewPrivateKey(&e.key)
	data := private.PubKey().SerializeCompressed()
	if step >= hardened {
		data = append([]byte{0}, private.Serialize()...)
	}

	child := newExtendedKey(e.chain, binary.BigEndian.AppendUint32(data, step))
	child.key.Add(&e.key)
	return child
}

// MessageDigest returns the hash to sign for a message (EIP-191).
func MessageDigest(message []byte) wire.Hash {
	return wire.Keccak(fmt.Appendf(nil, "\x19Ethereum Signed Message:\n%d", len(message)), message)
}
