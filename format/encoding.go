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

// Names of encodings as a Dialect has them.
const (
	utf8Name    = UTF8
	utf16LEName = "utf-16le"
	utf16BEName = "utf-16be"
)

// encodingOf returns an encoding and its usual name; nil for UTF-8.
func encodingOf(name string) (encoding.Encoding, string, error) {
	e, usual, ok := LookupEncoding(name)
	if !ok {
		return nil, "", NewError(ErrEncoding, "unknown encoding %q", name)
	}
	return e, usual, nil
}

// marks are the byte order marks, each with the encoding that it tells.
var marks = []struct {
	mark []byte
	name string
}{{byteOrderMark, utf8Name}, {[]byte{0xff, 0xfe}, utf16LEName}, {[]byte{0xfe, 0xff}, utf16BEName}}

// headBytes is how much of an input shows its encoding.
const headBytes = 64

// detectEncoding reads the first bytes, skips a byte order mark, and from then on gives UTF-8. The
// encoding is the one that is asked for, or else what the first bytes say: a mark, or the zeros
// that UTF-16 has in every other place. Without either it is UTF-8.
func (in *input) detectEncoding(asked string) error {
	for in.to < headBytes && !in.eof {
		if err := in.fill(); err != nil {
			return err
		}
	}
	enc, name, err := encodingOf(asked)
	if err != nil {
		return err
	}
	head, found := in.window(), ""
	for _, m := range marks {
		if bytes.HasPrefix(head, m.mark) {
			found, in.marked = m.name, true
			in.from += len(m.mark)
			break
		}
	}
	if found == "" && asked == "" {
		found = detectUTF16(head)
	}
	if found != "" && found != name {
		if asked != "" {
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

// detectUTF16 tells UTF-16 without a mark by its zeros; empty if it is not.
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

// encodingError says what is wrong with bytes that are not UTF-8, or that the encoding does not have.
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

// replacement is what decoders put where there is no character.
var replacement = []byte("\ufffd")
