package format

import (
	"bytes"
	"fmt"
	"io"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"aergo/table/inputerr"
)

// Names of encodings, as stored in Dialect.Encoding.
const (
	utf8Name    = UTF8
	utf16LEName = "utf-16le"
	utf16BEName = "utf-16be"
)

// encodingOf returns the named encoding, which is nil for UTF-8, and its canonical name.
func encodingOf(name string) (encoding.Encoding, string, error) {
	e, usual, ok := LookupEncoding(name)
	if !ok {
		return nil, "", NewError(ErrEncoding, "unknown encoding %q", name)
	}
	return e, usual, nil
}

// byteOrderMarks lists the byte order marks with their encodings.
var byteOrderMarks = []struct {
	mark []byte
	name string
}{{byteOrderMark, utf8Name}, {[]byte{0xff, 0xfe}, utf16LEName}, {[]byte{0xfe, 0xff}, utf16BEName}}

// headBytes is the number of bytes from which the encoding is detected.
const headBytes = 64

// detectEncoding reads the first bytes, skips a byte order mark, and makes the input deliver UTF-8 from then
// on. Unless an encoding is requested, it is detected from a byte order mark or from the alternating zero
// bytes of UTF-16, and defaults to UTF-8.
func (in *input) detectEncoding(requested string) error {
	for in.to < headBytes && !in.eof {
		if err := in.fill(); err != nil {
			return err
		}
	}
	enc, name, err := encodingOf(requested)
	if err != nil {
		return err
	}
	head, found := in.window(), ""
	for _, m := range byteOrderMarks {
		if bytes.HasPrefix(head, m.mark) {
			found, in.hasBOM = m.name, true
			in.from += len(m.mark)
			break
		}
	}
	if found == "" && requested == "" {
		found = detectUTF16(head)
	}
	if found != "" && found != name {
		if requested != "" {
			return &Error{
				Line: 1, Err: NewError(ErrEncoding, "input begins with the byte order mark of %s, but the encoding is set to %s", strings.ToUpper(found), name),
			}
		}
		name = found
		enc = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
		if found == utf16BEName {
			enc = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
		}
	}
	in.encoding = name
	if enc != nil {
		in.r = enc.NewDecoder().Reader(io.MultiReader(bytes.NewReader(bytes.Clone(in.window())), in.r))
		in.from, in.to, in.eof, in.decoded = 0, 0, false, true
	}
	return nil
}

// detectUTF16 recognizes UTF-16 without a byte order mark by its zero bytes. It returns the encoding's name,
// or "" for other input.
func detectUTF16(head []byte) string {
	head = head[:min(len(head), headBytes)&^1]
	var zeros [2]int
	for i, b := range head {
		if b == 0 {
			zeros[i&1]++
		}
	}
	switch half := len(head) / 2; {
	case half > 1 && zeros[1] == half && zeros[0] == 0:
		return utf16LEName
	case half > 1 && zeros[0] == half && zeros[1] == 0:
		return utf16BEName
	}
	return ""
}

// encodingError returns the error for text that is invalid in the input's encoding.
func (in *input) encodingError(what string, text []byte) error {
	if in.decoded {
		return NewError(ErrEncoding, "%s contains bytes that are not valid in %s", what, in.encoding)
	}
	western, err := charmap.Windows1252.NewDecoder().Bytes(text)
	if err != nil || bytes.Contains(western, replacement) {
		return NewError(ErrEncoding, "%s is not valid UTF-8", what)
	}
	return NewError(ErrEncoding, "%s is not valid UTF-8; in windows-1252 it reads %s", what, inputerr.Abbreviate(fmt.Sprintf("%q", western)))
}

// replacement is U+FFFD, which decoders substitute for invalid input.
var replacement = []byte("\ufffd")
