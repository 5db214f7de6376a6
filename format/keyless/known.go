package keyless

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/fnv"
	"slices"

	"aergo/format"
	"aergo/internal/hint"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Snapshot is an ordered list of rows with their keys, in which each cell is replaced by its hash. The zero
// value has no rows.
type Snapshot struct {
	keys    []string
	columns []string
	cells   [][]uint64 // hashes by column, then by row; 0 for an empty cell
	order   Order      // see WithOrder
	gaps    []gap      // see Omit
}

// SnapshotInOrder returns the rows of t in the given order, a list of row indexes. [Identify] must have
// assigned their keys.
func SnapshotInOrder(t *format.Table, order []int) (*Snapshot, error) {
	k := withColumns(t.Columns(), len(order))
	for _, i := range order {
		if err := t.EachIn(i, i+1, func(_ int, tuple, row []byte) error { return k.Add(tuple, row) }); err != nil {
			return nil, err
		}
	}
	return k, nil
}

// NewSnapshot returns an empty Snapshot for a table's columns.
func NewSnapshot(schema *table.Schema) *Snapshot { return withColumns(format.SchemaColumns(schema), 0) }

// withColumns returns an empty Snapshot with room for some rows.
func withColumns(columns []format.Column, rows int) *Snapshot {
	k := &Snapshot{keys: make([]string, 0, rows)}
	for _, c := range columns {
		if !c.Key {
			k.columns, k.cells = append(k.columns, c.Name), append(k.cells, make([]uint64, 0, rows))
		}
	}
	return k
}

// Add appends a row, given its encoded key and its fields with long values loaded. It retains neither slice.
func (k *Snapshot) Add(tuple, row []byte) error {
	name, err := keyText(tuple)
	if err != nil {
		return err
	}
	k.keys = append(k.keys, name)
	for c := range k.cells {
		k.cells[c] = append(k.cells[c], 0)
	}
	for field, enc := range table.Fields(row) {
		if c := slices.Index(k.columns, string(field)); c >= 0 {
			k.cells[c][len(k.keys)-1] = hashOf(enc)
		}
	}
	return nil
}

// After returns a snapshot with the changes applied. An added row follows the row with the next lower key.
func (k *Snapshot) After(changes []format.Change) (*Snapshot, error) {
	changed := make(map[string]*format.Change, len(changes))
	sorted, behind := slices.Sorted(slices.Values(k.keys)), map[string][]string{}
	for i := range changes {
		name, err := keyText(changes[i].Tuple)
		if err != nil {
			return nil, err
		}
		changed[name] = &changes[i]
		if at, there := slices.BinarySearch(sorted, name); !there && changes[i].Added {
			lower := ""
			if at > 0 {
				lower = sorted[at-1]
			}
			behind[lower] = append(behind[lower], name)
		}
	}

	out := &Snapshot{columns: k.columns, cells: make([][]uint64, len(k.columns)), gaps: k.gaps}
	add := func(name string, was int) {
		change := changed[name]
		if change != nil && change.Removed {
			return
		}
		out.keys = append(out.keys, name)
		for c, column := range k.columns {
			var h uint64
			if was >= 0 {
				h = k.cells[c][was]
			}
			for i := 0; change != nil && i < len(change.Fields); i++ {
				if change.Fields[i].Name == column {
					h = hashOf(change.Fields[i].After)
				}
			}
			out.cells[c] = append(out.cells[c], h)
		}
	}
	addBehind := func(lower string) {
		slices.Sort(behind[lower])
		for _, name := range behind[lower] {
			add(name, -1)
		}
		delete(behind, lower)
	}
	addBehind("")
	for i, name := range k.keys {
		add(name, i)
		addBehind(name)
	}
	return out, nil
}

// keyText returns the text of an encoded key, or "" if tuple is empty.
func keyText(tuple []byte) (string, error) {
	comps, err := key.Decode(tuple)
	if err != nil || len(comps) == 0 {
		return "", err
	}
	return comps[0].String(), nil
}

// hashOf returns a hash that is equal for values that look alike in a file, whatever their type. It returns 0
// for an empty value.
func hashOf(enc []byte) uint64 {
	var buf [64]byte
	text := value.AppendPlain(buf[:0], enc)
	if len(text) == 0 || value.KindOf(enc) == value.KindNull {
		return 0
	}
	if bytes.IndexByte(text, '.') >= 0 && value.IsDecimal(text) {
		text = bytes.TrimSuffix(bytes.TrimRight(text, "0"), []byte("."))
	}
	h := fnv.New64a()
	_, _ = h.Write(text) // cannot fail
	return max(h.Sum64(), 1)
}

// Bytes returns the encoding of the snapshot, which Parse decodes.
func (k *Snapshot) Bytes() []byte {
	const usualKeyBytes = 16
	out := make([]byte, 0, len(k.keys)*(usualKeyBytes+8*len(k.columns)))
	for _, texts := range [][]string{k.columns, k.keys} {
		out = binary.AppendUvarint(out, uint64(len(texts)))
		for _, s := range texts {
			out = append(binary.AppendUvarint(out, uint64(len(s))), s...)
		}
	}
	for _, column := range k.cells {
		for _, h := range column {
			out = binary.LittleEndian.AppendUint64(out, h)
		}
	}
	return out
}

var errDamaged = hint.With(errors.New("the list of a file's rows is damaged"),
	"the rows are not affected; aergo export TABLE writes them without the stored formatting")

// Parse reads the result of Bytes.
func Parse(data []byte) (*Snapshot, error) {
	k := &Snapshot{}
	next := func() (int, bool) {
		n, size := binary.Uvarint(data)
		data = data[max(size, 0):]
		return int(n), size > 0 && n <= uint64(len(data))
	}
	for _, texts := range []*[]string{&k.columns, &k.keys} {
		count, ok := next()
		*texts = make([]string, 0, min(uint(count), uint(len(data))))
		for i := 0; ok && i < count; i++ {
			var n int
			if n, ok = next(); ok {
				*texts, data = append(*texts, string(data[:n])), data[n:]
			}
		}
		if !ok {
			return nil, errDamaged
		}
	}
	if len(data) != 8*len(k.columns)*len(k.keys) {
		return nil, errDamaged
	}
	for range k.columns {
		column := make([]uint64, len(k.keys))
		for i := range column {
			column[i], data = binary.LittleEndian.Uint64(data), data[8:]
		}
		k.cells = append(k.cells, column)
	}
	return k, nil
}
