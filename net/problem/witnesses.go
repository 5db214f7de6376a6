package problem

import (
	"aergo/net/witnessing"
	"aergo/repo/links/bitcoinnode"
	"aergo/repo/links/kinds"
)

// witnessKinds are problems with links to databases and Bitcoin.
func witnessKinds() []Kind {
	return []Kind{
		{ID: "witness.needed", Sentinel: kinds.ErrWitnessed, Exit: ExitNo, Code: "witnessed", Hint: "its witnesses run aergo link witness NAME TABLE, or with --messages"},
		{ID: "witness.none", Sentinel: witnessing.ErrNoWitness, Exit: ExitNotPermitted, Code: "no-witness", Hint: "aergo call aergo.links.witnesses NAME lists them"},
		{ID: "witness.value", Sentinel: witnessing.ErrValue, Exit: ExitNo, Code: "not-quotable", Hint: `a key of several columns is written as in aergo link witness bank lines '[7,"a"]'`},
		{ID: "witness.database", Sentinel: witnessing.ErrDatabase, Exit: ExitNetwork, Code: "database", Hint: "AERGO_LINK_NAME=ADDRESS says where you reach it: sqlite:PATH, or postgres://USER:PASSWORD@HOST/DATABASE"},
		{ID: "witness.headers", Sentinel: witnessing.ErrOnlyHeaders, Exit: ExitUsage, Code: "usage", Hint: "aergo link witness NAME, and then aergo quote NAME outputs TXID"},
		{ID: "witness.node", Sentinel: bitcoinnode.ErrNode, Exit: ExitNetwork, Code: "node", Hint: "AERGO_LINK_NAME=bitcoin:http://USER:PASSWORD@HOST:PORT says where you reach it; to find a transaction, it needs txindex"},
		{ID: "witness.transaction", Sentinel: bitcoinnode.ErrNoTransaction, Exit: ExitUsage, Code: "usage", Hint: "as in aergo quote btc outputs TXID"},
	}
}
