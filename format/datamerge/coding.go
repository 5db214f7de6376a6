package datamerge

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"aergo/format"
	"aergo/format/linemerge"
)

const byteOrderMark = "\ufeff"

// coding is the way in which a text is stored. A side that changes it changes no line.
type coding struct {
	encoding string // empty if the bytes are taken as they are
	hasMark  bool
	isCRLF   bool // all lines end so
}

func decode(data []byte, encoding string) (text string, c coding, _ error) {
	switch {
	case bytes.HasPrefix(data, []byte("\xff\xfe")), len(data) > 3 && data[1] == 0 && data[3] == 0:
		encoding = "utf-16le"
	case bytes.HasPrefix(data, []byte("\xfe\xff")), len(data) > 3 && data[0] == 0 && data[2] == 0:
		encoding = "utf-16be"
	}
	e, _, ok := format.LookupEncoding(encoding)
	if !ok {
		return "", c, format.NewError(format.ErrEncoding, "unknown encoding %q", encoding)
	}
	text, c.encoding = string(data), encoding
	if e != nil {
		text, _ = e.NewDecoder().String(text) // a failure shows in the comparison
		if again, _ := e.NewEncoder().String(text); again != string(data) {
			return "", c, format.NewError(format.ErrEncoding, "the file is not valid %s", encoding)
		}
	}
	text, c.hasMark = strings.CutPrefix(text, byteOrderMark)
	c.isCRLF = strings.Contains(text, "\r") && strings.Count(text, "\r\n") == strings.Count(text, "\n")
	return text, c, nil
}

// decodeAll sets the texts of the versions, and the coding of the result.
func (m *merger) decodeAll(v linemerge.Versions) error {
	var encodings [3]string
	var marks, ends [3]bool
	isMixed := false
	for s, data := range [][]byte{v.Base, v.Ours, v.Theirs} {
		text, c, err := decode(data, m.Encoding)
		if err != nil {
			return err
		}
		m.texts[s], encodings[s], marks[s], ends[s] = text, c.encoding, c.hasMark, c.isCRLF
		isMixed = isMixed || !c.isCRLF && strings.Contains(text, "\r\n")
	}
	m.coding.encoding, _ = pick(encodings)
	m.coding.hasMark, _ = pick(marks)
	if !isMixed {
		m.coding.isCRLF, _ = pick(ends)
		for s, text := range m.texts {
			m.texts[s] = strings.ReplaceAll(text, "\r\n", "\n")
		}
	}
	return nil
}

// checkEncodings refuses a result that has one side's UTF-8 beside the other's bytes of a code page.
func (m *merger) checkEncodings(result string) error {
	isMixed := func(text string) bool {
		return !utf8.ValidString(text) && strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf && r != utf8.RuneError })
	}
	if isMixed(result) && !isMixed(m.texts[ours]) && !isMixed(m.texts[theirs]) {
		return fmt.Errorf("%w: the sides have different encodings", ErrUnsure)
	}
	return nil
}

func (c coding) encode(r linemerge.Result) (_ linemerge.Result, err error) {
	e, _, _ := format.LookupEncoding(c.encoding)
	for i := range r {
		texts := []*[]byte{&r[i].Text}
		if v := r[i].Conflict; v != nil {
			texts = []*[]byte{&v.Base, &v.Ours, &v.Theirs}
		}
		for _, text := range texts {
			if c.hasMark && i == 0 {
				*text = append([]byte(byteOrderMark), *text...)
			}
			if c.isCRLF {
				*text = bytes.ReplaceAll(*text, []byte("\n"), []byte("\r\n"))
			}
			if e == nil {
				continue
			}
			if *text, err = e.NewEncoder().Bytes(*text); err != nil {
				return nil, err
			}
		}
	}
	return r, nil
}
