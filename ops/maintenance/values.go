package maintenance

import (
	"context"
	"fmt"

	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/object"
)

// MoveValues sets where the long values of tables are stored, and moves the existing values there: to the
// volumes if toVolumes is set, and otherwise into the repository's own store, with the rows. New values are
// always written to the repository's own store first, and each GC moves them to the volumes if they belong
// there. A crash loses nothing, and the next GC continues the move.
func (v Service) MoveValues(ctx context.Context, toVolumes bool) (walk.GCReport, error) {
	err := v.repo.Update(ctx, "store", func(c *plumbing.Change) error {
		if toVolumes {
			return scheduleMoveToVolumes(c)
		}
		return moveToRows(ctx, c)
	})
	if err != nil {
		return walk.GCReport{}, err
	}
	report, err := v.GC(ctx)
	if err != nil {
		err = hint.With(fmt.Errorf("saved where to keep long values (of rows above 63 KiB), but could not move them: %w", err),
			"fix the cause above, then run aergo gc to finish moving them")
	}
	return report, err
}

// scheduleMoveToVolumes makes the next GC move long values to the volumes.
func scheduleMoveToVolumes(c *plumbing.Change) error {
	if err := blobstore.CheckCanStoreValues(c.Repo); err != nil {
		return err
	}
	return setValueLocation(c, plumbing.InVolumes)
}

// moveToRows copies the values that are only in the volumes to the packs that hold the rows, so that no row
// depends on the volumes.
func moveToRows(ctx context.Context, c *plumbing.Change) error {
	r := c.Repo
	if r.Config().Values == "" {
		return nil
	}
	l, w, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	values, err := walk.LiveValues(ctx, r)
	if err == nil {
		values, err = blobstore.Unpacked(r, values)
	}
	if err != nil {
		return err
	}
	step := r.CountProgress("moving values", len(values))
	for _, h := range values {
		data, err := l.Objects.Get(ctx, h)
		if err == nil {
			err = w.Put(object.KindBlob, h, data)
		}
		if err != nil {
			return err
		}
		step()
	}
	return setValueLocation(c, "")
}

// setValueLocation makes the change c update the setting that says where long values are stored.
func setValueLocation(c *plumbing.Change, where string) error {
	if c.Repo.Config().Values == where {
		return nil
	}
	next, err := c.Repo.FreshConfig()
	if err != nil {
		return err
	}
	next.Values = where
	c.Config = &next
	return nil
}
