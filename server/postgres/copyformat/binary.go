package copyformat

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"

	"aergo/internal/hint"
)

// binaryHeader starts the binary format: a signature, 32 bits of flags and the length of an extension, both
// zero. Each row is a 16-bit cell count, followed by each cell's 32-bit length and bytes. A length of -1
// means NULL, and a count of -1 ends the data.
const binaryHeader = "PGCOPY\n\xff\r\n\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00"

// Frame returns the bytes before the first row and after the last.
func (f Format) Frame() (header, trailer []byte) {
	if !f.IsBinary {
		return nil, nil
	}
	return []byte(binaryHeader), binary.BigEndian.AppendUint16(nil, math.MaxUint16)
}

func appendBinary(dst []byte, cells [][]byte) []byte {
	dst = binary.BigEndian.AppendUint16(dst, uint16(len(cells)))
	for _, cell := range cells {
		length := uint32(len(cell))
		if cell == nil {
			length = math.MaxUint32
		}
		dst = append(binary.BigEndian.AppendUint32(dst, length), cell...)
	}
	return dst
}

func (r *Reader) readBinary() ([][]byte, error) {
	if r.Line == 1 {
		beginning, err := r.take(len(binaryHeader))
		if err != nil {
			return nil, err
		}
		if string(beginning) != binaryHeader {
			return nil, hint.With(fmt.Errorf("%w: the data lacks the header of the binary format", ErrRow),
				"send data that COPY ... TO wrote with FORMAT binary, or use FORMAT csv or text")
		}
	}
	if _, err := r.in.Peek(1); err != nil { // pgx sends no trailer after its last row
		return nil, err
	}

	head, err := r.take(2)
	if err != nil {
		return nil, err
	}
	count := int(binary.BigEndian.Uint16(head))
	r.ended = count == math.MaxUint16
	if r.ended {
		return nil, io.EOF
	}

	var cells [][]byte
	for left := r.maxRowBytes; len(cells) < count; {
		if head, err = r.take(4); err != nil {
			return nil, err
		}
		var cell []byte
		if length := binary.BigEndian.Uint32(head); length != math.MaxUint32 {
			if int64(length) > int64(left) {
				return nil, hint.With(fmt.Errorf("%w: it has more than %d bytes", ErrRow, r.maxRowBytes),
					"shorten or leave out the longest values of that row, and run COPY again")
			}
			if cell, err = r.take(int(length)); err != nil {
				return nil, err
			}
		}
		cells, left = append(cells, cell), left-len(cell)
	}
	return cells, nil
}

// take reads exactly n bytes.
func (r *Reader) take(n int) ([]byte, error) {
	data := make([]byte, n)
	_, err := io.ReadFull(r.in, data)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, fmt.Errorf("%w: the data ends too early", ErrRow)
	}
	return data, err
}
