package dirtyrows

import "bytes"

// Trace records the rows that transactions have read and written. Given the same reads, they write the same.
// A nil *Trace notes nothing.
type Trace struct {
	rows   map[string]traced
	opaque bool
}

type traced struct {
	found, left Row
	written     bool
}

// Read notes what a row is. Only the first time counts.
func (t *Trace) Read(k []byte, r Row) {
	if t == nil {
		return
	}
	if t.rows == nil {
		t.rows = map[string]traced{}
	}
	if _, known := t.rows[string(k)]; !known {
		t.rows[string(k)] = traced{found: r}
	}
}

// Write notes what becomes of a row that has been read.
func (t *Trace) Write(k []byte, r Row) {
	if t != nil {
		t.rows[string(k)] = traced{found: t.rows[string(k)].found, left: r, written: true}
	}
}

// Obscure notes that the transactions depend on more than single rows.
func (t *Trace) Obscure() {
	if t != nil {
		t.opaque = true
	}
}

// Replay sets the rows that were left, if get gives all rows as they were found, and says whether it has.
func (t *Trace) Replay(get func(k []byte) (Row, error), set func(k string, r Row)) (bool, error) {
	if t == nil || t.opaque {
		return false, nil
	}

	for k, was := range t.rows {
		now, err := get([]byte(k))
		if err != nil || now.Exists != was.found.Exists || !bytes.Equal(now.Data, was.found.Data) {
			return false, err
		}
	}

	for k, was := range t.rows {
		if was.written {
			set(k, was.left)
		}
	}
	return true, nil
}
