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

// Suffixes of the marker comments that replace an INCLUDE line.
const (
	beginSuffix  = "' begins"
	endSuffix    = "' ends"
	repeatSuffix = "' stands above"
)

// Expand returns source with its INCLUDE lines expanded. Each file is included only once. name is the
// source's own file name, without a folder. read returns the contents of a file, given its slash-separated
// path relative to that folder; it need not read more than syntax.MaxSourceBytes+1 bytes. The error is an
// *Error.
func Expand(name, source string, read func(path string) ([]byte, error)) (Source, error) {
	e := &expansion{read: read, open: []string{name}}
	err := e.add(source)
	return Source{Text: e.out.String(), isExpanded: len(e.done) > 0}, err
}

type expansion struct {
	read func(path string) ([]byte, error)
	open []string // stack of the files being expanded, outermost first
	done []string
	out  strings.Builder
}

// add appends text, the contents of the file on top of the stack, and expands its INCLUDE lines.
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

// include appends the named file. The name is relative to the file that is being expanded.
func (e *expansion) include(name string) error {
	file := path.Join(path.Dir(e.open[len(e.open)-1]), name)
	switch {
	case name == "" || path.IsAbs(name) || strings.ContainsAny(name, "\r\n\\:"):
		return fmt.Errorf("%q is not a relative path with slashes", name)
	case slices.Contains(e.open, file):
		return fmt.Errorf("%s includes itself: %s", file, strings.Join(append(e.open, file), " includes "))
	case slices.Contains(e.done, file):
		e.out.WriteString(syntax.IncludeMark + file + repeatSuffix)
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

	e.out.WriteString(syntax.IncludeMark + file + beginSuffix + "\n")
	e.open, e.done = append(e.open, file), append(e.done, file)
	if err := syntax.CheckTokens(string(text)); err != nil { // an unterminated string or comment would continue in the next file
		return e.wrapError(err)
	}
	if err := e.add(strings.TrimSuffix(string(text), "\n")); err != nil {
		return err
	}
	e.open = e.open[:len(e.open)-1]
	e.out.WriteString("\n" + syntax.IncludeMark + file + endSuffix)
	return nil
}

// wrapError returns err as an *Error that names the file being expanded.
func (e *expansion) wrapError(err error) error {
	out := &Error{}
	if len(e.open) > 1 {
		out.File = e.open[len(e.open)-1]
	}
	out.At, _ = errors.AsType[*lang.Error](err)
	return out
}

// Error is an error in a source or in a file that it includes.
type Error struct {
	File string // empty for the top-level source
	At   *lang.Error
}

func (e *Error) Error() string {
	if e.File == "" {
		return e.At.Error()
	}
	return e.File + ", " + e.At.Error()
}

// Unwrap returns the underlying error, which has the position within the file.
func (e *Error) Unwrap() error { return e.At }
