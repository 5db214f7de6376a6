package attestor

import (
	"context"
	"fmt"
	"strings"

	"aergo/bridge/ethereumnode"
	"aergo/bridge/links"
	"aergo/contract/evm/wire"
	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// ErrOnlyLogs is returned when an Ethereum witness is asked for rows other than the logs of a transaction or
// a contract.
var ErrOnlyLogs = problem.New("witness.logs", "witnesses of Ethereum can state only the logs of transactions or of contracts")

// ethereumChain implements the [subject] interface, the system that a witness observes, for an Ethereum node.
//
// Each fact is stated as of the block in which it happened, not as of the node's newest block. Honest
// witnesses therefore make the same statement whenever they look, and a witness verifies a statement by
// producing it again.
type ethereumChain struct {
	*round
	node    *ethereumnode.Node
	chain   ethereum.Chain
	head    uint64                // the node's height when the round began
	gateway *ethereumnode.Gateway // the gateway's state at head; nil if the link has no gateway
	// forkBlock is the node's block at the height that the link has reached, if the link has recorded a
	// different block there. The witness then makes a statement only about forkBlock, and that statement
	// freezes the link.
	forkBlock *link.Block
	inbound   map[uint64][]inboundMessage // caches the result of scan by height
}

// dialEthereum connects to the Ethereum node of a link, checks that the node is on the chain that the link
// names, and reads the link's gateway contract, if it has one.
func dialEthereum(ctx context.Context, r *round) (e *ethereumChain, err error) {
	e = &ethereumChain{round: r, inbound: map[uint64][]inboundMessage{}}
	if _, e.chain, err = ethereum.ChainOf(r.link); err != nil {
		return nil, err
	}
	if e.node, err = ethereumnode.New(r.client.Address(r.link)); err != nil {
		return nil, err
	}
	id, err := e.node.ChainID(ctx)
	if err != nil {
		return nil, err
	}
	if id != e.chain.ID {
		return nil, hint.With(
			fmt.Errorf("the node is on chain %d, and link %s is to chain %d: %w", id, r.link.Name, e.chain.ID, links.ErrUntrusted),
			"set AERGO_LINK_"+strings.ToUpper(r.link.Name)+" to a node of that chain")
	}
	if e.head, err = e.node.Height(ctx); err != nil || !e.chain.HasGateway() {
		return e, err
	}

	if e.gateway, err = e.node.OpenGateway(ctx, id, e.chain.Gateway, e.head); err != nil {
		return nil, err
	}
	// A message in an ordinary Ethereum transaction has a sender that begins with 0x. Such a sender must
	// never be mistaken for the name of the gateway's coin contract.
	if coin := e.gateway.Coin; e.gateway.Ledger != r.lineage || !isName(coin) || strings.HasPrefix(coin, "0x") {
		return nil, hint.With(
			fmt.Errorf("gateway %s serves contract %.80q of ledger %s: %w", e.chain.Gateway, coin, e.gateway.Ledger.Short(), links.ErrUntrusted),
			"create a gateway with the lineage 0x"+r.lineage.String()+" and the name of a contract in this repository")
	}
	return e, nil
}

// openEthereum is like dialEthereum, but also checks that the node's chain contains the link's block, and
// sets forkBlock if it does not.
func openEthereum(ctx context.Context, r *round, req Request) (*ethereumChain, error) {
	if req.Table != "" && (req.Table != ethereum.Logs || len(req.Keys) == 0) {
		return nil, fmt.Errorf("link %s: %w", req.Link, ErrOnlyLogs)
	}
	e, err := dialEthereum(ctx, r)
	if err != nil || r.link.ID.IsZero() {
		return e, err
	}

	if e.head < r.link.Height {
		return nil, hint.With(
			fmt.Errorf("the node is at height %d, and link %s at %d: %w", e.head, r.link.Name, r.link.Height, links.ErrTooEarly),
			"try again once the Ethereum node has caught up")
	}
	b, err := e.node.Header(ctx, r.link.Height)
	if b.ID != r.link.ID {
		e.forkBlock = &b
	}
	return e, err
}

// isDeep reports whether the block at height has at least the link's number of confirmations.
func (e *ethereumChain) isDeep(height uint64) bool {
	return height <= e.head && e.head-height >= e.link.Depth
}

// confirmedBlock returns the node's block at height, or nil if the block has too few confirmations or is too
// recent.
func (e *ethereumChain) confirmedBlock(ctx context.Context, height uint64) (*link.Block, error) {
	if !e.isDeep(height) {
		return nil, nil
	}
	b, err := e.node.Header(ctx, height)
	if err != nil || e.link.DelayMillis > 0 && b.TimeMillis+e.link.DelayMillis > e.client.NowMillis() {
		return nil, err
	}
	return &b, nil
}

// observeBlock returns the body of a witness statement that vouches for the block b and contains no rows.
func (e *ethereumChain) observeBlock(b link.Block, isScanned bool) [][]byte {
	body, _ := (&witness.Observation{Block: b, Depth: e.link.Depth, IsComplete: isScanned}).Encode() // only rows can fail
	return [][]byte{body}
}

func (e *ethereumChain) verify(ctx context.Context, body []byte) (witness.VoteKind, error) {
	o, err := witness.DecodeObservation(body)
	if err != nil || o.Rows != nil && len(o.Rows.Rows) == 0 {
		return witness.No, nil
	}
	b, err := e.confirmedBlock(ctx, o.Height)
	switch {
	case err != nil || b == nil:
		return "", err
	case *b != o.Block:
		return witness.No, nil
	case e.forkBlock != nil:
		return voteFor(body, e.observeBlock(*e.forkBlock, false)), nil
	case o.Rows == nil:
		return e.verifyScanned(ctx, *b, body)
	}

	var seen [][]byte
	switch first := o.Rows.Rows[0].Key[0]; o.Rows.Table.Name {
	case ethereum.Logs:
		var tx wire.Hash
		if tx.UnmarshalText([]byte(first.Text())) == nil {
			seen, _, err = e.observeLogs(ctx, tx)
		}
	case message.Outbox:
		var found []inboundMessage
		found, err = e.scan(ctx, o.Height)
		for _, a := range found {
			seen = append(seen, a.body)
		}
	case message.Inbox:
		return e.verifyOutcome(ctx, first.Text(), body)
	}
	return voteFor(body, seen), err
}

func (e *ethereumChain) newStatements(ctx context.Context, req Request) (bodies [][]byte, err error) {
	if e.forkBlock != nil {
		b, err := e.confirmedBlock(ctx, e.forkBlock.Height)
		if b == nil {
			e.note("the node has another block at height %d than link %s, but that block is not confirmed yet", e.forkBlock.Height, req.Link)
			return nil, err
		}
		return e.observeBlock(*b, false), nil
	}

	if bodies, err = e.newLogs(ctx, req.Keys); err != nil || !req.Messages {
		return bodies, err
	}
	messages, err := e.newMessages(ctx)
	if err != nil {
		return nil, err
	}
	outcomes, err := e.newOutcomes(ctx)
	return append(append(bodies, outcomes...), messages...), err
}

func (*ethereumChain) rowsIn(body []byte) (*witness.Rows, string) {
	o, err := witness.DecodeObservation(body)
	if err != nil {
		return nil, "no block"
	}
	return o.Rows, fmt.Sprint("block ", o.Height)
}

// finish returns an error if a witness statement has frozen the link. Otherwise, if the link has a gateway
// contract, it calls serveGateway to vote on the payments, refunds and changes of witnesses that the gateway
// has yet to carry out.
func (e *ethereumChain) finish(ctx context.Context, req Request) error {
	if err := e.loadLink(ctx, req.Link); err != nil || e.forkBlock != nil || e.gateway == nil {
		return err
	}
	return e.serveGateway(ctx, req.Messages)
}

func (*ethereumChain) Close() error { return nil }
