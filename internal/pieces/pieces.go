// Package pieces cuts a text into pieces at line ends, which it chooses by the lines' content. Two versions
// of a text therefore have the same pieces except around their differences, and so can share storage and be
// compared by hashes.
package pieces

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"runtime"

	"aergo/internal/parallel"
)

// Scale holds the settings that determine the size of the pieces into which files are divided.
type Scale struct {
	// Size is the average length of a piece.
	Size int `json:"size"`
	// LeadRows is the number of rows at the top of a file from which the file's layout, and the way in which
	// it writes values, are inferred.
	LeadRows int `json:"lead_rows"`
}

type scaleKey struct{}

// WithScale returns a context that carries s in place of the default [Scale], the settings for the size of a
// file's pieces. Tests use it to cut small files into many pieces.
func WithScale(ctx context.Context, s Scale) context.Context {
	return context.WithValue(ctx, scaleKey{}, s)
}

// ScaleIn returns the settings for the size of a file's pieces ([Scale]) that ctx carries, or the default
// settings.
func ScaleIn(ctx context.Context) Scale {
	if s, ok := ctx.Value(scaleKey{}).(Scale); ok {
		return s
	}
	return Scale{Size: 128 << 10, LeadRows: 200}
}

// IsWorthCutting reports whether a text of the given length is long enough to be cut into several pieces.
func (s Scale) IsWorthCutting(length int) bool { return length >= 4*s.Size }

// Piece is a part of a text.
type Piece struct {
	Sum      [sha256.Size]byte
	From, To int
}

// Text is a text with its pieces.
type Text struct {
	Data   []byte
	Pieces []Piece
}

// Cut divides a text into consecutive pieces. known is another version, or zero: comparing a piece with one
// of known is much cheaper than hashing it, and gives the same result.
func (s Scale) Cut(text []byte, known Text) Text {
	table := crc32.MakeTable(crc32.Castagnoli)
	similar := make(map[outline]Piece, len(known.Pieces))
	for _, p := range known.Pieces {
		similar[outlineOf(known.Data[p.From:p.To])] = p
	}

	out := Text{Data: text}
	for from := 0; from < len(text); {
		to := from + s.firstLength(text[from:], table)
		out.Pieces = append(out.Pieces, Piece{From: from, To: to})
		from = to
	}
	_ = parallel.For(context.Background(), runtime.GOMAXPROCS(0), len(out.Pieces), func(_, i int) error { // no call fails
		p := &out.Pieces[i]
		twin := similar[outlineOf(text[p.From:p.To])]
		if bytes.Equal(known.Data[twin.From:twin.To], text[p.From:p.To]) {
			p.Sum = twin.Sum
		} else {
			p.Sum = sha256.Sum256(text[p.From:p.To])
		}
		return nil
	})
	return out
}

// outline tells most pieces apart.
type outline struct {
	length int
	start  [32]byte
}

func outlineOf(piece []byte) outline {
	o := outline{length: len(piece)}
	copy(o.start[:], piece)
	return o
}

// firstLength returns the length of the first piece of text. After the first Size/2 bytes, each line ends the
// piece with a probability proportional to its length, as decided by the line's checksum. An insertion
// therefore moves only the nearest cuts.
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

// Append appends the hash and length of each piece to dst, and returns the extended slice.
func Append(dst []byte, all []Piece) []byte {
	for _, p := range all {
		dst = binary.BigEndian.AppendUint32(append(dst, p.Sum[:]...), uint32(p.To-p.From))
	}
	return dst
}

// ErrDamaged is returned by Decode for data that is not a valid list of pieces.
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

// Run is a byte range of an old text that also occurs in a new text.
type Run struct {
	From, To int // offsets in the old text
	Shift    int // offset in the new text minus offset in the old
}

// Common returns the maximal runs of pieces that occur in both texts in the same order, sorted by offset.
func Common(old, updated []Piece) (runs []Run) {
	indexBySum := make(map[[sha256.Size]byte]int, len(old))
	for i, p := range old {
		indexBySum[p.Sum] = i
	}
	next := 0
	for _, p := range updated {
		i, found := indexBySum[p.Sum]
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
