package key

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"aergo/internal/hint"
	"aergo/internal/problem"
)

// Kind is the first byte of a state key, and gives the type of the value stored under it.
type Kind uint8

// The kinds of state key. Numbers are part of the format and never reused.
const (
	KindSchema   Kind = 0x01 // a table's schema; followed by the table name
	KindRow      Kind = 0x03 // a row; followed by the table name and the components of its key
	KindToken    Kind = 0x10 // reserved for token accounts
	KindContract Kind = 0x20 // reserved for contract code and storage
	KindSystem   Kind = 0x30 // reserved for system records
)

func (k Kind) String() string {
	switch k {
	case KindSchema:
		return "schema"
	case KindRow:
		return "row"
	case KindToken:
		return "token"
	case KindContract:
		return "contract"
	case KindSystem:
		return "system"
	}
	return fmt.Sprintf("kind 0x%02x", uint8(k))
}

const (
	// MaxBytes is the maximum length of a state key.
	MaxBytes = 1024
	// MaxTableBytes is the maximum length of a table name.
	MaxTableBytes = 128
	// MaxTupleBytes is the maximum length of an encoded row key. It leaves space for the longest table name,
	// so that a key that fits one table fits every table.
	MaxTupleBytes = MaxBytes - MaxTableBytes - 3
)

var (
	// ErrTooLong is wrapped when a key or a name is above its limit.
	ErrTooLong = problem.New("rowkey.too-long", "too long")
	// ErrBadName is wrapped when a table name is not allowed.
	ErrBadName = problem.New("rowkey.bad-name", "name is not allowed")
)

// CheckTable returns an error unless name is a valid table name: 1 to MaxTableBytes bytes of UTF-8 that do
// not begin with '.' or '-'. It must not contain '/', '\\', ':', control characters, invisible or
// bidirectional formatting characters, or white space other than interior ASCII spaces. So a name can never
// be mistaken for a path, an option or a part of another name.
func CheckTable(name string) error {
	switch {
	case isPlainName(name):
		return nil
	case name == "":
		return hint.With(fmt.Errorf("table name is empty: %w", ErrBadName), "give the table a name of letters, digits and - _ .")
	case len(name) > MaxTableBytes:
		return fmt.Errorf("table name of %d bytes: %w: at most %d", len(name), ErrTooLong, MaxTableBytes)
	case !utf8.ValidString(name):
		return fmt.Errorf("table name %q: %w: not valid UTF-8", name, ErrBadName)
	case name[0] == ' ' || name[len(name)-1] == ' ':
		return fmt.Errorf("table name %q: %w: space at an end", name, ErrBadName)
	case name[0] == '.' || name[0] == '-':
		return fmt.Errorf("table name %q: %w: begins with %q", name, ErrBadName, name[0])
	}
	for _, r := range name {
		if isForbidden(r) {
			return fmt.Errorf("table name %q: %w: contains %q", name, ErrBadName, r)
		}
	}
	return nil
}

// isForbidden reports whether r may not appear in a table name. The ranges are spelled out because the answer
// must not change with the Unicode version.
func isForbidden(r rune) bool {
	switch {
	case r < ' ', r == '/', r == '\\', r == ':':
		return true
	case r >= 0x7f && r <= 0xa0, r == 0xad:
		return true
	case r == 0x1680, r == 0x180e, r >= 0x2000 && r <= 0x200f, r >= 0x2028 && r <= 0x202f:
		return true
	case r >= 0x205f && r <= 0x206f, r == 0x3000, r == 0xfeff, r >= 0xfff0 && r <= 0xffff:
		return true
	}
	return r >= 0xe0000 && r <= 0xe007f
}

// Schema returns the state key of the schema of table.
func Schema(table string) ([]byte, error) {
	if err := CheckTable(table); err != nil {
		return nil, err
	}
	return appendHead(make([]byte, 0, len(table)+3), KindSchema, table), nil
}

