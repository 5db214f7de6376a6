package include

import (
	"fmt"
	"strconv"
	"strings"

	"aergo/contract/aergosql/syntax"
)

// Source is a source with all that it includes.
type Source struct {
	Text string
	// isExpanded says that files were read for it. The lines of one that came whole are those of its one
	// file.
	isExpanded bool
}

// Locate is the function of this name for the files that the source was read from.
func (s Source) Locate(line int) (file string, within int) {
	if !s.isExpanded {
		return "", line
	}
	return Locate(s.Text, line)
}

// DescribeLine says for people where a line of the text comes from: "line 3", or "safe.sql, line 3".
func (s Source) DescribeLine(line int) string {
	file, within := s.Locate(line)
	if file == "" {
		return fmt.Sprintf("line %d", within)
	}
	return fmt.Sprintf("%s, line %d", file, within)
}

// Explain returns an error about the text, with the file and its line in place of the line that it names. It
// goes by the words, for the error may have come from a daemon.
func (s Source) Explain(err error) error {
	before, rest, _ := strings.Cut(err.Error(), "line ")
	digits, after, found := strings.Cut(rest, ", column ")
	line, notNumber := strconv.Atoi(digits)
	if !found || notNumber != nil {
		return err
	}
	return locatedError{err, before + s.DescribeLine(line) + ", column " + after}
}

type locatedError struct {
	error
	words string
}

func (e locatedError) Error() string { return e.words }
func (e locatedError) Unwrap() error { return e.error }

// Locate returns in which included file a line of an expanded source stands, and which line of it that is.
// The file is empty for the source's own lines.
func Locate(source string, line int) (file string, within int) {
	type pos struct {
		file string
		line int
	}
	open := []pos{{}}
	for text := range strings.Lines(source) {
		rest, isMark := strings.CutPrefix(strings.TrimSpace(text), syntax.IncludeMark)
		if isMark && len(open) > 1 && rest == open[len(open)-1].file+ends {
			open = open[:len(open)-1]
		} else {
			open[len(open)-1].line++
		}
		if line--; line <= 0 {
			break
		}
		if name, ok := strings.CutSuffix(rest, begins); isMark && ok {
			open = append(open, pos{file: name})
		}
	}

	at := open[len(open)-1]
	return at.file, at.line + max(line, 0)
}
