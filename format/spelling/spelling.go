// Package spelling versions the style in which a text file writes its values: quotes, spaces, notations and
// line ends.
//
// A Spelling is a set of notes, each under a tag. A change is the set of notes that differ, and changes merge
// by their union: for each tag the newest note wins. No note holds a value. A file that departs from its
// style is stored whole instead (package saved).
//
// aergo 0.4 also wrote a note for each cell that departs from the style, sealed with a key that follows from
// the cell's value. Such notes are still read.
package spelling

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"aergo/format/roworder"
	"aergo/internal/hint"
)

// Spelling records how one file is written, as a set of notes that each describe one place in the file. It
// also tracks which notes have changed since they were loaded.
type Spelling struct {
	notes   map[uint64]string
	changed map[uint64]string
	scratch []byte

	hasRowNotes bool // if false, lookups for rows are skipped
}

// New returns an empty [Spelling], which records nothing yet about how a file is written.
func New() *Spelling { return &Spelling{notes: map[uint64]string{}, changed: map[uint64]string{}} }

// Place identifies the part of a file that a note describes.
type Place struct {
	Row  Row    // zero for the whole file
	Name string // names a field, or an aspect such as the line end
	// Usual is the text that this part of the file has if it follows the file's style. Any other text is
	// stored as a note of the deviation. For a cell, the key that encrypts this note is derived partly from
	// Usual.
	Usual []byte
}

// Row is a row of a document. The hash of its key is computed only if it is needed.
type Row struct {
	names  *Names
	number int
}

// RowAt returns row i.
func (n *Names) RowAt(i int) Row { return Row{n, i} }

// rowBit is set in the tag, the numeric key of a spelling note, if and only if the note is about a row.
const rowBit = 1

func tagOf(p Place, secret [sha256.Size]byte) uint64 {
	tag := binary.BigEndian.Uint64(secret[:]) &^ rowBit
	if p.Row.names != nil {
		tag |= rowBit
	}
	return tag
}

// The first byte of a stored note on a file's spelling says whether the note is encrypted. An empty note
// revokes an earlier note.
const (
	inClear = 'c'
	sealed  = 's'
)

func (s *Spelling) secret(p Place) [sha256.Size]byte {
	var mark roworder.Mark
	if p.Row.names != nil {
		mark = p.Row.names.Row(p.Row.number)
	}
	b := binary.BigEndian.AppendUint64(s.scratch[:0], uint64(mark))
	b = binary.AppendUvarint(b, uint64(len(p.Name)))
	s.scratch = append(append(b, p.Name...), p.Usual...)
	return sha256.Sum256(s.scratch)
}

// unseal decrypts a note of aergo 0.4. The key stream is derived from secret without its first 8 bytes,
// which serve as the note's identifier (its tag).
func unseal(text []byte, secret [sha256.Size]byte) []byte {
	for from := 0; from < len(text); from += sha256.Size {
		binary.BigEndian.PutUint64(secret[:], uint64(from))
		stream := sha256.Sum256(secret[:])
		for i := range min(sha256.Size, len(text)-from) {
			text[from+i] ^= stream[i]
		}
	}
	return text
}

// Text returns the text to write at a [Place] in a file: the spelling that s has recorded for that place, or
// p.Usual if there is none.
func (s *Spelling) Text(p Place) []byte {
	if len(s.notes) == 0 || p.Row.names != nil && !s.hasRowNotes {
		return p.Usual
	}
	secret := s.secret(p)
	switch note := s.notes[tagOf(p, secret)]; {
	case note == "":
		return p.Usual
	case note[0] == sealed:
		return unseal([]byte(note[1:]), secret)
	default:
		return []byte(note[1:])
	}
}

// Set records the text at p, which must hold no value of the table.
func (s *Spelling) Set(p Place, text []byte) {
	if string(s.Text(p)) != string(text) {
		tag := tagOf(p, s.secret(p))
		s.changed[tag] = string(inClear) + string(text)
		s.add(tag, s.changed[tag])
	}
}

func (s *Spelling) add(tag uint64, note string) {
	s.notes[tag] = note
	s.hasRowNotes = s.hasRowNotes || tag&rowBit != 0
}

// Load decodes into v the style setting that [Spelling.Store] has recorded under name, and reports whether
// that setting exists.
func (s *Spelling) Load(name string, v any) bool {
	return json.Unmarshal(s.Text(Place{Name: name}), v) == nil
}

// Store records v under name as a setting of the file's style.
func (s *Spelling) Store(name string, v any) {
	text, _ := json.Marshal(v) // cannot fail for plain data
	s.Set(Place{Name: name}, text)
}

// IsEmpty reports whether s records nothing about how the file is written.
func (s *Spelling) IsEmpty() bool { return len(s.notes) == 0 }

// HasRowNotes reports whether any row may be written differently from the file's general style.
func (s *Spelling) HasRowNotes() bool { return s.hasRowNotes }

// Change returns the encoding of the changed notes on how the file is written, or nil if there are none. Each
// distinct note is encoded as its length, the note, the number of its tags, and the tags. A tag is the number
// that identifies a place to which the note applies.
func (s *Spelling) Change() (out []byte) {
	tags := map[string][]uint64{}
	for tag, note := range s.changed {
		tags[note] = append(tags[note], tag)
	}
	for _, note := range slices.Sorted(maps.Keys(tags)) {
		out = append(binary.AppendUvarint(out, uint64(len(note))), note...)
		out = binary.AppendUvarint(out, uint64(len(tags[note])))
		slices.Sort(tags[note])
		for _, tag := range tags[note] {
			out = binary.BigEndian.AppendUint64(out, tag)
		}
	}
	return out
}

// ErrDamaged is returned for bytes that are not a valid encoding of a change to a file's [Spelling].
var ErrDamaged = hint.With(errors.New("the stored text formatting is damaged"),
	"the rows are not affected; aergo export TABLE writes them without the stored formatting")

// Apply decodes change, which [Spelling.Change] has produced, and adds the notes in it to s. Each note
// records how one place in the file is written.
func (s *Spelling) Apply(change []byte) error {
	const tagBytes = 8
	take := func(size int) (items []byte, ok bool) {
		count, n := binary.Uvarint(change)
		if n <= 0 || count > uint64((len(change)-n)/size) {
			return nil, false
		}
		items, change = change[n:n+int(count)*size], change[n+int(count)*size:]
		return items, true
	}
	for len(change) > 0 {
		text, hasText := take(1)
		tags, hasTags := take(tagBytes)
		if !hasText || !hasTags {
			return ErrDamaged
		}
		note := string(text)
		for tag := range slices.Chunk(tags, tagBytes) {
			s.add(binary.BigEndian.Uint64(tag), note)
		}
	}
	return nil
}

// Commonest returns the text with the most votes. Ties go to the text that sorts first.
func Commonest(votes map[string]int) (best string) {
	most := 0
	for text, n := range votes {
		if n > most || n == most && text < best {
			best, most = text, n
		}
	}
	return best
}
