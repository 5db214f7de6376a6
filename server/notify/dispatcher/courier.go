package dispatcher

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"time"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/words"
	"aergo/server/notify"
	"aergo/server/notify/outbox"
	"aergo/server/notify/webhook"
	"aergo/server/people"
)

// errorPause is how long the goroutine that delivers notifications waits after it fails to read or write its
// outbox.
const errorPause = 30 * time.Second

// route identifies the queue of one courier, a goroutine that delivers either one webhook of a repository or
// all of the repository's mail.
type route struct {
	repository string
	hook       int // 0 for mail
}

// dispatch wakes or starts a goroutine that delivers the notifications of each non-empty queue in state.
func (s *Service) dispatch(state *outbox.State) {
	for _, h := range state.Hooks {
		if len(h.Waiting) > 0 && h.Disabled == "" {
			s.couriers.Wake(route{state.Repository, h.ID})
		}
	}
	if s.isMailEnabled() && slices.ContainsFunc(state.Readers, func(r outbox.Reader) bool { return len(r.Waiting) > 0 }) {
		s.couriers.Wake(route{repository: state.Repository})
	}
}

// deliver makes the next delivery from the queue r, if that delivery is due. It is the Step function of
// s.couriers, a jobs.Drainer.
func (s *Service) deliver(ctx context.Context, r route) (pause time.Duration, more bool, err error) {
	step := s.post
	if r.hook == 0 {
		step = s.mail
	}
	pause, more, err = step(ctx, r)
	s.logError(ctx, r.repository, err)
	return pause, more, err
}

// post tries to deliver the first queued event of a webhook, if it is due. It returns the pause until the
// next call, and whether more events may be queued.
func (s *Service) post(ctx context.Context, r route) (pause time.Duration, more bool, err error) {
	state, err := s.box.Read(r.repository)
	if err != nil {
		return 0, false, err
	}
	h, err := state.Hook(r.hook)
	if err != nil || h.Disabled != "" {
		return 0, false, nil // the webhook was removed or disabled meanwhile
	}
	pause, more = h.Due(time.Now())
	if pause > 0 || !more {
		return pause, more, nil
	}

	if may, err := s.mayStillRead(ctx, h.By, r.repository); err != nil {
		return 0, true, err
	} else if !may {
		return 0, false, s.disable(ctx, r, h.By+", who added it, may no longer read the repository")
	}

	a := s.attempt(r.repository, h.Waiting[0], func(e notify.Event, a *outbox.Attempt) (isFinal bool, err error) {
		body, err := e.Body()
		if err == nil {
			var reply webhook.Reply
			reply, err = s.poster.Post(ctx, h.URL, h.Secrets(time.Now()), e.ID, body)
			a.Status, a.RetryAfter = reply.Status, reply.RetryAfter
		}
		return a.Status == http.StatusGone, err
	})
	if a.Outcome == outbox.Failed && ctx.Err() != nil {
		return 0, true, nil // the daemon is stopping, so do not count the failure
	}

	if a.Status == http.StatusGone {
		if err := s.disable(context.WithoutCancel(ctx), r, "the receiver has answered 410 Gone"); err != nil {
			return 0, true, err
		}
	}
	return 0, true, s.change(context.WithoutCancel(ctx), r.repository, func(state *outbox.State) error {
		if h, err := state.Hook(r.hook); err == nil {
			a.Outcome = h.RecordAttempt(a)
			s.report(byWebhook, a, "repository", r.repository, "hook", r.hook)
		}
		return nil
	})
}

// mayStillRead reports whether the author of a webhook may read its repository. An author who is not one of
// the host's people, such as the operator, always may.
func (s *Service) mayStillRead(ctx context.Context, name, repository string) (may bool, err error) {
	p, err := s.people.Registry().ByName(name)
	if p == nil || !p.IsActive() {
		return p == nil, err
	}
	return s.mayRead(ctx, p, repository)
}

func (s *Service) mayRead(ctx context.Context, p *people.Person, repository string) (may bool, err error) {
	err = s.host.Use(ctx, repository, func(r *repo.Repo) error {
		may, err = s.host.MayRead(ctx, p.Identity(), repository, r)
		return err
	})
	return may, err
}

// disable stops the deliveries of a webhook, and records why.
func (s *Service) disable(ctx context.Context, r route, why string) error {
	return s.change(ctx, r.repository, func(state *outbox.State) error {
		h, err := state.Hook(r.hook)
		if err != nil {
			return nil // the webhook was removed
		}
		h.Disabled = why
		s.host.Log().Warn("webhook disabled", "repository", r.repository, "hook", r.hook, "reason", why)
		return s.people.Registry().RecordRepository(ctx, "host", r.repository, "", h.JSON().Describe(outbox.Disable)+": "+why)
	})
}

// attempt reads an event and sends it once. If send fails, isFinal says that retrying is pointless.
func (s *Service) attempt(
	repository string, number uint64, send func(notify.Event, *outbox.Attempt) (isFinal bool, err error),
) outbox.Attempt {
	e, err := s.box.Event(repository, number)
	a := outbox.Attempt{Event: number, ID: e.ID, Type: e.Type, Outcome: outbox.Delivered}

	isFinal := errors.Is(err, fs.ErrNotExist) || errors.Is(err, object.ErrMalformed)
	if err == nil {
		isFinal, err = send(e, &a)
	}
	a.Time = time.Now().UTC()
	if err == nil {
		return a
	}

	const maxErrorBytes = 300 // the receiver controls part of the text
	message := err.Error()
	a.Outcome, a.Error = outbox.Failed, words.Clean(message[:min(len(message), maxErrorBytes)])
	if isFinal {
		a.Outcome = outbox.GivenUp
	}
	return a
}

// report adds an attempt to deliver a notification to the metrics, and logs it.
func (s *Service) report(channel string, a outbox.Attempt, about ...any) {
	s.metrics.countAttempts(channel, a.Outcome, 1)

	log := s.host.Log().With(about...).With("id", a.ID, "type", string(a.Type))
	if a.Outcome == outbox.Delivered {
		log.Debug(channel + " delivered")
	} else {
		log.Warn(channel+" not delivered", "outcome", string(a.Outcome), "error", a.Error)
	}
}
