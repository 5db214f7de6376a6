package outbox

import (
	"crypto/rand"
	"slices"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/server/notify"
)

// Bounds of a state.
const (
	MaxHooks         = 20
	MaxHookWaiting   = 1000
	MaxReaderWaiting = 100
	maxRecent        = 20 // attempts of a webhook
)

// State holds the subscribers to a repository's events, and their queues.
type State struct {
	Version    int          `json:"version"`
	Repository string       `json:"repository"`
	Genesis    object.Hash  `json:"genesis"` // of its Directory
	Heads      notify.Heads `json:"heads"`   // up to which events were found; nil before Follow
	LastEvent  uint64       `json:"last_event"`
	LastHook   int          `json:"last_hook"`

	Hooks   []Hook   `json:"hooks"`
	Readers []Reader `json:"readers"`

	fresh map[uint64]notify.Event // that are not in files yet
}

// Follow makes the state that of a repository with some heads, before somebody is added. What has happened
// while nobody listened is no news, and a new repository has nothing of an earlier one of its name.
func (s *State) Follow(genesis object.Hash, heads notify.Heads) {
	if s.Genesis != genesis {
		s.Genesis, s.Hooks, s.Readers = genesis, nil, nil
	}
	if !s.HasAudience() {
		s.Heads = heads
	}
}

// HasAudience reports whether anybody asks for more than the proposals that concern them.
func (s *State) HasAudience() bool {
	return len(s.Hooks) > 0 || slices.ContainsFunc(s.Readers, func(r Reader) bool { return r.Level.Watches() })
}

// DropCounts counts the events that were dropped to make space for a new event.
type DropCounts struct{ Hooks, Readers int }

// Add gives an event its ID, and queues it for the webhooks that ask for it, and for the people with some
// names.
func (s *State) Add(e notify.Event, readers []string) (dropped DropCounts) {
	number := s.store(e)
	for i := range s.Hooks {
		if h := &s.Hooks[i]; h.wants(e) && !h.push(number, MaxHookWaiting) {
			dropped.Hooks++
		}
	}
	for _, name := range readers {
		if !s.reader(name).push(number, MaxReaderWaiting) {
			dropped.Readers++
		}
	}
	return dropped
}

func (s *State) store(e notify.Event) (number uint64) {
	if s.fresh == nil {
		s.fresh = map[uint64]notify.Event{}
	}
	s.LastEvent++
	e.ID, e.Data.Repository = "msg_"+rand.Text(), s.Repository
	s.fresh[s.LastEvent] = e
	return s.LastEvent
}

// referencedEvents returns the numbers of the events that have to be kept: those that wait, and those that
// can be delivered again.
func (s *State) referencedEvents() map[uint64]bool {
	numbers := map[uint64]bool{}
	for _, h := range s.Hooks {
		for _, number := range h.Waiting {
			numbers[number] = true
		}
		for _, a := range h.Recent {
			numbers[a.Event] = true
		}
	}
	for _, r := range s.Readers {
		for _, number := range r.Waiting {
			numbers[number] = true
		}
	}
	return numbers
}

// Level says which events a person gets mail about.
type Level string

// The levels.
const (
	All       Level = "all"
	Important Level = "important" // all but what is about branches
	Own       Level = "own"       // the proposals that concern the person; the default
	None      Level = "none"
)

// Watches reports whether a level has events that do not concern the person.
func (l Level) Watches() bool { return l == All || l == Important }

// Has reports whether a level has an event.
func (l Level) Has(t notify.Type, isConcerned bool) bool {
	return l == All || l == Important && t.Topic() != notify.BranchMoved.Topic() || l == Own && isConcerned
}

// Reader is one of the host's people who gets mail, or has chosen a level.
type Reader struct {
	Name  string `json:"name"`
	Level Level  `json:"level"`
	Queue
}

// RecordAttempt records an attempt of the first event that waits, and returns what has become of it.
func (r *Reader) RecordAttempt(a Attempt) Outcome { return r.recordAttempt(a, 1) }

// Reader returns the person with a name, or nil. The pointer holds until somebody is added.
func (s *State) Reader(name string) *Reader {
	if at := slices.IndexFunc(s.Readers, func(r Reader) bool { return r.Name == name }); at >= 0 {
		return &s.Readers[at]
	}
	return nil
}

// reader is like Reader, but adds a person who is missing.
func (s *State) reader(name string) *Reader {
	if s.Reader(name) == nil {
		s.Readers = append(s.Readers, Reader{Name: name, Level: Own})
	}
	return s.Reader(name)
}

// LevelOf returns the level of a person.
func (s *State) LevelOf(name string) Level {
	if r := s.Reader(name); r != nil {
		return r.Level
	}
	return Own
}

// Watch sets the level of a person. None takes back what waits, too.
func (s *State) Watch(name string, level Level) error {
	if !slices.Contains([]Level{All, Important, Own, None}, level) {
		return problem.Usagef("the levels are all, important, own and none", "unknown notification level %.40q", level)
	}

	r := s.reader(name)
	if r.Level = level; level == None {
		r.Queue = Queue{}
	}
	return nil
}
