// Package pieces cuts a text at line ends that depend on its content, so that two versions of it have the
// same pieces except around their differences. Versions can then share storage, and be compared by hashes.
package pieces

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// Scale says how finely files are divided.
type Scale struct {
	// Size is the average length of a piece.
	Size int `json:"size"`
	// LeadRows is how many rows at the top of a file show how it is laid out and spelled.
	LeadRows int `json:"lead_rows"`
}

type scaleKey struct{}

// WithScale returns a context in which files are divided in another way. Tests use it to give small files
// many pieces.
func WithScale(ctx context.Context, s Scale) context.Context {
	return context.WithValue(ctx, scaleKey{}, s)
}

// ScaleIn returns the scale of a context.
func ScaleIn(ctx context.Context) Scale {
	if s, ok := ctx.Value(scaleKey{}).(Scale); ok {
		return s
	}
	return Scale{Size: 128 << 10, LeadRows: 200}
}

// IsWorthCutting reports whether a text of some length has several pieces.
func (s Scale) IsWorthCutting(length int) bool { return length >= 4*s.Size }

// Piece is a part of a text.
type Piece struct {
	Sum      [sha256.Size]byte
	From, To int
}

// Cut returns the pieces of a text.
func (s Scale) Cut(text []byte) (all []Piece) {
	table := crc32.MakeTable(crc32.Castagnoli)
	for from := 0; from < len(text); {
		to := from + s.firstLength(text[from:], table)
		all = append(all, Piece{sha256.Sum256(text[from:to]), from, to})
		from = to
	}
	return all
}

// firstLength returns the length of a text's first piece. From half of Size on, each line ends the piece with
// a chance in proportion to its length, which its checksum decides. An insertion therefore moves only the
// nearest cuts.
func (s Scale) firstLength(text []byte, table *crc32.Table) int {
	text = text[:min(len(text), 8*s.Size)]
	half := s.Size / 2
	if len(text) <= half {
		return len(text)
	}
	for at := bytes.LastIndexByte(text[:half], '\n') + 1; ; {
		length := bytes.IndexByte(text[at:], '\n') + 1
		if length == 0 {
			return len(text)
		}
		line := text[at : at+length]
		at += length
		if int64(crc32.Checksum(line, table))*int64(half)>>32 < int64(length) {
			return at
		}
	}
}

// Append appends a list of pieces: the hash and the length of each.
func Append(dst []byte, all []Piece) []byte {
	for _, p := range all {
		dst = binary.BigEndian.AppendUint32(append(dst, p.Sum[:]...), uint32(p.To-p.From))
	}
	return dst
}

// ErrDamaged is returned for bytes that are no list of pieces.
var ErrDamaged = errors.New("the list of pieces is damaged")

// Decode is the inverse of Append.
func Decode(data []byte) (all []Piece, err error) {
	const entryBytes = sha256.Size + 4
	if len(data) == 0 || len(data)%entryBytes != 0 {
		return nil, ErrDamaged
	}
	for from := 0; len(data) > 0; data = data[entryBytes:] {
		to := from + int(binary.BigEndian.Uint32(data[sha256.Size:]))
		all = append(all, Piece{[sha256.Size]byte(data), from, to})
		from = to
	}
	return all, nil
}

// Run is a range of an old text that a new text has too.
type Run struct {
	From, To int // in the old text
	Shift    int // of its place in the new text
}

// Common returns the longest runs of pieces that two texts have in the same order, ascending.
func Common(old, now []Piece) (runs []Run) {
	places := make(map[[sha256.Size]byte]int, len(old))
	for i, p := range old {
		places[p.Sum] = i
	}
	next := 0
	for _, p := range now {
		i, found := places[p.Sum]
		if next < len(old) && old[next].Sum == p.Sum { // a piece may occur twice
			i = next
		}
		if !found || i < next {
			continue
		}
		next = i + 1

		run := Run{old[i].From, old[i].To, p.From - old[i].From}
		if n := len(runs); n > 0 && runs[n-1].To == run.From && runs[n-1].Shift == run.Shift {
			runs[n-1].To = run.To
		} else {
			runs = append(runs, run)
		}
	}
	return runs
}
