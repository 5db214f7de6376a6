package ods

import (
	"bufio"
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"slices"
)

// readBytes is the size of the read buffer, and the maximum length of a tag that is parsed.
const readBytes = 64 << 10

// tagScanner finds the tags that describe sheets, about twenty times as fast as a full XML parser.
type tagScanner struct {
	in *bufio.Reader
	at int64 // offset of the next unread byte
}

// next returns the next start tag with one of the names, and its offset. At the end it returns io.EOF.
func (t *tagScanner) next(names ...string) (tag xml.StartElement, at int64, err error) {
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
		if !slices.Contains(names, string(name)) {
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

// nameBytes is longer than the names of the tags that tagScanner looks for.
const nameBytes = 40
