package plumbing

import (
	"errors"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/access"
)

var (
	// ErrNoRepository means that a folder holds no repository.
	ErrNoRepository = problem.New("repo.no-repository", "no repository here")
	// ErrExists means that a repository cannot be created because the folder already holds a repository.
	ErrExists = problem.New("repo.exists", "repository already exists")
	// ErrFormat means that this program cannot read the version or layout of the repository folder.
	ErrFormat = problem.New("repo.format", "unsupported repository format")
	// ErrReplaced means that the folder now holds a different repository from the repository that was opened.
	ErrReplaced = problem.New("repo.replaced", "repository has been replaced")
	// ErrNoObject means that the repository has no object with the given hash.
	ErrNoObject = problem.New("repo.no-object", "object not found")
	// ErrNotPermitted means that the identity lacks a permission.
	ErrNotPermitted = access.ErrNotPermitted
	// ErrDelegated means that a change needs the repository's delegates, and this process cannot reach them.
	ErrDelegated = problem.New("repo.delegated", "the repository is run by delegates")
	// ErrNothing means that there is nothing to commit, merge or undo.
	ErrNothing = problem.New("repo.nothing", "nothing to do")
	// ErrClosed means that a repository was used after Close.
	ErrClosed = problem.New("repo.closed", "repository is closed")
	// ErrTooLarge means that a value exceeds a limit of the format.
	ErrTooLarge = problem.New("repo.too-large", "too large")
)

// WithGrantHint adds a hint on how to grant the permission to err, which should wrap ErrNotPermitted.
func WithGrantHint(permission string, err error) error {
	return hint.With(err, "ask an administrator to run aergo directory grant NAME "+permission)
}

// A RollbackError means that the objects of a failed change could not be removed.
type RollbackError struct{ err error }

func (e *RollbackError) Error() string { return "rollback failed: " + e.err.Error() }
func (e *RollbackError) Unwrap() error { return e.err }

// Ignore returns nil if err matches expected, and err otherwise.
func Ignore(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}
