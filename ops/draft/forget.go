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

// ErasedValues are values of one row that no draft may keep.
type ErasedValues struct {
	Table string
	Tuple []byte // the encoded key
	Is    func(field string, enc []byte) bool
}

// patience is how long Erase waits for a draft. Its caller holds locks for which a commit of that draft may
// be waiting.
const patience = 5 * time.Second

// Erase takes values out of all drafts, and returns the names of those who had typed them.
func (f Folder) Erase(ctx context.Context, u ErasedValues) (whose []string, err error) {
	names, err := f.Names(object.Hash{})
	if err != nil {
		return nil, err
	}

	for _, name := range names {
		d, err := f.Read(name)
		if err != nil {
			return whose, err
		}
		if !u.removeFrom(d) {
			continue
		}
		if err := f.eraseIn(ctx, name, u); err != nil {
			return whose, hint.With(fmt.Errorf("cannot erase the value from the draft of %s: %w", d.Who.Name, err),
				"the value is still in that person's uncommitted edits; fix the cause above, then run aergo gc to finish erasing it")
		}
		whose = append(whose, d.Who.Name)
	}
	return whose, nil
}

func (f Folder) eraseIn(ctx context.Context, name Name, u ErasedValues) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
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

// removeFrom takes the values out of a draft, and reports whether it had any.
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
