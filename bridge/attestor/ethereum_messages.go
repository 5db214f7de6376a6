package attestor

import (
	"context"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"aergo/bridge/ethereumnode"
	"aergo/contract/evm/abi"
	"aergo/contract/evm/wire"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/message"
	"aergo/contract/link/witness"
)

// receiveFunction is the function of the contract template "coin" that a message calls to deliver tokens.
// Messages in both directions through a gateway use it.
const receiveFunction = "receive"

// Witnesses scan Ethereum from a recorded height. Advancing that height takes a statement that they vote on,
// and each statement adds blocks to the ledger. So the height advances in steps of scanStep, and every round
// rescans the Ethereum blocks above it.
const (
	scanStep      = 32
	maxScanBlocks = 32 * scanStep // limit for one round
)

// inboundMessage is a message for the ledger that was found in an Ethereum block.
type inboundMessage struct {
	id   string
	body []byte // the body of the statement about the message
}

// scan returns the messages in a block with enough confirmations: the gateway's deposits, and the successful
// transactions whose data holds a message for this ledger. Message IDs do not depend on the block, so a
// transaction that is mined again yields the same message.
func (e *ethereumChain) scan(ctx context.Context, height uint64) ([]inboundMessage, error) {
	if found, ok := e.inbound[height]; ok {
		return found, nil
	}
	b, transactions, err := e.node.Block(ctx, height)
	if err != nil {
		return nil, err
	}
	envelopes, err := e.readDeposits(ctx, b)
	if err != nil {
		return nil, err
	}
	for _, tx := range transactions {
		envelope, ok := e.readRouting(tx)
		if !ok {
			continue
		}
		if succeeded, err := e.node.HasSucceeded(ctx, tx.Hash, b); err != nil {
			return nil, err
		} else if succeeded {
			envelopes = append(envelopes, envelope)
		}
	}

	var found []inboundMessage
	for _, envelope := range envelopes {
		envelope.Source, envelope.Target, envelope.LastTime = e.link.Lineage.String(), e.lineage.String(), math.MaxInt64
		id, err := envelope.ID()
		if err != nil { // the arguments are nested too deep for a message
			continue
		}
		rows := rowsOf(message.Outbox, "number", link.Record(envelope.Row()))
		bodies, err := e.observeRows(b, rows.Table, rows.Rows, false)
		if err != nil {
			return nil, err
		}
		found = append(found, inboundMessage{id, bodies[0]})
	}
	e.inbound[height] = found
	return found, nil
}

// readDeposits returns the gateway's deposits in a block, each as the message that a contract made from the
// template "coin" would send.
func (e *ethereumChain) readDeposits(ctx context.Context, b link.Block) (all []message.Envelope, err error) {
	if e.gateway == nil {
		return nil, nil
	}
	deposits, err := e.gateway.Deposits(ctx, b.ID)
	for _, d := range deposits {
		if !utf8.Valid(d.Receiver) { // the coin refuses an empty receiver, so the deposit is refunded
			d.Receiver = nil
		}
		args, err := lang.OfList([]lang.Value{lang.OfText(string(d.Receiver)), d.Amount})
		if err != nil {
			return nil, err
		}
		coin := e.gateway.Coin
		all = append(all, message.Envelope{Number: int64(d.Number), Sender: coin, Contract: coin, Function: receiveFunction, Arguments: args})
	}
	return all, err
}

// readRouting parses the message in a transaction's data. It reports whether the data holds a valid message
// for this ledger.
func (e *ethereumChain) readRouting(tx ethereumnode.Transaction) (m message.Envelope, ok bool) {
	routing, ok := ethereumnode.ParseRouting(tx.Input, e.lineage)
	if !ok || tx.To == nil || tx.Nonce >= math.MaxInt64 || !isName(routing.Function) || len(routing.Arguments) > message.MaxBytes {
		return m, false
	}

	m = message.Envelope{Number: int64(tx.Nonce) + 1, Sender: tx.From.String()}
	function := routing.Function
	if route, rest, hasRoute := strings.Cut(function, ":"); hasRoute {
		m.Route, function = route, rest
	}
	dot := strings.LastIndex(function, ".")
	if dot <= 0 {
		return m, false
	}
	m.Contract, m.Function = function[:dot], function[dot+1:]

	var err error
	m.Arguments, err = parseJSONValue(routing.Arguments)
	return m, err == nil && m.Arguments.HasElements() && len(m.Arguments.Text()) <= message.MaxBytes
}

// isName reports whether text has a valid length for a name in a message.
func isName(text string) bool { return text != "" && len(text) <= 256 }

// undelivered returns the statement bodies for the messages missing from the inbox, in the blocks after the
// link's scanned height and up to last. It also returns the height up to which all messages have been
// delivered.
func (e *ethereumChain) undelivered(ctx context.Context, last uint64) (bodies [][]byte, complete uint64, err error) {
	_, chain, err := ethereum.ChainOf(e.link)
	if err != nil {
		return nil, 0, err
	}

	complete = chain.Scanned
	for height := chain.Scanned + 1; height <= min(last, chain.Scanned+maxScanBlocks); height++ {
		found, err := e.scan(ctx, height)
		if err != nil {
			return nil, 0, err
		}
		for _, a := range found {
			if row, err := e.client.Record(ctx, message.Inbox, link.Text(a.id)); err != nil {
				return nil, 0, err
			} else if row == nil {
				bodies = append(bodies, a.body)
			}
		}
		if len(bodies) == 0 {
			complete = height
		}
	}
	return bodies, complete, nil
}

