// Package dispatcher is the service that sends a daemon's notifications: it finds the events of its
// repositories, and delivers them by webhooks and by mail, at least once and in order. It also has the routes
// and pages that manage both.
//
// It never delays a change of a repository, and no receiver delays another. It writes nothing to a ledger,
// and logs neither secrets nor the addresses of webhooks.
package dispatcher

import (
	"context"
	"net/mail"
	"os"
	"strings"
	"time"

	"aergo/server/daemon/service"
	"aergo/server/daemon/setting"
	"aergo/server/jobs"
	"aergo/server/notify/mailer"
	"aergo/server/notify/outbox"
	"aergo/server/notify/webhook"
	"aergo/server/people/signin"
)

const (
	// signalPollInterval is how often the service checks whether a command has changed an outbox.
	signalPollInterval = 250 * time.Millisecond
	// maxSessions bounds the connections to the mail server.
	maxSessions = 4
)

// Service implements service.Service. Once it has started it is safe for concurrent use.
type Service struct {
	Allowed      []string // addresses and ranges that are not public, and may get webhooks
	Redirects    bool
	SMTP         mailer.Server
	From         string
	PasswordFile string

	host     service.Host
	box      *outbox.Box
	people   *signin.Service
	url      string // the gateway's URL for browsers; empty if unknown
	poster   *webhook.Poster
	from     mail.Address
	sessions chan struct{}
	troubles chan service.Trouble
	metrics  metrics
	couriers *jobs.Drainer[route]
}

// Settings implements service.Configurable.
func (s *Service) Settings() []setting.Setting {
	return []setting.Setting{
		{
			Name: "hook_allow", Help: "let webhooks reach a `RANGE` of addresses that are not public, such as 10.1.0.0/16; may be repeated",
			Into: &s.Allowed,
		},
		{Name: "hook_redirects", Help: "let webhooks follow the redirects 307 and 308", Into: &s.Redirects},
		{Name: "smtp_url", Help: "send mail through the server at `URL`: smtps://HOST, or smtp://HOST for STARTTLS", Into: &s.SMTP.URL},
		{Name: "smtp_from", Help: "send mail from `ADDRESS`", Into: &s.From},
		{Name: "smtp_user", Help: "log in to the mail server as `NAME`", Into: &s.SMTP.User},
		{Name: "smtp_password", Help: "log in to the mail server with the password in `FILE`", Into: &s.PasswordFile, IsPath: true},
		{Name: "smtp_clear", Help: "skip STARTTLS, for a mail server on this machine or in a trusted network", Into: &s.SMTP.Clear},
	}
}

// Check implements service.Configurable.
func (s *Service) Check() error {
	if _, err := webhook.ParseRanges(s.Allowed); err != nil {
		return setting.Invalidf("hook_allow", "%v", err)
	}
	if !s.isMailEnabled() {
		if s.From != "" || s.SMTP.User != "" || s.PasswordFile != "" || s.SMTP.Clear {
			return setting.Invalidf("smtp_url", "it is required when other mail settings are set")
		}
		return nil
	}

	if err := s.SMTP.Check(); err != nil {
		return setting.Invalidf("smtp_url", "%v", err)
	}
	switch from, err := mail.ParseAddress(s.From); {
	case err != nil || mailer.CheckAddress(from.Address) != nil:
		return setting.Invalidf("smtp_from", "%q is not an address such as aergo@example.org", s.From)
	case (s.SMTP.User == "") != (s.PasswordFile == ""):
		return setting.Invalidf("smtp_user", "it must be set together with smtp_password")
	case s.SMTP.Clear && (s.SMTP.User != "" || strings.HasPrefix(s.SMTP.URL, "smtps:")):
		return setting.Invalidf("smtp_clear", "it cannot be combined with a password or with smtps://")
	}
	return nil
}

func (s *Service) isMailEnabled() bool { return s.SMTP.URL != "" }

