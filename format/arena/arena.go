// Package arena stores the rows of a table in large byte slabs. A million rows thus need few allocations and
// are never copied as the table grows, and rows that do not fit in memory spill to a temporary file.
//
// It does not interpret or validate cells.
package arena

import "encoding/binary"

const (
	offsetBits = 20
	slabBytes  = 1 << offsetBits
	// memorySlabs is the number of slabs kept in memory. Further slabs go to a temporary file, if one can be
	// created.
	memorySlabs    = 64
	firstSlabBytes = 16 << 10
	// releaseInterval is the number of rows to read between releases of the temporary file's pages.
	releaseInterval = 1 << 16
)

// Rows is an append-only store of rows. It is safe for concurrent reads.
type Rows struct {
	Starts []Ref // start of each row, in iteration order
	slabs  [][]byte
	spill  *spill
}

// Ref locates a row. It holds the number of the buffer (slab) that contains the row and, in the low bits, the
// row's offset in that buffer. Earlier rows have lower refs.
type Ref uint64

// Reserve returns an empty slice with a capacity of at least n, to which the caller appends the next row. The
// row is not stored until Commit. A row that is longer than a slab gets its own slab.
func (a *Rows) Reserve(n int) []byte {
	last := len(a.slabs) - 1
	if last < 0 || cap(a.slabs[last])-len(a.slabs[last]) < n || len(a.slabs[last]) >= slabBytes {
		a.slabs = append(a.slabs, a.allocSlab(max(a.nextSlabBytes(), n)))
		last++
	}
	p := a.slabs[last]
	return p[len(p):]
}

// nextSlabBytes returns the default size of the next slab. The first is small, because most files are.
func (a *Rows) nextSlabBytes() int {
	if len(a.slabs) == 0 {
		return firstSlabBytes
	}
	return slabBytes
}

// allocSlab returns an empty slice with a capacity of at least n bytes.
func (a *Rows) allocSlab(n int) []byte {
	if len(a.slabs) >= memorySlabs {
		if a.spill == nil {
			a.spill = newSpill()
		}
		a.spill.releasePages()
		if p := a.spill.allocSlab(n); p != nil {
			return p
		}
	}
	return make([]byte, 0, n)
}

// ReleaseBehind should be called after reading row i, counted from 0. It periodically releases the pages of
// the temporary file that reading has brought into memory.
func (a *Rows) ReleaseBehind(i int) {
	if i%releaseInterval == releaseInterval-1 && a.spill != nil {
		a.spill.releasePages()
	}
}

// Commit stores a row that was appended to the slice from Reserve.
func (a *Rows) Commit(row []byte) {
	last := len(a.slabs) - 1
	from := len(a.slabs[last])
	a.Starts = append(a.Starts, Ref(last)<<offsetBits|Ref(from))
	a.slabs[last] = a.slabs[last][:from+len(row)]
}

// At returns the bytes from the start of a row to the end of the buffer (slab) that holds the row. They are
// valid as long as the receiver is reachable.
func (a *Rows) At(ref Ref) []byte { return a.slabs[ref>>offsetBits][ref&(slabBytes-1):] }

// Bytes returns how much memory or disk the rows take.
func (a *Rows) Bytes() int {
	n := 8 * cap(a.Starts)
	for _, p := range a.slabs {
		n += len(p)
	}
	return n
}

// A row consists of the number of its first line, followed by cells: the key's first, then the fields, either
// one per cell or encoded together. Each cell is preceded by a varint with its length and a null bit.

// MaxHead is the maximum size of the varint that precedes a cell or a row.
const MaxHead = binary.MaxVarintLen64

// AppendLine appends a line number.
func AppendLine(dst []byte, n int) []byte { return binary.AppendUvarint(dst, uint64(n)) }

// AppendCell appends a cell. The content of a null cell is dropped.
func AppendCell(dst []byte, c []byte, null bool) []byte {
	if null {
		return append(dst, 1)
	}
	dst = binary.AppendUvarint(dst, uint64(len(c))<<1)
	return append(dst, c...)
}

// TakeCell splits the first cell off row.
func TakeCell(row []byte) (c []byte, null bool, rest []byte) {
	if row[0] < 0x80 { // fast path for a one-byte length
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
