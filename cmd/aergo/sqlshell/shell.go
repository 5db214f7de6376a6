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

	"aergo/cmd/aergo/ui"
	"aergo/sql/lexer"
)

// Options configures a shell.
type Options struct {
	In  io.Reader // a terminal in raw mode
	Out io.Writer
	// Size returns the columns and lines of the terminal. It is nil if they are unknown.
	Size func() (width, height int)
	// Run runs a statement and writes its results to out.
	Run func(ctx context.Context, out io.Writer, s Statement) error
	// Problem writes an error from Run or Tables to out.
	Problem func(out io.Writer, err error)
	// Tables returns the existing tables with their columns.
	Tables func(ctx context.Context) ([]Table, error)
	// HistoryFile is the file that stores past statements. If it is empty, they are not saved.
	HistoryFile string
	Syntax      lexer.Syntax
}

// Statement is a statement that the shell passes to Options.Run.
type Statement struct {
	SQL string
	// Before is the open transaction so far: a script that begins with BEGIN. Its results have already been
	// printed.
	Before string
	// Open is true if the transaction continues after this statement, so that no change may be stored yet.
	Open bool
}

// Table holds the names of a table and its columns, which the shell offers as completions.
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

// shell is the state of a running prompt.
type shell struct {
	Options
	ctx     context.Context
	keys    *keyReader
	term    *term.Terminal
	history *history
	tables  []Table  // cache for cachedTables; nil until first used
	text    string   // the unfinished statement
	open    []string // statements of the open transaction, from BEGIN on
}

// Run reads and runs statements until the user quits, and then returns nil. It returns an error if reading
// from the terminal fails.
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

func (s *shell) printf(format string, args ...any) {
	_, _ = fmt.Fprint(s.term, ui.Sprintf(format, args...))
}

// readLine reads a line. Ctrl-C discards it, along with the earlier lines of the unfinished statement.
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

// handleLine processes a line of input, and reports whether the user wants to quit.
func (s *shell) handleLine(line string) (quit bool) {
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
	statements, rest := splitStatements(s.Syntax, s.text)
	s.text = rest
	if strings.TrimSpace(rest) == "" {
		s.text = ""
	}
	for _, statement := range statements {
		s.history.remember(oneLine(s.Syntax, statement))
		if !s.run(statement) {
			s.text = "" // later statements may depend on the failed one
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
		if word == "rollback" || word == "abort" {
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
	case word != "select" && word != "values" && word != "explain": // WITH may precede a write, so it is kept
		s.open = append(s.open, statement)
	}
	s.tables = nil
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

// cachedTables returns the tables. The cache is cleared after each successful statement.
func (s *shell) cachedTables() []Table {
	if s.tables != nil {
		return s.tables
	}
	err := s.keys.runInterruptible(s.ctx, func(ctx context.Context) (err error) {
		s.tables, err = s.Tables(ctx)
		return err
	})
	if err != nil {
		s.Problem(s.term, err)
	}
	return s.tables
}
