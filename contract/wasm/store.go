package wasm

import (
	"encoding/hex"

	"aergo/contract/lang"
)

// The columns of a module's table.
const (
	keyColumn   = "key"
	valueColumn = "value"
)

// Limits of stored keys and values, in bytes.
const (
	maxKeyBytes   = 880 // after escaping; the limit for row keys is slightly higher
	maxValueBytes = 128 << 10
)

// storeOf returns the table that a contract keeps its storage in.
func storeOf(contract string) *lang.Table {
	return &lang.Table{
		Name: contract + "_store", Key: []string{keyColumn}, Closed: true,
		Columns: []lang.Column{{Name: keyColumn, Type: "text"}, {Name: valueColumn, Type: "any"}},
	}
}

// A module's storage key is stored as a readable text that sorts in the same order as the key's bytes. Each
// byte at or below '%' is escaped as '%' and two digits, and each byte at or above '~' as '~' and two digits.
const (
	escapeLow, escapeHigh = '%', '~'
	aboveAllKeys          = "\x7f"
)

func escape(key []byte) string {
	text := make([]byte, 0, len(key))
	for i, b := range key {
		switch {
		case b <= escapeLow:
			text = hex.AppendEncode(append(text, escapeLow), key[i:i+1])
		case b >= escapeHigh:
			text = hex.AppendEncode(append(text, escapeHigh), key[i:i+1])
		default:
			text = append(text, b)
		}
	}
	return string(text)
}

// unescape is the inverse of escape. An invalid escape, which only a contract in another language can have
// written, is left unchanged.
func unescape(text string) []byte {
	key := make([]byte, 0, len(text))
	for i := 0; i < len(text); i++ {
		key = append(key, text[i])
		if text[i] != escapeLow && text[i] != escapeHigh || i+3 > len(text) {
			continue
		}
		if b, err := hex.DecodeString(text[i+1 : i+3]); err == nil {
			key[len(key)-1], i = b[0], i+2
		}
	}
	return key
}

// openStore returns a module's storage table. It refuses if an administrator has dropped the table or changed
// its key or value column.
func (c *call) openStore(name string) (*lang.Table, error) {
	t, err := c.Table(name)
	if err == nil && (t == nil || len(t.Key) != 1 || t.Key[0] != keyColumn || t.ColumnIndex(valueColumn) < 0) {
		err = lang.Refuse("there is no table %s with the key %s and a column %s", name, keyColumn, valueColumn)
	}
	return t, err
}

// keyOf escapes a key for the storage table, checks its length and charges for it.
func (c *call) keyOf(key []byte) (string, error) {
	text := escape(key)
	if len(text) > maxKeyBytes {
		return "", lang.Refuse("a key has %d bytes as stored in its table, and the limit is %d", len(text), maxKeyBytes)
	}
	return text, c.charge(len(text) / 4)
}

// storageSlot is a key of a storage table, with its row.
type storageSlot struct {
	table *lang.Table
	key   lang.Value
	row   lang.Row // nil if the key is absent
}

// findSlot looks up a key in the named table, in which a module keeps its key-value storage.
func (c *call) findSlot(table string, key []byte) (at storageSlot, err error) {
	text, err := c.keyOf(key)
	if err != nil {
		return at, err
	}
	if at.table, err = c.openStore(table); err != nil {
		return at, err
	}
	at.key = lang.OfText(text)
	at.row, err = c.Row(at.table, []lang.Value{at.key})
	return at, err
}

// value returns the value that a module has stored under the key at.key. The row for that key must exist.
func (at storageSlot) value() ([]byte, error) {
	v, err := at.row.Value(at.table.ColumnIndex(valueColumn))
	return []byte(v.Text()), err
}

// findOwnSlot reads a key from the region of the module's memory that pointer refers to, and looks the key up
// in the contract's own storage table.
func (in *instance) findOwnSlot(pointer uint64, toChange bool) (storageSlot, error) {
	if toChange && in.isQuery {
		return storageSlot{}, lang.Refuse("a query cannot write")
	}
	key, err := in.readRegion(pointer, maxKeyBytes, "a key")
	if err != nil {
		return storageSlot{}, err
	}
	return in.findSlot(in.program.Tables[0].Name, key)
}

func (in *instance) read(args []uint64) (uint64, error) {
	at, err := in.findOwnSlot(args[0], false)
	if at.row == nil || err != nil {
		return 0, err
	}
	return in.allocateValue(at)
}

func (in *instance) allocateValue(at storageSlot) (uint64, error) {
	value, err := at.value()
	if err != nil {
		return 0, err
	}
	return in.allocateRegion(value)
}

func (in *instance) write(args []uint64) (uint64, error) {
	at, err := in.findOwnSlot(args[0], true)
	if err != nil {
		return 0, err
	}
	value, err := in.readRegion(args[1], maxValueBytes, "a value")
	if err != nil {
		return 0, err
	}

	if at.row == nil {
		return 0, in.Insert(at.table, []string{keyColumn, valueColumn}, []lang.Value{at.key, valueOf(value)})
	}
	return 0, in.Update(at.table, at.row, []string{valueColumn}, []lang.Value{valueOf(value)})
}

func (in *instance) remove(args []uint64) (uint64, error) {
	at, err := in.findOwnSlot(args[0], true)
	if at.row == nil || err != nil {
		return 0, err
	}
	return 0, in.Delete(at.table, at.row)
}
