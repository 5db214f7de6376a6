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

// ErrStuck is for callers that want to fail if a relay has reported a stuck message or link.
var ErrStuck = problem.New("relay.stuck", "some messages or links are stuck")

// Reader is a links.Source whose rows can be read. Links of other kinds carry no messages.
type Reader interface {
	links.Source
	// Records calls fn, in key order, for each row of a table whose key begins with the values in key. A
	// missing table has no rows.
	Records(ctx context.Context, table string, key []lang.Value, fn func(link.Record) error) error
}

// Report describes the result of one pass of the relay for one message, or for a link that could carry no
// messages.
type Report struct {
	Link       string
	Message    message.Row // this ledger's row after the round, or the sender's outbox row; nil for a link
	IsIncoming bool
	IsCarried  bool   // the round delivered the message or its outcome
	Waits      string // the event that an uncarried message waits for
	Repeats    string // if the message is held as a repeat, the ID of the dropped delivery
	Trouble    error  // why the message or link is stuck; nil if it is not
}

// Relay carries messages to a set of ledgers. It is not safe for concurrent use.
type Relay struct {
	Ledgers []*links.Client
	// Link is the name of the only link to relay for; empty for all.
	Link string
	// DryRun makes the relay report the messages that it would carry, without submitting anything.
	DryRun bool
	// OnReport is called immediately for each carried message, and for the other reports at the end of Run.
	OnReport func(c *links.Client, r Report) error
}

// maxRounds ends a run in which contracts answer each message with another message.
const maxRounds = 64

// Run carries messages until no more can be carried. Stuck messages and links are reported, and do not cause
// an error.
func (r *Relay) Run(ctx context.Context) error {
	left := make([][]Report, len(r.Ledgers))
	for round, progressed := 0, true; progressed && round < maxRounds; round++ {
		progressed = false
		for i, c := range r.Ledgers {
			var hasMoved bool
			var err error
			if left[i], hasMoved, err = r.relayFor(ctx, c); err != nil {
				return err
			}
			progressed = progressed || hasMoved && !r.DryRun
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

// relayFor makes one pass over the messages of a ledger. It passes the reports on carried messages to
// r.OnReport, and returns the other reports.
func (r *Relay) relayFor(ctx context.Context, c *links.Client) (left []Report, hasMoved bool, err error) {
	reports, err := r.runRound(ctx, c)
	for _, report := range reports {
		moved := report.IsCarried
		switch {
		case err != nil:
		case report.IsCarried:
			err = r.OnReport(c, report)
		case errors.Is(report.Trouble, ErrTargetIdle) && !r.DryRun:
			moved, err = r.expireAtTarget(ctx, report.Message)
			fallthrough
		default:
			left = append(left, report)
		}
		hasMoved = hasMoved || moved
	}
	return left, hasMoved, err
}

// runRound delivers to a ledger the messages and outcomes from all its links, in one block if possible.
func (r *Relay) runRound(ctx context.Context, c *links.Client) ([]Report, error) {
	p, err := newPlan(ctx, c)
	if err != nil {
		return nil, err
	}

	for _, name := range p.linkNames() {
		if r.Link != "" && name != r.Link {
			continue
		}
		if err := p.addLink(ctx, name, r.DryRun); ctx.Err() != nil {
			return nil, ctx.Err()
		} else if err != nil {
			p.failLink(name, err)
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

// maxCalls is the maximum number of calls in one batch.
const maxCalls = 100

// submit submits, in order, the contract call that each [step] has planned for a message. If a call is
// refused, submit finds it by repeatedly halving the list, and stores the refusal in the call's step.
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

// expireAtTarget marks an overdue message as expired at its target, if the target is one of the relay's
// ledgers, and reports whether it did. The next round proves the timeout from that block, even if the target
// has no link to the sender.
func (r *Relay) expireAtTarget(ctx context.Context, row message.Row) (bool, error) {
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
