package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/contract/evm/ipc"
	"aergo/internal/backoff"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/object"
)

var errNoContent = errors.New("it is not known here")

// sources maps recent blocks to the nodes that have sent them, which therefore have their objects.
type sources struct {
	known map[object.Hash][]peer.ID
	order []object.Hash
}

const (
	maxSources       = 1 << 10
	sourcesForABlock = 4
)

func (s *sources) note(block object.Hash, from peer.ID) {
	if s.known == nil {
		s.known = map[object.Hash][]peer.ID{}
	}
	list := s.known[block]
	if len(list) == 0 {
		s.order = append(s.order, block)
		if len(s.order) > maxSources {
			delete(s.known, s.order[0])
			s.order = s.order[1:]
		}
	}
	if len(list) < sourcesForABlock && !slices.Contains(list, from) {
		s.known[block] = append(list, from)
	}
}

func (s *sources) of(block object.Hash) []peer.ID { return slices.Clone(s.known[block]) }

// Limits for fetching the objects of a block.
const (
	fetchWait      = 5 * time.Second  // timeout for one node at the first attempt; it doubles with each later one
	maxFetchPause  = 10 * time.Second // longest pause between attempts
	firstFetchWait = 100 * time.Millisecond
	// silentSlots is the number of slots without progress after which the next node is asked, too.
	silentSlots = 2
	// maxFetching bounds the number of blocks that are fetched at a time.
	maxFetching = 64
)

// verdict is the result of executing a valid block.
type verdict struct {
	position *position        // after the block
	turns    consensus.Change // of the electorate
}

// execute handles an Execute: it validates the content of a block. It fetches objects in a separate
// goroutine, so that a node that does not answer delays no other block.
func (n *Node) execute(b *consensus.Block) {
	parent := n.positions[b.Parent]
	if parent == nil {
		return
	}
	if n.isClosed(parent) && (!b.Content.IsZero() || len(b.Body) > 0) {
		n.executed(b, parent, verdict{}, fmt.Errorf("block %s: %w: its epoch has ended", b.ID.Short(), consensus.ErrInvalid))
		return
	}
	if err := parent.unknownChange(); err != nil && !b.Content.IsZero() {
		n.failure = err
		return
	}
	if b.Content.IsZero() {
		m, err := n.positionAfter(parent, b)
		n.executed(b, parent, verdict{position: m}, err)
		return
	}
	if n.fetching >= maxFetching {
		n.later(b)
		return
	}
	n.fetching++
	from, attempt := n.sources.of(b.ID), n.retries[b.ID]
	if attempt == 0 {
		n.pacemaker.fetchContinues(b.Producer, n.opts.Clock(), n.slot())
	}
	n.inBackground(func(ctx context.Context) func() {
		v, err := n.examine(ctx, b, parent, from, attempt)
		return func() {
			n.fetching--
			if err != nil && !isInvalid(err) {
				if n.genesis.Prompt { // nobody has the block, so its leader is to be replaced in time
					n.pacemaker.fetchDone(b.Producer)
				}
				n.later(b)
				return
			}
			n.pacemaker.fetchDone(b.Producer)
			delete(n.retries, b.ID)
			n.executed(b, parent, v, err)
		}
	})
}

// isInvalid reports whether an error proves that a block is invalid. Other errors may be the fault of
// the node that was asked for objects. A block that was refused once stays refused.
func isInvalid(err error) bool {
	return errors.Is(err, directorytree.ErrInvalid) || errors.Is(err, consensus.ErrInvalid)
}

