package draft

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"aergo/internal/hint"
	"aergo/repo/object"
)

// ErasedValues identifies values of one row that must be removed from all drafts.
type ErasedValues struct {
	Table string
	Tuple []byte // the encoded key
	Is    func(field string, enc []byte) bool
}

// lockTimeout is how long Erase waits for a draft's lock. The timeout avoids a deadlock: the caller holds
// locks that a commit of that draft may be waiting for.
const lockTimeout = 5 * time.Second

// Erase removes values from all drafts, and returns the names of the authors whose drafts contained them.
func (f Folder) Erase(ctx context.Context, u ErasedValues) (authors []string, err error) {
	names, err := f.Names(object.Hash{})
	if err != nil {
		return nil, err
	}

	for _, name := range names {
		d, err := f.Read(name)
		if err != nil {
			return authors, err
		}
		if !u.removeFrom(d) {
			continue
		}
		if err := f.eraseIn(ctx, name, u); err != nil {
			return authors, hint.With(fmt.Errorf("cannot erase the value from the draft of %s: %w", d.Who.Name, err),
				"the value is still in that person's uncommitted edits; fix the cause above, then run aergo gc to finish erasing it")
		}
		authors = append(authors, d.Who.Name)
	}
	return authors, nil
}

func (f Folder) eraseIn(ctx context.Context, name Name, u ErasedValues) error {
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	unlock, err := f.Lock(ctx, name)
	if err != nil {
		return err
	}
	defer unlock()

	d, err := f.Read(name)
	if err != nil {
		return err
	}
	u.removeFrom(d)
	return f.Write(name, d)
}

// removeFrom removes the erased values that u describes from a draft, and reports whether the draft had any.
func (u ErasedValues) removeFrom(d *Draft) (had bool) {
	id := hex.EncodeToString(u.Tuple)
	d.Rows = slices.DeleteFunc(d.Rows, func(r *Row) bool {
		if r.Table != u.Table || r.ID != id && !bytes.Equal(r.Key, u.Tuple) {
			return false
		}
		before := len(r.Cells)
		r.Cells = slices.DeleteFunc(r.Cells, func(c Cell) bool { return u.Is(c.Field, c.Value) })
		had = had || len(r.Cells) < before
		return len(r.Cells) == 0 && r.Deleted.IsZero()
	})
	return had
}
