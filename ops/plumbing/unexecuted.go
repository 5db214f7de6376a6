package plumbing

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"aergo/internal/problem"
	"aergo/repo/durable"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// ErrUnexecuted says that blocks which a clone took without executing them are not valid, so that nothing
// that builds on them counts.
var ErrUnexecuted = problem.New("repo.unexecuted", "the remote that this clone was made from has given it an invalid history")

// UnexecutedFile exists while a clone has blocks that have not been executed here.
const UnexecutedFile = "unexecuted.json"

// Unexecuted says which blocks a clone has as they came from its remote, and has not executed yet. Their
// hashes and signatures have been checked; the results of their transactions are taken on trust.
type Unexecuted struct {
	Remote    ref.Name      `json:"remote"`
	Heads     []object.Hash `json:"heads"`     // with all blocks that they lead to
	Certified bool          `json:"certified"` // the delegates of a network have signed what the remote has
	// Unchecked says that the packs are the remote's own files, of which only the objects that were read have
	// been hashed.
	Unchecked bool `json:"unchecked,omitempty"`
}

// Unexecuted returns what this clone has not executed yet, nil for nothing.
func (r *Repository) Unexecuted() (*Unexecuted, error) {
	data, err := ReadFile(r.FS, UnexecutedFile, 64<<20)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	u := &Unexecuted{}
	if err := json.Unmarshal(data, u); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", UnexecutedFile, ErrFormat, err)
	}
	return u, nil
}

// SetUnexecuted records what this clone has not executed yet, durably; nil for nothing.
func (r *Repository) SetUnexecuted(u *Unexecuted) error {
	if u == nil {
		return Ignore(r.FS.Remove(UnexecutedFile), os.ErrNotExist)
	}
	data, err := json.MarshalIndent(u, "", "  ")
	if err != nil {
		return err
	}
	return durable.Replace(r.FS, UnexecutedFile, append(data, '\n'), 0o644)
}
