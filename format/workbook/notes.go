package workbook

import (
	"fmt"
	"strconv"
	"strings"
)

// The note on a cell is a detail, so notes on different cells merge, and follow their rows. In or beside a
// table it is addressed by the row's key, and below one by a key such as {last+2}.

const belowKey = "{last+%d}"

// NoteAddress returns the address of the note on a cell. It returns false for a row without a key among the
// rows of a table, whose notes belong to the topic [Notes].
func (d *Digester) NoteAddress(sheet string, column, row int) (Address, bool) {
	a, ok := d.AddressOf(sheet, column, row, Note)
	if t := d.TableOn(sheet); !ok && row > t.Last {
		a.Key = fmt.Sprintf(belowKey, row-t.Last)
	}
	return a, ok || a.Key != ""
}

// rowsBelow returns how far below its table the note at a is, or 0.
func (a Address) rowsBelow() (n int) {
	if a.Aspect == Note {
		_, _ = fmt.Sscanf(a.Key, belowKey, &n) // any other key leaves 0
	}
	return max(n, 0)
}

// NewNote returns the object for a note with a text. The caller adds its Data and Look.
func NewNote(text string) Object {
	return Object{Words: strconv.Quote(strings.TrimSpace(text)), Kind: withoutSpaces(text)}
}

// AddNoteText records the words of a note that is no detail, which stay the same when another program saves
// it.
func (d *Digester) AddNoteText(sheet string, column, row int, text string) {
	if words := withoutSpaces(text); words != "" {
		d.AddGist(sheet, Notes, d.Position(sheet, column, row), words)
	}
}

func withoutSpaces(text string) string { return strings.Join(strings.Fields(text), "") }
