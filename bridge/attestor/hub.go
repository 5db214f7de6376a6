package attestor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/table/value"
)

// attest is the hub function that records a keeper's yes vote: attest(id, source, target).
const attest = "attest"

// maxVotes is the maximum number of votes in one batch.
const maxVotes = 100

// Vote is a keeper's yes vote on a message in transit through a hub.
type Vote struct {
	Message string // the message's ID
	Target  string // the link by which the message leaves the hub
	Refusal string // why the hub refused the vote; empty if it was accepted
}

// IsHubLink reports whether the client's repository is a hub, and l leads to another repository. The
// witnesses of such a link are the hub's keepers, who call Attest in place of Witness.
func IsHubLink(ctx context.Context, c *links.Client, l *link.Link) (bool, error) {
	if !links.HasHistory(l) {
		return false, nil
	}
	_, err := c.API.Contract(ctx, message.Hub, c.Revision())
	if errors.Is(err, repo.ErrNoContract) {
		return false, nil
	}
	return err == nil, err
}

// Attest votes for the messages that a linked ledger sends through the hub, and returns the new votes.
//
// The keeper reads the outbox from their own address for that ledger, and never votes for a message only
// because the hub has it. A message's ID is derived from its content, so all keepers compute the same ID
// without a proposal, and the hub accepts their votes before or after the message arrives. Agreement
// therefore takes one round: each keeper submits one batch, and waits for no other keeper.
func Attest(ctx context.Context, c *links.Client, l *link.Link) ([]Vote, error) {
	if err := checkHub(ctx, c); err != nil {
		return nil, err
	}
	seen, err := transitMessages(ctx, c, l)
	if err != nil {
		return nil, err
	}

	var votes []Vote
	var calls []links.Call
	for _, v := range seen {
		args := []lang.Value{link.Text(v.Message), link.Text(l.Name), link.Text(v.Target)}
		call := links.Call{Contract: message.Hub, Function: attest, Args: args}
		answer, err := c.Try(ctx, call) // the hub answers whether the vote is new
		switch isNew, _ := value.AsBool(answer); {
		case errors.Is(err, repo.ErrRefused): // a keeper may serve only some directions
			v.Refusal = err.Error()
			votes = append(votes, v)
		case err != nil:
			return nil, err
		case isNew:
			votes = append(votes, v)
			calls = append(calls, call)
		}
	}

	for some := range slices.Chunk(calls, maxVotes) {
		if err := c.Submit(ctx, "Witness "+l.Name, some...); err != nil {
			return nil, err
		}
	}
	return votes, nil
}

// checkHub returns an error if the hub contract has no attest function, and so cannot accept a vote before
// its message. The hub template of aergo 0.3 had none.
func checkHub(ctx context.Context, c *links.Client) error {
	hub, err := c.API.Contract(ctx, message.Hub, c.Revision())
	if err != nil {
		return err
	}
	offered, err := hub.Describe()
	if err == nil && offered.Function(attest) == nil {
		err = hint.With(fmt.Errorf("%w: contract %s has no function %s", edit.ErrNoFunction, message.Hub, attest),
			"vote with aergo call hub.vote; a hub from today's template has that function")
	}
	return err
}

// transitMessages returns a vote for each message in the outbox of a linked ledger that is routed through
// this ledger and has no final state in this ledger's inbox yet.
func transitMessages(ctx context.Context, c *links.Client, l *link.Link) (votes []Vote, err error) {
	info, err := c.API.Directory(ctx)
	if err != nil {
		return nil, err
	}
	source, err := c.Open(ctx, l)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, source.Close()) }()

	ledger, ok := source.(*links.Ledger)
	if !ok {
		return nil, fmt.Errorf("link %s: %w: its outbox cannot be read", l.Name, errors.ErrUnsupported)
	}
	err = ledger.Records(ctx, message.Outbox, nil, func(row link.Record) error {
		e := message.EnvelopeOf(message.Row(row))
		if e.Target != info.Lineage.String() || e.Route == "" {
			return nil
		}
		if len(votes) == message.MaxUnderWay {
			return fmt.Errorf("the outbox of %s: %w", l.Name, repo.ErrTooLarge)
		}

		e.Source = l.Lineage.String()
		id, err := e.ID()
		if err != nil {
			return err
		}
		here, err := c.Record(ctx, message.Inbox, link.Text(id))
		if err == nil && !message.HasEnded(here["state"].Text()) {
			target, _, _ := strings.Cut(e.Route, "/")
			votes = append(votes, Vote{Message: id, Target: target})
		}
		return err
	})
	return votes, err
}
