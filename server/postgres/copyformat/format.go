// Package copyformat writes and reads the rows of Postgres' COPY in the text, CSV and binary formats. A
// cell is its bytes, or nil for NULL: the package knows no types. Package encoding/csv would not do, since
// quotes distinguish an empty text from NULL.
package copyformat

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"aergo/internal/hint"
)

var (
	// ErrOption is wrapped by errors about options.
	ErrOption = hint.With(errors.New("invalid COPY option"),
		"COPY takes FORMAT text, csv or binary; text and csv take HEADER, DELIMITER and NULL, and csv also QUOTE and ESCAPE")
	// ErrRow is wrapped by errors about input that is not in the format.
	ErrRow = hint.With(errors.New("invalid row"), "correct that row of the data, and run COPY again")
)

// Format describes how the rows of a COPY are encoded.
type Format struct {
	IsBinary    bool
	HasHeader   bool
	MatchHeader bool // the header has to name the columns

	isCSV, quotesAll         bool
	delimiter, quote, escape byte
	null                     string
}

// FormatOf returns the format for the options of a COPY, which are keyed by lower-case name.
func FormatOf(options map[string]string) (Format, error) {
	if strings.EqualFold(options["format"], "binary") {
		if len(options) > 1 {
			return Format{}, hint.With(fmt.Errorf("%w: the binary format takes no other options", ErrOption),
				"leave out the other options, or use FORMAT csv or text")
		}
		return Format{IsBinary: true}, nil
	}

	f := Format{delimiter: '\t', null: `\N`}
	if strings.EqualFold(options["format"], "csv") {
		f = Format{isCSV: true, delimiter: ',', quote: '"'}
	}

	characters := map[string]*byte{"delimiter": &f.delimiter, "quote": &f.quote, "escape": &f.escape}
	for name, given := range options {
		switch word := strings.ToLower(given); {
		case name == "format" && (word == "csv" || word == "text"), name == "freeze":
		case name == "encoding" && strings.ReplaceAll(word, "-", "") == "utf8":
		case name == "null" && !strings.ContainsAny(given, "\r\n"):
			f.null = given
		case name == "header" && (word == "true" || word == "on" || word == "1" || word == "match"):
			f.HasHeader, f.MatchHeader = true, word == "match"
		case name == "header" && (word == "false" || word == "off" || word == "0"):
		case name == "force_quote" && word == "*" && f.isCSV:
			f.quotesAll = true
		case characters[name] != nil && len(given) == 1 && !strings.ContainsAny(given, "\r\n\x00") && (f.isCSV || name == "delimiter"):
			*characters[name] = given[0]
		default:
			return f, fmt.Errorf("%w: %s %.40q is not supported", ErrOption, strings.ToUpper(name), given)
		}
	}
	f.escape = cmp.Or(f.escape, f.quote)

	const escapes = `\.abcdefghijklmnopqrstuvwxyz0123456789`
	if f.delimiter == f.quote || strings.IndexByte(f.null, f.delimiter) >= 0 || !f.isCSV && strings.IndexByte(escapes, f.delimiter) >= 0 {
		return f, hint.With(fmt.Errorf("%w: %q cannot be the delimiter", ErrOption, f.delimiter),
			"choose a DELIMITER such as ',' or '|' that is neither the quote nor a part of the text for NULL")
	}
	return f, nil
}

// endOfData, alone in a line, ends the rows.
const endOfData = `\.`

// The control characters that the text format escapes with a backslash, and the corresponding escape letters.
const (
	controls = "\b\f\n\r\t\v"
	letters  = "bfnrtv"
)

// AppendRow appends an encoded row to dst. In the text and CSV formats, the row ends with a newline.
func (f Format) AppendRow(dst []byte, cells [][]byte) []byte {
	if f.IsBinary {
		return appendBinary(dst, cells)
	}
	for i, cell := range cells {
		if i > 0 {
			dst = append(dst, f.delimiter)
		}
		switch {
		case cell == nil:
			dst = append(dst, f.null...)
		case f.isCSV:
			dst = f.appendCSV(dst, cell)
		default:
			dst = f.appendText(dst, cell)
		}
	}
	return append(dst, '\n')
}

func (f Format) appendText(dst, cell []byte) []byte {
	for _, c := range cell {
		switch {
		case c < ' ' && strings.IndexByte(controls, c) >= 0:
			dst = append(dst, '\\', letters[strings.IndexByte(controls, c)])
		case c == '\\' || c == f.delimiter:
			dst = append(dst, '\\', c)
		default:
			dst = append(dst, c)
		}
	}
	return dst
}

func (f Format) appendCSV(dst, cell []byte) []byte {
	isPlain := !f.quotesAll && string(cell) != f.null && string(cell) != endOfData
	if isPlain && !bytes.ContainsAny(cell, string([]byte{f.delimiter, f.quote, '\r', '\n'})) {
		return append(dst, cell...)
	}

	dst = append(dst, f.quote)
	for _, c := range cell {
		if c == f.quote || c == f.escape {
			dst = append(dst, f.escape)
		}
		dst = append(dst, c)
	}
	return append(dst, f.quote)
}
