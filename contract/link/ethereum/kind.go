// Package ethereum implements links to Ethereum chains. The contract checks no headers. It accepts a fact
// when the link's witnesses have certified it, and the fact's block has enough confirmations. The facts are
// logs, messages for the ledger, and the outcomes of the ledger's messages to the chain's gateway.
//
// Gateway.sol is the link's other end, and FORMAT.md specifies both ends.
package ethereum

import (
	"fmt"
	"math"
	"slices"

	"aergo/contract/builtin"
	"aergo/contract/evm/wire"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// Name is the value by which a link states that it leads to an Ethereum chain.
const Name = "ethereum"

// Logs is the table of a chain's logs.
const Logs = "logs"

// LogsTable returns the definition of the table [Logs]. Its column n numbers the logs of one Ethereum
// transaction, from 0.
func LogsTable() *lang.Table {
	return &lang.Table{Name: Logs, Key: []string{"tx", "n"}, Columns: link.Columns(
		"tx text", "n integer", "address text", "topic0 text", "topic1 text", "topic2 text", "topic3 text", "data bytes", "height integer",
	)}
}

// Chain is the state of a link's Ethereum chain, which is stored in its witness.Trust.
type Chain struct {
	ID      uint64       `json:"id"`
	Gateway wire.Address `json:"gateway,omitzero"`
	Start   uint64       `json:"start"`   // the link carries only messages from above this height
	Scanned uint64       `json:"scanned"` // the inbox has all messages up to this height
}

// HasGateway reports whether the link moves tokens through a gateway.
func (c Chain) HasGateway() bool { return c.Gateway != wire.Address{} }

// Lineage returns the lineage of a link to the chain. It stays the same if the link is removed and added
// again, and so do the IDs of messages, so no message is delivered twice.
func (c Chain) Lineage() object.Hash {
	return object.Sum(fmt.Appendf(nil, "aergo/ethereum/%d/%s", c.ID, c.Gateway))
}

// ChainOf decodes l.Trust, and returns the [witness.Trust] and the [Chain] that is stored in it.
func ChainOf(l *link.Link) (*witness.Trust, Chain, error) {
	const expected = "Ethereum chain"
	t, chain, err := witness.ChainOf[Chain](l, expected)
	if err == nil && max(chain.Start, chain.Scanned) > math.MaxInt64 {
		return nil, chain, lang.Refuse("link %s names no %s", l.Name, expected)
	}
	return t, chain, err
}

// Kind implements link.Kind for Ethereum. A proof is a statement of the link's witnesses, whose body is a
// witness.Observation. An observation with IsComplete set asserts one of two things. If it has no rows, it
// asserts that this ledger's inbox has all messages up to the observed block. If it holds logs, it asserts
// that the Ethereum transaction that emitted them has no further logs.
type Kind struct{}

// CheckTrust implements link.Kind. A link that resumes at a height scans the later blocks again.
func (Kind) CheckTrust(c *builtin.Call, l *link.Link) error {
	before, chain, err := ChainOf(l)
	if err != nil {
		return err
	}
	t, err := witness.Begin(c, l)
	switch {
	case err != nil:
		return err
	case !t.NeedsWitnesses():
		return lang.Refuse("a link to Ethereum needs witnesses")
	case l.Lineage != chain.Lineage():
		return lang.Refuse("link %s has the lineage of another chain or gateway", l.Name)
	}

	t.Statements = before.Statements // undo Begin, which raises the count to the height for databases
	chain.Scanned = max(chain.Start, min(chain.Scanned, l.Height))
	l.Trust = t.WithChain(chain)
	return nil
}

// Table implements link.Kind.
func (Kind) Table(proof []byte) *lang.Table { return witness.ObservedTable(proof) }

// Check implements link.Kind.
func (Kind) Check(c *builtin.Call, l *link.Link, proof []byte) (*link.Facts, error) {
	t, chain, err := ChainOf(l)
	if err != nil {
		return nil, err
	}
	o, err := witness.CertifiedObservation(c, l, t, proof)
	if err != nil {
		return nil, err
	}
	if o.Rows == nil {
		if o.IsComplete {
			chain.Scanned = max(chain.Scanned, o.Height)
			l.Trust = t.WithChain(chain)
		}
		return &link.Facts{Block: o.Block}, nil
	}

	// The witnesses must report a message's timeout by vouching for a row that records it. If they could
	// instead vouch that the row is absent, the contract's function settle would judge the deadline by block
	// heights, which the gateway contract on Ethereum ignores.
	name := o.Rows.Table.Name
	lacksRow := slices.ContainsFunc(o.Rows.Rows, func(r link.Row) bool { return r.Values == nil })
	if lacksRow || !slices.Contains([]string{Logs, message.Inbox, message.Outbox}, name) {
		return nil, lang.Refuse("witnesses of Ethereum state only logs, messages and outcomes that exist")
	}

	f := &link.Facts{Block: o.Block, Table: o.Rows.Table, Rows: o.Rows.Rows, IsBuiltIn: name != Logs}
	if name == Logs && o.IsComplete && len(f.Rows) > 0 {
		f.Range = link.RangeBelow(rowkey.Append(nil, rowkey.Text(f.Rows[0].Key[0].Text())))
	}
	return f, nil
}
