package machine

import (
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"aergo/cmd/aergo-evm/secp256k1"
)

// recoverSender returns the address that has signed a transaction, as types.Sender does but faster. The
// transaction's chain id must have been checked.
func recoverSender(curve *secp256k1.Curve, tx *types.Transaction) (common.Address, bool) {
	const unprotectedV, protectedV = 27, 35 // v for an even y; EIP-155 adds twice the chain id to 35

	var signer types.Signer = types.HomesteadSigner{}
	if tx.Protected() {
		signer = types.NewPragueSigner(tx.ChainId())
	}
	v, r, s := tx.RawSignatureValues()
	parity := new(big.Int).Set(v)
	switch {
	case tx.Type() != types.LegacyTxType:
	case tx.Protected():
		parity.Sub(parity, big.NewInt(protectedV)).Sub(parity, new(big.Int).Lsh(tx.ChainId(), 1))
	default:
		parity.Sub(parity, big.NewInt(unprotectedV))
	}
	if !parity.IsUint64() || parity.Uint64() > 1 || !crypto.ValidateSignatureValues(0, r, s, true) {
		return common.Address{}, false
	}

	key, ok := curve.Recover(signer.Hash(tx), r, s, parity.Sign() != 0)
	return common.BytesToAddress(crypto.Keccak256(key[:])), ok
}
