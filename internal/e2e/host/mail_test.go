package host_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"net"
	"net/textproto"
	"slices"
	"strings"
	"sync"
	"testing"

	"aergo/internal/test/accounts"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/server/notify/mailer"
	"aergo/server/people"
)

// submissionServer is an SMTP server like a provider's: it takes a login only with TLS, and mail only after a
// login as "aergo" with the password "hush".
type submissionServer struct {
	isImplicit bool   // TLS comes before the greeting
	hasNoTLS   bool   // it does not offer STARTTLS
	mechanism  string // PLAIN or LOGIN

	config *tls.Config
	mu     sync.Mutex
	heard  []string // the verbs, each after "tls " or "clear "
	text   string   // the last message
}

// start returns the settings that reach the server and trust it.
func (s *submissionServer) start(t *testing.T) mailer.Server {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(accounts.Certificate(t))
	must.Do(t, err)
	s.config = &tls.Config{Certificates: []tls.Certificate{pair}}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go s.serve(conn)
		}
	}()

	settings := mailer.Server{URL: "smtp://" + l.Addr().String(), User: "aergo", Password: "hush", Roots: x509.NewCertPool()}
	if s.isImplicit {
		settings.URL = "smtps://" + l.Addr().String()
	}
	settings.Roots.AddCert(pair.Leaf)
	return settings
}

func (s *submissionServer) serve(raw net.Conn) {
	defer func() { _ = raw.Close() }()
	conn, layer, isLoggedIn := textproto.NewConn(raw), "clear ", false
	secure := func() { conn, layer = textproto.NewConn(tls.Server(raw, s.config)), "tls " }
	if s.isImplicit {
		secure()
	}

	_ = conn.PrintfLine("220 ready")
	for line, err := conn.ReadLine(); err == nil; line, err = conn.ReadLine() {
		verb, rest, _ := strings.Cut(line, " ")
		s.mu.Lock()
		s.heard = append(s.heard, layer+verb)
		s.mu.Unlock()

		switch {
		case verb == "EHLO" && layer == "clear " && !s.hasNoTLS:
			_ = conn.PrintfLine("250-hello\r\n250 STARTTLS")
		case verb == "EHLO":
			_ = conn.PrintfLine("250-hello\r\n250 AUTH %s", s.mechanism)
		case verb == "STARTTLS":
			_ = conn.PrintfLine("220 go on")
			secure()
		case verb == "AUTH":
			isLoggedIn = s.logIn(conn, rest)
			_ = conn.PrintfLine("%s", map[bool]string{true: "235 welcome", false: "535 wrong password"}[isLoggedIn])
		case !isLoggedIn:
			_ = conn.PrintfLine("530 log in first")
		case verb == "DATA":
			_ = conn.PrintfLine("354 go on")
			text, _ := conn.ReadDotBytes()
			s.mu.Lock()
			s.text = string(text)
			s.mu.Unlock()
			_ = conn.PrintfLine("250 queued")
		default:
			_ = conn.PrintfLine("250 ok")
		}
	}
}

func (s *submissionServer) logIn(conn *textproto.Conn, request string) bool {
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	answers := func(question, want string) bool {
		_ = conn.PrintfLine("334 %s", encode(question))
		got, _ := conn.ReadLine()
		return got == encode(want)
	}
	if s.mechanism == "PLAIN" {
		return request == "PLAIN "+encode("\x00aergo\x00hush")
	}
	return request == "LOGIN" && answers("Username:", "aergo") && answers("Password:", "hush")
}

func (s *submissionServer) received() (heard []string, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.heard), s.text
}

func TestMailGoesOverTLSAfterALogin(t *testing.T) {
	t.Parallel()
	const afterGreeting = "tls EHLO, tls AUTH, tls MAIL, tls RCPT, tls DATA"
	for server, want := range map[*submissionServer]string{
		{mechanism: "PLAIN"}:                   "clear EHLO, clear STARTTLS, " + afterGreeting,
		{mechanism: "LOGIN"}:                   "clear EHLO, clear STARTTLS, " + afterGreeting,
		{mechanism: "PLAIN", isImplicit: true}: afterGreeting,
	} {
		s := newLocalDispatcher()
		s.SMTP, s.From, s.PasswordFile = server.start(t), "aergo@example.org", hosttest.SecretFile(t, "hush")
		s.SMTP.Password = "" // it comes from the file
		h := hosttest.NewShop(t, s)
		h.Hire("ben", "finance").Wants(200, "", hosttest.ShopAPI+"watch", map[string]string{"level": "all"})
		h.Do(people.Request{Verb: people.SetMail, Person: "ben", Email: "ben@example.org"})
		hosttest.Followed(t, h.People)
		h.Put("shop", "bolt", 2)

		must.Become(t, "a letter", func() bool {
			_, text := server.received()
			return strings.Contains(text, "To: <ben@example.org>\nSubject: [shop] ")
		})
		if heard, _ := server.received(); !strings.HasPrefix(strings.Join(heard, ", "), want) {
			t.Errorf("the server has heard %q, want %s", heard, want)
		}
		if strings.Contains(h.Logged(), "hush") {
			t.Error("the password is logged")
		}
	}
}

func TestAPasswordReachesNoDoubtfulMailServer(t *testing.T) {
	t.Parallel()
	plain, stranger := &submissionServer{mechanism: "PLAIN", hasNoTLS: true}, &submissionServer{mechanism: "PLAIN"}
	settings := plain.start(t)
	if _, err := settings.Dial(t.Context()); !errors.Is(err, mailer.ErrClear) {
		t.Errorf("without STARTTLS: %v", err)
	}
	settings = stranger.start(t)
	settings.Roots = x509.NewCertPool()
	if _, err := settings.Dial(t.Context()); !errors.As(err, new(x509.UnknownAuthorityError)) {
		t.Errorf("with an unknown certificate: %v", err)
	}

	for _, server := range []*submissionServer{plain, stranger} {
		if heard, _ := server.received(); strings.Contains(strings.Join(heard, ", "), "AUTH") {
			t.Errorf("the server has heard %q", heard)
		}
	}
}

// The operator can correct the password while the mail waits.
func TestAWrongMailPasswordRejectsNoMessage(t *testing.T) {
	t.Parallel()
	settings := (&submissionServer{mechanism: "LOGIN"}).start(t)
	settings.Password = "guess"
	_, err := settings.Dial(t.Context())
	if err == nil || !strings.Contains(err.Error(), "535") || errors.Is(err, mailer.ErrRejected) {
		t.Errorf("got %v", err)
	}
}
