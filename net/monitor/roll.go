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

// rollFile, in the folder of a node, holds its roll as JSON.
const rollFile = "met"

// roll lists the delegates that a node has seen. The founders of a network start their daemons one after the
// other, hours apart perhaps, and an engine counts all that time against the late ones. So nobody is blamed
// for a turn that was missed before all were there once.
type roll struct {
	// Excused has the delegates that were there once, by their keys in hex, with the turns that do not count.
	Excused  map[string]uint64 `json:"excused"`
	Complete bool              `json:"complete"` // all were there once

	folder billy.Filesystem
	allMet time.Time // since when; zero if one is awaited
}

// arrivalTime is how long the last delegate who comes has to catch up before turns count.
const arrivalTime = 10 * time.Second

// loadRoll reads the roll of a node. One that is lost or damaged begins anew: nothing but words depends on
// it.
func loadRoll(folder billy.Filesystem) *roll {
	r := &roll{folder: folder}
	if data, err := util.ReadFile(folder, rollFile); err != nil || json.Unmarshal(data, r) != nil || r.Excused == nil {
		r.Excused, r.Complete = map[string]uint64{}, false
	}
	return r
}

// call notes who is there, marks the delegates that never were, and takes the excused turns from the missed
// ones. The error says that a change was not saved; it is not tried again before the next one.
func (r *roll) call(n *repo.NetworkInfo, now time.Time) error {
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
	return durable.Replace(r.folder, rollFile, data, 0o600)
}
