package rowcodec

// Finder looks up fields of rows. In the order of their names, all fields of a row cost one walk through it,
// however many there are. The zero Finder is ready; it is used by one goroutine.
type Finder struct {
	row    []byte
	cursor Cursor
	more   bool   // the cursor is at a field
	asked  string // last; the fields before the cursor are below it
}

// WideBytes is from which length of a row on a Finder is worth its memory.
const WideBytes = 2 << 10

// Lookup is the function Lookup. Rows must not change.
func (f *Finder) Lookup(row []byte, name string) ([]byte, bool) {
	if len(row) < WideBytes {
		return Lookup(row, name)
	}
	if len(f.row) != len(row) || &f.row[0] != &row[0] || name < f.asked {
		f.row, f.cursor = row, CursorOf(row)
		f.more = f.cursor.Next()
	}
	f.asked = name
	for f.more && string(f.cursor.Name) < name {
		f.more = f.cursor.Next()
	}
	if f.more && string(f.cursor.Name) == name {
		return f.cursor.Value, true
	}
	return nil, false
}
