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

// maxRound limits how many mails are sent before their delivery attempts are recorded, and thus how many
// mails can be sent twice after a crash.
const maxRound = 50

// mail tries to send the first queued message of each mail recipient (outbox.Reader) whose message is due. It
// returns the pause until the next call, and whether more messages may be queued.
func (s *Service) mail(ctx context.Context, r route) (pause time.Duration, more bool, err error) {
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
	due, pause, more := dueReaders(state, time.Now())
	if len(due) == 0 {
		return pause, more, nil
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

// dueReaders returns up to maxRound mail recipients whose first queued message is due. If there are none,
// waits reports whether any message is queued, and pause is the time until the earliest message is due.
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

// errNoRecipient means that a person cannot be sent mail about a repository.
var errNoRecipient = hint.With(errors.New("the person has no mail address, or no read access to the repository"),
	"add a mail address to the account, or give the person read access")

// sendRound sends the first queued mail of each recipient in due, and returns the attempts by recipient name.
// The entry is nil for a recipient who cannot be sent mail, and missing if ctx ended first.
func (s *Service) sendRound(ctx context.Context, repository string, due []outbox.Reader) map[string]*outbox.Attempt {
	conn := mailConn{server: &s.SMTP}
	defer conn.close()

	sent := map[string]*outbox.Attempt{}
	for _, reader := range due {
		var to string
		var err error
		a := s.attempt(repository, reader.Waiting[0], func(e notify.Event, _ *outbox.Attempt) (bool, error) {
			if to, err = s.addressOf(ctx, reader.Name, repository); err == nil {
				err = conn.send(ctx, s.composeMail(e, to))
			}
			return errors.Is(err, mailer.ErrRejected), err
		})

		switch {
		case err != nil && ctx.Err() != nil:
			return sent
		case errors.Is(err, errNoRecipient):
			sent[reader.Name] = nil
		default:
			sent[reader.Name] = &a
		}
	}
	return sent
}

// addressOf returns the current mail address of a person. It returns errNoRecipient if the person has none,
// is inactive, or may not read the repository.
func (s *Service) addressOf(ctx context.Context, name, repository string) (string, error) {
	p, err := s.people.Registry().ByName(name)
	if err != nil {
		return "", err
	}
	if p == nil || !p.IsActive() || p.Email == "" {
		return "", errNoRecipient
	}

	may, err := s.mayRead(ctx, p, repository)
	if err == nil && !may || errors.Is(err, repo.ErrNoRepository) {
		err = errNoRecipient
	}
	return p.Email, err
}

// mailConn is the SMTP connection for one round of messages. It connects on first use.
type mailConn struct {
	server  *mailer.Server
	session *mailer.Session
	dialErr error // set if connecting failed; the round does not retry
}

func (l *mailConn) send(ctx context.Context, msg *mailer.Message) error {
	if l.session == nil && l.dialErr == nil {
		l.session, l.dialErr = l.server.Dial(ctx)
	}
	if l.dialErr != nil {
		return l.dialErr
	}

	err := l.session.Send(msg)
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
	msg := &mailer.Message{From: s.from, To: to, ID: e.ID, Time: e.Time, Subject: "[" + d.Repository + "] " + d.Summary, Text: mailText(e)}
	if d.Proposal != nil {
		msg.Thread = fmt.Sprintf("proposal.%d.%.16s", d.Proposal.Number, object.Sum([]byte(d.Repository)).String())
	}

	msg.Text += "\n-- \nYou received this mail because you watch " + d.Repository + " or are involved. To change that, open its Watch page.\n"
	if s.url != "" {
		msg.Text += s.url + gateway.Link(d.Repository, "watch") + "\n"
	}
	return msg
}

// mailText returns the body of the mail about an event. Text written by users is indented or quoted, so that
// it cannot be mistaken for the host's.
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
	if e.Type == notify.RuleRefused { // a schedule's error reveals other hosts, so it is not mailed
		details = append(details, "  "+words.Clean(d.Error))
	}

	paragraphs := []string{d.Summary, strings.Join(details, "\n"), d.URL}
	return strings.Join(slices.DeleteFunc(paragraphs, func(p string) bool { return p == "" }), "\n\n") + "\n"
}
