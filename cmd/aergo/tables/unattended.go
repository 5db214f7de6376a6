package tables

import (
	"aergo/worktree"
	"aergo/worktree/disk"
)

// The parts of this package that aergo sync needs.

// TouchedFiles returns the working files that were modified since aergo last read or wrote them. It does not
// need an open repository.
func (a Commands) TouchedFiles() (map[string]disk.Stamp, error) {
	return fromFiles(a, nil, func(t *worktree.Tree) (map[string]disk.Stamp, error) { return t.Touched(), nil })
}

// ExplainFile adds a hint to an error about a working file.
func ExplainFile(err error) error { return explainFile(referToAdd(err)) }
