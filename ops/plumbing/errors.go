package plumbing

import (
	"errors"

	"aergo/internal/hint"
	"aergo/internal/problem"
)

var (
	// ErrNoRepository says that a folder holds no repository.
	ErrNoRepository = problem.New("repo.no-repository", "no repository here")
	// ErrExists says that a folder in which a repository was to be made holds one already.
	ErrExists = problem.New("repo.exists", "repository exists already")
	// ErrFormat says that the repository's folder is of a version or shape that this program does not read.
	ErrFormat = problem.New("repo.format", "repository format not understood")
	// ErrReplaced says that a repository's folder holds another repository than the one that was opened.
	ErrReplaced = problem.New("repo.replaced", "repository has been replaced")
	// ErrNoObject says that the repository holds no object of this hash.
	ErrNoObject = problem.New("repo.no-object", "object not here")
	// ErrNotPermitted says that the identity may not do what was asked.
	ErrNotPermitted = problem.New("repo.not-permitted", "not permitted")
	// ErrDelegated says that only the delegates of the repository can make a change, and that this process
	// cannot reach them.
	ErrDelegated = problem.New("repo.delegated", "the repository is run by delegates")
	// ErrNothing says that there is nothing to commit, merge or undo.
	ErrNothing = problem.New("repo.nothing", "nothing to do")
	// ErrClosed says that a repository was used after Close.
	ErrClosed = problem.New("repo.closed", "repository is closed")
	// ErrTooLarge says that a value is above a limit of the format.
	ErrTooLarge = problem.New("repo.too-large", "too large")
)

// Ungranted adds a hint on how to grant a permission to an error that wraps ErrNotPermitted.
func Ungranted(permission string, err error) error {
	return hint.With(err, "an administrator gives the permission: aergo directory grant NAME "+permission)
}

// RollbackError says that objects of a change that failed could not be removed again.
type RollbackError struct{ err error }

func (e *RollbackError) Error() string { return "roll back: " + e.err.Error() }
func (e *RollbackError) Unwrap() error { return e.err }

// Ignore returns err, or nil if err wraps the expected error.
func Ignore(err, expected error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}
