package miner

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// AddressPrefix begins a mock address, whose rest is a script in hexadecimal. Unlike a real address, it has
// no checksum.
const AddressPrefix = "bcrt1-"

// coin is a Bitcoin output. Each transaction that Pay makes has exactly one.
type coin struct {
	script string
	amount json.Number // in bitcoins
	height int
}

// spentID returns the id of the transaction whose output a transaction spends.
func spentID(transaction []byte) string {
	id := slices.Clone(transaction[5:37])
	slices.Reverse(id)
	return hex.EncodeToString(id)
}

// unspent returns the coins that are unspent at the end of chain, keyed by the ID of the transaction that
// created each.
func unspent(chain []Block) map[string]coin {
	coins := map[string]coin{}
	for height, b := range chain {
		for _, t := range b.Transactions {
			delete(coins, spentID(t))
			coins[ID(t)] = coinOf(t, height)
		}
	}
	return coins
}

func coinOf(transaction []byte, height int) coin {
	output := transaction[47 : len(transaction)-4]
	satoshis := binary.LittleEndian.Uint64(output)
	return coin{hex.EncodeToString(output[9:]), json.Number(fmt.Sprintf("%d.%08d", satoshis/1e8, satoshis%1e8)), height}
}

func scan(chain []Block, descriptors []any) any {
	found := []any{}
	for id, c := range unspent(chain) {
		if slices.Contains(descriptors, any("raw("+c.script+")")) {
			found = append(found, map[string]any{"txid": id, "vout": 0, "scriptPubKey": c.script, "amount": c.amount, "height": c.height})
		}
	}
	return map[string]any{"success": true, "height": len(chain) - 1, "bestblock": ID(chain[len(chain)-1].Header), "unspents": found}
}

// describeInputs returns the block at height with the outputs that it spends. An unknown input is reported as
// a coinbase.
func describeInputs(chain []Block, height int) any {
	coins := unspent(chain[:height])
	var transactions []any
	for _, t := range chain[height].Transactions {
		input := map[string]any{"coinbase": "00"}
		if c, ok := coins[spentID(t)]; ok {
			spent := map[string]any{"height": c.height, "value": c.amount, "scriptPubKey": map[string]string{"hex": c.script}}
			input = map[string]any{"txid": spentID(t), "vout": 0, "prevout": spent}
		}
		coins[ID(t)] = coinOf(t, height)
		transactions = append(transactions, map[string]any{"vin": []any{input}})
	}
	return map[string]any{"previousblockhash": ID(chain[height-1].Header), "tx": transactions}
}

func describeAddress(address string) any {
	if script, ok := strings.CutPrefix(address, AddressPrefix); ok {
		return map[string]any{"isvalid": true, "scriptPubKey": script}
	}
	return map[string]any{"isvalid": false}
}
