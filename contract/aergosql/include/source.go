package include

import (
	"errors"
	"fmt"
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
)

// Source is a contract's source with its INCLUDE lines expanded.
type Source struct {
	Text string
	// isExpanded is set if Expand has included any file. Otherwise line numbers refer to Text itself, even if
	// it contains markers from an earlier expansion.
	isExpanded bool
}

// Locate maps a line of s.Text to the file and line that it was read from. The file is empty for the
// top-level source.
func (s Source) Locate(line int) (file string, within int) {
	if !s.isExpanded {
		return "", line
	}
	return Locate(s.Text, line)
}

// DescribeLine formats the origin of a line of s.Text for a message: "line 3", or "safe.sql, line 3".
func (s Source) DescribeLine(line int) string {
	file, within := s.Locate(line)
	if file == "" {
		return fmt.Sprintf("line %d", within)
	}
	return fmt.Sprintf("%s, line %d", file, within)
}

// Explain rewrites the line number in an error about s.Text to the original file and line.
func (s Source) Explain(err error) error {
	at, ok := errors.AsType[*lang.Error](err)
	if !ok || at.Line == 0 {
		return err
	}
	located := fmt.Sprintf("%s, column %d: %s", s.DescribeLine(at.Line), at.Column, at.Message)
	return locatedError{err, strings.Replace(err.Error(), at.Error(), located, 1)}
}

type locatedError struct {
	error
	message string
}

func (e locatedError) Error() string { return e.message }
func (e locatedError) Unwrap() error { return e.error }

// Locate maps a line of an expanded source to the included file that contains it, and to the line within that
// file. The file is empty for lines of the top-level source.
func Locate(source string, line int) (file string, within int) {
	type pos struct {
		file string
		line int
	}
	open := []pos{{}}
	for text := range strings.Lines(source) {
		rest, isMark := strings.CutPrefix(strings.TrimSpace(text), syntax.IncludeMark)
		if isMark && len(open) > 1 && rest == open[len(open)-1].file+endSuffix {
			open = open[:len(open)-1]
		} else {
			open[len(open)-1].line++
		}
		line--
		if line <= 0 {
			break
		}
		if name, ok := strings.CutSuffix(rest, beginSuffix); isMark && ok {
			open = append(open, pos{file: name})
		}
	}

	at := open[len(open)-1]
	return at.file, at.line + max(line, 0)
}
