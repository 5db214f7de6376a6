package ods

import (
	"bufio"
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"slices"
)

// readBytes is how much is read at a time. No tag that is looked at is longer.
const readBytes = 64 << 10

// tagScanner finds the tags that tell of sheets, some twenty times as fast as a reader of all XML.
type tagScanner struct {
	in *bufio.Reader
	at int64 // behind what has been read
}

// next returns the next tag that begins a sheet, or says what one looks like, and where it stands. Behind the
// last one it is io.EOF.
func (t *tagScanner) next() (tag xml.StartElement, at int64, err error) {
	for {
		text, err := t.in.ReadSlice('<')
		t.at += int64(len(text))
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if err != nil {
			return tag, 0, err
		}
		name, err := t.in.Peek(nameBytes)
		if err != nil && !errors.Is(err, io.EOF) {
			return tag, 0, err
		}
		if end := bytes.IndexAny(name, " \t\r\n/>"); end >= 0 {
			name = name[:end]
		}
		_, name, _ = bytes.Cut(name, []byte(":"))
		if !slices.Contains([]string{"table", "style", "table-properties"}, string(name)) {
			continue
		}
		ahead, err := t.in.Peek(readBytes)
		if err != nil && !errors.Is(err, io.EOF) {
			return tag, 0, err
		}
		token, err := xml.NewDecoder(io.MultiReader(bytes.NewReader([]byte("<")), bytes.NewReader(ahead))).RawToken()
		if err != nil {
			return tag, 0, err
		}
		if start, ok := token.(xml.StartElement); ok {
			return start, t.at - 1, nil
		}
	}
}

// nameBytes is longer than the names of those tags.
const nameBytes = 40
