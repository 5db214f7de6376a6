package ethereum

import (
	"cmp"
	"encoding/json"
	"slices"

	"aergo/branch"
	"aergo/contract/evm/wire"
	"aergo/internal/lists"
	"aergo/server/ethereum/jsonrpc"
	"aergo/server/ethereum/receipts"
	"aergo/server/ethereum/wallet"
	"aergo/table"
)

// This file has the accounts of development branches: the accounts for which the server signs, and
// impersonated accounts, for which it sends without a signature.

func (v *visit) accounts(jsonrpc.Params) (any, error) {
	return lists.Map(v.dev.accounts, func(a wire.Account) wire.Address { return a.Address }), nil
}

func (v *visit) signer(address wire.Address) (wire.Account, error) {
	at := slices.IndexFunc(v.dev.accounts, func(a wire.Account) bool { return a.Address == address })
	if at < 0 {
		return wire.Account{}, errRefused("unknown account %s: eth_accounts lists the accounts that this server can sign for", address)
	}
	return v.dev.accounts[at], nil
}

func (v *visit) sign(address wire.Address, digest wire.Hash) (any, error) {
	a, err := v.signer(address)
	if err != nil {
		return nil, err
	}
	signature := a.Sign(digest)
	return wire.Bytes(signature[:]), nil
}

func (v *visit) signMessage(address wire.Address, message wire.Bytes) (any, error) {
	return v.sign(address, wallet.MessageDigest(message))
}

func (v *visit) signTypedData(p jsonrpc.Params) (any, error) {
	var address wire.Address
	var text string
	if len(p) == 2 && json.Unmarshal(p[1], &text) == nil { // wallets pass the object as a JSON string
		p[1] = json.RawMessage(text)
	}
	var data wallet.TypedData
	if err := p.Read(2, &address, &data); err != nil {
		return nil, err
	}

	digest, err := data.Digest()
	if err != nil {
		return nil, errInvalidParams("%.300s", err)
	}
	return v.sign(address, digest)
}

// allAddresses is the key in devState.impersonated that applies to every address.
type allAddresses struct{}

func impersonate(on bool) method {
	return takes1(func(v *visit, address wire.Address) (any, error) {
		v.dev.impersonated.Store(address, on)
		return true, nil
	})
}

func (v *visit) impersonateAll(on bool) (any, error) {
	v.dev.impersonated.Store(allAddresses{}, on)
	return nil, nil
}

func (d *devState) impersonates(address wire.Address) bool {
	one, _ := d.impersonated.Load(address)
	all, _ := d.impersonated.Load(allAddresses{})
	return one == true || all == true
}

// sendTransaction signs and sends a transaction. For an impersonated account, whose key the server lacks, it
// calls the EVM contract's function send_as instead, and the block records that call.
func (v *visit) sendTransaction(d txArgs) (any, error) {
	if err := d.check(); err != nil {
		return nil, err
	}
	a, unknown := v.signer(d.From)
	if unknown != nil && !v.dev.impersonates(d.From) {
		return nil, unknown
	}
	if d.Nonce != nil {
		if err := v.awaitNonce(d.From, *d.Nonce); err != nil {
			return nil, err
		}
	}

	sent, err := v.mine(d.From, func() (*table.Call, error) {
		tx, err := v.completeTx(&d)
		switch {
		case err != nil:
			return nil, err
		case unknown != nil:
			return withGas(callOf("send_as", d.From, tx.To, tx.Data, tx.Value, tx.Gas), tx.Gas), nil
		}
		tx.SetSignature(a.Sign(tx.Digest()))
		return withGas(callOf("send", wire.Bytes(tx.Encode())), tx.Gas), nil
	})
	if err != nil {
		return nil, err
	}

	return withChain(v, func(c *receipts.Chain, _ branch.Block) (any, error) {
		all, err := c.Receipts(sent.Block)
		at := slices.IndexFunc(all, func(r *receipts.Receipt) bool { return r.From == d.From })
		if at < 0 {
			return nil, cmp.Or(err, errRefused("the transaction's block was reverted"))
		}
		return all[at].Hash, nil
	})
}

// completeTx builds a transaction for the next block from d, with defaults for the fields that d omits.
func (v *visit) completeTx(d *txArgs) (*wire.Transaction, error) {
	s, err := v.stateAt(blockName{})
	if err != nil {
		return nil, err
	}
	a, err := s.account(d.From)
	if err != nil {
		return nil, err
	}
	if d.Nonce != nil && *d.Nonce != a.nonce {
		side := map[bool]string{true: "low", false: "high"}[*d.Nonce < a.nonce]
		return nil, errRefused("nonce too %s: the next nonce of %s is %d", side, d.From, a.nonce)
	}

	typ := wire.DynamicFee
	if d.GasPrice != nil && d.AccessList != nil {
		typ = wire.AccessList
	} else if d.GasPrice != nil {
		typ = wire.Legacy
	}
	tx := &wire.Transaction{
		Type: *cmp.Or(d.Type, &typ), ChainID: *cmp.Or(d.ChainID, &s.chainID), Nonce: a.nonce, Gas: d.Gas, To: d.To, Value: d.Value,
		Data: d.Data, Access: d.AccessList, Tip: d.MaxPriorityFeePerGas,
		Price: *cmp.Or(d.GasPrice, d.MaxFeePerGas, new(saturatingAdd(s.baseFee, d.MaxPriorityFeePerGas))),
	}
	if tx.Gas == 0 {
		tx.Gas, err = v.estimate(s, d)
	}
	return tx, err
}
