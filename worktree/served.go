package worktree

import (
	"context"
	"slices"

	"aergo/internal/lists"
	"aergo/worktree/filename"
)

// IsOff reports whether aergo writes no working files here. On an encrypted host they would be clear text.
func (t *Tree) IsOff() bool { return t.record.None || t.isOnEncryptedHost }

// Withdraw removes the working files that a commit can bring back, and returns the paths of the others.
func (t *Tree) Withdraw(ctx context.Context) (removed, kept []string, err error) {
	if !t.HasFiles() {
		return nil, nil, nil
	}
	err = t.update(ctx, func() error {
		status, err := t.api.Status(ctx)
		if err != nil {
			return err
		}
		for _, name := range sortedPaths(t.record.AllFiles()) {
			switch {
			case filename.IsOtherTable(name):
			case t.disk.IsMissing(name):
				t.record.Forget(name)
			case t.owner.IsDisposable(name, status.Pending > 0) && t.disk.Root.Remove(name) == nil:
				t.record.Forget(name)
				removed = append(removed, name)
			default:
				kept = append(kept, name)
			}
		}
		return nil
	})
	return removed, kept, err
}

// LacksErasure reports whether the working files have not been updated since an erasure.
func (t *Tree) LacksErasure(ctx context.Context) (bool, error) {
	if !t.HasFiles() {
		return false, nil
	}
	tags, err := t.api.ErasureTags(ctx)
	return err == nil && !slices.Equal(tags, t.record.Erased), err
}

// ApplyErasures takes erased values out of the working files, and out of their saved copies. It is for a
// served folder, where no command may ever run. It returns the files that it could not update.
func (t *Tree) ApplyErasures(ctx context.Context) (left []string, err error) {
	written, err := t.Update(ctx, Cause{HeadMoved: true})
	if t.IsOff() {
		left = sortedPaths(t.record.AllFiles())
	}
	written = slices.DeleteFunc(written, func(w WriteResult) bool { return w.Left == nil })
	return append(left, lists.Map(written, func(w WriteResult) string { return w.Path })...), err
}
