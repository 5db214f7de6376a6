package replica

import (
	"sync"

	"aergo/consensus"
	"aergo/net/gossip"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/object"
)

// maxMempoolBytes bounds the size of the mempool.
const maxMempoolBytes = 32 << 20

// mempool holds signed changes of the Directory that wait for a block. The repository has the
// mempool for batches of branches.
type mempool struct {
	mu    sync.Mutex
	known map[object.Hash]bool
	list  []repo.Submission
	bytes int
}

// add adds new changes as long as there is room.
func (h *mempool) add(all []repo.Submission) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.known == nil {
		h.known = map[object.Hash]bool{}
	}
	for _, s := range all {
		id := object.Sum(s.Batch)
		if h.known[id] || h.bytes+s.SizeBytes() > maxMempoolBytes {
			continue
		}
		h.known[id] = true
		h.list = append(h.list, s)
		h.bytes += s.SizeBytes()
	}
}

func (h *mempool) any() bool { return h.len() > 0 }

func (h *mempool) len() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.list)
}

// take removes and returns all changes. Their senders repeat those that get into no block.
func (h *mempool) take() []repo.Submission {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := h.list
	h.list, h.known, h.bytes = nil, nil, 0
	return all
}

// Receive implements gossip.Handler.
func (n *Node) Receive(from peer.ID, message []byte) gossip.Worth {
	m, err := readMessage(consensus.DecodeHeader, message)
	if err != nil {
		n.log.Debug("bad message", "peer", string(from), "error", err.Error())
		return gossip.Bad
	}
	select {
	case <-n.ready:
	default:
		return gossip.Stale
	}
	switch {
	case m.consensus != nil, m.vote != nil, m.epoch > 0:
		n.do(func() { n.receiveInEpoch(from, m) })
	case m.busy > 0:
		n.do(func() { n.busy(from, m.busy) })
	default:
		n.receiveSubmissions(m.submissions)
	}
	return gossip.Useful
}

// receiveSubmissions adds submissions of another node to the mempools. They may be dropped: the
// node that has accepted a submission keeps it until it is final.
func (n *Node) receiveSubmissions(all []repo.Submission) {
	var changes, batches []repo.Submission
	for _, s := range all {
		if s.Branch == "" {
			changes = append(changes, s)
		} else {
			batches = append(batches, s)
		}
	}
	n.changes.add(changes)
	n.opts.Repo.AddRelayed(batches)
	n.workArrived()
}

// maxSpreadBytes bounds the submissions in one message.
const maxSpreadBytes = 256 << 10

// relaySubmissions sends submissions that were just accepted to each other node. They do not forward them to
// each other: a node that misses one finds it in the next block.
func (n *Node) relaySubmissions(all []repo.Submission) {
	others := n.opts.Others()
	sendSubmissions(all, func(message []byte) {
		for _, id := range others {
			n.sendTo(id, message)
		}
	})
}

// spreadSubmissions sends submissions to all other nodes, which forward them.
func (n *Node) spreadSubmissions(all []repo.Submission) { sendSubmissions(all, n.spread) }

// sendSubmissions sends submissions in as many messages as it takes.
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

// notifier wakes goroutines that wait for a change of the final Directory.
type notifier struct {
	mu   sync.Mutex
	wait chan struct{} // closed at the next change
}

func (m *notifier) changed() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.wait == nil {
		m.wait = make(chan struct{})
	}
	return m.wait
}

func (m *notifier) notify() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.wait != nil {
		close(m.wait)
		m.wait = nil
	}
}
