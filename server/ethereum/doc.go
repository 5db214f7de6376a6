// Package ethereum serves Ethereum's JSON-RPC, over HTTP and WebSocket, for the branches of a daemon's
// repositories. A branch is a chain, its blocks are the chain's blocks, and the built-in contract aergo.evm
// holds the accounts.
//
// The package executes nothing itself, and links no Ethereum client: a transaction becomes a submitted call
// of that contract, eth_call becomes a dry run, and receipts are built from the calls' events. There is no
// transaction pool: when a client gets a transaction's hash, the transaction is in a final block.
// docs/reference/languages.md is the page for users.
package ethereum
