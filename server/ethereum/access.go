package ethereum

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/ethereum/jsonrpc"
	"aergo/server/gateway"
)

// endpoint identifies the client of a request, and the chain that it addresses.
type endpoint struct {
	who         object.Identity // zero for an anonymous client
	repository  string
	branch      ref.Name // empty for the checked-out branch
	isDeveloper bool     // a development branch, where any client may do anything
}

func (e endpoint) isAnonymous() bool { return e.who == object.Identity{} && !e.isDeveloper }

// httpError is an error about a request as a whole, with its HTTP status.
type httpError struct {
	error
	status int
}

func (r httpError) Unwrap() error { return r.error }

func httpErrorf(status int, format string, args ...any) error {
	return httpError{jsonrpc.Errorf(jsonrpc.CodeRefused, format, args...), status}
}

func statusOf(err error) int {
	if r, ok := errors.AsType[httpError](err); ok {
		return r.status
	}
	return http.StatusInternalServerError
}

// maxNameParts limits the path components of a repository's name, since each costs an access check.
const maxNameParts = 16

const needsToken = "add ?token=TOKEN to the address; the operator creates one with aergo daemon token NAME"

// admit authorizes a request and returns its endpoint. A repository that the sender may not read is reported
// as missing.
func (s *Server) admit(r *http.Request) (at endpoint, err error) {
	if err := s.checkSite(r); err != nil {
		return at, err
	}
	if at.who, err = s.identify(r); err != nil {
		return at, err
	}

	path := strings.Trim(r.URL.Path, "/")
	if name, is := s.developmentBranch(path); is {
		return endpoint{at.who, s.opts.Development, name, true}, nil
	}
	if path == "" {
		return at, httpErrorf(http.StatusNotFound, "the address must end with /REPOSITORY or /REPOSITORY/BRANCH")
	}

	// Both the repository and the branch may have slashes in their names, but repositories are never nested,
	// so the first match is right.
	parts := strings.Split(path, "/")
	for n := 1; n <= min(len(parts), maxNameParts); n++ {
		at.repository, at.branch = strings.Join(parts[:n], "/"), ref.Name(strings.Join(parts[n:], "/"))
		if err := s.opts.Access.Allow(r.Context(), at.who, at.repository, gateway.Read, ""); !errors.Is(err, gateway.ErrDenied) {
			return at, err
		}
	}
	if at.isAnonymous() {
		return at, httpErrorf(http.StatusNotFound, "%.80q: no such repository, or it is private: %s", path, needsToken)
	}
	return at, httpErrorf(http.StatusNotFound, "%.80q: no such repository, or %s may not read it", path, at.who.Name)
}

// checkSite rejects requests for an unknown host name, and requests from web pages whose origin the operator
// has not allowed. Wallets that are browser extensions are allowed.
func (s *Server) checkSite(r *http.Request) error {
	host := strings.ToLower((&url.URL{Host: r.Host}).Hostname())
	if len(s.opts.Hosts) > 0 && !slices.Contains(s.opts.Hosts, host) {
		return httpErrorf(http.StatusMisdirectedRequest, "this daemon does not accept that host name; the operator can add it with --gateway-names")
	}

	origin := r.Header.Get("Origin")
	scheme, _, _ := strings.Cut(origin, "://")
	isWallet := scheme == "chrome-extension" || scheme == "moz-extension" || scheme == "safari-web-extension"
	if origin != "" && !isWallet && !s.opts.Origins.Has(r) {
		return httpErrorf(http.StatusForbidden, "requests from %.80q are not allowed; the operator can allow them with --origins", origin)
	}
	return nil
}

// identify returns the identity of a request's token, or the zero identity if there is no token. It also
// accepts a token in the URL, which is the only place where wallets can put one.
func (s *Server) identify(r *http.Request) (object.Identity, error) {
	token, header := r.URL.Query().Get("token"), r.Header.Get("Authorization")
	if scheme, rest, _ := strings.Cut(header, " "); strings.EqualFold(scheme, "Bearer") {
		token = strings.TrimSpace(rest)
	} else if _, password, isBasic := r.BasicAuth(); isBasic {
		token = password
	}
	if token == "" && header == "" {
		return object.Identity{}, nil
	}

	who, err := s.opts.Access.Authenticate(r.Context(), token)
	if errors.Is(err, gateway.ErrBadToken) {
		err = httpErrorf(http.StatusUnauthorized, "unknown token: the operator creates one with aergo daemon token NAME")
	}
	return who, err
}

// checkWrite refuses a client that may not send transactions to the branch.
func (v *visit) checkWrite() error {
	switch {
	case v.isDeveloper:
		return nil
	case v.isAnonymous():
		return errRefused("sending a transaction needs a token: %s", needsToken)
	}

	err := v.opts.Access.Allow(v.ctx, v.who, v.repository, gateway.Propose, v.branch)
	if errors.Is(err, gateway.ErrDenied) {
		v.opts.Log.Warn("denied", "entrance", "ethereum", "identity", v.who.Name, "repository", v.repository, "branch", string(v.branch))
		hint := fmt.Sprintf("ask an administrator to run aergo directory grant %s write", v.who.Name)
		return errRefused("%s has no write access to branch %s: %s", v.who.Name, v.branch, hint)
	}
	return err
}

// errRefused returns the JSON-RPC error for a request that is valid but refused.
func errRefused(format string, args ...any) error {
	return jsonrpc.Errorf(jsonrpc.CodeRefused, format, args...)
}

// errInvalidParams returns the JSON-RPC error for invalid parameters.
func errInvalidParams(format string, args ...any) error {
	return jsonrpc.Errorf(jsonrpc.CodeParams, format, args...)
}
