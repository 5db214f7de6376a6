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
	// ErrAddress is returned for a string that is not the address of a repository.
	ErrAddress = problem.New("tunnel.address", "invalid repository address")
	// ErrUnreachable is returned when a host, or a proxy on the way to it, does not answer.
	ErrUnreachable = problem.New("tunnel.unreachable", "cannot connect")
	// ErrCertificate is returned when the certificate of a host or a proxy cannot be verified.
	ErrCertificate = problem.New("tunnel.certificate", "the server's certificate was rejected")
	// ErrIntercepted is returned when the answer does not come from a Server. Usually a proxy has answered.
	ErrIntercepted = problem.New("tunnel.intercepted", "the request did not reach an aergo daemon")
	// ErrToken is returned when a token is unknown or cannot be used.
	ErrToken = problem.New("tunnel.token", "the token was rejected")
	// ErrBusy is returned when a server has reached its limit of streams, or is stopping.
	ErrBusy = problem.New("tunnel.busy", "the host is busy")
	// ErrRefused is returned when a server does not support a protocol, or rejects a stream for another
	// reason.
	ErrRefused = problem.New("tunnel.refused", "the host refused the connection")

	errGone = problem.WithHint("try again; if several daemons share the address, the proxy must use sticky sessions",
		fmt.Errorf("%w: the daemon closed the connection, or was restarted", ErrUnreachable))
)

func tokenHint(host string) string {
	return "remove the token to sign in with your key, or set AERGO_TOKENS=TOKEN@" + host
}

// statusError is an HTTP response that does not come from a Server.
type statusError struct {
	responder string // the host or proxy that answered
	status    int
	message   string // the error message, if a gateway answered
	location  string
}

// statusOf builds a statusError from an HTTP response that was sent by something other than this package's
// [Server], such as a proxy.
func statusOf(responder string, resp *http.Response) *statusError {
	e := &statusError{responder: responder, status: resp.StatusCode}
	if to, err := resp.Location(); err == nil {
		to.RawQuery, to.User, to.Path = "", nil, strings.TrimSuffix(to.Path, pathSuffix)
		e.location = to.String()
	}

	var problem struct{ Error struct{ Message string } }
	if resp.Header.Get("Content-Type") == "application/json" && json.NewDecoder(io.LimitReader(resp.Body, 1<<10)).Decode(&problem) == nil {
		e.message = problem.Error.Message
	}
	return e
}

func (e *statusError) Unwrap() error { return ErrIntercepted }

func (e *statusError) Error() string {
	text := strings.TrimSpace(fmt.Sprintf("%v: %s returned %d %s", ErrIntercepted, e.responder, e.status, http.StatusText(e.status)))
	switch {
	case e.location != "":
		return fmt.Sprintf("%s, redirecting to %q", text, e.location)
	case e.message != "":
		return fmt.Sprintf("%s: %q", text, e.message)
	case e.status == http.StatusOK:
		return text + " with unexpected content, such as a web page"
	}
	return text
}

// Hint returns advice for the user.
func (e *statusError) Hint() string {
	const exempt = "ask the proxy's operator to forward POST requests for addresses that end in " + pathSuffix + " unchanged"
	switch {
	case e.location != "":
		return "if the repository has moved, use that address; if it is a sign-in page, " + exempt
	case e.status == http.StatusProxyAuthRequired:
		return "give the proxy your name and password: HTTPS_PROXY=http://NAME:PASSWORD@PROXY:PORT"
	case e.status == http.StatusMisdirectedRequest:
		return "ask the daemon's operator to add the host's name to gateway_names"
	case e.status == http.StatusRequestEntityTooLarge:
		return "ask the proxy's operator to allow larger requests, as with client_max_body_size 1m in nginx"
	case e.status == http.StatusNotFound, e.status == http.StatusMethodNotAllowed:
		return "use the address of the repository's web page"
	case e.status >= http.StatusInternalServerError:
		return "the proxy cannot reach the daemon; try again later, or ask the host's operator whether the daemon is running"
	}
	return exempt
}

// explainNoAnswer returns a descriptive error for a request that got no answer. proxy is the proxy that the
// request went through, or nil.
func explainNoAnswer(err error, to Address, proxy *url.URL) error {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err // drop the wrapper, which repeats the address
	}

	var unverified *tls.CertificateVerificationError
	var network *net.OpError
	switch {
	case errors.Is(err, ErrIntercepted):
		return err
	case errors.As(err, &unverified):
		return badCertificate(unverified)
	case errors.Is(err, http.ErrSchemeMismatch):
		return problem.WithHint("use http://, or the port on which the proxy serves HTTPS",
			fmt.Errorf("%w: %s does not support TLS", ErrUnreachable, to.Host()))
	case proxy != nil && errors.As(err, &network) && network.Op == "proxyconnect":
		return problem.WithHint("check HTTPS_PROXY, or set NO_PROXY="+to.url.Hostname()+" to bypass the proxy",
			fmt.Errorf("%w to the proxy %s: %w", ErrUnreachable, proxy.Host, network.Err))
	case proxy != nil:
		return problem.WithHint("check the address, and that the proxy in HTTPS_PROXY may reach it; to bypass the proxy, add the host to NO_PROXY",
			fmt.Errorf("%w to %s through the proxy %s: %w", ErrUnreachable, to.Host(), proxy.Host, err))
	}
	return fmt.Errorf("%w to %s: %w", ErrUnreachable, to.Host(), err)
}

func badCertificate(e *tls.CertificateVerificationError) error {
	if unknown := new(x509.UnknownAuthorityError); errors.As(e.Err, unknown) && len(e.UnverifiedCertificates) > 0 {
		issuer := e.UnverifiedCertificates[len(e.UnverifiedCertificates)-1].Issuer.String()
		return problem.WithHint("add your organization's certificate, or the host's own .daemon/http.crt, to AERGO_HOME/authorities.pem, "+
			"or set AERGO_AUTHORITIES to its file",
			fmt.Errorf("%w: it is signed by the unknown authority %q", ErrCertificate, issuer))
	}
	return fmt.Errorf("%w: %w", ErrCertificate, e.Err)
}

// statusIs reports whether err is a statusError with one of the given statuses.
func statusIs(err error, statuses ...int) bool {
	answer, ok := errors.AsType[*statusError](err)
	return ok && slices.Contains(statuses, answer.status)
}
