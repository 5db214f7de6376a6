package mirror

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"aergo/internal/backoff"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Folder is the name of the service's folder among the daemon's own.
const Folder = "schedules"

const stateFile = "state.json"

// Outcome says how a schedule stands.
type Outcome string

// The outcomes.
const (
	Waiting   Outcome = "waiting"   // it has not run yet
	Current   Outcome = "ok"        // the last run has brought all that there was
	Conflicts Outcome = "conflicts" // likewise, but a branch has conflicts that somebody has to decide
	Failed    Outcome = "failed"
)

// State is a schedule with what has become of it.
type State struct {
	Kind       string   `json:"kind"` // "mirror" or "merge"
	Repository string   `json:"repository"`
	Into       ref.Name `json:"into,omitempty"`
	From       string   `json:"from,omitempty"`
	Every      string   `json:"every"`

	Outcome   Outcome   `json:"state"`
	Tried     time.Time `json:"tried,omitzero"`     // when the last run ended
	Succeeded time.Time `json:"succeeded,omitzero"` // and the last one without an error
	Next      time.Time `json:"next"`
	Failures  int       `json:"failures,omitempty"` // in a row
	Error     string    `json:"error,omitempty"`
	Hint      string    `json:"hint,omitempty"`
	Branches  []Branch  `json:"branches"` // as the last run that has reached them has left them
}

// Branch is one that a schedule merges into.
type Branch struct {
	Name  ref.Name    `json:"name"`
	Block object.Hash `json:"block"`
	Open  uint64      `json:"open"` // transactions whose conflicts nobody has decided, whichever merge has brought them
}

// Open returns how many transactions have open conflicts, on all branches.
func (s State) Open() (n uint64) {
	for _, b := range s.Branches {
		n += b.Open
	}
	return n
}

// isSameSchedule reports whether two states are of one schedule, however often that runs.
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

// firstRetry is how long after a failure a schedule runs again. It doubles, up to the schedule's own time.
const firstRetry = 10 * time.Second

// planNextRun sets the time of the next run. It is never further away than one period, whatever the clock has
// done.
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

// Read returns the states that a daemon has written into its folder; none if it has no schedules.
func Read(folder string) ([]State, error) {
	path := filepath.Join(folder, stateFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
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
