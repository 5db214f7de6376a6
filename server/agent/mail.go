package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/mail"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/server/notify/mailer"
)

// mailAction sends one email.
type mailAction struct {
	Server, User, Password  string
	Clear                   bool
	From, To, Subject, Text string
	Domains                 []string

	server            mailer.Server
	from              mail.Address
	to, subject, text pattern
}

func (m *mailAction) configure(s *Settings, j *jobSettings) (source string, err error) {
	m.server = mailer.Server{URL: m.Server, Clear: m.Clear, User: m.User}
	if err := m.server.Check(); err != nil {
		return "", fmt.Errorf("mail.server: %w", err)
	}
	if s.tls != nil {
		m.server.Roots = s.tls.RootCAs
	}
	from, err := mail.ParseAddress(m.From)
	if err != nil || mailer.CheckAddress(from.Address) != nil {
		return "", errors.New(`mail.from must be an address such as "Shop <shop@example.org>"`)
	}
	m.from = *from

	var errs [4]error
	m.server.Password, errs[0] = s.secret("mail.password", m.Password)
	m.to, errs[1] = j.parseSetting("mail.to", m.To, nil)
	m.subject, errs[2] = j.parseSetting("mail.subject", m.Subject, nil)
	m.text, errs[3] = j.parseSetting("mail.text", m.Text, nil)
	if err := cmp.Or(errs[:]...); err != nil {
		return "", err
	}

	switch to := m.to.withPlaceholder("\x00"); {
	case m.Subject == "":
		return "", errors.New("mail.subject is missing")
	case strings.Contains(to[strings.LastIndexByte(to, '@')+1:], "\x00"):
		if len(m.Domains) == 0 {
			return "", errors.New(`mail.to takes its domain from a value, so mail.domains must list the allowed domains, or be ["*"] for any`)
		}
	default:
		if err := mailer.CheckAddress(m.to.withPlaceholder("x")); err != nil {
			return "", fmt.Errorf("mail.to: %w", err)
		}
	}
	return m.Server, nil
}

func (m *mailAction) act(ctx context.Context, t task) (any, error) {
	l := &mailer.Message{From: m.from, ID: t.id, Time: t.time}
	var errs [3]error
	l.To, errs[0] = m.to.fill(t.values, nil)
	l.Subject, errs[1] = m.subject.fill(t.values, nil)
	l.Text, errs[2] = m.text.fill(t.values, nil)
	if err := cmp.Or(errs[:]...); err != nil {
		return nil, err
	}
	if !m.mayWriteTo(l.To) {
		return nil, failf("mail may not be sent to that address")
	}

	session, err := m.server.Dial(ctx)
	if errors.Is(err, mailer.ErrClear) {
		return nil, hint.With(errors.New("the server does not offer STARTTLS"),
			"use an smtps:// server, or set mail.clear = true to send without encryption")
	}
	if err != nil {
		return nil, err
	}
	defer session.Close()

	if err = session.Send(l); errors.Is(err, mailer.ErrRejected) {
		return nil, &failure{"the mail server rejects this message", err}
	}
	return nil, err
}

// mayWriteTo reports whether address is valid and in an allowed domain. It rejects % and !, which some
// servers treat as a route to another domain.
func (m *mailAction) mayWriteTo(address string) bool {
	_, domain, _ := strings.Cut(address, "@")
	isListed := slices.ContainsFunc(m.Domains, func(d string) bool { return d == "*" || strings.EqualFold(d, domain) })
	return mailer.CheckAddress(address) == nil && !strings.ContainsAny(address, `%!["`) && (isListed || len(m.Domains) == 0)
}
