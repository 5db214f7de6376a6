package sqlcommand

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/charmbracelet/x/term"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/sqlshell"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/sql/builtin"
	"aergo/sql/lexer"
)

// runShell runs the interactive prompt on the terminal until the user quits. req has the options of
// each statement.
func runShell(ctx context.Context, a *cli.App, r repo.API, req repo.ExecuteRequest) error {
	if err := a.UI.Flush(); err != nil {
		return err
	}
	a.UI.Note("type .help for help, Ctrl-D to leave")
	cipher, err := repo.CipherOf(ctx, r)
	if err != nil {
		return err
	}
	history := ""
	if cipher == nil { // the history would leak encrypted values
		history = historyFile(a.Env)
	}

	syntax := lexer.Postgres
	if req.Dialect == builtin.AergoDialect {
		syntax = lexer.SQLite
	}
	at := *a.UI
	o := sqlshell.Options{
		In: at.In, Out: flushWriter{&at}, HistoryFile: history, Syntax: syntax,
		Run: func(ctx context.Context, out io.Writer, s sqlshell.Statement) error {
			if syntax.Scan(s.SQL, 0).Word == "set" {
				return cli.Usagef("use AT TIME ZONE, or run aergo sql --serve and connect with psql", "the prompt keeps no settings")
			}
			to := streamsTo(&at, out)
			req.SQL, req.Before, req.DryRun = s.SQL, s.Before, s.Open
			err := cmp.Or(run(ctx, committer{r, a}, to, "", req), to.Failed())
			if err == nil && a.After != nil && !s.Open && !onlyReads(req) {
				return a.After(ctx, a, r)
			}
			return err
		},
		Problem: func(out io.Writer, err error) {
			if errors.Is(err, context.Canceled) && ctx.Err() == nil {
				_, _ = io.WriteString(out, "Interrupted\n")
				return
			}
			streamsTo(&at, out).Error(cli.Classify(ctx, err).Problem)
		},
		Tables: func(ctx context.Context) ([]sqlshell.Table, error) { return listTables(ctx, r) },
	}
	if in, ok := at.In.(*os.File); ok {
		before, err := term.MakeRaw(in.Fd())
		if err != nil {
			return err
		}
		defer func() { _ = term.Restore(in.Fd(), before) }()
		o.Size = func() (width, height int) {
			width, height, _ = term.GetSize(in.Fd())
			return width, height
		}
		a.UI.Err = crlfWriter{at.Err} // notes and progress bars use a.UI.Err
		defer func() { a.UI.Err = at.Err }()
	}
	return sqlshell.Run(ctx, o)
}

// flushWriter writes to the Out of its streams, and flushes after each write.
type flushWriter struct{ to *ui.Streams }

func (f flushWriter) Write(b []byte) (int, error) {
	n, err := f.to.Out.Write(b)
	return n, errors.Join(err, f.to.Flush())
}

// crlfWriter writes lines to a terminal in raw mode, where a line feed does not return the cursor.
type crlfWriter struct{ to io.Writer }

func (w crlfWriter) Write(b []byte) (int, error) {
	_, err := w.to.Write(bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n")))
	return len(b), err
}

// streamsTo returns streams whose results and errors go to one writer.
func streamsTo(s *ui.Streams, out io.Writer) *ui.Streams {
	to := *s
	to.Out, to.Err, to.Pager = out, out, ""
	return &to
}

// listTables returns the tables with their declared columns, including the key columns.
func listTables(ctx context.Context, r repo.API) ([]sqlshell.Table, error) {
	all, err := r.Tables(ctx, "")
	out := make([]sqlshell.Table, 0, len(all))
	for _, t := range all {
		schema, err := r.Schema(ctx, t.Name, "")
		if errors.Is(err, repo.ErrOtherTable) {
			continue
		}
		if err != nil {
			return nil, err
		}
		known := sqlshell.Table{Name: t.Name}
		if schema != nil {
			known.Columns = slices.Clone(schema.Key)
			for _, c := range schema.Columns {
				if !slices.Contains(schema.Key, c.Name) {
					known.Columns = append(known.Columns, c.Name)
				}
			}
		}
		out = append(out, known)
	}
	return out, err
}

// historyFile returns the path of the user's SQL history, in the folder for application state, or "" if there
// is no such folder.
func historyFile(env cli.Environment) string {
	const name = "sql-history"
	if state := env.Getenv("XDG_STATE_HOME"); filepath.IsAbs(state) {
		return filepath.Join(state, "aergo", name)
	}
	if home := env.Getenv("HOME"); home != "" && runtime.GOOS != "darwin" && runtime.GOOS != "windows" {
		return filepath.Join(home, ".local", "state", "aergo", name)
	}
	folder, err := env.ConfigHome()
	if err != nil {
		return ""
	}
	return filepath.Join(folder, "aergo", name)
}
