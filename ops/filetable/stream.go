package filetable

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"aergo/internal/problem"
	"aergo/repo/object"
)

// Files are sent to a repository as one stream. Each file is a JSON header followed by its content in parts,
// so that its size need not be known in advance:
//
//	length of the header, header, length of a part, part, ..., 0
//
// Lengths are unsigned varints.

// Header holds the path and metadata of a file in a stream.
type Header struct {
	Path       string `json:"path"`
	Type       string `json:"type,omitempty"`
	Executable bool   `json:"executable,omitempty"`
}

const (
	maxHeaderBytes = 16 << 10
	partBytes      = 256 << 10
)

// Packer writes files into a stream.
type Packer struct {
	out  *bufio.Writer
	part []byte
}

// NewPacker returns a [Packer] that writes to out.
func NewPacker(out io.Writer) *Packer {
	return &Packer{out: bufio.NewWriterSize(out, partBytes+binary.MaxVarintLen64), part: make([]byte, partBytes)}
}

// Add writes a file's header and content to the stream.
func (p *Packer) Add(h Header, from io.Reader) error {
	head, err := json.Marshal(h)
	if err == nil {
		err = p.write(head)
	}
	for err == nil {
		var n int
		n, err = io.ReadFull(from, p.part)
		if n > 0 {
			if failed := p.write(p.part[:n]); failed != nil {
				return failed
			}
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return p.write(nil)
	}
	return err
}

func (p *Packer) write(part []byte) error {
	if _, err := p.out.Write(binary.AppendUvarint(nil, uint64(len(part)))); err != nil {
		return err
	}
	_, err := p.out.Write(part)
	return err
}

// Close ends the stream.
func (p *Packer) Close() error { return p.out.Flush() }

// unpack calls fn for each file of a stream. fn must read the file's content to the end.
func unpack(in io.Reader, fn func(h Header, from io.Reader) error) error {
	r := bufio.NewReaderSize(in, partBytes)
	for {
		size, err := binary.ReadUvarint(r)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if size > maxHeaderBytes {
			return problem.Explain(fmt.Errorf("stream of files: %w: header of %d bytes", object.ErrMalformed, size),
				"the files did not arrive intact",
				"run the command again; if it still fails, use the same version of aergo on both sides")
		}
		head := make([]byte, size)
		if _, err := io.ReadFull(r, head); err != nil {
			return err
		}
		var h Header
		if err := json.Unmarshal(head, &h); err != nil {
			return fmt.Errorf("stream of files: %w: %w", object.ErrMalformed, err)
		}
		if err := fn(h, &partReader{in: r}); err != nil {
			return err
		}
	}
}

// partReader reads the content of one file from a stream.
type partReader struct {
	in   *bufio.Reader
	left uint64
	end  bool
}

// Read implements io.Reader.
func (p *partReader) Read(to []byte) (int, error) {
	if p.left == 0 && !p.end {
		n, err := binary.ReadUvarint(p.in)
		if err != nil {
			return 0, unexpectedEOF(err)
		}
		p.left, p.end = n, n == 0
	}
	if p.end {
		return 0, io.EOF
	}
	n, err := p.in.Read(to[:min(uint64(len(to)), p.left)])
	p.left -= uint64(n)
	return n, unexpectedEOF(err)
}

// unexpectedEOF converts io.EOF to io.ErrUnexpectedEOF, for a stream that ends within a file.
func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
