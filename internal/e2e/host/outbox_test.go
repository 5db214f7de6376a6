package host_test

import (
	"errors"
	"io/fs"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/server/notify"
	"aergo/server/notify/outbox"
)

func withHook(t *testing.T, s *outbox.State) *outbox.Hook {
	_, err := s.Do(outbox.Request{Verb: outbox.Add, HookConfig: outbox.HookConfig{URL: "https://example.org"}}, "ada", time.Time{})
	must.Do(t, err)
	return &s.Hooks[len(s.Hooks)-1]
}

func TestOutboxLimitsQueueRetriesAndWebhooks(t *testing.T) {
	s := new(outbox.State)
	h := withHook(t, s)
	for range outbox.MaxHookWaiting + 2 {
		s.Add(notify.Event{Type: notify.BranchMoved}, []string{"ben"})
	}
	if len(h.Waiting) != outbox.MaxHookWaiting || h.Dropped != 2 || h.Waiting[0] != 1 ||
		h.Waiting[1] != 4 || len(s.Reader("ben").Waiting) != outbox.MaxReaderWaiting {
		t.Errorf("%d wait, %d are dropped", len(h.Waiting), h.Dropped)
	}

	var now time.Time
	for h.RecordAttempt(outbox.Attempt{Event: 1, Time: now, Outcome: outbox.Failed}) == outbox.Failed {
		pause, _ := h.Due(now)
		now = now.Add(pause)
	}
	if days := now.Sub(time.Time{}).Hours() / 24; days < 2.5 || days > 3.5 || h.Waiting[0] != 4 || len(h.Recent) != 1 {
		t.Errorf("it is given up after %.1f days: %+v", days, h.Recent)
	}

	for range outbox.MaxHooks - 1 {
		withHook(t, s)
	}
	if _, err := s.Do(outbox.Request{Verb: outbox.Add, HookConfig: outbox.HookConfig{URL: "https://example.org"}}, "ada", now); err == nil {
		t.Error("there is no end of webhooks")
	}
	s.Follow(object.Sum(nil), notify.Heads{})
	if s.HasAudience() {
		t.Error("a new repository has the webhooks of an earlier one")
	}
}

func TestAnEventLastsAsLongAsItIsNamed(t *testing.T) {
	box, err := outbox.OpenOn(t.TempDir(), t.TempDir(), nil)
	must.Do(t, err)
	_, err = box.Change(t.Context(), "team/a", func(s *outbox.State) error {
		withHook(t, s)
		s.Add(notify.Event{Type: notify.BranchMoved}, nil)
		return nil
	})
	must.Do(t, err)
	if e, err := box.Event("team/a", 1); err != nil || e.ID == "" {
		t.Errorf("%+v: %v", e, err)
	}

	_, err = box.Change(t.Context(), "team/a", func(s *outbox.State) error {
		_, err := s.Do(outbox.Request{Verb: outbox.Remove, Hook: 1}, "ada", time.Time{})
		return err
	})
	must.Do(t, err)
	if _, err := box.Event("team/a", 1); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("it stays: %v", err)
	}
}