// lastConfirmed returns the height of the newest confirmed block, or 0 if there is none.
func (e *ethereumChain) lastConfirmed(ctx context.Context) (uint64, error) {
	deepest := e.head - min(e.head, e.link.Depth)
	if e.link.DelayMillis == 0 {
		return deepest, nil
	}
	now := e.client.NowMillis()
	young, err := e.firstAfter(ctx, now-min(now, e.link.DelayMillis))
	return max(young, 1) - 1, err
}

// firstAfter returns the first height, at or after the link's start, whose block time is later than millis.
// It searches only blocks with enough confirmations; if none matches, it returns the height that follows
// them.
func (e *ethereumChain) firstAfter(ctx context.Context, millis uint64) (uint64, error) {
	low, high := e.chain.Start, e.head+1-min(e.head+1, e.link.Depth)
	for middle := high - 1; low < high; middle = low + (high-low)/2 { // try the last block first; it usually decides
		b, err := e.node.Header(ctx, middle)
		if err != nil {
			return 0, err
		}
		if b.TimeMillis > millis {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return high, nil
}

// newMessages returns the statements for witnesses to vote on: the chain's undelivered messages and, if the
// search for messages has advanced, the block up to which the chain has been searched.
func (e *ethereumChain) newMessages(ctx context.Context) ([][]byte, error) {
	last, err := e.lastConfirmed(ctx)
	if err != nil {
		return nil, err
	}
	bodies, complete, err := e.undelivered(ctx, last)
	if err != nil {
		return nil, err
	}

	_, chain, err := ethereum.ChainOf(e.link)
	complete -= complete % scanStep
	if err != nil || complete <= chain.Scanned {
		return bodies, err
	}
	b, err := e.node.Header(ctx, complete)
	return append(bodies, e.observeBlock(b, true)...), err
}

// verifyScanned votes on the statement that all messages up to the Ethereum block b have been delivered.
// While a message is undelivered, it abstains rather than voting no, because this copy of the ledger may
// merely be behind.
func (e *ethereumChain) verifyScanned(ctx context.Context, b link.Block, body []byte) (witness.VoteKind, error) {
	_, complete, err := e.undelivered(ctx, b.Height)
	if err != nil || complete < b.Height {
		return "", err
	}
	return voteFor(body, e.observeBlock(b, true)), nil
}

// releaseOf returns the release of tokens that an outbox message requests, or the reason to refuse the
// message.
func (e *ethereumChain) releaseOf(row link.Record) (r ethereumnode.Release, refusal string) {
	m := message.EnvelopeOf(message.Row(row))
	switch {
	case e.gateway == nil:
		return r, "the link has no gateway"
	case m.Origin != "" || m.Sender != e.gateway.Coin:
		return r, "the gateway takes messages only from the contract " + e.gateway.Coin + " of the ledger that links it"
	case m.Route != "" || m.Contract != m.Sender || m.Function != receiveFunction || m.InOrder:
		return r, "the gateway has only the function " + e.gateway.Coin + ".receive, and keeps no order"
	}

	args, _ := abi.Elements(m.Arguments)
	if len(args) != 2 || args[0].Kind() != lang.Text || r.Receiver.UnmarshalText([]byte(args[0].Text())) != nil ||
		r.Receiver == (wire.Address{}) || r.Receiver == e.gateway.Address {
		return r, "the receiver must be an Ethereum address: 0x and 40 hexadecimal digits"
	}
	amount, isWhole := abi.Integer(args[1])
	if !isWhole || amount.Sign() <= 0 || amount.BitLen() > 256 {
		return r, "the amount must be a whole number above zero, of at most 256 bits"
	}
	r.ID, r.Amount, r.DeadlineSeconds = row.Hash("id"), amount, uint64(m.LastTime/1000)
	return r, ""
}

// observeOutcome returns the statement of a message's outcome, or nil if no confirmed block decides it yet.
//
// The gateway releases tokens only in a block that meets the deadline, and records that block. So a message
// that is still unreleased when a block past its deadline is confirmed has timed out permanently. Honest
// witnesses never vote to release a message that they refuse.
func (e *ethereumChain) observeOutcome(ctx context.Context, row link.Record) (_ [][]byte, err error) {
	release, refusal := e.releaseOf(row)
	outcome, height := link.Record{"state": link.Text(message.Refused), "words": link.Text(refusal)}, e.chain.Start
	if refusal == "" {
		outcome = link.Record{"state": link.Text(message.Answered), "answer": lang.OfBool(true)}
		height, err = e.gateway.ReleasedAt(ctx, release.ID)
	}
	if err == nil && refusal == "" && height == 0 {
		outcome = link.Record{"state": link.Text(message.TimedOut), "words": link.Text("the deadline has passed")}
		height, err = e.firstAfter(ctx, release.DeadlineSeconds*1000)
	}
	if err != nil {
		return nil, err
	}

	b, err := e.confirmedBlock(ctx, height)
	if b == nil {
		return nil, err
	}
	outcome["id"] = row["id"]
	rows := rowsOf(message.Inbox, "id", outcome)
	return e.observeRows(*b, rows.Table, rows.Rows, false)
}

func (e *ethereumChain) newOutcomes(ctx context.Context) (bodies [][]byte, err error) {
	sent, err := e.inFlight(ctx)
	for _, row := range sent {
		some, err := e.observeOutcome(ctx, row)
		if err != nil {
			return nil, err
		}
		bodies = append(bodies, some...)
	}
	return bodies, err
}

func (e *ethereumChain) verifyOutcome(ctx context.Context, id string, body []byte) (witness.VoteKind, error) {
	sent, err := e.inFlight(ctx)
	at := slices.IndexFunc(sent, func(row link.Record) bool { return row["id"].Text() == id })
	if err != nil || at < 0 {
		return witness.No, err
	}
	seen, err := e.observeOutcome(ctx, sent[at])
	return voteFor(body, seen), err
}
