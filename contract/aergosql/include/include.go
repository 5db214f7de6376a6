// Package include expands the INCLUDE 'file.sql'; lines of a contract. Each line is replaced by the text of
// its file between two marker comments, so that the stored source is self-contained and can be deployed again
// as it is:
//
//	-- INCLUDE 'safe.sql' begins
//	...
//	-- INCLUDE 'safe.sql' ends
//
// The caller supplies the contents of the files. The package does not check the rest of the source.
package include

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// maxFiles bounds how many files a source includes.
const maxFiles = 64

// How the comments end that stand for INCLUDE.
const (
	begins = "' begins"
	ends   = "' ends"
	above  = "' stands above"
)

// Expand returns a source with all that it includes, each file once. name is that of the source's own file,
// without a folder. read returns a file by its path from that folder, with slashes; it need not read more
// than syntax.MaxSourceBytes and one. The error is an *Error.
func Expand(name, source string, read func(path string) ([]byte, error)) (Source, error) {
	e := &expansion{read: read, open: []string{name}}
	err := e.add(source)
	return Source{Text: e.out.String(), isExpanded: len(e.done) > 0}, err
}

type expansion struct {
	read func(path string) ([]byte, error)
	open []string // the files that are being added, the outermost first
	done []string
	out  strings.Builder
}

// add adds the text of the innermost file.
func (e *expansion) add(text string) error {
	all, err := syntax.Inclusions(text)
	if err != nil {
		return e.wrapError(err)
	}

	from := 0
	for _, in := range all {
		e.out.WriteString(text[from:in.From])
		from = in.To
		if err := e.include(in.File); errors.As(err, new(*Error)) {
			return err
		} else if err != nil {
			advice := "paths are relative to the folder of the including file"
			if errors.As(err, new(limitError)) {
				advice = "include fewer or smaller files, or split the contract into several contracts"
			}
			return e.wrapError(lang.ErrorAt(text, in.From, advice, "%s", err))
		}
	}
	e.out.WriteString(text[from:])
	return nil
}

// limitError says that a source includes too much.
type limitError struct{ error }

// include adds a file that the innermost one names.
func (e *expansion) include(name string) error {
	file := path.Join(path.Dir(e.open[len(e.open)-1]), name)
	switch {
	case name == "" || path.IsAbs(name) || strings.ContainsAny(name, "\r\n\\:"):
		return fmt.Errorf("%q is not a relative path with slashes", name)
	case slices.Contains(e.open, file):
		return fmt.Errorf("%s includes itself: %s", file, strings.Join(append(e.open, file), " includes "))
	case slices.Contains(e.done, file):
		e.out.WriteString(syntax.IncludeMark + file + above)
		return nil
	case len(e.done) == maxFiles:
		return limitError{fmt.Errorf("a contract can include at most %d files", maxFiles)}
	}

	text, err := e.read(file)
	if err != nil {
		return fmt.Errorf("%s cannot be read: %w", file, err)
	}
	if e.out.Len()+len(text) > syntax.MaxSourceBytes {
		return limitError{fmt.Errorf("including %s makes the source larger than %d bytes", file, syntax.MaxSourceBytes)}
	}

	e.out.WriteString(syntax.IncludeMark + file + begins + "\n")
	e.open, e.done = append(e.open, file), append(e.done, file)
	if err := syntax.CheckTokens(string(text)); err != nil { // a text or a comment without an end would go on in the next file
		return e.wrapError(err)
	}
	if err := e.add(strings.TrimSuffix(string(text), "\n")); err != nil {
		return err
	}
	e.open = e.open[:len(e.open)-1]
	e.out.WriteString("\n" + syntax.IncludeMark + file + ends)
	return nil
}

// wrapError names the innermost file in an error about it.
func (e *expansion) wrapError(err error) error {
	out := &Error{}
	if len(e.open) > 1 {
		out.File = e.open[len(e.open)-1]
	}
	errors.As(err, &out.At)
	return out
}

// Error says what is wrong with one of the files of a source.
type Error struct {
	File string // empty for the source's own
	At   *lang.Error
}

func (e *Error) Error() string {
	if e.File == "" {
		return e.At.Error()
	}
	return e.File + ", " + e.At.Error()
}

// Unwrap returns where in the file it is wrong.
func (e *Error) Unwrap() error { return e.At }
