// Package ethereum speaks Ethereum's JSON-RPC, over HTTP and WebSocket, about the branches of a daemon's
// repositories. A branch is a chain, its blocks are the chain's, and the built-in contract aergo.evm has the
// accounts.
//
// It executes nothing itself, and links no part of a client of Ethereum: a transaction becomes a submitted
// call of that contract, eth_call a dry run, and receipts are built from the calls' events. It refuses to
// keep a pool of its own: when a client gets a transaction's hash, the transaction is in a final block.
// docs/ethereum-tools.md is the page for users.
package ethereum
