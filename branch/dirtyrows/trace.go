package dirtyrows

import "bytes"

// Trace records the rows that transactions have read and written. Transactions are deterministic, so if the
// rows that they read have the same values in another state, their writes can be copied to that state without
// running them again. A nil *Trace records nothing.
type Trace struct {
	rows   map[string]tracedRow
	opaque bool
}

type tracedRow struct {
	before, after Row
	written       bool
}

// Read records the value of a row, unless the row has been read before.
func (t *Trace) Read(k []byte, r Row) {
	if t == nil {
		return
	}
	if t.rows == nil {
		t.rows = map[string]tracedRow{}
	}
	if _, known := t.rows[string(k)]; !known {
		t.rows[string(k)] = tracedRow{before: r}
	}
}

// Write records the new value of a row that has been read.
func (t *Trace) Write(k []byte, r Row) {
	if t != nil {
		t.rows[string(k)] = tracedRow{before: t.rows[string(k)].before, after: r, written: true}
	}
}

// Invalidate records that the transactions depend on more than single rows, so that they cannot be replayed.
func (t *Trace) Invalidate() {
	if t != nil {
		t.opaque = true
	}
}

// Replay repeats the recorded writes by calling set for each written row, provided that get returns the
// recorded value for every row that was read. It reports whether the writes were repeated.
func (t *Trace) Replay(get func(k []byte) (Row, error), set func(k string, r Row)) (bool, error) {
	if t == nil || t.opaque {
		return false, nil
	}

	for k, was := range t.rows {
		now, err := get([]byte(k))
		if err != nil || now.Exists != was.before.Exists || !bytes.Equal(now.Data, was.before.Data) {
			return false, err
		}
	}

	for k, was := range t.rows {
		if was.written {
			set(k, was.after)
		}
	}
	return true, nil
}
