package tunnel

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"aergo/internal/problem"
)

var (
	// ErrAddress says that a text is not the address of a repository.
	ErrAddress = problem.New("tunnel.address", "this is not the address of a repository")
	// ErrUnreachable says that a host, or the proxy on the way to it, does not answer.
	ErrUnreachable = problem.New("tunnel.unreachable", "there is no connection")
	// ErrCertificate says that the certificate of a host or a proxy does not hold.
	ErrCertificate = problem.New("tunnel.certificate", "the certificate is not accepted")
	// ErrIntercepted says that something else than a Server has answered: as a rule, a proxy.
	ErrIntercepted = problem.New("tunnel.intercepted", "the request has not reached a daemon")
	// ErrToken says that a token is not known, or cannot be used.
	ErrToken = problem.New("tunnel.token", "the token is not accepted")
	// ErrBusy says that a server has as many streams as it holds, or stops.
	ErrBusy = problem.New("tunnel.busy", "the host is busy")
	// ErrRefused says that a server does not speak a protocol, or takes no stream for another reason.
	ErrRefused = problem.New("tunnel.refused", "the host refuses the stream")

	errGone = withHint("run it again; if several daemons share the address, the proxy has to keep each client with one of them",
		fmt.Errorf("%w: the daemon has ended the stream, or was restarted", ErrUnreachable))
)

// hintedError is an error that knows what may help.
type hintedError struct {
	error
	hint string
}

func withHint(hint string, err error) error { return &hintedError{err, hint} }

func (e *hintedError) Unwrap() error { return e.error }
func (e *hintedError) Hint() string  { return e.hint }

func tokenHint(host string) string {
	return "leave it out, and be known by your key; or set AERGO_TOKENS=TOKEN@" + host
}

// statusError is an answer that is not the server's.
type statusError struct {
	who      string // has answered
	status   int
	words    string // of a gateway, if they are its
	location string
}

// statusOf reads what an answer that is not the server's has to say.
func statusOf(who string, resp *http.Response) *statusError {
	e := &statusError{who: who, status: resp.StatusCode}
	if to, err := resp.Location(); err == nil {
		to.RawQuery, to.User, to.Path = "", nil, strings.TrimSuffix(to.Path, pathSuffix)
		e.location = to.String()
	}

	var problem struct{ Error struct{ Message string } }
	if resp.Header.Get("Content-Type") == "application/json" && json.NewDecoder(io.LimitReader(resp.Body, 1<<10)).Decode(&problem) == nil {
		e.words = problem.Error.Message
	}
	return e
}

func (e *statusError) Unwrap() error { return ErrIntercepted }

func (e *statusError) Error() string {
	text := strings.TrimSpace(fmt.Sprintf("%v: %s answers %d %s", ErrIntercepted, e.who, e.status, http.StatusText(e.status)))
	switch {
	case e.location != "":
		return fmt.Sprintf("%s, and points to %q", text, e.location)
	case e.words != "":
		return fmt.Sprintf("%s: %q", text, e.words)
	case e.status == http.StatusOK:
		return text + " with something else, such as a page"
	}
	return text
}

// Hint says what may help.
func (e *statusError) Hint() string {
	const exempt = "ask the proxy's operator to let POST to addresses that end in " + pathSuffix + " through as it is"
	switch {
	case e.location != "":
		return "if the repository has moved, use that address; if it is a page to sign in, " + exempt
	case e.status == http.StatusProxyAuthRequired:
		return "give the proxy your name and password: HTTPS_PROXY=http://NAME:PASSWORD@PROXY:PORT"
	case e.status == http.StatusMisdirectedRequest:
		return "ask the daemon's operator to add the host's name to gateway_names"
	case e.status == http.StatusRequestEntityTooLarge:
		return "ask the proxy's operator to allow larger requests: client_max_body_size 1m in nginx"
	case e.status == http.StatusNotFound, e.status == http.StatusMethodNotAllowed:
		return "check the address: it is that of the repository's pages, on a daemon that is later than version 0.2"
	case e.status >= http.StatusInternalServerError:
		return "the proxy gets no answer from the daemon: try again later, or ask the host's operator whether the daemon runs"
	}
	return exempt
}

// explainNoAnswer explains why a request has had no answer. proxy is the one that it went to, or nil.
func explainNoAnswer(err error, to Address, proxy *url.URL) error {
	if wrapped := new(url.Error); errors.As(err, &wrapped) {
		err = wrapped.Err // which does not repeat the address
	}

	var unverified *tls.CertificateVerificationError
	var network *net.OpError
	switch {
	case errors.Is(err, ErrIntercepted):
		return err
	case errors.As(err, &unverified):
		return badCertificate(unverified)
	case errors.Is(err, http.ErrSchemeMismatch):
		return withHint("write http://, or name the port of the proxy that has the certificate",
			fmt.Errorf("%w: %s speaks no TLS", ErrUnreachable, to.Host()))
	case proxy != nil && errors.As(err, &network) && network.Op == "proxyconnect":
		return withHint("check HTTPS_PROXY; NO_PROXY="+to.url.Hostname()+" goes without it",
			fmt.Errorf("%w to the proxy %s: %w", ErrUnreachable, proxy.Host, network.Err))
	case proxy != nil:
		return fmt.Errorf("%w to %s through the proxy %s: %w", ErrUnreachable, to.Host(), proxy.Host, err)
	}
	return fmt.Errorf("%w to %s: %w", ErrUnreachable, to.Host(), err)
}

func badCertificate(e *tls.CertificateVerificationError) error {
	if unknown := new(x509.UnknownAuthorityError); errors.As(e.Err, unknown) && len(e.UnverifiedCertificates) > 0 {
		issuer := e.UnverifiedCertificates[len(e.UnverifiedCertificates)-1].Issuer.String()
		return withHint("if that is your company's, put its certificate into authorities.pem in AERGO_HOME, or name the file in AERGO_AUTHORITIES",
			fmt.Errorf("%w: the authority %q is not known here", ErrCertificate, issuer))
	}
	return fmt.Errorf("%w: %w", ErrCertificate, e.Err)
}

// statusIs reports whether an error is an answer with one of some statuses.
func statusIs(err error, statuses ...int) bool {
	var answer *statusError
	return errors.As(err, &answer) && slices.Contains(statuses, answer.status)
}
