package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/consensus/epoch"
	"aergo/consensus/term"
	"aergo/net/statemachine"
	"aergo/ops/governance"
	"aergo/repo/key"
)

// If the governor contract influences seats or is notified of terms, the node runs the elections through
// package term, in place of the engine. Each block state then has a roll. The roll is treated like the
// engine's own state: the next block with content commits to it, and the journal and snapshots carry it. A
// chain retains its roll permanently, even without the governor, so that term numbers only grow and the seats
// never revert to delegates who have left.

// errAbandoned is returned for a block on which the engine can no longer build.
var errAbandoned = errors.New("its fork has been abandoned")

// countsTerms reports whether package term runs the elections for the children of the block. Each child then
// has a [term.Roll].
func (s *blockState) countsTerms() bool {
	return s.roll != nil || s.charter != nil && s.charter.NeedsTerms()
}

// countBlock returns the [term.Roll] of parent updated with h, the header of a child block. It returns nil if
// the chain has no election terms.
func (n *Node) countBlock(parent *blockState, h *consensus.Header) (*term.Roll, error) {
	if !parent.countsTerms() {
		return nil, nil
	}
	turn, ok := n.engine.Turn(h)
	if !ok {
		return nil, fmt.Errorf("block at height %d: %w", h.Height, errAbandoned)
	}

	roll := parent.roll
	if roll == nil {
		settings := parent.charter.Directory.Network()
		roll = term.Begin(termSchedule(settings), h, n.rules.Load().convicted)
		roll.Term += settings.PastTerms
	}
	return roll.Count(h, turn), nil
}

// termSchedule returns the length of a network's election terms. Only dpos has a block for each slot, so the
// other engines count blocks, unless the network has timed terms.
func termSchedule(n *directory.Network) term.Schedule {
	return term.Schedule{Length: n.TermRounds * uint64(n.Seats+1), BySlot: n.EngineName() == directory.DPoS || n.TimedTerms}
}

// blockEffect describes how a block with content changes the network's governance rules, electorate and
// election.
type blockEffect struct {
	charter    *governance.Charter // governs the next block
	electorate consensus.Change    // without Seated
	outcome    term.Outcome        // zero if the block has no roll
}

// effectOf returns how a valid block changes the network's governance and elections ([blockEffect]). The
// arguments before and after are the Tree of Life before and after the block. roll must already be updated
// with the block's header, or be nil.
func (n *Node) effectOf(ctx context.Context, before, after *directorytree.Tree, roll *term.Roll) (*blockEffect, error) {
	old, err := n.opts.Repo.CharterOf(ctx, before)
	if err != nil {
		return nil, err
	}
	now, err := n.opts.Repo.CharterOf(ctx, after)
	if err != nil {
		return nil, err
	}

	e := &blockEffect{charter: now}
	isClosing := old.Directory.Network().Amended != now.Directory.Network().Amended
	switch {
	case isClosing: // the next epoch's engine holds its own election
	case roll != nil:
		e.electorate.After = now.Directory.Electorate()
	case now.NeedsTerms(): // the next block begins a roll
	case before.Service != after.Service || !slices.Equal(old.Denied, now.Denied):
		convicted := n.rules.Load().convicted
		e.electorate.Before = epoch.ExcludeCandidates(old.Electorate(), convicted)
		e.electorate.After = epoch.ExcludeCandidates(now.Electorate(), convicted)
	}
	if roll == nil {
		return e, nil
	}

	// The state machine lets the default branch advance only if the same block of the delegates' chain also
	// makes the calls to the governor contract that are due. So if the branch's head has moved, these calls
	// were made.
	from, _ := before.Branch(before.Default)
	to, _ := after.Branch(before.Default)
	isCalled := from.Head != to.Head || len(old.TermCalls(roll.Due())) == 0
	e.outcome = term.Outcome{Election: now.Election, Closing: isClosing, Called: isCalled}
	e.outcome.Originated, err = n.opts.Repo.CountOrigins(ctx, before, after)
	if err == nil {
		e.outcome.Unseated, err = now.Unseated(ctx, roll.Records)
	}
	if err == nil && roll.NeedsRanking(e.outcome) {
		e.outcome.Election, _, err = now.AskElection(ctx)
	}
	return e, err
}

