package format

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/table/normalize"
	"aergo/table/value"
)

const (
	// layoutBytes is the number of bytes from which the layout of a file is detected.
	layoutBytes = 64 << 10
	// maxTitleLines is the maximum number of lines above the header.
	maxTitleLines = 100
)

// delimiters lists the cell separators to try if neither the file nor the caller names one.
const delimiters = ",;\t|"

// ParseCharacter returns the single character in text, or 0 if text is empty. If allowed is not empty, the
// character must be in allowed. The first argument names the purpose of the character in error messages.
func ParseCharacter(what, text, allowed string) (byte, error) {
	switch {
	case text == "":
		return 0, nil
	case len(text) > 1 || allowed != "" && !strings.Contains(allowed, text):
		return 0, NewError(ErrSyntax, "%q is not a valid %s", text, what)
	}
	return text[0], nil
}

// detectLayout detects the file's line ends, separator and header line, and leaves the scanner at the header.
// The header is the first line that contains the names of the key columns when it is split at one of the
// candidate separators.
func (c *csvReader) detectLayout() error {
	s, opt := c.scanner, &c.opt
	if err := s.in.decode(opt.Encoding); err != nil {
		return err
	}
	s.takesStrayBytes = opt.TakesStrayBytes
	sample, err := s.in.sample(layoutBytes)
	if err != nil {
		return err
	}
	if EndsInCR(sample) {
		s.lineEnd, c.dialect.LineEnd = '\r', "\r"
	} else if i := bytes.IndexByte(sample, '\n'); i > 0 && sample[i-1] == '\r' {
		c.dialect.LineEnd = "\r\n"
	}
	candidates := delimiters
	if declared := c.separatorLine(sample); declared != 0 {
		candidates, c.dialect.SeparatorLine = string(declared), true
		if _, _, err := s.in.line(s.lineEnd); err != nil {
			return err
		}
		s.next++
	}
	if opt.Delimiter != 0 {
		candidates = string(opt.Delimiter)
	}
	for s.next < opt.HeaderRow {
		line, more, err := s.in.line(s.lineEnd)
		if err != nil || !more {
			return cmp.Or[error](err, &Error{Line: opt.HeaderRow, Err: NewError(ErrHeader, "input ends earlier, on line %d", s.next-1)})
		}
		if opt.Lenient && !s.takesStrayBytes && !s.in.isValid(line) { // the title is kept
			return &Error{Line: s.next, Err: s.in.encodingError("the text", line)}
		}
		c.dialect.Preamble += string(line) + string(rune(s.lineEnd))
		s.next++
	}
	if sample, err = s.in.sample(layoutBytes); err != nil {
		return err
	}
	lines := maxTitleLines
	if opt.HeaderRow > 0 {
		lines = 1
	}
	return c.findHeader(sample, candidates, lines)
}

// separatorLine returns the separator that a first line like sep=; declares, as in Excel, or 0 if there is no
// such line.
func (c *csvReader) separatorLine(sample []byte) byte {
	first, _, _ := bytes.Cut(sample, []byte{c.scanner.lineEnd})
	first = bytes.Trim(first, "\"\r")
	if len(first) == 5 && strings.EqualFold(string(first[:4]), "sep=") {
		return first[4]
	}
	return 0
}

// findHeader searches the given number of lines for the names of the key columns. If it does not find them,
// it takes the widest line as the header, so that the later error lists that line's cells.
func (c *csvReader) findHeader(sample []byte, candidates string, lines int) error {
	s, opt := c.scanner, &c.opt
	widest, line := 0, s.next
	best := struct {
		comma        byte
		offset, line int
	}{candidates[0], 0, line}
	for at := 0; lines > 0 && at < len(sample); lines-- {
		end := len(sample)
		if i := bytes.IndexByte(sample[at:], s.lineEnd); i >= 0 {
			end = at + i + 1
		}
		for i := range len(candidates) {
			record := scanText(sample[at:], candidates[i], s.lineEnd)
			record.takesStrayBytes = s.takesStrayBytes
			more, err := record.scan()
			if errors.Is(err, ErrEncoding) && record.line == 1 && end < layoutBytes { // or the sample may split a character
				// The first line of this record has an encoding error. It may be the header, so do not skip
				// it: the error is reported when the line is read.
				s.comma, s.next = candidates[i], line
				s.in.from += at
				return nil
			}
			if !more || err != nil || record.line > 1 {
				continue // the line is blank or not a valid record
			}
			names := record.cellTexts()
			isShort := opt.isShortHeader(record)
			if opt.isHeader(candidates[i], names) || isShort && opt.isHeader(candidates[i], append([]string{""}, names...)) {
				c.dialect.ShortHeader = isShort
				s.comma, c.dialect.Preamble = candidates[i], c.dialect.Preamble+string(sample[:at])
				c.dialect.Quotes = detectQuoting(sample[at:], s.comma, s.lineEnd)
				s.in.from += at
				s.next = line
				return nil
			}
			if len(names) > widest {
				widest, best.comma, best.offset, best.line = len(names), candidates[i], at, line
			}
		}
		at = end
		line++
	}
	s.comma, s.next = best.comma, best.line
	s.in.from += best.offset
	return nil
}

// cellTexts returns the contents of the current record's cells, without surrounding spaces.
func (s *csvScanner) cellTexts() []string {
	return lists.Map(s.cells, func(c cell) string { return strings.TrimSpace(string(c.data)) })
}

// hasKeyColumns reports whether all columns of the key are among the names.
func hasKeyColumns(names, key []string) bool {
	return !slices.ContainsFunc(key, func(k string) bool { return !slices.Contains(names, strings.TrimSpace(k)) })
}

// canonicalNames returns the column names for header cells, in the spelling of the known columns that they
// match.
func (opt *Options) canonicalNames(names []string) []string {
	var known []string
	for _, types := range []map[string]value.Type{opt.Types, opt.Found} {
		for name := range types {
			if opt.AnyCase || slices.Contains(opt.Key, name) {
				known = append(known, name)
			}
		}
	}
	return normalize.KnownNames(ColumnNames(names), known)
}

// missingKeyError returns the error for a header that lacks a key column.
func missingKeyError(name string, names []string) error {
	for _, n := range names {
		if strings.EqualFold(strings.TrimSpace(n), name) {
			return NewError(ErrHeader, "there is no key column %q; a similar one is %q", name, n)
		}
	}
	shown := fmt.Sprintf("%q", names)
	if len(names) > maxShownNames {
		shown = fmt.Sprintf("%q and %d more", names[:maxShownNames], len(names)-maxShownNames)
	}
	return NewError(ErrHeader, "there is no key column %q; the columns are %s", name, shown)
}

const maxShownNames = 20
