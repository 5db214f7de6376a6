package rowcodec

// Finder looks up fields of rows. If the lookups in a row are made in the order of the names, they together
// cost one pass over the row. The zero Finder is ready to use. It is not safe for concurrent use.
type Finder struct {
	row      []byte
	cursor   Cursor
	more     bool   // the cursor is at a field
	lastName string // the name last looked up; all fields before the cursor sort below it
}

// WideBytes is the row size from which a Finder is worth its memory.
const WideBytes = 2 << 10

// Lookup is like the function Lookup, but continues from the previous lookup if that was in the same row.
// Rows must not be modified between calls.
func (f *Finder) Lookup(row []byte, name string) ([]byte, bool) {
	if len(row) < WideBytes {
		return Lookup(row, name)
	}
	if len(f.row) != len(row) || &f.row[0] != &row[0] || name < f.lastName {
		f.row, f.cursor = row, CursorOf(row)
		f.more = f.cursor.Next()
	}
	f.lastName = name
	for f.more && string(f.cursor.Name) < name {
		f.more = f.cursor.Next()
	}
	if f.more && string(f.cursor.Name) == name {
		return f.cursor.Value, true
	}
	return nil, false
}
