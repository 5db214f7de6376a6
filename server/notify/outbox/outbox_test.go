package outbox

import (
	"errors"
	"io/fs"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/server/notify"
)

func withHook(t *testing.T, s *State) *Hook {
	_, err := s.Do(Request{Verb: Add, HookConfig: HookConfig{URL: "https://example.org"}}, "ada", time.Time{})
	must.Do(t, err)
	return &s.Hooks[len(s.Hooks)-1]
}

func TestBounds(t *testing.T) {
	s := new(State)
	h := withHook(t, s)
	for range MaxHookWaiting + 2 {
		s.Add(notify.Event{Type: notify.BranchMoved}, []string{"ben"})
	}
	if len(h.Waiting) != MaxHookWaiting || h.Dropped != 2 || h.Waiting[0] != 1 ||
		h.Waiting[1] != 4 || len(s.Reader("ben").Waiting) != MaxReaderWaiting {
		t.Errorf("%d wait, %d are dropped", len(h.Waiting), h.Dropped)
	}

	var now time.Time
	for h.RecordAttempt(Attempt{Event: 1, Time: now, Outcome: Failed}) == Failed {
		pause, _ := h.Due(now)
		now = now.Add(pause)
	}
	if days := now.Sub(time.Time{}).Hours() / 24; days < 2.5 || days > 3.5 || h.Waiting[0] != 4 || len(h.Recent) != 1 {
		t.Errorf("it is given up after %.1f days: %+v", days, h.Recent)
	}

	for range MaxHooks - 1 {
		withHook(t, s)
	}
	if _, err := s.Do(Request{Verb: Add, HookConfig: HookConfig{URL: "https://example.org"}}, "ada", now); err == nil {
		t.Error("there is no end of webhooks")
	}
	s.Follow(object.Sum(nil), notify.Heads{})
	if s.HasAudience() {
		t.Error("a new repository has the webhooks of an earlier one")
	}
}

func TestAnEventLastsAsLongAsItIsNamed(t *testing.T) {
	box := Open(t.TempDir())
	_, err := box.Change(t.Context(), "team/a", func(s *State) error {
		withHook(t, s)
		s.Add(notify.Event{Type: notify.BranchMoved}, nil)
		return nil
	})
	must.Do(t, err)
	if e, err := box.Event("team/a", 1); err != nil || e.ID == "" {
		t.Errorf("%+v: %v", e, err)
	}

	_, err = box.Change(t.Context(), "team/a", func(s *State) error {
		_, err := s.Do(Request{Verb: Remove, Hook: 1}, "ada", time.Time{})
		return err
	})
	must.Do(t, err)
	if _, err := box.Event("team/a", 1); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("it stays: %v", err)
	}
}
