// Package arena stores the rows of a table in large byte slabs. A million rows thus need few allocations and
// are never copied as the table grows, and rows that do not fit in memory spill to a temporary file.
//
// It does not interpret or validate cells.
package arena

import "encoding/binary"

const (
	offsetBits = 20
	pieceBytes = 1 << offsetBits
	// memoryPieces is how many pieces are in memory. Further ones lie in a temporary file, if there can be
	// one.
	memoryPieces    = 64
	firstPieceBytes = 16 << 10
	// restRows is after how many rows the memory that reading them took is given back.
	restRows = 1 << 16
)

// Rows is an append-only store of rows. Several goroutines may read it at once.
type Rows struct {
	Starts []Ref // of the rows, in the order in which they are to be read
	pieces [][]byte
	spill  *spill
}

// Ref locates a row: the number of a piece and, in the low bits, an offset in it. Earlier rows have lower
// refs.
type Ref uint64

// Reserve returns a slice of length 0 and a capacity of at least n, where the next row is put by appending.
// Nothing is kept before Commit. A row that is longer than a piece gets one of its own.
func (a *Rows) Reserve(n int) []byte {
	last := len(a.pieces) - 1
	if last < 0 || cap(a.pieces[last])-len(a.pieces[last]) < n || len(a.pieces[last]) >= pieceBytes {
		a.pieces = append(a.pieces, a.allocPiece(max(a.nextPieceBytes(), n)))
		last++
	}
	p := a.pieces[last]
	return p[len(p):]
}

// nextPieceBytes returns the usual size of the next piece. The first is small, because most files are.
func (a *Rows) nextPieceBytes() int {
	if len(a.pieces) == 0 {
		return firstPieceBytes
	}
	return pieceBytes
}

// allocPiece returns an empty slice with a capacity of at least n bytes.
func (a *Rows) allocPiece(n int) []byte {
	if len(a.pieces) >= memoryPieces {
		if a.spill == nil {
			a.spill = newSpill()
		}
		a.spill.releasePages()
		if p := a.spill.allocPiece(n); p != nil {
			return p
		}
	}
	return make([]byte, 0, n)
}

// ReleaseBehind is called after row i was read, counted from 0: now and then it gives the memory back that
// this took.
func (a *Rows) ReleaseBehind(i int) {
	if i%restRows == restRows-1 && a.spill != nil {
		a.spill.releasePages()
	}
}

// Commit stores a row that was appended to the slice from Reserve.
func (a *Rows) Commit(row []byte) {
	last := len(a.pieces) - 1
	from := len(a.pieces[last])
	a.Starts = append(a.Starts, Ref(last)<<offsetBits|Ref(from))
	a.pieces[last] = a.pieces[last][:from+len(row)]
}

// At returns the bytes from the start of a row on, to the end of its piece. They are valid for as long as a
// is in use.
func (a *Rows) At(ref Ref) []byte { return a.pieces[ref>>offsetBits][ref&(pieceBytes-1):] }

// Bytes returns how much memory or disk the rows take.
func (a *Rows) Bytes() int {
	n := 8 * cap(a.Starts)
	for _, p := range a.pieces {
		n += len(p)
	}
	return n
}

// A row is the number of its first line, its cells, the key's first, and perhaps a body. Each is preceded by
// its length; a cell's has a bit for null.

// MaxHead is the longest length or number in front of a cell or row.
const MaxHead = binary.MaxVarintLen64

// AppendLine appends a line number.
func AppendLine(dst []byte, n int) []byte { return binary.AppendUvarint(dst, uint64(n)) }

// AppendCell appends a cell. What null ones hold is dropped.
func AppendCell(dst []byte, c []byte, null bool) []byte {
	if null {
		return append(dst, 1)
	}
	dst = binary.AppendUvarint(dst, uint64(len(c))<<1)
	return append(dst, c...)
}

// TakeCell splits the first cell off row.
func TakeCell(row []byte) (c []byte, null bool, rest []byte) {
	if row[0] < 0x80 { // nearly all
		end := 1 + int(row[0]>>1)
		return row[1:end], row[0]&1 == 1, row[end:]
	}
	head, n := binary.Uvarint(row)
	end := n + int(head>>1)
	return row[n:end], head&1 == 1, row[end:]
}

// TakeLine splits the line number off row.
func TakeLine(row []byte) (line int, rest []byte) {
	n, size := binary.Uvarint(row)
	return int(n), row[size:]
}
