package outbox

import (
	"crypto/rand"
	"slices"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/server/notify"
)

// Limits on the size of a State.
const (
	MaxHooks         = 20
	MaxHookWaiting   = 1000
	MaxReaderWaiting = 100
	maxRecent        = 20 // recent attempts kept per webhook
)

// State holds the subscribers to a repository's events, and their queues.
type State struct {
	Version    int          `json:"version"`
	Repository string       `json:"repository"`
	Genesis    object.Hash  `json:"genesis"` // genesis of the repository's Directory
	Heads      notify.Heads `json:"heads"`   // the heads of the last scan; nil before Follow
	LastEvent  uint64       `json:"last_event"`
	LastHook   int          `json:"last_hook"`

	Hooks   []Hook   `json:"hooks"`
	Readers []Reader `json:"readers"`

	unsaved map[uint64]notify.Event // new events that are not in files yet
}

// Follow synchronizes the state with a repository's genesis and heads, and must be called before a subscriber
// is added. If there are no subscribers, it skips to heads, so that earlier events are not reported. If the
// genesis differs, the subscribers belong to an earlier repository of the same name, and are dropped.
func (s *State) Follow(genesis object.Hash, heads notify.Heads) {
	if s.Genesis != genesis {
		s.Genesis, s.Hooks, s.Readers = genesis, nil, nil
	}
	if !s.HasAudience() {
		s.Heads = heads
	}
}

// HasAudience reports whether there is a webhook, or a person who has subscribed to more events than the
// proposals that concern them personally.
func (s *State) HasAudience() bool {
	return len(s.Hooks) > 0 || slices.ContainsFunc(s.Readers, func(r Reader) bool { return r.Level.Watches() })
}

// DropCounts counts the queued events, for webhooks and for mail recipients, that were dropped to make space
// for a new event.
type DropCounts struct{ Hooks, Readers int }

// Add assigns an ID to an event, and queues it for the webhooks that subscribe to it and for the mail
// recipients named in readers.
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
	if s.unsaved == nil {
		s.unsaved = map[uint64]notify.Event{}
	}
	s.LastEvent++
	e.ID, e.Data.Repository = "msg_"+rand.Text(), s.Repository
	s.unsaved[s.LastEvent] = e
	return s.LastEvent
}

// referencedEvents returns the numbers of the events that must be kept: queued events, and recent events that
// can be redelivered.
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

// The levels, which select the events about which a person gets mail.
const (
	All       Level = "all"
	Important Level = "important" // all events except branch events
	Own       Level = "own"       // the proposals that concern the person; the default
	None      Level = "none"
)

// Watches reports whether a person with this notification level also gets events that do not concern them
// personally.
func (l Level) Watches() bool { return l == All || l == Important }

// Has reports whether the level includes an event of type t. isConcerned says whether the event concerns the
// person.
func (l Level) Has(t notify.Type, isConcerned bool) bool {
	return l == All || l == Important && t.Topic() != notify.BranchMoved.Topic() || l == Own && isConcerned
}

// Reader is a person in the host's registry who gets mail about a repository, or has chosen a [Level] for
// such mail.
type Reader struct {
	Name  string `json:"name"`
	Level Level  `json:"level"`
	Queue
}

// RecordAttempt records an attempt to deliver the first queued event, and returns its final outcome.
func (r *Reader) RecordAttempt(a Attempt) Outcome { return r.recordAttempt(a, 1) }

// Reader returns the mail recipient with the given name, or nil. The pointer is valid until a recipient is
// added.
func (s *State) Reader(name string) *Reader {
	if at := slices.IndexFunc(s.Readers, func(r Reader) bool { return r.Name == name }); at >= 0 {
		return &s.Readers[at]
	}
	return nil
}

// reader returns the mail recipient with the given name, as the method Reader does, but adds the recipient if
// there is none.
func (s *State) reader(name string) *Reader {
	if s.Reader(name) == nil {
		s.Readers = append(s.Readers, Reader{Name: name, Level: Own})
	}
	return s.Reader(name)
}

// LevelOf returns the [Level] that says which events the named person gets mail about.
func (s *State) LevelOf(name string) Level {
	if r := s.Reader(name); r != nil {
		return r.Level
	}
	return Own
}

// Watch sets the notification level of the named person, which selects the events that they are told about.
// The level None also discards the person's queued mail.
func (s *State) Watch(name string, level Level) error {
	if !slices.Contains([]Level{All, Important, Own, None}, level) {
		return problem.Usagef("the levels are all, important, own and none", "unknown notification level %.40q", level)
	}

	r := s.reader(name)
	r.Level = level
	if level == None {
		r.Queue = Queue{}
	}
	return nil
}
