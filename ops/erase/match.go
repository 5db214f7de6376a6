package erase

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/format/xmledit"
	"aergo/ops/blobstore"
	"aergo/ops/fulltext"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/table/value"
)

// Shorter values, and numbers with fewer digits, occur by chance.
const minWordBytes, minDigits = 4, 7

// isDistinctive reports whether a value's text, if it is found elsewhere, is likely to be a copy.
func isDistinctive(word string) bool {
	digits := 0
	for _, r := range word {
		if unicode.IsDigit(r) {
			digits++
		}
	}
	hasLetter := strings.ContainsFunc(word, unicode.IsLetter) && !value.IsBool([]byte(word))
	isCode := digits >= minDigits && digits == len(word) // such as a phone number, but no date or price
	return isCode || digits > len("20270131") || hasLetter && len(strings.TrimSpace(word)) >= minWordBytes
}

// A matcher finds texts whatever their case and accents. It is not safe for concurrent use.
type matcher struct {
	texts   [][]byte // folded
	isWhole bool     // a text counts only as a whole word
	folded  []byte   // scratch
}

func newMatcher(texts []string, isWhole bool) *matcher {
	m := &matcher{isWhole: isWhole}
	for _, text := range texts {
		text = strings.TrimSpace(text)
		for _, spelled := range slices.Compact([]string{text, strings.ReplaceAll(text, "'", "''")}) { // as SQL quotes it
			if folded := fulltext.AppendFolded(nil, []byte(spelled)); len(folded) > 0 {
				m.texts = append(m.texts, folded)
			}
		}
	}
	return m
}

func (m *matcher) inString(text string) bool { return m.in([]byte(text)) }

func (m *matcher) in(data []byte) bool {
	m.folded = fulltext.AppendFolded(m.folded[:0], data)
	for _, text := range m.texts {
		for from := 0; ; {
			at := bytes.Index(m.folded[from:], text)
			if at < 0 {
				break
			}
			before, _ := utf8.DecodeLastRune(m.folded[:from+at])
			after, _ := utf8.DecodeRune(m.folded[from+at+len(text):])
			if !m.isWhole || !continuesWord(before) && !continuesWord(after) {
				return true
			}
			from += at + 1
		}
	}
	return false
}

// continuesWord is false for the scripts that put no space between words.
func continuesWord(r rune) bool { return unicode.In(r, unicode.Upper, unicode.Lower, unicode.Digit) }

// inValue searches an encoded value, with all that it refers to. It passes over what r lacks.
func (m *matcher) inValue(ctx context.Context, r *plumbing.Repository, enc []byte) (bool, error) {
	if value.KindOf(enc) != value.KindNull && m.in(value.AppendPlain(nil, enc)) {
		return true, nil
	}
	if file, ok := value.AsFile(enc); ok {
		return m.inFile(ctx, r, file)
	}
	if value.IsLong(enc) {
		whole, err := query.Of(r).ReadValue(ctx, enc)
		if err != nil {
			return false, plumbing.IgnoreLacking(walk.IgnoreAbsent(err))
		}
		enc = whole
		if text, ok := value.AsText(enc); ok {
			return m.in(text), nil
		}
	}
	if data, ok := value.AsBytes(enc); ok {
		return m.inDocument(data), nil
	}
	for element := range value.Elements(enc) {
		found, err := m.inValue(ctx, r, element)
		if err != nil {
			return false, err
		}
		if found {
			return true, nil
		}
	}
	return false, nil
}

// A large file is searched in windows, which overlap by more than a text's length.
const windowBytes, overlapBytes = 128 << 20, 1 << 20

// inFile searches a stored file, unless it is private: the answer would tell its content to others.
func (m *matcher) inFile(ctx context.Context, r *plumbing.Repository, file object.FileRef) (bool, error) {
	contents, err := blobstore.NewReader(r, func(context.Context, blobstore.PrivateFile) error { return blobstore.ErrPrivate })
	if err != nil {
		return false, err
	}
	var window bytes.Buffer
	for at := uint64(0); at < file.SizeBytes; at += windowBytes - overlapBytes {
		window.Reset()
		err := object.CopyFile(ctx, &window, contents, file, at, windowBytes)
		if err != nil {
			return false, plumbing.Ignore(plumbing.Ignore(walk.IgnoreAbsent(err), blobstore.ErrPrivate), object.ErrMalformed)
		}
		if m.inDocument(window.Bytes()) {
			return true, nil
		}
	}
	return false, nil
}

// inDocument searches the bytes of a file. Of a workbook or another archive, it searches the parts.
func (m *matcher) inDocument(data []byte) bool {
	archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return m.in(data)
	}
	return slices.ContainsFunc(archive.File, func(f *zip.File) bool {
		part, err := f.Open()
		if err != nil {
			return false
		}
		defer part.Close()
		content, _ := io.ReadAll(io.LimitReader(part, 8*windowBytes)) // of a damaged part, what can be read
		if bytes.HasPrefix(bytes.TrimPrefix(content, []byte("\ufeff")), []byte("<")) {
			return m.inXML(content)
		}
		return m.in(content)
	})
}

// inXML searches what people have typed into a part of a document, and not its markup. It tries each piece of
// text alone, and all joined, since a word is split where its font changes.
func (m *matcher) inXML(data []byte) bool {
	var pieces, joined []byte
	for d := xml.NewDecoder(bytes.NewReader(data)); ; {
		token, err := d.RawToken()
		if errors.Is(err, io.EOF) {
			return m.in(pieces) || m.in(joined)
		}
		if err != nil {
			return m.in(data)
		}
		switch t := token.(type) {
		case xml.CharData:
			pieces, joined = append(append(pieces, t...), '\n'), append(joined, t...)
		case xml.Comment: // aergo keeps a formula's former result in one, after "was " and a letter for its kind
			if result, ok := bytes.CutPrefix(t, []byte("was ")); ok && len(result) > 0 {
				pieces = append(append(pieces, xmledit.Unescape(result[1:])...), '\n')
			}
		case xml.StartElement:
			if slices.Contains([]string{"si", "c", "comment", "p", "s"}, t.Name.Local) { // a text, a paragraph or a space begins
				joined = append(joined, ' ')
			}
			for _, a := range t.Attr {
				if isTyped(t, a) {
					pieces = append(append(pieces, a.Value...), '\n')
				}
			}
		}
	}
}

// isTyped reports whether an attribute holds a link, a value of a pivot table or a filter, or a name.
func isTyped(e xml.StartElement, a xml.Attr) bool {
	switch a.Name.Local {
	case "v", "href", "tooltip", "display", "displayName", "descr", "prompt", "string-value":
		return true
	case "Target":
		return strings.Contains(a.Value, ":")
	case "name", "val":
		return slices.Contains([]string{"sheet", "table", "definedName", "filter", "customFilter"}, e.Name.Local)
	}
	return false
}
