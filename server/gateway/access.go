package gateway

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"

	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
	"aergo/repo/ref"
)

var (
	// ErrDenied is wrapped by Access.Allow if an identity may not do something.
	ErrDenied = errors.New("denied")
	// ErrBadToken is wrapped by Access.Authenticate for an unknown token.
	ErrBadToken = errors.New("unknown token")
)

// Action is the kind of access to a repository that a caller asks for.
type Action string

// The values of [Action]: the things that a caller may be allowed to do with a repository.
const (
	Read    Action = "read"
	Propose Action = "propose"
	Edit    Action = "edit" // change rows through forms on pages; see Editor
)

// Access authenticates callers and authorizes their actions. It is safe for concurrent use. The zero identity
// is an anonymous caller.
type Access interface {
	// Authenticate returns the identity that a bearer token belongs to, or an error that
	// wraps ErrBadToken.
	Authenticate(ctx context.Context, token string) (object.Identity, error)
	// Allow returns nil if an identity may perform an action on a branch of a repository, or on the whole
	// repository if branch is empty. Otherwise it returns an error that wraps ErrDenied. The repository need
	// not exist.
	Allow(ctx context.Context, who object.Identity, repository string, action Action, branch ref.Name) error
}

// Repositories supplies the repositories that a gateway serves. It is safe for concurrent use.
type Repositories interface {
	// Names returns all names, sorted. Access decides which of them a caller sees.
	Names(ctx context.Context) ([]string, error)
	// Open returns a repository as a visitor sees it ([repo.Repo.For]), or an error that wraps
	// repo.ErrNoRepository. The gateway calls release when it is done with it.
	Open(ctx context.Context, who object.Identity, name string) (r Repository, release func(), err error)
}

// Repository is the repository API, plus the methods that need the repository open in this process. repo.Repo
// implements it. It is safe for concurrent use.
type Repository interface {
	repo.API
	Inside() *plumbing.Repository
	Object(ctx context.Context, h object.Hash) ([]byte, error)
	RowsFrom(ctx context.Context, tableName, at string, tuple []byte, fn func(repo.Row) error) error
	QueryWithin(ctx context.Context, view repo.QueryView, req repo.QueryRequest, fn func(repo.QueryRow) error) error
}

var _ Repository = (*repo.Repo)(nil)

// LineSubmitter signs operations with an identity's key and submits them. It is safe for
// concurrent use.
type LineSubmitter interface {
	// SubmitLines signs and submits operations given as JSON lines, in the format of repo.Repo.ApplyLines.
	// The gateway has already checked with [Access] that the identity may perform the action Propose. The
	// error wraps repo.ErrNotPermitted if the server does not hold the identity's key.
	SubmitLines(ctx context.Context, who object.Identity, repository string, branch ref.Name, in io.Reader) (repo.SubmittedLines, error)
	// HasKey reports whether the server holds an identity's key, in which case pages offer to call contracts
	// in its name.
	HasKey(ctx context.Context, who object.Identity, repository string) bool
	// GatherLines queues operations, given as JSON lines, that are independent of each other. Those of
	// several requests are signed as one batch. The caller's rights have been checked, as for SubmitLines.
	GatherLines(ctx context.Context, who object.Identity, repository string, branch ref.Name, in io.Reader) (*gather.Ticket, error)
	// SubmitFile submits the row of a file whose content is already stored, and returns when a block has
	// applied or excluded the row. The gateway has already checked with [Access] that the caller may perform
	// the action Propose. The error wraps repo.ErrNothing if the row is unchanged.
	SubmitFile(ctx context.Context, who object.Identity, repository string, branch ref.Name, p filetable.Placement) (repo.SubmitResult, error)
}

// bearerToken returns the token in an Authorization header, and reports whether its scheme is Bearer.
func bearerToken(header string) (token string, ok bool) {
	scheme, token, _ := strings.Cut(header, " ")
	return strings.TrimSpace(token), strings.EqualFold(scheme, "Bearer")
}

// identify returns the caller, who is anonymous if the request has no token. A browser sends the token as the
// password of Basic authentication. Submissions need a bearer token, which no other site can make a browser
// send.
func (g *Gateway) identify(r *http.Request) (who object.Identity, bearer bool, err error) {
	header := r.Header.Values("Authorization")
	if len(header) == 0 && g.opts.Session != nil {
		who, err = g.opts.Session(r)
	}
	if len(header) == 0 {
		return who, false, err
	}
	token, bearer := bearerToken(header[0])
	if !bearer {
		_, password, basic := r.BasicAuth()
		if !basic {
			return object.Identity{}, false, errBadToken
		}
		token = password
	}
	if len(header) > 1 || token == "" {
		return object.Identity{}, false, errBadToken
	}
	who, err = g.opts.Access.Authenticate(r.Context(), token)
	switch {
	case errors.Is(err, ErrBadToken), err == nil && who == object.Identity{}:
		return object.Identity{}, false, errBadToken
	case err != nil:
		return object.Identity{}, false, err
	}
	return who, bearer, nil
}
