package journal

import (
	"fmt"

	"aergo/branch/wal"
)

// At returns what the journal held at a place.
func (j *Journal) At(p wal.Place) (Contents, error) {
	if p.File == 0 {
		return Contents{}, nil
	}
	data, err := j.Read(p.File)
	if err == nil && int64(len(data)) < p.LengthBytes {
		err = fmt.Errorf("%w: it is shorter than it was", wal.ErrDamaged)
	}
	var c Contents
	if err == nil {
		c, err = parse(p.File, data[:p.LengthBytes])
	}
	if err != nil {
		return Contents{}, fmt.Errorf("%s: %w", j.Name(p.File), err)
	}
	return c, nil
}

// Check reads a file as Load does, and says how many bytes at its end are no frames: an
// update that was interrupted, if anything.
func (j *Journal) Check(file uint64) (c Contents, tornBytes int64, err error) {
	check := j.Wholeness()
	data, err := j.Read(file)
	if err == nil {
		c, err = parse(file, data)
	}
	if now, currentErr := j.Current(); err == nil && currentErr == nil && file == now {
		if err := check(c.Place); err != nil {
			return Contents{}, 0, err
		}
	}
	if err != nil {
		return Contents{}, 0, fmt.Errorf("%s: %w", j.Name(file), err)
	}
	return c, int64(len(data)) - c.Place.LengthBytes, nil
}

// Mend repairs a pool whose Load fails with wal.ErrDamaged, as far as it can be read. It returns nil if
// the pool is not damaged.
func (j *Journal) Mend() (*wal.Mended, error) {
	_, err := j.Load()
	return j.Log.Mend(err, func(n uint64, data []byte) error { _, err := parse(n, data); return err })
}
