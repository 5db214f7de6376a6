package simulator

import (
	"bytes"
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
)

// checkRestoredPromise checks that e, an engine of consensus/instant that has just started from a host's
// records, holds the last promise that the host has written: its round, votes, lock and latest quorum of
// prevotes (polka). The records may be those left by a crash, compacted ones, or a snapshot to join from.
//
// Checking votes alone almost never reveals a forgotten lock. The restarted delegate would have to be offered
// a rival block at the same height, but it repeats its stored polka, and every proposer that learns of the
// polka proposes the locked block again.
func checkRestoredPromise(w *world, host int, e consensus.Engine) {
	h := w.hosts[host]
	written := lastPromise(slices.Concat(h.disk, h.cache))
	if written == nil {
		return
	}

	lock, err := decodeLock(written)
	switch {
	case err != nil:
		w.failf("host %d: has stored a malformed promise: %v", host, err)
	case lock.height <= e.Status().FinalHeight: // a promise ends when its height is final
	case !bytes.Equal(lastPromise(e.Records()), written):
		w.failf("host %d: does not restore its whole promise at height %d", host, lock.height)
	}
}

// checkStoredLock checks that a host which sends a precommit for a block has a lock on that block, or a lock
// of a later round, on its disk. Checking votes alone would not reveal a stale lock. A delegate also ignores
// proposals that contradict the latest quorum of prevotes (polka) that it has seen, and this rule masks a
// stale lock as long as at most a third of the delegates lie.
func checkStoredLock(w *world, host int, v vote) {
	stored := lastPromise(w.hosts[host].disk)
	if stored == nil {
		return
	}

	lock, err := decodeLock(stored)
	switch {
	case err != nil:
		w.failf("host %d: has stored a malformed promise: %v", host, err)
	case lock.height == v.height && lock.round <= v.round && lock != v:
		w.failf("host %d: precommits in round %d at height %d, but keeps its lock of round %d",
			host, v.round, v.height, lock.round)
	}
}

// lastPromise returns the data of the last RecordVoteState in records, or nil if there is none.
func lastPromise(records []consensus.Record) []byte {
	for _, record := range slices.Backward(records) {
		if record.Kind == consensus.RecordVoteState {
			return record.Data
		}
	}
	return nil
}

// decodeLock returns the lock in a RecordVoteState, as the precommit that acquired it.
func decodeLock(data []byte) (vote, error) {
	r := object.NewReader(data)
	r.ArrayOf(8)
	consensus.ReadVersion(r)
	lock := vote{kind: precommit, height: r.Uint()}

	r.Uint() // the current round
	for range r.Array(precommit) {
		r.Skip(2) // a statement of that round
	}

	lock.block = r.Hash()
	lock.round = r.Uint()
	return lock, r.Err()
}
