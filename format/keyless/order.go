package keyless

import (
	"aergo/internal/lists"
	"aergo/table/hiddenkey"
)

// An Order records which key each row of a file has. Contents alone do not tell that once most cells of a row
// have changed in the table, or among equal rows.
type Order []Run

// A Run is a key, and the number of further keys that count up from it.
type Run struct {
	Key  string `json:"key"`
	More int    `json:"more,omitempty"`
}

// Order returns the keys of the snapshot, which may be nil.
func (k *Snapshot) Order() (o Order) {
	if k == nil {
		return nil
	}
	for i, key := range k.keys {
		if i > 0 && key == hiddenkey.Next(k.keys[i-1]) {
			o[len(o)-1].More++
		} else {
			o = append(o, Run{Key: key})
		}
	}
	return o
}

// WithOrder returns the snapshot for reading the file whose keys o has recorded. k may be nil.
func (k *Snapshot) WithOrder(o Order) *Snapshot {
	if k == nil {
		return nil
	}
	return &Snapshot{k.keys, k.columns, k.cells, o, k.gaps}
}

// keys returns the keys of a file with the given number of rows, or nil if o does not fit such a file.
func (o Order) keys(rows int) (all []string) {
	for _, run := range o {
		if run.More < 0 || run.More >= rows-len(all) {
			return nil
		}
		all = append(all, run.Key)
		for range run.More {
			all = append(all, hiddenkey.Next(all[len(all)-1]))
		}
	}
	if len(all) != rows {
		return nil
	}
	return all
}

// restoreKeys replaces the guessed keys of a file by the recorded ones that the table still has. The other
// rows keep their guesses, if these are free: the table may have been loaded again under new keys.
func (k *Snapshot) restoreKeys(guessed []string) {
	recorded := k.order.keys(len(guessed))
	if recorded == nil {
		return
	}
	isFree := lists.SetOf(k.keys)
	take := func(key string) string {
		if !isFree[key] {
			return ""
		}
		isFree[key] = false
		return key
	}
	for i, key := range recorded {
		recorded[i] = take(key)
	}
	for i, key := range recorded {
		if key == "" {
			key = take(guessed[i])
		}
		guessed[i] = key
	}
}
