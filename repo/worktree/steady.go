package worktree

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"time"
)

const (
	// steadyTries is how often what seems to be edited is looked at again.
	steadyTries = 5
	// steadyPatience bounds how long a reader waits for a process that writes files.
	steadyPatience = time.Second
)

// steady runs a function that compares files with what is remembered of them, and says whether all are as they were written. Another process
// may write both anew meanwhile, one after the other: then what it has written would seem to be edited, or what is remembered be gone, and
// the function runs again.
func (t *Tree) steady(ctx context.Context, read func() (same bool, err error)) error {
	for tries := 1; ; tries++ {
		if err := t.settle(ctx); err != nil {
			return err
		}
		same, err := read()
		if same && err == nil || ctx.Err() != nil || tries == steadyTries || !t.isReplaced(ctx) {
			return err
		}
		if err := t.load(); err != nil {
			return err
		}
	}
}

// isReplaced says whether the record is another one than was read, once nobody is writing it.
func (t *Tree) isReplaced(ctx context.Context) bool {
	if t.own == nil {
		return false
	}
	patient, done := context.WithTimeout(ctx, steadyPatience)
	defer done()
	release, err := t.lock.Acquire(patient, nil)
	if err == nil { // else he has no right to the lock, or whoever has it does more than write files
		defer release()
	}
	now, err := t.own.ReadFile(recordFile)
	return (err == nil || errors.Is(err, fs.ErrNotExist)) && !bytes.Equal(now, t.text)
}
