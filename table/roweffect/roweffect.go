// Package roweffect applies the changes that transactions make ([execution.Effect]) to encoded rows, and
// merges rows field by field. It does not check preconditions or schemas.
package roweffect

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/internal/problem"
	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/fieldeffect"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// ErrNoRow is wrapped when an [execution.Effect] changes the fields of a row that does not exist. That never
// happens if a Runner computed the Effect on the same state.
var ErrNoRow = problem.New("table.no-row", "row is not there")

// Apply applies e to row, which is absent unless exists is set. It appends the resulting row to dst, and
// reports whether the row exists afterwards; if not, nothing is appended. It is a pure function: the result
// shares no memory with row or e. If the result is too large, it appends nothing and fails with
// rowcodec.ErrTooLarge. Other errors mean that e was not computed for this row.
func Apply(dst, row []byte, exists bool, e *execution.Effect) ([]byte, bool, error) {
	return ApplyWithin(dst, row, exists, e, rowcodec.MaxBytes)
}

// ApplyWithin is like Apply, but limits the resulting row to maxBytes.
func ApplyWithin(dst, row []byte, exists bool, e *execution.Effect, maxBytes int) ([]byte, bool, error) {
	start := len(dst)
	switch e.Kind {
	case execution.EffectDelete:
		return dst, false, nil
	case execution.EffectPut:
		dst = append(dst, e.Row...)
	case execution.EffectFields:
		if !exists && !e.Ensure {
			return dst, false, fmt.Errorf("row: %w", ErrNoRow)
		}
		if !exists {
			row = nil
		}
		var err error
		if dst, err = ApplyFields(dst, row, e.Fields); err != nil {
			return dst[:start], exists, err
		}
	default:
		return dst, exists, fmt.Errorf("effect of kind %d", e.Kind)
	}
	if size := len(dst) - start; size > maxBytes {
		return dst[:start], exists, rowcodec.TooLarge(size, maxBytes)
	}
	return dst, true, nil
}

// maxHeadBytes is the size of the longest CBOR header of an array, a name or a value.
const maxHeadBytes = 9

// ApplyFields applies effects, which must be sorted by name, to the fields of a row, and appends the
// resulting row to dst.
func ApplyFields(dst, row []byte, effects []execution.FieldEffect) ([]byte, error) {
	capacity := len(row) + maxHeadBytes
	for i := range effects {
		capacity += len(effects[i].Name) + len(effects[i].Value) + 2*maxHeadBytes
	}
	w := newRowWriter(slices.Grow(dst, capacity), rowcodec.Count(row)+len(effects))
	c := rowcodec.CursorOf(row)
	ok := c.Next()
	for len(effects) > 0 {
		name := effects[0].Name
		for ok && string(c.Name) < name {
			w.copyField(c.Entry)
			ok = c.Next()
		}
		var current []byte
		if ok && string(c.Name) == name {
			current = c.Value
			ok = c.Next()
		}
		n := 1
		for n < len(effects) && effects[n].Name == name {
			n++
		}
		if err := w.changeField(name, current, effects[:n]); err != nil {
			return w.buf, fmt.Errorf("field %q: %w", name, err)
		}
		effects = effects[n:]
	}
	for ; ok; ok = c.Next() {
		w.copyField(c.Entry)
	}
	return w.finish(), nil
}

// rowWriter appends an encoded row whose number of fields is not known in advance.
type rowWriter struct {
	buf   []byte
	start int
	head  int // bytes reserved for the array header
	count int
}

// newRowWriter begins a row of about n fields.
func newRowWriter(dst []byte, n int) rowWriter {
	start := len(dst)
	dst = object.AppendArray(dst, 2*n)
	return rowWriter{buf: dst, start: start, head: len(dst) - start}
}

// copyField appends an encoded name and value.
func (w *rowWriter) copyField(entry []byte) {
	w.buf = append(w.buf, entry...)
	w.count++
}

// changeField applies the changes in effects to the field's current value, and appends the field to the row
// that is being written. It appends nothing if the changes leave the field absent.
func (w *rowWriter) changeField(name string, current []byte, effects []execution.FieldEffect) error {
	before := len(w.buf)
	w.buf = object.AppendText(w.buf, name)
	buf, ok, err := fieldeffect.Apply(w.buf, current, effects)
	w.buf = buf
	if !ok || err != nil {
		w.buf = w.buf[:before]
		return err
	}
	w.count++
	return nil
}

// finish writes the final number of fields and returns the buffer. It moves the fields if the array header
// does not have the reserved size.
func (w *rowWriter) finish() []byte {
	size := object.HeadSize(uint64(2 * w.count))
	if size != w.head {
		body := bytes.Clone(w.buf[w.start+w.head:])
		w.buf = append(object.AppendArray(w.buf[:w.start], 2*w.count), body...)
		return w.buf
	}
	object.AppendArray(w.buf[:w.start], 2*w.count) // overwrites the reserved header in place
	return w.buf
}

// AddField adds to e an effect that sets a field to enc, or unsets it if enc is absent.
func AddField(e *execution.Effect, name string, enc []byte) {
	if value.Absent(enc) {
		e.Fields = append(e.Fields, execution.FieldEffect{Name: name, Kind: execution.FieldUnset})
	} else {
		e.Fields = append(e.Fields, execution.FieldEffect{Name: name, Kind: execution.FieldSet, Value: enc})
	}
}
