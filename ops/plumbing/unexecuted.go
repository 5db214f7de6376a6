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

// ErrUnexecuted means that blocks which a clone accepted without executing them have turned out to be
// invalid.
var ErrUnexecuted = problem.New("repo.unexecuted", "this clone received an invalid history from the remote that it was cloned from")

// UnexecutedFile exists while a clone has blocks that have not been executed here.
const UnexecutedFile = "unexecuted.json"

// UnexecutedBlocks lists the blocks that a clone has copied from its remote but not executed yet. Their
// hashes and signatures have been checked; the results of their transactions are taken on trust.
type UnexecutedBlocks struct {
	Remote    ref.Name      `json:"remote"`
	Heads     []object.Hash `json:"heads"`     // the heads and all their ancestors are unexecuted
	Certified bool          `json:"certified"` // the delegates of a network have signed the remote's heads
	// Unchecked is set if the packs are shared with the remote, so that only the objects read so far have
	// been hashed.
	Unchecked bool `json:"unchecked,omitempty"`
}

// Unexecuted returns the blocks that the clone has not executed yet, or nil if there are none.
func (r *Repository) Unexecuted() (*UnexecutedBlocks, error) {
	data, err := durable.ReadFile(r.FS, UnexecutedFile, 64<<20)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	u := &UnexecutedBlocks{}
	if err := json.Unmarshal(data, u); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", UnexecutedFile, ErrFormat, err)
	}
	return u, nil
}

// SetUnexecuted durably records the blocks that the clone has not executed yet. nil removes the record.
func (r *Repository) SetUnexecuted(u *UnexecutedBlocks) error {
	if u == nil {
		return Ignore(r.FS.Remove(UnexecutedFile), os.ErrNotExist)
	}
	data, err := json.MarshalIndent(u, "", "  ")
	if err != nil {
		return err
	}
	return durable.Replace(r.FS, UnexecutedFile, append(data, '\n'), 0o644)
}
