package store

import (
	"context"
	"errors"
	"fmt"
)

// Absorb stores the readable objects of a file in the store's folder that has a pack's content but not its
// name, such as a sync client's copy. The caller holds the repository's lock.
func (d *Disk) Absorb(ctx context.Context, name string) error {
	sizes, err := d.dir.List()
	if err != nil {
		return err
	}
	w, err := d.begin(ctx, false)
	if err != nil {
		return err
	}
	if _, err := w.salvage(ctx, &pack{name: name, size: sizes[name], packHandle: &packHandle{}}, &RepairResult{}); err != nil {
		return errors.Join(fmt.Errorf("read %s: %w", name, err), w.Rollback())
	}
	if err := w.Commit(ctx); err != nil {
		return errors.Join(err, w.Rollback())
	}
	return nil
}
