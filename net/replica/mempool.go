package replica

import (
	"sync"

	"aergo/net/gossip"
	"aergo/net/peer"
	"aergo/ops/mempool"
	"aergo/repo"
	"aergo/repo/object"
)

// maxMempoolBytes bounds the size of the mempool.
const maxMempoolBytes = 32 << 20

// changePool holds signed Directory changes that wait for a block. Batches for branches wait in the
// repository's mempool instead.
type changePool struct {
	mu    sync.Mutex
	known map[object.Hash]bool
	list  []repo.Submission
	bytes int
}

// add adds changes, skipping duplicates and changes that would exceed maxMempoolBytes.
func (p *changePool) add(all []repo.Submission) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.known == nil {
		p.known = map[object.Hash]bool{}
	}
	for _, s := range all {
		id := object.Sum(s.Batch)
		if p.known[id] || p.bytes+s.SizeBytes() > maxMempoolBytes {
			continue
		}
		p.known[id] = true
		p.list = append(p.list, s)
		p.bytes += s.SizeBytes()
	}
}

func (p *changePool) hasChanges() bool { return p.len() > 0 }

func (p *changePool) len() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.list)
}

// take removes and returns all submitted changes that wait in p. Their senders resend any change that does
// not make it into a block.
func (p *changePool) take() []repo.Submission {
	p.mu.Lock()
	defer p.mu.Unlock()
	all := p.list
	p.list = nil
	p.known = nil
	p.bytes = 0
	return all
}

// Receive implements gossip.Handler.
func (n *Node) Receive(from peer.ID, message []byte) gossip.Verdict {
	m, err := readMessage(message)
	if err != nil {
		n.log.Debug("invalid message", "peer", string(from), "error", err)
		return gossip.Bad
	}
	select {
	case <-n.ready:
	default:
		return gossip.Stale
	}
	switch {
	case m.consensus != nil, m.vote != nil, m.epoch > 0:
		n.runInLoop(func() { n.receiveInEpoch(from, m) })
	case m.presence != nil:
		n.runInLoop(func() { n.receivePresence(*m.presence) })
	case m.busy > 0:
		n.runInLoop(func() { n.handleBusy(from, m.busy) })
	default:
		n.receiveSubmissions(m.submissions)
	}
	return gossip.Useful
}

// receiveSubmissions adds a peer's submissions to the mempools. Dropping a submission is harmless, because
// the node that accepted it stores and resends it until it is final.
func (n *Node) receiveSubmissions(all []repo.Submission) {
	var changes []repo.Submission
	batches := all[:0]
	for _, s := range all {
		if s.Branch == "" {
			changes = append(changes, s)
		} else {
			batches = append(batches, s)
		}
	}
	n.changes.add(changes)
	mempool.RelayedTo(n.opts.Repo.Inside()).Add(batches)
	n.notifyWork()
}

// maxSpreadBytes limits the total size of the submissions in one message to other nodes.
const maxSpreadBytes = 256 << 10

// relaySubmissions sends submissions directly to each peer. Peers do not forward them: a peer that misses a
// submission finds it in the next block.
func (n *Node) relaySubmissions(all []repo.Submission) {
	others := n.opts.Others()
	sendSubmissions(all, func(message []byte) {
		for _, id := range others {
			n.sendTo(id, message)
		}
	})
}

// broadcastSubmissions gossips submissions to all peers, which forward them.
func (n *Node) broadcastSubmissions(all []repo.Submission) { sendSubmissions(all, n.broadcast) }

// sendSubmissions splits submissions into messages, and passes each to send.
func sendSubmissions(all []repo.Submission, send func(message []byte)) {
	for len(all) > 0 {
		size, i := 0, 0
		for i < len(all) && i < maxSubmissions && (i == 0 || size+all[i].SizeBytes() <= maxSpreadBytes) {
			size += all[i].SizeBytes()
			i++
		}
		send(submissionsMessage(all[:i]))
		all = all[i:]
	}
}

// DirectoryChanged returns a channel that is closed when the final Directory next changes.
func (n *Node) DirectoryChanged() <-chan struct{} { return n.directoryChanged.Next() }
