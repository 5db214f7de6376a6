package wire

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"aergo/contract/aergosql/crypt"
)

// The types of transactions.
const (
	Legacy     Uint = 0
	AccessList Uint = 1 // EIP-2930
	DynamicFee Uint = 2 // EIP-1559
	SetCode    Uint = 4 // EIP-7702
)

// In a legacy transaction, V is the parity of the signature plus unprotectedV or, from EIP-155 on, plus
// protectedV and twice the chain ID.
const (
	unprotectedV = 27
	protectedV   = 35
)

// Transaction is a signed transaction of Ethereum.
type Transaction struct {
	Type       Uint
	ChainID    Uint // 0 in a legacy transaction that is for any chain
	Nonce, Gas Uint
	Tip        Big      // priority fee per gas, from DynamicFee on
	Price      Big      // gas price; from DynamicFee on, the maximum fee per gas
	To         *Address // nil to create a contract
	Value      Big
	Data       Bytes
	Access     []Access
	Grants     []Authorization // only in a SetCode transaction
	V          Uint
	R, S       Big
}

// Access names storage that a transaction is going to touch.
type Access struct {
	Address Address `json:"address"`
	Keys    []Hash  `json:"storageKeys"`
}

// Authorization is an account's signed permission to run another account's code.
type Authorization struct {
	ChainID Big     `json:"chainId"`
	Address Address `json:"address"`
	Nonce   Uint    `json:"nonce"`
	Parity  Uint    `json:"yParity"`
	R       Big     `json:"r"`
	S       Big     `json:"s"`
}

// Decode decodes a transaction, and accepts only its canonical encoding. The result's Data aliases raw.
func Decode(raw []byte) (*Transaction, error) {
	tx := &Transaction{}
	c := &codec{data: raw, reading: true}
	if len(raw) > 0 && raw[0] < rlpString {
		tx.Type, c.data = Uint(raw[0]), raw[1:]
	}
	if tx.Type > DynamicFee && tx.Type != SetCode {
		return nil, fmt.Errorf("transaction type not supported: %d; use type 0, 1, 2 or 4", tx.Type)
	}

	c.list(tx.signed)
	if c.failed || !bytes.Equal(tx.Encode(), raw) {
		return nil, ErrMalformed
	}
	if tx.Type == Legacy && tx.V >= protectedV {
		tx.ChainID = (tx.V - protectedV) / 2
	}
	return tx, nil
}

// Encode returns the transaction's encoding, whose hash identifies the transaction.
func (tx *Transaction) Encode() []byte { return tx.envelope(tx.signed) }

func (tx *Transaction) envelope(fields func(*codec)) []byte {
	c := &codec{}
	if tx.Type != Legacy {
		c.data = []byte{byte(tx.Type)}
	}
	c.list(fields)
	return c.data
}

func (tx *Transaction) signed(c *codec) {
	tx.unsigned(c)
	c.uint(&tx.V)
	c.number(tx.R[:])
	c.number(tx.S[:])
}

func (tx *Transaction) unsigned(c *codec) {
	if tx.Type != Legacy {
		c.uint(&tx.ChainID)
	}
	c.uint(&tx.Nonce)
	if tx.Type >= DynamicFee {
		c.number(tx.Tip[:])
	}
	c.number(tx.Price[:])
	c.uint(&tx.Gas)

	var to Bytes
	if tx.To != nil {
		to = tx.To[:]
	}
	c.bytes(&to)
	if len(to) == len(Address{}) {
		tx.To = (*Address)(to)
	}
	c.number(tx.Value[:])
	c.bytes(&tx.Data)

	if tx.Type != Legacy {
		codeList(c, &tx.Access, func(c *codec, a *Access) { c.list(a.fields) })
	}
	if tx.Type == SetCode {
		codeList(c, &tx.Grants, func(c *codec, a *Authorization) { c.list(a.fields) })
	}
}

func (a *Authorization) fields(c *codec) {
	c.number(a.ChainID[:])
	c.fixed(a.Address[:])
	c.uint(&a.Nonce)
	c.uint(&a.Parity)
	c.number(a.R[:])
	c.number(a.S[:])
}

func (a *Access) fields(c *codec) {
	c.fixed(a.Address[:])
	if a.Keys == nil {
		a.Keys = []Hash{} // so that JSON shows [] and not null
	}
	codeList(c, &a.Keys, func(c *codec, key *Hash) { c.fixed(key[:]) })
}

// Digest returns the hash that the sender signs.
func (tx *Transaction) Digest() Hash {
	return Keccak(tx.envelope(func(c *codec) {
		tx.unsigned(c)
		if tx.Type == Legacy && tx.ChainID != 0 {
			c.uint(&tx.ChainID)
			c.uint(new(Uint))
			c.uint(new(Uint))
		}
	}))
}

// evenV returns the V of a signature whose parity is even.
func (tx *Transaction) evenV() Uint {
	switch {
	case tx.Type != Legacy:
		return 0
	case tx.ChainID == 0:
		return unprotectedV
	}
	return protectedV + 2*tx.ChainID
}

// Signature is r, s and v, concatenated. v is 27 or 28.
type Signature [65]byte

// SetSignature sets V, R and S from s, a signature of the transaction's Digest.
func (tx *Transaction) SetSignature(s Signature) {
	tx.R, tx.S, tx.V = Big(s[:32]), Big(s[32:64]), tx.evenV()+Uint(s[64]-unprotectedV)
}

// Sender recovers the address that has signed the transaction.
func (tx *Transaction) Sender() (Address, error) {
	digest, parity := tx.Digest(), tx.V-tx.evenV()
	key := crypt.RecoverSecp256k1(digest[:], slices.Concat(tx.R[:], tx.S[:], []byte{byte(parity)}))
	if key == nil || parity > 1 {
		return Address{}, errors.New("invalid sender: the signature is not valid")
	}
	return AddressOf(key), nil
}

// AddressOf returns the address of a public key, which is given as x and y.
func AddressOf(key []byte) Address {
	sum := Keccak(key)
	return Address(sum[len(sum)-len(Address{}):])
}
