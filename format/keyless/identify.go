package keyless

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"

	"aergo/format"
	"aergo/table/hiddenkey"
)

// Extent says how much of the table a file covers.
type Extent bool

const (
	// Whole means that the file has all rows that still exist, in any order.
	Whole Extent = true
	// Part means that the file may omit existing rows, and may consist of new rows only. For example, the
	// rent in next month's bank statement is a new row, not an edit of last month's rent. A row counts as
	// edited only if it stands in the position of an old row, among rows that are unchanged.
	Part Extent = false
)

// Matching says how the rows of a file are matched with earlier ones.
type Matching struct {
	Extent Extent
	// FormerKey names the file's column that has identified the rows, or nearly does. It may be empty.
	FormerKey string
	// Seed, if not empty, makes new keys the same in every clone.
	Seed string
}

// Identify assigns keys to the rows that Read has returned, and returns their snapshot. A row that matches a
// row of known inherits its key, and other rows get new keys.
//
// known is nil for a new table. The keys are then derived from the file alone, so that importing the same
// file on two branches yields the same rows. Keys generated later have a random suffix, so they differ from
// the keys that other clones generate, unless those have the same seed.
func Identify(t *format.Table, known *Snapshot, by Matching) (*Snapshot, error) {
	file := withColumns(t.Columns(), t.Len())
	if hiddenkey.Is(format.KeyNames(t.Columns())) {
		return file, t.Each(func(_ int, tuple, row []byte) error { return file.Add(tuple, row) })
	}
	if err := t.Each(func(_ int, _, row []byte) error { return file.Add(nil, row) }); err != nil {
		return nil, err
	}
	mark := rand.Text()
	if known == nil {
		known, mark = &Snapshot{}, markOf(file.Bytes())
	} else if by.Seed != "" {
		mark = markOf([]byte(by.Seed))
	}
	roles, err := findRoles(t)
	if err != nil {
		return nil, err
	}

	for i, was := range matchRows(known, file, roles, by) {
		if was >= 0 {
			file.keys[i] = known.keys[was]
		}
	}
	file.gaps = known.gaps
	known.restoreKeys(file.keys)
	hiddenkey.Fill(file.keys, known.keys, mark)
	t.SetKeys(hiddenkey.Column, file.keys)
	return file, nil
}

func markOf(seed []byte) string {
	sum := sha256.Sum256(seed)
	return base32.StdEncoding.EncodeToString(sum[:])
}
