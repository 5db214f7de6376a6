package mirror

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"aergo/internal/backoff"
	"aergo/internal/lists"
	"aergo/ops/plumbing"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Folder is the name of the service's folder inside the daemon's folder.
const Folder = "schedules"

const stateFile = "state.json"

// Outcome is the result of a schedule's last run.
type Outcome string

// The outcomes of a schedule's last run.
const (
	Waiting   Outcome = "waiting"   // the schedule has not run yet
	Current   Outcome = "ok"        // the last run merged everything
	Conflicts Outcome = "conflicts" // like Current, but a branch has unresolved conflicts
	Failed    Outcome = "failed"
)

// State describes one scheduled mirroring or merge, and the results of its runs.
type State struct {
	Kind       string   `json:"kind"` // "mirror" or "merge"
	Repository string   `json:"repository"`
	Into       ref.Name `json:"into,omitempty"`
	From       string   `json:"from,omitempty"`
	Every      string   `json:"every"`

	Outcome   Outcome   `json:"state"`
	Tried     time.Time `json:"tried,omitzero"`     // when the last run ended
	Succeeded time.Time `json:"succeeded,omitzero"` // when the last successful run ended
	Next      time.Time `json:"next"`
	Failures  int       `json:"failures,omitempty"` // number of consecutive failures
	Error     string    `json:"error,omitempty"`
	Hint      string    `json:"hint,omitempty"`
	Branches  []Branch  `json:"branches"` // as of the last run that reached any branch
}

// Branch holds the status of a branch that a scheduled mirror or merge updates.
type Branch struct {
	Name  ref.Name    `json:"name"`
	Block object.Hash `json:"block"`
	Open  uint64      `json:"open"` // number of transactions with unresolved conflicts, from any merge
}

// Open returns how many transactions have open conflicts, on all branches.
func (s State) Open() (n uint64) {
	return lists.Sum(s.Branches, func(b Branch) uint64 { return b.Open })
}

// isSameSchedule reports whether s and other describe the same scheduled task, that is, have the same
// Repository, Into and From. How often the task runs is ignored.
func (s State) isSameSchedule(other State) bool {
	return s.Repository == other.Repository && s.Into == other.Into && s.From == other.From
}

func newState(j job) State {
	s := State{
		Kind: "merge", Repository: j.repository, Into: j.into, From: j.from(), Every: j.every.String(), Outcome: Waiting, Branches: []Branch{},
	}
	if j.isMirror() {
		s.Kind = "mirror"
	}
	return s
}

// firstRetry is the delay before a failed schedule runs again. It doubles with each failure, up to the
// schedule's period.
const firstRetry = 10 * time.Second

// planNextRun sets the time of the next run. That time is at most one period away, even if the clock was set
// back.
func (s *State) planNextRun(every time.Duration, now time.Time) {
	if s.Failures > 0 {
		every = backoff.Delay(firstRetry, every, s.Failures-1)
	}

	switch {
	case s.Tried.IsZero():
		s.Next = now
	case s.Tried.After(now):
		s.Next = now.Add(every)
	default:
		s.Next = s.Tried.Add(every)
	}
}

// Read returns the states that a daemon has saved in folder, or nil if it has no schedules.
func Read(folder string) ([]State, error) {
	path := filepath.Join(folder, stateFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, plumbing.Ignore(err, fs.ErrNotExist)
	}

	var all []State
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", path, object.ErrMalformed, err)
	}
	return all, nil
}

func writeStates(folder string, all []State) error {
	text, err := json.MarshalIndent(all, "", "\t")
	if err != nil {
		return err
	}
	return durable.Replace(durable.Disk(folder), stateFile, append(text, '\n'), 0o600)
}
