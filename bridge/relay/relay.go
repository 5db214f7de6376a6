// Package relay carries messages between ledgers. A relay writes to one ledger and only reads the others. It
// delivers the messages that linked ledgers have for this one, and the outcomes of the messages that this one
// has sent.
//
// Relays are stateless between rounds, so they can be killed at any point, and any number can run at once.
// They need no trust: the contract checks every proof and ignores duplicates.
package relay

import (
	"context"
	"errors"
	"slices"
	"strings"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/internal/problem"
	"aergo/repo"
)

// ErrStuck is for callers that want to fail if a relay has reported trouble.
var ErrStuck = problem.New("relay.stuck", "some messages or links are stuck")

// Reader is a links.Source whose rows can be read. Links of other kinds carry no messages.
type Reader interface {
	links.Source
	// Records calls fn for the rows of a table whose keys begin with some values, ascending; for none if
	// there is no table.
	Records(ctx context.Context, table string, key []lang.Value, fn func(link.Record) error) error
}

// Report says what has become of a message in a round, or of a link that carries none.
type Report struct {
	Link       string
	Message    message.Row // as this ledger has it afterwards, or else the sender's outbox; nil if it is about the link
	IsIncoming bool
	IsCarried  bool   // the round has brought it, or its outcome
	Waits      string // for what, if it is not carried
	Repeats    string // the id of a delivery from a dropped block, if the message is held as its repeat
	Trouble    error  // why it is stuck; nil if it is not
}

// Relay works for some ledgers. It is not safe for concurrent use.
type Relay struct {
	Ledgers []*links.Client
	// Link is the name of the only link to relay for; empty for all.
	Link string
	// DryRun reports what would be carried, and carries nothing.
	DryRun bool
	// OnReport is called at once for what is carried, and for the rest at the end.
	OnReport func(c *links.Client, r Report) error
}

// maxRounds ends a run among contracts that answer each message with another one.
const maxRounds = 64

// Run carries until nothing more can be carried. What is stuck is reported, and is not an error.
func (r *Relay) Run(ctx context.Context) error {
	left := make([][]Report, len(r.Ledgers))
	for round, goesOn := 0, true; goesOn && round < maxRounds; round++ {
		goesOn = false
		for i, c := range r.Ledgers {
			var hasMoved bool
			var err error
			if left[i], hasMoved, err = r.relayFor(ctx, c); err != nil {
				return err
			}
			goesOn = goesOn || hasMoved && !r.DryRun
		}
	}

	for i, c := range r.Ledgers {
		for _, report := range left[i] {
			if err := r.OnReport(c, report); err != nil {
				return err
			}
		}
	}
	return nil
}

// relayFor runs one round for a ledger, reports what was carried, and returns the other reports.
func (r *Relay) relayFor(ctx context.Context, c *links.Client) (left []Report, hasMoved bool, err error) {
	reports, err := r.round(ctx, c)
	for _, report := range reports {
		moved := report.IsCarried
		switch {
		case err != nil:
		case report.IsCarried:
			err = r.OnReport(c, report)
		case errors.Is(report.Trouble, ErrRests) && !r.DryRun:
			moved, err = r.wake(ctx, report.Message)
			fallthrough
		default:
			left = append(left, report)
		}
		hasMoved = hasMoved || moved
	}
	return left, hasMoved, err
}

// round brings to a ledger what all its links have for it, in one block if it can.
func (r *Relay) round(ctx context.Context, c *links.Client) ([]Report, error) {
	p, err := newPlan(ctx, c)
	if err != nil {
		return nil, err
	}

	for _, name := range p.names() {
		if r.Link != "" && name != r.Link {
			continue
		}
		if err := p.addLink(ctx, name, r.DryRun); ctx.Err() != nil {
			return nil, ctx.Err()
		} else if err != nil {
			p.stop(name, err)
		}
	}

	var calls []*step
	for _, s := range p.steps {
		if s.call != nil {
			s.IsCarried, calls = true, append(calls, s)
		}
	}
	if !r.DryRun {
		for some := range slices.Chunk(calls, maxCalls) {
			if err := submit(ctx, c, some); err != nil {
				return nil, err
			}
		}
	}
	return p.reports(ctx)
}

// maxCalls bounds the calls of one batch.
const maxCalls = 100

// submit makes the calls of some steps, in their order. Those that are refused are found by halving, and get
// their words.
func submit(ctx context.Context, c *links.Client, steps []*step) error {
	calls, from := make([]links.Call, len(steps)), make([]string, len(steps))
	for i, s := range steps {
		calls[i], from[i] = *s.call, s.Link
	}
	err := c.Submit(ctx, "Relay from "+strings.Join(slices.Compact(from), ", "), calls...)
	if !errors.Is(err, repo.ErrRefused) {
		return err
	}

	if len(steps) == 1 {
		steps[0].IsCarried, steps[0].Trouble = false, err
		return nil
	}
	if err := submit(ctx, c, steps[:len(steps)/2]); err != nil {
		return err
	}
	return submit(ctx, c, steps[len(steps)/2:])
}

// wake marks an overdue message as expired at its target, if that is one of the relay's ledgers, and reports
// whether it did. The next round proves the timeout from that block, even where the target has no link to the
// sender.
func (r *Relay) wake(ctx context.Context, row message.Row) (bool, error) {
	e := message.EnvelopeOf(row)
	call, err := expireCall(&e)
	if err != nil {
		return false, err
	}

	for _, target := range r.Ledgers {
		if lineage, err := lineageOf(ctx, target); err != nil {
			return false, err
		} else if lineage != e.Target {
			continue
		}
		if had, err := target.Record(ctx, message.Inbox, row["id"]); had != nil || err != nil {
			return false, err
		}
		if err := target.Submit(ctx, "Expire a message", *call); !errors.Is(err, repo.ErrRefused) {
			return true, err
		}
	}
	return false, nil
}

func lineageOf(ctx context.Context, c *links.Client) (string, error) {
	info, err := c.API.Directory(ctx)
	return info.Lineage.String(), err
}
