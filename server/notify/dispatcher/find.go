package dispatcher

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/consensus/directory"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/daemon/service"
	"aergo/server/gateway"
	"aergo/server/notify"
	"aergo/server/notify/outbox"
	"aergo/server/people"
)

const (
	// maxTroubles is the capacity of the channel that holds failures to be reported, until they are queued in
	// an outbox.
	maxTroubles = 256
	// refusalInterval is the minimum time between two reported refusals of one person in one repository.
	refusalInterval = time.Minute
)

// errHeadsChanged means that the branch heads which the outbox of notifications has recorded were changed
// concurrently, so the scan for new commits must be repeated.
var errHeadsChanged = errors.New("the heads have changed")

// opener opens a repository and calls fn with it. It is either Host.Use or Host.Peek.
type opener func(ctx context.Context, repository string, fn func(*repo.Repo) error) error

// scan queues the events of a repository since the last scan. If that fails, the next scan finds them again.
func (s *Service) scan(ctx context.Context, repository string, open opener) {
	err := errHeadsChanged
	for errors.Is(err, errHeadsChanged) {
		var known *outbox.State
		if known, err = s.box.Read(repository); err == nil && (known.HasAudience() || s.isMailEnabled()) {
			err = open(ctx, repository, func(r *repo.Repo) error { return s.advance(ctx, r, known) })
		}
	}
	if !errors.Is(err, repo.ErrNoRepository) {
		s.logError(ctx, repository, err)
	}
}

// advance queues the events between the heads in known and the repository's current heads, and saves the new
// heads.
func (s *Service) advance(ctx context.Context, r *repo.Repo, known *outbox.State) error {
	genesis, heads, err := readHeads(ctx, r)
	if err != nil {
		return err
	}
	if genesis != known.Genesis {
		return s.change(ctx, known.Repository, func(state *outbox.State) error {
			state.Follow(genesis, heads)
			return nil
		})
	}

	if !known.HasAudience() { // track only proposals, so that a commit causes no write to the outbox
		heads = known.Heads.WithProposalsFrom(heads)
	}
	if maps.Equal(heads, known.Heads) {
		return nil
	}
	events, err := notify.EventsBetween(ctx, r, known.Heads, heads, time.Now().UTC())
	if err != nil {
		return err
	}

	return s.enqueue(ctx, known.Repository, events, func(state *outbox.State) error {
		if !maps.Equal(state.Heads, known.Heads) {
			return errHeadsChanged
		}
		state.Heads = heads
		return nil
	})
}

// readHeads returns the repository's genesis hash and the current heads of its branches, as
// outbox.State.Follow needs them.
func readHeads(ctx context.Context, r *repo.Repo) (genesis object.Hash, heads notify.Heads, err error) {
	d, err := r.Inside().CurrentDirectory(ctx)
	if err != nil {
		return object.Hash{}, nil, err
	}
	heads, err = notify.HeadsOf(ctx, r)
	return d.Genesis, heads, err
}

// enqueue queues events for all their subscribers. It calls prepare first, within the same atomic change of
// the state.
func (s *Service) enqueue(ctx context.Context, repository string, events []notify.Event, prepare func(*outbox.State) error) error {
	var snapshot people.Snapshot
	if s.isMailEnabled() {
		var err error
		if snapshot, err = s.people.Registry().Snapshot(); err != nil {
			return err
		}
	}

	var dropped outbox.DropCounts
	err := s.change(ctx, repository, func(state *outbox.State) error {
		if err := prepare(state); err != nil {
			return err
		}
		for _, e := range events {
			e.Data.URL = s.pageOf(repository, e)
			d := state.Add(e, readersOf(e, state, snapshot))
			dropped.Hooks, dropped.Readers = dropped.Hooks+d.Hooks, dropped.Readers+d.Readers
		}
		return nil
	})

	if err == nil && dropped != (outbox.DropCounts{}) {
		s.metrics.countAttempts(byWebhook, outbox.GivenUp, dropped.Hooks)
		s.metrics.countAttempts(byMail, outbox.GivenUp, dropped.Readers)
		s.host.Log().Warn("dropped notifications because their queues are full", "repository", repository, "webhooks_dropped",
			dropped.Hooks, "mails_dropped", dropped.Readers)
	}
	return err
}

// readersOf returns the names of the people who get mail about an event. Their read access is checked when
// the mail is sent.
func readersOf(e notify.Event, state *outbox.State, snapshot people.Snapshot) (names []string) {
	for _, p := range snapshot.People {
		isConcerned := slices.ContainsFunc(e.Concerned, func(subject string) bool {
			team, isTeam := strings.CutPrefix(subject, directory.RolePrefix)
			return subject == p.Name || isTeam && p.In(team)
		})
		if !p.Left && p.Email != "" && p.Name != e.Data.By && state.LevelOf(p.Name).Has(e.Type, isConcerned) {
			names = append(names, p.Name)
		}
	}
	return names
}

// pageOf returns the address of the page that shows an event.
func (s *Service) pageOf(repository string, e notify.Event) string {
	switch d := e.Data; {
	case s.url == "":
		return ""
	case d.Proposal != nil:
		return s.url + gateway.Link(repository, "proposals/"+strconv.FormatUint(d.Proposal.Number, 10))
	case e.Type == notify.ScheduleFailed:
		return s.url + gateway.Link(repository, "schedules")
	case e.Type == notify.RuleBroken, e.Type == notify.MergeConflicts:
		return s.url + gateway.Link(repository, "excluded", "rev", d.Branch)
	case !d.After.IsZero():
		return s.url + gateway.Link(repository, "block", "rev", d.After)
	}
	return s.url + gateway.Link(repository, "")
}

// OnTrouble implements service.TroubleListener.
func (s *Service) OnTrouble(t service.Trouble) {
	select {
	case s.troubles <- t:
	default:
		s.host.Log().Warn("dropped the notification of a failure because too many are queued", "repository", t.Repository)
	}
}

// queueTroubles queues events for refused changes and failed schedules, which no ledger records. It runs
// until ctx is done.
func (s *Service) queueTroubles(ctx context.Context) {
	type troubleKey struct{ repository, who string }
	lastReported := map[troubleKey]time.Time{}

	for {
		var t service.Trouble
		select {
		case t = <-s.troubles:
		case <-ctx.Done():
			return
		}

		now := time.Now()
		e := notify.FailureEvent(now.UTC(), t.Branch, t.Err.Error())
		if t.Kind == service.Refused {
			maps.DeleteFunc(lastReported, func(_ troubleKey, at time.Time) bool { return now.Sub(at) >= refusalInterval })
			if _, has := lastReported[troubleKey{t.Repository, t.Who}]; has {
				continue
			}
			lastReported[troubleKey{t.Repository, t.Who}] = now
			e = notify.RefusalEvent(now.UTC(), t.Who, t.Branch, t.Err.Error())
		}
		s.logError(ctx, t.Repository, s.enqueueAfterScan(ctx, t.Repository, e))
	}
}

// enqueueAfterScan scans the repository before it queues e, so that e follows all earlier events.
func (s *Service) enqueueAfterScan(ctx context.Context, repository string, e notify.Event) error {
	s.scan(ctx, repository, s.host.Use)
	known, err := s.box.Read(repository)
	if err != nil || !known.HasAudience() {
		return err
	}
	return s.enqueue(ctx, repository, []notify.Event{e}, func(*outbox.State) error { return nil })
}
