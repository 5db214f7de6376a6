package monitor

import (
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/repo"
	"aergo/repo/durable"
)

// seenFile is the file in a node's folder that holds its seenDelegates as JSON.
const seenFile = "met"

// seenDelegates lists the delegates that a node has seen online. The founders of a network may start their
// daemons hours apart, and the consensus engine counts the late starters' turns during that time as missed.
// So reports excuse, that is, do not count, the turns that were missed before every delegate had been online
// once.
type seenDelegates struct {
	// Excused maps the hex key of each delegate that has been seen online to the number of its missed turns
	// that reports do not count.
	Excused  map[string]uint64 `json:"excused"`
	Complete bool              `json:"complete"` // every delegate has been seen online

	folder    billy.Filesystem
	allSeenAt time.Time // when all delegates had been seen; zero while any is awaited
}

// catchUpGrace is the time that the delegate who connected last is given to catch up. Until it has passed,
// missed turns to make a block are not counted.
const catchUpGrace = 10 * time.Second

// loadSeenDelegates reads a node's list. A lost or damaged list starts out empty, because it affects only
// reports.
func loadSeenDelegates(folder billy.Filesystem) *seenDelegates {
	r := &seenDelegates{folder: folder}
	if data, err := util.ReadFile(folder, seenFile); err != nil || json.Unmarshal(data, r) != nil || r.Excused == nil {
		r.Excused, r.Complete = map[string]uint64{}, false
	}
	return r
}

// update records which delegates in n are online, and marks the delegates that have never been seen online as
// Awaited. From each delegate's missed turns it subtracts the turns that were missed before every delegate
// had been online once. An error means that a change was not saved; saving is retried only at the next
// change.
func (r *seenDelegates) update(n *repo.NetworkInfo, now time.Time) error {
	changed, all := false, true
	for i := range n.Delegates {
		d := &n.Delegates[i]
		if !d.Sits {
			continue
		}

		id := hex.EncodeToString(d.Key[:])
		excused, seen := r.Excused[id]
		if !seen && !n.Reaches(*d) {
			d.Awaited, all = true, false
			if !r.Complete {
				d.Lost, d.Missed, d.Excluded = 0, 0, 0
			}
			continue
		}

		switch {
		case !r.Complete:
			excused = d.Lost
		case d.Lost < excused: // the engine has restarted its count, or followed another fork
			excused, changed = d.Lost, true
		}
		r.Excused[id], changed = excused, changed || !seen
		d.Lost -= excused
		d.Missed = min(d.Missed, d.Lost)
	}

	switch {
	case r.Complete || !all:
		r.allSeenAt = time.Time{}
	case r.allSeenAt.IsZero():
		r.allSeenAt = now
	case now.Sub(r.allSeenAt) >= catchUpGrace:
		r.Complete, changed = true, true
	}
	if !changed {
		return nil
	}

	return durable.ReplaceJSON(r.folder, seenFile, r, 0o600)
}

// hasSat reports whether a candidate has ever been seen online with a seat.
func (r *seenDelegates) hasSat(d repo.NetworkDelegate) bool {
	_, seen := r.Excused[hex.EncodeToString(d.Key[:])]
	return seen
}