// Row returns the state key of a row, given its table and at least one key component.
func Row(table string, comps ...Component) ([]byte, error) {
	if err := CheckTable(table); err != nil {
		return nil, err
	}
	if len(comps) == 0 {
		return nil, fmt.Errorf("row of table %q: key has no components", table)
	}
	var memory [64]byte
	tuple, err := encodeInto(memory[:], comps)
	if err != nil {
		return nil, fmt.Errorf("row of table %q: %w", table, err)
	}
	return RowFromEncoded(table, tuple), nil
}

// RowFromEncoded is like Row for an encoded tuple, but does not validate. The table must pass CheckTable, and
// the tuple must be a valid encoding of 1 to MaxTupleBytes bytes.
func RowFromEncoded(table string, tuple []byte) []byte {
	return AppendRow(make([]byte, 0, len(table)+3+len(tuple)), table, tuple)
}

// AppendRow is like RowFromEncoded, but appends to dst.
func AppendRow(dst []byte, table string, tuple []byte) []byte {
	return append(appendHead(dst, KindRow, table), tuple...)
}

// TablePrefix returns the prefix shared by exactly the row keys of table, which must pass CheckTable.
func TablePrefix(table string) []byte { return appendHead(nil, KindRow, table) }

// PrefixEnd returns the smallest key after all keys with the prefix. If there is no such key it returns nil,
// which range scans treat as no upper bound.
func PrefixEnd(prefix []byte) []byte {
	for i := len(prefix) - 1; i >= 0; i-- {
		if prefix[i] != 0xff {
			end := bytes.Clone(prefix[:i+1])
			end[i]++
			return end
		}
	}
	return nil
}

// Split parses the state key of a schema or a row. The tuple is a slice of stateKey, and empty for a schema.
// It is not validated, so Decode may still reject it.
func Split(stateKey []byte) (kind Kind, table string, tuple []byte, err error) {
	if len(stateKey) > MaxBytes {
		return 0, "", nil, fmt.Errorf("state key of %d bytes: %w: at most %d", len(stateKey), ErrTooLong, MaxBytes)
	}
	if len(stateKey) < 2 || stateKey[1] != tagText {
		return 0, "", nil, fmt.Errorf("%w: state key has no table", ErrMalformed)
	}
	kind = Kind(stateKey[0])
	end := bytes.IndexByte(stateKey[2:], 0)
	if end < 0 {
		return 0, "", nil, fmt.Errorf("%w: table name has no end", ErrMalformed)
	}
	table, tuple = string(stateKey[2:2+end]), stateKey[3+end:]
	if err := CheckTable(table); err != nil {
		return 0, "", nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	switch {
	case kind != KindSchema && kind != KindRow:
		return 0, "", nil, fmt.Errorf("%w: %v is not of a table", ErrMalformed, kind)
	case kind == KindSchema && len(tuple) > 0:
		return 0, "", nil, fmt.Errorf("%w: schema key goes on after the table", ErrMalformed)
	case kind == KindRow && len(tuple) == 0:
		return 0, "", nil, fmt.Errorf("%w: row key has no components", ErrMalformed)
	case len(tuple) > MaxTupleBytes:
		return 0, "", nil, fmt.Errorf("%w: row key of %d bytes: %w", ErrMalformed, len(tuple), ErrTooLong)
	}
	return kind, table, tuple, nil
}

// Parse is like Split, and decodes the tuple. It returns the table even if only the tuple is malformed.
func Parse(stateKey []byte) (table string, comps []Component, err error) {
	_, table, tuple, err := Split(stateKey)
	if err != nil {
		return "", nil, err
	}
	comps, err = Decode(tuple)
	return table, comps, err
}

func appendHead(dst []byte, kind Kind, table string) []byte {
	dst = append(dst, byte(kind), tagText)
	return append(append(dst, table...), 0)
}

// isPlainName reports whether a table name is valid, and has only lower-case letters, digits and _. It is the
// fast path of CheckTable: most names qualify, and keys are built and split too often to decode their UTF-8
// each time.
func isPlainName(name string) bool {
	for i := range len(name) {
		if c := name[i]; c-'a' > 'z'-'a' && c != '_' && c-'0' > 9 {
			return false
		}
	}
	return name != "" && len(name) <= MaxTableBytes
}
