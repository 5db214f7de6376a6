package bitcoinnode

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"time"

	"aergo/bridge/links"
	"aergo/bridge/noderpc"
	"aergo/contract/link"
	"aergo/internal/hint"
)

const (
	maxScriptBytes = 520
	// maxRewind limits how many Bitcoin blocks Unspent may undo to reconstruct an earlier state. It is the
	// maximum number of confirmations that a link can require, plus a day's worth of blocks for the witnesses
	// to vote.
	maxRewind   = link.MaxDepth + 144
	scanTimeout = 30 * time.Minute
)

// Coins maps unspent outputs, written TXID:N, to their amounts in satoshis.
type Coins map[string]int64

// IsScript reports whether text is a Bitcoin script in lower-case hexadecimal, as quoted tables store it.
func IsScript(text string) bool {
	script, err := hex.DecodeString(text)
	return err == nil && len(script) > 0 && len(script) <= maxScriptBytes && hex.EncodeToString(script) == text
}

// Script returns the output script of an address. If address is already a script, it is returned unchanged.
func (n *Node) Script(ctx context.Context, address string) (string, error) {
	if IsScript(address) {
		return address, nil
	}

	var found struct {
		IsValid      bool
		ScriptPubKey string
	}
	if err := n.rpc.Call(ctx, &found, "validateaddress", address); err != nil {
		return "", err
	}
	if found.IsValid && found.ScriptPubKey == "" { // btcd omits the script
		return "", hint.With(n.rpc.Errorf("does not give the script of an address"), "use Bitcoin Core 23 or later")
	}
	if !IsScript(found.ScriptPubKey) {
		return "", fmt.Errorf("%.100q: %w", address, ErrNoScript)
	}
	return found.ScriptPubKey, nil
}

// satoshis is an amount that is decoded from a JSON number of bitcoins.
type satoshis int64

func (s *satoshis) UnmarshalJSON(text []byte) error {
	const maxBytes, maxBitcoins = 20, 21_000_000
	var estimate float64 // rejects huge exponents before the exact arithmetic
	if len(text) > maxBytes || json.Unmarshal(text, &estimate) != nil || estimate < 0 || estimate > maxBitcoins {
		return errors.New("invalid amount")
	}
	amount, ok := new(big.Rat).SetString(string(text))
	if !ok || !amount.Mul(amount, big.NewRat(100_000_000, 1)).IsInt() {
		return errors.New("invalid amount")
	}
	*s = satoshis(amount.Num().Int64())
	return nil
}

// Unspent returns the outputs of scripts that were unspent after block at. It needs Bitcoin Core 23 or later.
// The error wraps links.ErrTooEarly if the node has not reached the block, and links.ErrUntrusted if the
// block is not a recent block of the node's chain.
//
// A node knows only the outputs that are unspent at its tip. So Unspent undoes the later blocks: it omits the
// outputs that they created, and restores the older outputs that they spent. The walk follows hashes, so
// blocks that arrive meanwhile do not affect it.
func (n *Node) Unspent(ctx context.Context, at link.Block, scripts []string) (map[string]Coins, error) {
	found := map[string]Coins{}
	var descriptors []string
	for _, script := range scripts {
		found[script], descriptors = Coins{}, append(descriptors, "raw("+script+")")
	}
	keep := func(script, txid string, n, height uint64, amount satoshis) {
		if found[script] != nil && height <= at.Height {
			found[script][fmt.Sprintf("%s:%d", txid, n)] = int64(amount)
		}
	}

	tip, err := n.scan(ctx, descriptors)
	if err != nil {
		return nil, err
	}
	if tip.Height < at.Height {
		return nil, hint.With(fmt.Errorf("the node has not reached height %d: %w", at.Height, links.ErrTooEarly),
			"try again once the Bitcoin node has caught up")
	}
	for _, u := range tip.Unspents {
		keep(u.ScriptPubKey, u.TxID, u.Vout, u.Height, u.Amount)
	}

	hash := tip.BestBlock
	for height := tip.Height; height > at.Height && tip.Height-at.Height <= maxRewind; height-- {
		var b spendingBlock
		if err := n.rpc.Call(ctx, &b, "getblock", hash, 3); err != nil {
			return nil, err
		}
		for _, tx := range b.Tx {
			for _, in := range tx.Vin {
				if in.Prevout != nil {
					keep(in.Prevout.ScriptPubKey.Hex, in.TxID, in.Vout, in.Prevout.Height, in.Prevout.Value)
				} else if in.TxID != "" { // only a coinbase input has no previous output
					return nil, n.rpc.Errorf("does not say what block %s has spent, as Bitcoin Core does from version 23 on", hash)
				}
			}
		}
		hash = b.PreviousBlockHash
	}
	if hash != at.ID.String() {
		return nil, hint.With(fmt.Errorf("block %d is not among the node's recent blocks: %w", at.Height, links.ErrUntrusted),
			"have the witnesses run aergo link witness NAME until the link has caught up")
	}
	return found, nil
}

// scanResult is the response to scantxoutset.
type scanResult struct {
	Success   bool
	Height    uint64
	BestBlock string
	Unspents  []struct {
		TxID, ScriptPubKey string
		Vout, Height       uint64
		Amount             satoshis
	}
}

func (n *Node) scan(ctx context.Context, descriptors []string) (found scanResult, err error) {
	err = n.rpc.CallWithin(ctx, scanTimeout, &found, "scantxoutset", "start", descriptors)
	if errors.As(err, new(*noderpc.Refusal)) {
		return found, hint.With(err, "use Bitcoin Core 23 or later, and run only one scan at a time")
	}
	if err == nil && !found.Success {
		err = n.rpc.Errorf("did not finish its scan of the unspent outputs")
	}
	return found, err
}

// spendingBlock is a block with the outputs that its inputs have spent.
type spendingBlock struct {
	PreviousBlockHash string
	Tx                []struct {
		Vin []struct {
			TxID    string
			Vout    uint64
			Prevout *struct {
				Height       uint64
				Value        satoshis
				ScriptPubKey struct{ Hex string }
			}
		}
	}
}