// Start implements service.Service.
func (s *Service) Start(host service.Host) error {
	allowed, err := webhook.ParseRanges(s.Allowed)
	if err != nil {
		return err
	}
	folder, err := host.Folder(outbox.Folder)
	if err != nil {
		return err
	}
	if err := s.readMailSettings(); err != nil {
		return err
	}
	keys, err := host.Keys()
	if err != nil {
		return err
	}
	if s.box, err = outbox.OpenOn(host.Root(), folder, keys); err != nil {
		return err
	}

	s.people = service.Find[*signin.Service](host.Services())
	s.host, s.url = host, strings.TrimSuffix(s.people.URL, "/")
	s.poster = webhook.NewPoster(allowed, s.Redirects)
	s.sessions, s.troubles = make(chan struct{}, maxSessions), make(chan service.Trouble, maxTroubles)
	s.couriers = &jobs.Drainer[route]{Go: host.Go, Step: s.deliver, ErrorPause: errorPause}

	host.Show(s.part())
	host.OnChange(func(ctx context.Context, repository string) { s.scan(ctx, repository, host.Use) })
	host.Go(s.catchUp)
	host.Go(s.queueTroubles)
	host.Go(s.pollSignals)
	return nil
}

func (s *Service) readMailSettings() error {
	if !s.isMailEnabled() {
		return nil
	}
	from, err := mail.ParseAddress(s.From)
	if err != nil {
		return err
	}
	s.from = *from
	if s.PasswordFile == "" {
		return nil
	}

	text, err := os.ReadFile(s.PasswordFile)
	if err != nil {
		return setting.Invalidf("smtp_password", "%v", err)
	}
	s.SMTP.Password = strings.TrimRight(string(text), "\r\n")
	return nil
}

// catchUp resumes the deliveries that were queued when the daemon stopped, and scans for events that have
// happened since.
func (s *Service) catchUp(ctx context.Context) {
	names, err := s.host.Names()
	s.logError(ctx, "", err)

	for _, name := range names {
		if ctx.Err() == nil {
			s.resume(ctx, name)
			s.scan(ctx, name, s.host.Peek)
		}
	}
}

// pollSignals periodically looks for repositories in which an aergo command has queued notifications, and
// starts to deliver them. It runs until ctx is done.
func (s *Service) pollSignals(ctx context.Context) {
	defer s.poster.Close()
	jobs.Every(ctx, signalPollInterval, func() {
		names, err := s.box.Signaled()
		s.logError(ctx, "", err)
		for _, name := range names {
			s.resume(ctx, name)
			s.scan(ctx, name, s.host.Use) // a branch may have moved since the command read the heads
		}
	})
}

// resume starts to deliver the queued events in a repository's outbox.
func (s *Service) resume(ctx context.Context, repository string) {
	state, err := s.box.Read(repository)
	s.logError(ctx, repository, err)
	if err == nil {
		s.metrics.setQueued(state)
		s.dispatch(state)
	}
}

// OnMove implements service.MoveListener. Webhooks and mail subscriptions move with a renamed repository, and
// are removed with a deleted one.
func (s *Service) OnMove(ctx context.Context, name, newName string) {
	s.logError(ctx, name, s.box.Move(ctx, name, newName))
	s.metrics.setQueued(&outbox.State{Repository: name})
	if newName != "" {
		s.resume(ctx, newName)
	}
}

// change applies fn to the outbox state of a repository, and starts to deliver the events that are then
// queued.
func (s *Service) change(ctx context.Context, repository string, fn func(*outbox.State) error) error {
	state, err := s.box.Change(ctx, repository, func(state *outbox.State) error {
		err := fn(state)
		if err == nil {
			s.metrics.setQueued(state) // under the lock, so that an older count cannot overwrite this one
		}
		return err
	})
	if err == nil {
		s.dispatch(state)
	}
	return err
}

// logError logs err, unless it is nil or the daemon is stopping.
func (s *Service) logError(ctx context.Context, repository string, err error) {
	if err != nil && ctx.Err() == nil {
		s.host.Log().Error("notifications", "repository", repository, "error", err)
	}
}
