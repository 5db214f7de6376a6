package monitor

import (
	"context"
	"slices"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/backoff"
	"aergo/net/replica"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// A connected node need not sign: it may lack the key that has the seat. So a watcher asks each delegate's
// node, and asks again now and then, since a daemon can restart between two samples.

// keyLifetime is how long the answer counts that a node has its key.
const keyLifetime = 15 * time.Second

// keyReport is a node's last answer about a delegate's key.
type keyReport struct {
	answer replica.KeyAnswer
	at     time.Time
}

// pollKeys keeps w.keys up to date until ctx is done.
func (w *watcher) pollKeys(ctx context.Context) {
	for w.node.AskKey != nil && backoff.Sleep(ctx, sampleInterval) == nil {
		d, err := w.node.Repo.Inside().CurrentDirectory(ctx)
		if err != nil {
			continue
		}
		for _, k := range w.keysToAsk() {
			if record, isKnown := d.Record(k); isKnown {
				answer := w.node.AskKey(ctx, d.Identity(record.Identity), k, object.Hash{})
				w.mu.Lock()
				w.keys[k] = keyReport{answer, time.Now()}
				w.mu.Unlock()
			}
		}
	}
}

// keysToAsk returns the keys of the other seats that have no recent answer that their node signs.
func (w *watcher) keysToAsk() (keys []key.Public) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, seat := range w.status.Seats {
		if last := w.keys[seat.Key]; seat.Key != w.status.Self && (last.answer < replica.HasKey || time.Since(last.at) > keyLifetime) {
			keys = append(keys, seat.Key)
		}
	}
	return keys
}

// markKeys marks the delegates whose nodes do not sign with their keys. The caller holds mu.
func (w *watcher) markKeys(n *repo.NetworkInfo) {
	for i := range n.Delegates {
		d := &n.Delegates[i]
		isConnected := slices.ContainsFunc(n.Peers, func(p repo.NetworkPeer) bool { return p.Connected && p.Name == d.Name })
		if !isConnected && d.Name != n.Self {
			delete(w.keys, d.Key)
		}

		signs := key.Public(d.Key) == w.status.Self || w.keys[d.Key].answer == replica.HasKey
		isRotated := w.keyStates[d.Key] == directory.Rotated
		d.IsOldKey, d.Replaced = isRotated, isRotated && !signs
		d.LacksKey = d.Sits && !signs && !isRotated && w.keys[d.Key].answer == replica.LacksKey
	}
}
