// Package sqlshell is an interactive SQL prompt with line editing, a persistent history, and completion of
// keywords, tables and columns.
//
// It parses only enough SQL to find the end of a statement; the caller supplies the function that runs
// statements. The caller also puts the terminal into raw mode, so the shell reads Ctrl-C itself and cancels
// the running statement.
package sqlshell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"golang.org/x/term"
)

// Options are what a shell gets from outside.
type Options struct {
	In  io.Reader // of a terminal in raw mode
	Out io.Writer
	// Size returns the columns and lines of the terminal; nil if they are not known.
	Size func() (width, height int)
	// Run runs a statement and writes what it answers.
	Run func(ctx context.Context, out io.Writer, s Statement) error
	// Problem writes an error of Run.
	Problem func(out io.Writer, err error)
	// Tables returns the tables that there are, with their columns.
	Tables func(ctx context.Context) ([]Table, error)
	// HistoryFile keeps the statements; none if it is empty.
	HistoryFile string
}

// Statement is what Run runs.
type Statement struct {
	SQL string
	// Before is the open transaction so far: a script that begins with BEGIN. What it answers is known
	// already.
	Before string
	// Open says that the transaction goes on behind the statement: nothing is to be kept yet.
	Open bool
}

// Table is a table for completion.
type Table struct {
	Name    string
	Columns []string
}

const help = `Statements end with a semicolon, and can span several lines.
BEGIN, COMMIT and ROLLBACK group changes into one transaction.

.tables   list the tables and their columns
.help     show this help
.quit     exit, as Ctrl-D does

Tab completes a word, and Ctrl-C cancels a statement.
`

// shell is a prompt at work.
type shell struct {
	Options
	ctx     context.Context
	keys    *keyReader
	term    *term.Terminal
	history *history
	known   []Table  // nil until somebody asks
	text    string   // of a statement that has not ended
	open    []string // statements of the open transaction, from BEGIN on
}

// Run reads and runs statements until somebody leaves. It returns nil then, and an error if the terminal has
// gone.
func Run(ctx context.Context, o Options) error {
	s := &shell{Options: o, ctx: ctx, keys: newKeyReader(ctx, o.In), history: readHistory(o.HistoryFile)}
	s.term = term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{s.keys, o.Out}, "")
	s.term.History = s.history
	s.term.AutoCompleteCallback = s.complete
	s.term.SetBracketedPasteMode(true)
	defer s.term.SetBracketedPasteMode(false)
	for {
		line, err := s.readLine()
		if err != nil || s.handleLine(line) {
			if len(s.open) > 0 {
				s.printf("Rolled back the open transaction\n")
			}
			if errors.Is(err, io.EOF) {
				s.printf("\n")
				err = nil
			}
			return err
		}
	}
}

func (s *shell) printf(format string, args ...any) { _, _ = fmt.Fprintf(s.term, format, args...) }

// readLine reads a line. Ctrl-C drops it, and the lines before.
func (s *shell) readLine() (string, error) {
	if s.Size != nil {
		if width, height := s.Size(); width > 0 {
			_ = s.term.SetSize(width, height)
		}
	}
	switch {
	case s.text != "":
		s.term.SetPrompt("  ...> ")
	case len(s.open) > 0:
		s.term.SetPrompt("aergo*> ")
	default:
		s.term.SetPrompt("aergo> ")
	}
	line, err := s.term.ReadLine()
	if s.keys.tookInterrupt() {
		s.text = ""
		return "", nil
	}
	if errors.Is(err, term.ErrPasteIndicator) {
		err = nil
	}
	return line, err
}

// handleLine takes a line in, and reports whether somebody wants to leave.
func (s *shell) handleLine(line string) (leaves bool) {
	if s.text == "" {
		switch word := strings.TrimSuffix(strings.TrimSpace(line), ";"); strings.ToLower(word) {
		case ".quit", ".exit", "quit", "exit":
			return true
		case ".help", "help":
			s.printf("%s", help)
			return false
		case ".tables":
			s.printTables()
			return false
		case "":
			return false
		default:
			if strings.HasPrefix(word, ".") {
				s.printf("Unknown command %s; .help lists the commands\n", word)
				return false
			}
		}
	}
	s.text += line + "\n"
	statements, rest := splitStatements(s.text)
	if s.text = rest; strings.TrimSpace(rest) == "" {
		s.text = ""
	}
	for _, statement := range statements {
		s.history.remember(oneLine(statement))
		if !s.run(statement) {
			s.text = "" // those behind it may have counted on it
			break
		}
	}
	return false
}

// run runs a statement and reports whether it has succeeded.
func (s *shell) run(statement string) bool {
	out := Statement{SQL: statement}
	word := firstWord(statement)
	if len(s.open) > 0 {
		out.Before = strings.Join(s.open, "\n")
		if word == "rollback" {
			s.open = nil
			return true
		}
		out.Open = word != "commit" && word != "end"
	} else if word == "begin" || word == "start" {
		out.Open = true
	}
	err := s.keys.runInterruptible(s.ctx, func(ctx context.Context) error { return s.Run(ctx, s.term, out) })
	if err != nil {
		s.Problem(s.term, err)
		return false
	}
	switch {
	case !out.Open:
		s.open = nil
	case word != "select" && word != "values" && word != "explain": // WITH can stand before a change
		s.open = append(s.open, statement)
	}
	s.known = nil
	return true
}

func (s *shell) printTables() {
	for _, t := range s.cachedTables() {
		if len(t.Columns) == 0 {
			s.printf("%s, without declared columns\n", t.Name)
			continue
		}
		s.printf("%s (%s)\n", t.Name, strings.Join(t.Columns, ", "))
	}
}

// cachedTables returns the tables, which are asked for again after each statement.
func (s *shell) cachedTables() []Table {
	if s.known != nil {
		return s.known
	}
	err := s.keys.runInterruptible(s.ctx, func(ctx context.Context) (err error) {
		s.known, err = s.Tables(ctx)
		return err
	})
	if err != nil {
		s.Problem(s.term, err)
	}
	return s.known
}