// examine fetches and executes a block. It asks the producer first, then the nodes that have sent
// the block, then all others.
func (n *Node) examine(ctx context.Context, b *consensus.Block, parent *position, from []peer.ID, attempt int) (v verdict, err error) {
	if at, known := n.opts.Where(b.Producer); known {
		from = append([]peer.ID{at}, slices.DeleteFunc(from, func(id peer.ID) bool { return id == at })...)
	}
	for _, id := range n.opts.Others() {
		if !slices.Contains(from, id) {
			from = append(from, id)
		}
	}
	if attempt > 0 {
		n.followErasures(ctx, from)
	}
	began := n.opts.Clock()
	v, err = n.examineAny(ctx, b, parent, from, fetchWait<<min(attempt, 6))
	n.log.Debug("block", "id", b.ID.Short(), "height", b.Height, "slot", b.Slot, "elapsed", n.opts.Clock().Sub(began), "valid", err == nil)
	if attempt == 0 && (errors.Is(err, ipc.ErrMissing) || errors.Is(err, ipc.ErrVersion) || errors.Is(err, ipc.ErrEnded)) {
		n.log.Error("block cannot be executed", "block", b.ID.Short(), "error", err.Error(), "hint", "put the aergo-evm of this release beside aergo")
	}
	return v, err
}

// followErasures erases what other nodes have erased while this one was away. Without that it cannot get the
// blocks that were made with the values.
func (n *Node) followErasures(ctx context.Context, from []peer.ID) {
	for _, id := range from {
		other, err := n.remotes.open(ctx, id, n.opts.Remote)
		if err != nil {
			continue
		}
		var followed atomic.Bool // the worker goes on if ctx ends
		err = n.onWorker(ctx, func(ctx context.Context) error {
			did, err := n.opts.Repo.FollowErasures(ctx, other)
			followed.Store(did)
			return err
		})
		if err != nil {
			n.log.Debug("erasures not followed", "peer", string(id), "error", err.Error())
		}
		if followed.Load() || ctx.Err() != nil {
			return
		}
	}
}

var errNobody = errors.New("no other node can be asked for it")

// examineAny asks one node after the other. If a node makes no progress, the next one is asked,
// too: the first may be disconnected while others have all objects.
func (n *Node) examineAny(ctx context.Context, b *consensus.Block, parent *position, from []peer.ID, wait time.Duration) (verdict, error) {
	type answer struct {
		from peer.ID
		verdict
		err error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan answer, len(from))
	idle := time.NewTimer(0)
	defer idle.Stop()
	var came atomic.Int64 // time of the last progress
	err := fmt.Errorf("block %s: %w", b.ID.Short(), errNobody)
	for under, next := 0, 0; next < len(from) || under > 0; {
		select {
		case a := <-answers:
			if a.err == nil || isInvalid(a.err) || ctx.Err() != nil {
				return a.verdict, a.err
			}
			n.log.Debug("block not available", "block", b.ID.Short(), "peer", string(a.from), "error", a.err.Error())
			under, err = under-1, a.err
		case <-idle.C:
			if quiet := time.Since(time.Unix(0, came.Load())); quiet < silentSlots*n.slot() {
				idle.Reset(silentSlots*n.slot() - quiet)
				continue
			}
		}
		if next == len(from) {
			continue
		}
		id := from[next]
		under, next = under+1, next+1
		idle.Reset(silentSlots * n.slot())
		n.fetchers.Go(func() {
			v, err := n.examineFrom(ctx, b, parent, id, wait, func() { came.Store(time.Now().UnixNano()) })
			answers <- answer{id, v, err}
		})
	}
	return verdict{}, err
}

// examineFrom fetches and executes a block with the objects of one node. It calls came on progress.
func (n *Node) examineFrom(ctx context.Context, b *consensus.Block, parent *position, from peer.ID, wait time.Duration, came func()) (verdict, error) {
	other, next, err := n.prefetch(ctx, b, parent, from, wait, came)
	if err != nil {
		return verdict{}, err
	}
	v := verdict{position: next}
	wanted := ctx
	err = n.withFiles(ctx, b, from, wait, func(process processor) error {
		return n.onWorker(ctx, func(ctx context.Context) error {
			came()
			if wanted.Err() != nil {
				return wanted.Err() // another node was faster
			}
			sandbox, err := n.sandboxAt(ctx, parent.tree)
			if err != nil {
				return err
			}
			if err := process(sandbox, ctx, next.tree, b.Producer, &hurriedSource{Source: other.Objects(), left: max(2*n.slot(), time.Second)}); err != nil {
				return err
			}
			v.turns, next.charter, err = n.electorates(ctx, parent.tree, next.tree)
			return err
		})
	})
	if err != nil {
		if !isInvalid(err) && wanted.Err() == nil {
			n.remotes.forget(from, other)
		}
		return verdict{}, err // the worker may still write to v
	}
	return v, nil
}