// change returns the change of candidates, votes and seats to pass to the consensus engine. roll is the
// record of terms and seats after the block, and may be nil. e is nil for a block without content.
func (e *blockEffect) change(roll *term.Roll) consensus.Change {
	if e == nil {
		return consensus.Change{}
	}

	c := e.electorate
	if roll != nil && !e.outcome.Closing {
		c.Seated = roll.Seated
	}
	return c
}

// sandboxForTurn returns a [statemachine.Sandbox] for the block after parent. The sandbox starts from
// parent's Tree of Life, and knows which calls of the governor contract that next block must make. roll must
// already be updated with the header of the next block, or be nil.
func (n *Node) sandboxForTurn(ctx context.Context, parent *blockState, roll *term.Roll) (*statemachine.Sandbox, error) {
	sandbox, err := n.sandboxAt(ctx, parent.tree)
	if err != nil {
		return nil, err
	}
	sandbox.SetSeated(roll.Delegates())
	if roll == nil {
		return sandbox, nil
	}

	c, err := n.opts.Repo.CharterOf(ctx, parent.tree)
	if err != nil {
		return nil, err
	}
	sandbox.SetDue(c.TermCalls(roll.Due()))
	return sandbox, nil
}

// applyRider verifies a block's rider, the part of its body that carries candidates' signed heartbeats and
// evidence against delegates. It then updates the record of election terms and seats ([term.Roll]) in s, the
// state after that block, with the rider and with effect, the result of executing the block. effect is nil
// for a block without content.
func (n *Node) applyRider(b *consensus.Block, s *blockState, effect *blockEffect) error {
	rider, _ := consensus.SplitBody(b.Body)
	if s.roll == nil || effect == nil {
		if len(rider) > 0 {
			return fmt.Errorf("block %s: %w: it holds no election, but has a rider", b.ID.Short(), consensus.ErrInvalid)
		}
		return nil
	}

	claims, err := term.ReadRider(rider, &b.Header, n.rules.Load().Protocol, n.elections.verifier)
	if err == nil {
		s.roll = s.roll.Apply(effect.outcome, claims)
	}
	return err
}

// electionWatch collects the candidates' signed heartbeats ([term.Presence]) and the evidence of double
// signing in the current epoch. Only the event loop accesses it.
type electionWatch struct {
	pool        *term.Pool
	verifier    consensus.Verifier
	announcedAt time.Time // when this node last signed a presence
}

func newElectionWatch(p consensus.Protocol) electionWatch {
	verifier := key.NewCache(4 * consensus.MaxDelegates)
	return electionWatch{pool: term.NewPool(p, verifier), verifier: verifier}
}

// hasElectionWork reports whether a block is needed after s to convict a delegate or to change the seats.
func (n *Node) hasElectionWork(s *blockState, atMillis uint64) bool {
	if s == nil || s.roll == nil || s.charter == nil || n.isClosed(s) {
		return false
	}
	return n.elections.pool.HasWork(s.roll, s.charter.Election, atMillis)
}

// maxPresentLag is the number of final blocks by which a candidate's node may be behind and still count as
// online for an election.
const maxPresentLag = 64

// announcePresence broadcasts, every term.PresenceSlots slots, that this candidate could take a seat.
func (n *Node) announcePresence(now time.Time) {
	own := n.opts.Signers()
	if len(own) == 0 || n.head == nil || n.head.charter == nil || !n.head.countsTerms() {
		return
	}
	if now.Sub(n.elections.announcedAt).Abs() < term.PresenceSlots*n.slotDuration() {
		return
	}
	n.elections.announcedAt = now
	if !n.head.charter.Election.IsCandidate(own[0].Public()) || n.finalElsewhere(n.engine.View().Seats) > n.head.height+maxPresentLag {
		return
	}

	presence := term.SignPresence(own[0], n.genesis.Lineage, uint64(now.UnixMilli()))
	n.broadcast(presenceMessage(presence))
	n.receivePresence(presence)
}

// receivePresence adds a candidate's signed heartbeat to the heartbeats that this node has collected.
func (n *Node) receivePresence(p term.Presence) {
	if n.head == nil || n.head.charter == nil || !n.head.countsTerms() {
		return
	}
	if n.elections.pool.AddPresence(p, n.head.charter.Election, n.nowMillis()) {
		n.reportNewWork()
	}
}

func (n *Node) nowMillis() uint64 { return uint64(n.opts.Clock().UnixMilli()) }
