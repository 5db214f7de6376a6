package dispatcher

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/words"
	"aergo/server/gateway"
	"aergo/server/notify"
	"aergo/server/notify/mailer"
	"aergo/server/notify/outbox"
)

// maxRound bounds the messages that are sent before they are noted, and so those that a crash has sent twice.
const maxRound = 50

// mail tries the first message of each reader to whom one is due. It returns what post does.
func (s *Service) mail(ctx context.Context, r route) (pause time.Duration, waits bool, err error) {
	select {
	case s.sessions <- struct{}{}:
		defer func() { <-s.sessions }()
	case <-ctx.Done():
		return 0, true, nil
	}

	state, err := s.box.Read(r.repository)
	if err != nil {
		return 0, false, err
	}
	due, pause, waits := dueReaders(state, time.Now())
	if len(due) == 0 {
		return pause, waits, nil
	}

	sent := s.sendRound(ctx, r.repository, due)
	return 0, true, s.change(context.WithoutCancel(ctx), r.repository, func(state *outbox.State) error {
		for name, a := range sent {
			switch reader := state.Reader(name); {
			case reader == nil:
			case a == nil:
				reader.Queue = outbox.Queue{}
			default:
				a.Outcome = reader.RecordAttempt(*a)
				s.report(byMail, *a, "repository", r.repository, "person", name)
			}
		}
		return nil
	})
}

// dueReaders returns the readers of the next round; or how long it is until there is one, and false if
// nothing waits.
func dueReaders(state *outbox.State, now time.Time) (due []outbox.Reader, pause time.Duration, waits bool) {
	for _, reader := range state.Readers {
		switch in, has := reader.Due(now); {
		case !has:
		case in == 0 && len(due) < maxRound:
			due = append(due, reader)
		case !waits || in < pause:
			pause, waits = in, true
		}
	}
	return due, pause, waits
}

// errBarred says that somebody gets no mail about a repository.
var errBarred = hint.With(errors.New("the person has no mail address, or no read access to the repository"),
	"add a mail address to the account, or give the person read access")

// sendRound returns the attempts by the names of readers: nil for a reader who is barred, and none where ctx
// has ended.
func (s *Service) sendRound(ctx context.Context, repository string, due []outbox.Reader) map[string]*outbox.Attempt {
	line := mailConn{server: &s.SMTP}
	defer line.close()

	sent := map[string]*outbox.Attempt{}
	for _, reader := range due {
		var to string
		var err error
		a := s.attempt(repository, reader.Waiting[0], func(e notify.Event, _ *outbox.Attempt) (bool, error) {
			if to, err = s.addressOf(ctx, reader.Name, repository); err == nil {
				err = line.send(ctx, s.composeMail(e, to))
			}
			return errors.Is(err, mailer.ErrRejected), err
		})

		switch {
		case err != nil && ctx.Err() != nil:
			return sent
		case errors.Is(err, errBarred):
			sent[reader.Name] = nil
		default:
			sent[reader.Name] = &a
		}
	}
	return sent
}

// addressOf returns where a person gets mail about a repository now, or errBarred.
func (s *Service) addressOf(ctx context.Context, name, repository string) (string, error) {
	p, err := s.people.Registry().ByName(name)
	if err != nil {
		return "", err
	}
	if p == nil || !p.IsActive() || p.Email == "" {
		return "", errBarred
	}

	err = s.host.Use(ctx, repository, func(r *repo.Repo) error {
		may, err := s.host.MayRead(ctx, p.Identity(), repository, r)
		if err == nil && !may {
			return errBarred
		}
		return err
	})
	if errors.Is(err, repo.ErrNoRepository) {
		err = errBarred
	}
	return p.Email, err
}

// mailConn is the connection of a round, which is made when it is needed.
type mailConn struct {
	server  *mailer.Server
	session *mailer.Session
	down    error // why there is none; the round does not ask twice
}

func (l *mailConn) send(ctx context.Context, what *mailer.Message) error {
	if l.session == nil && l.down == nil {
		l.session, l.down = l.server.Dial(ctx)
	}
	if l.down != nil {
		return l.down
	}

	err := l.session.Send(what)
	if err != nil {
		l.close()
	}
	return err
}

func (l *mailConn) close() {
	if l.session != nil {
		l.session.Close()
		l.session = nil
	}
}

func (s *Service) composeMail(e notify.Event, to string) *mailer.Message {
	d := e.Data
	l := &mailer.Message{From: s.from, To: to, ID: e.ID, Time: e.Time, Subject: "[" + d.Repository + "] " + d.Summary, Text: mailText(e)}
	if d.Proposal != nil {
		l.Thread = fmt.Sprintf("proposal.%d.%.16s", d.Proposal.Number, object.Sum([]byte(d.Repository)).String())
	}

	l.Text += "\n-- \nYou received this mail because you watch " + d.Repository + " or are involved. To change that, open its Watch page.\n"
	if s.url != "" {
		l.Text += s.url + gateway.Link(d.Repository, "watch") + "\n"
	}
	return l
}

// mailText writes an event for people. What users have written is indented or quoted, so that it cannot pass
// for the host's.
func mailText(e notify.Event) string {
	d := e.Data
	var details []string
	for _, c := range d.Commits {
		details = append(details, words.Clean(fmt.Sprintf("  %s %s: %s", c.Block.Short(), c.Author, c.Message)))
	}
	for _, x := range d.LeftOut {
		details = append(details, words.Clean(fmt.Sprintf("  %s %s: %s", x.Transaction, x.Cell, cmp.Or(x.Rule, x.Reason))))
	}
	if d.Cell != nil {
		details = append(details, "On "+words.Clean(d.Cell.String())+":")
	}
	for line := range strings.Lines(d.Text) {
		details = append(details, "> "+words.Clean(strings.TrimRight(line, "\r\n")))
	}
	if e.Type == notify.RuleRefused { // the error of a schedule reveals other hosts, and is not for all who may read
		details = append(details, "  "+words.Clean(d.Error))
	}

	paragraphs := []string{d.Summary, strings.Join(details, "\n"), d.URL}
	return strings.Join(slices.DeleteFunc(paragraphs, func(p string) bool { return p == "" }), "\n\n") + "\n"
}
