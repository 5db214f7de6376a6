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

// seenFile, in the folder of a node, holds its seenDelegates as JSON.
const seenFile = "met"

// seenDelegates lists the delegates that a node has seen online. The founders of a network may start their
// daemons hours apart, and an engine counts all that time against the late starters. So turns that were
// missed before every delegate had been online once are excused.
type seenDelegates struct {
	// Excused has the delegates that were there once, by their keys in hex, with the turns that do not count.
	Excused  map[string]uint64 `json:"excused"`
	Complete bool              `json:"complete"` // all were there once

	folder billy.Filesystem
	allMet time.Time // since when; zero if one is awaited
}

// arrivalTime is how long the last delegate who comes has to catch up before turns count.
const arrivalTime = 10 * time.Second

// loadSeenDelegates reads a node's list. A lost or damaged list starts out empty, because it affects only
// reports.
func loadSeenDelegates(folder billy.Filesystem) *seenDelegates {
	r := &seenDelegates{folder: folder}
	if data, err := util.ReadFile(folder, seenFile); err != nil || json.Unmarshal(data, r) != nil || r.Excused == nil {
		r.Excused, r.Complete = map[string]uint64{}, false
	}
	return r
}

// update records which delegates are online, marks the delegates that never were, and subtracts the excused
// turns from the missed turns. An error means that a change was not saved; saving is retried only at the next
// change.
func (r *seenDelegates) update(n *repo.NetworkInfo, now time.Time) error {
	changed, all := false, true
	for i := range n.Delegates {
		d := &n.Delegates[i]
		if !d.Sits {
			continue
		}

		id := hex.EncodeToString(d.Key[:])
		excused, met := r.Excused[id]
		if !met && !n.Reaches(*d) {
			d.Awaited, all = true, false
			if !r.Complete {
				d.Lost, d.Missed, d.Excluded = 0, 0, 0
			}
			continue
		}

		switch {
		case !r.Complete:
			excused = d.Lost
		case d.Lost < excused: // the engine counts anew, or has followed another fork
			excused, changed = d.Lost, true
		}
		r.Excused[id], changed = excused, changed || !met
		d.Lost -= excused
		d.Missed = min(d.Missed, d.Lost)
	}

	switch {
	case r.Complete || !all:
		r.allMet = time.Time{}
	case r.allMet.IsZero():
		r.allMet = now
	case now.Sub(r.allMet) >= arrivalTime:
		r.Complete, changed = true, true
	}
	if !changed {
		return nil
	}

	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return durable.Replace(r.folder, seenFile, data, 0o600)
}