// prefetch fetches the objects of a block from one node, without using them yet. It returns the
// position after the block.
func (n *Node) prefetch(ctx context.Context, b *consensus.Block, parent *position, from peer.ID, wait time.Duration, came func()) (repo.Remote, *position, error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	next, err := n.fetchPosition(ctx, b, parent, from)
	if err != nil {
		return nil, nil, err
	}
	other, err := n.remotes.open(ctx, from, n.opts.Remote)
	if err != nil {
		return nil, nil, err
	}
	told := n.opts.Clock()
	hear := func() {
		came()
		if now := n.opts.Clock(); now.Sub(told) > n.slot() {
			told = now
			n.do(func() { n.pacemaker.fetchContinues(b.Producer, now, n.slot()) })
		}
	}
	if err := n.opts.Repo.PrefetchProposal(ctx, parent.tree, next.tree, other.Objects(), hear); err != nil {
		n.remotes.forget(from, other)
		return nil, nil, fmt.Errorf("%s: %s", from, err) //nolint:errorlint // what a peer answers is no fault of the block
	}
	return other, next, nil
}

// fetchPosition returns the position after a block. It asks for the block's content if that is unknown.
func (n *Node) fetchPosition(ctx context.Context, b *consensus.Block, parent *position, from peer.ID) (*position, error) {
	var m *position
	var err error
	look := func() { m, err = n.positionAfter(parent, b) }
	if asked := n.ask(ctx, look); asked != nil {
		return nil, asked
	}
	if errors.Is(err, errNoContent) {
		answer, asked := n.opts.Peers.Ask(ctx, from, (&request{about: askContents, hashes: []object.Hash{b.Content}}).encode())
		if asked != nil {
			return nil, fmt.Errorf("contents of %s: %s", from, asked) //nolint:errorlint // likewise
		}
		list, asked := readContentsAnswer(answer)
		if asked != nil {
			return nil, fmt.Errorf("contents of %s: %s", from, asked) //nolint:errorlint // likewise
		}
		asked = n.ask(ctx, func() {
			for _, data := range list {
				if object.Sum(data) == b.Content {
					n.contents.keep(data)
				}
			}
			look()
		})
		if asked != nil {
			return nil, asked
		}
	}
	return m, err
}

// checkBody checks that the operations of a block are those that follow from the change of the
// Directory, and that its content has the hash of the engine's state after the parent. state is nil
// if the engine has forgotten the parent.
func (n *Node) checkBody(b *consensus.Block, parent *position, v verdict, state []byte) error {
	if want := n.engine.Body(parent.id, b.Body, v.turns); !bytes.Equal(want, b.Body) {
		return fmt.Errorf("block %s: %w: its change of the electorate differs from the Directory's", b.ID.Short(), consensus.ErrInvalid)
	}
	if b.Content.IsZero() {
		return nil
	}
	c, err := directorytree.DecodeContent(v.position.content)
	if err != nil {
		return err
	}
	if state != nil && object.Sum(state) != c.Engine {
		return fmt.Errorf("block %s: %w: it names another state of the engine", b.ID.Short(), consensus.ErrInvalid)
	}
	return nil
}

// later executes a block again after a pause that doubles each time.
func (n *Node) later(b *consensus.Block) {
	if n.retries == nil {
		n.retries = map[object.Hash]int{}
	}
	n.retries[b.ID]++
	pause := backoff.Delay(firstFetchWait, maxFetchPause, n.retries[b.ID])
	time.AfterFunc(pause, func() {
		n.do(func() {
			if n.positions[b.Parent] == nil {
				delete(n.retries, b.ID)
				return
			}
			n.execute(b)
		})
	})
}
