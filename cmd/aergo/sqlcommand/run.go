// Package sqlcommand implements aergo sql. It runs statements against a repository, prints their results and
// effects, and connects the interactive prompt of package sqlshell to the terminal.
package sqlcommand

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/sql/builtin"
	"aergo/sql/pgscript"
	"aergo/table"
	"aergo/table/value"
)

// run runs a script and prints its results in a format. An empty format selects the default for
// the streams.
//
// Procedures are called from here rather than by Execute, so that they use the same code path as the commands
// of the same names. On a delegate, that path goes through the network.
func run(ctx context.Context, r committer, to *ui.Streams, format string, req repo.ExecuteRequest) error {
	if req.Dialect == builtin.AergoDialect {
		return runStatements(ctx, r.API, to, format, req)
	}
	parts, err := pgscript.Split(req.SQL, req.Params)
	if err != nil {
		return err
	}
	if parts == nil {
		return runStatements(ctx, r.API, to, format, req)
	}

	first := parts[slices.IndexFunc(parts, func(p pgscript.Part) bool { return p.Call != nil })].Call
	if req.Before != "" {
		return pgscript.InTransactionError(req.SQL, 0, first)
	}
	if req.DryRun || req.At != "" {
		return cli.Usagef("leave out --dry-run and --at", "%s always changes the current branch", first.Name())
	}
	for _, part := range parts {
		if part.Call != nil {
			err = runCall(ctx, r, to, format, part)
		} else {
			req.SQL, req.Params = part.SQL(), part.Params
			err = runStatements(ctx, r.API, to, format, req)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// onlyReads reports whether a script is known, before it runs, to change nothing.
func onlyReads(req repo.ExecuteRequest) bool {
	parts, _ := pgscript.Split(req.SQL, req.Params) // run reports the error
	return parts == nil && isQuery(req)
}

func isQuery(req repo.ExecuteRequest) bool {
	return req.Dialect == builtin.AergoDialect || repo.IsQuery(req.SQL)
}

func openResults(to *ui.Streams, format string) (*ui.Results, error) {
	out, err := to.Results(format)
	if err != nil {
		return nil, cli.Usagef("use table, csv, spreadsheet, csv-as-is, jsonl or markdown", "%v", err)
	}
	return out, nil
}

func runCall(ctx context.Context, r repo.API, to *ui.Streams, format string, part pgscript.Part) error {
	if format == "csv" { // the call takes effect first, so its answer must not be refused
		format = "spreadsheet"
	}
	out, err := openResults(to, format)
	if err != nil {
		return err
	}
	defer out.Close()

	row, err := part.Call.Run(ctx, r, part.Texts())
	if err != nil {
		return err
	}
	printRow := printer(out, nil)
	return cmp.Or(printRow(repo.QueryRow{Columns: part.Call.Columns}), printRow(repo.QueryRow{Values: row}))
}

// runStatements atomically runs a script that calls no procedures.
func runStatements(ctx context.Context, r repo.API, to *ui.Streams, format string, req repo.ExecuteRequest) error {
	out, err := openResults(to, format)
	if err != nil {
		return err
	}
	var found warnings
	defer found.print(to) // after the results
	req.LeftOut, req.Stale = true, true
	done, err := execute(ctx, r, req, printer(out, &found))
	out.Close()
	if err := cmp.Or(err, out.Flush()); err != nil {
		return err
	}
	if done == nil {
		return nil
	}
	if format == "jsonl" || format == "" && to.JSON {
		if req.DryRun {
			return nil
		}
		result := shape.OfExecuteResult(*done)
		result.Stale = shape.OfStale(found.stale)
		return to.PrintJSON(result)
	}
	cli.NoteExceptions(to, done.Exceptions)
	if ui.IsCSV(format) || format == "markdown" {
		return nil // such output must contain only rows
	}
	printEffects(to, *done, req)
	return nil
}

// execute runs a script. The result is nil if it has only queries, which take no lock.
func execute(ctx context.Context, r repo.API, req repo.ExecuteRequest, fn func(repo.QueryRow) error) (*repo.ExecuteResult, error) {
	if req.Before == "" && isQuery(req) {
		query := repo.QueryRequest{SQL: req.SQL, Dialect: req.Dialect, At: req.At, Params: req.Params, LeftOut: true, Stale: true}
		return nil, r.Query(ctx, query, fn)
	}
	done, err := r.Execute(ctx, req, fn)
	return &done, err
}

// warnings collects the doubtful data that statements met: values that were skipped because they do not fit
// their column's type, outdated formula results, and reads of a linked ledger's table that its proofs do not
// cover.
type warnings struct {
	leftOut  []table.Exceptions
	stale    []repo.StaleResults
	unproven []repo.UnprovenRead
}

func (w *warnings) print(to *ui.Streams) {
	cli.NoteLeftOut(to, w.leftOut)
	cli.NoteStale(to, w.stale)
	for _, read := range slices.Compact(w.unproven) {
		to.Note("%s", ui.Clean(read.Warning()))
	}
}

// printer returns a callback that prints rows to out, and collects the warnings of their statements in found.
func printer(out *ui.Results, found *warnings) func(repo.QueryRow) error {
	var cells []ui.Cell
	return func(row repo.QueryRow) error {
		if row.HasWarnings() {
			found.leftOut = append(found.leftOut, row.LeftOut...)
			found.stale = append(found.stale, row.Stale...)
			found.unproven = append(found.unproven, row.Unproven...)
			return nil
		}
		if row.Columns != nil {
			return out.Begin(lists.Map(row.Columns, func(c repo.QueryColumn) ui.Column {
				return ui.Column{Title: c.Name, Right: c.Type == value.TypeInteger || c.Type == value.TypeDecimal}
			}))
		}
		cells = cells[:0]
		for i := range row.Values {
			cells = append(cells, (*cell)(&row.Values[i])) // an interface holds a pointer without allocating
		}
		return out.Row(cells)
	}
}

// cell is an encoded value that is printed.
type cell []byte

func (c *cell) IsNull() bool                 { return value.KindOf(*c) == value.KindNull }
func (c *cell) AppendText(dst []byte) []byte { return value.AppendPlain(dst, *c) }
func (c *cell) AppendJSON(dst []byte) []byte { return value.AppendJSON(dst, *c) }

// printEffects prints a line for each statement's changes. The last line also says that they are
// uncommitted.
func printEffects(to *ui.Streams, done repo.ExecuteResult, req repo.ExecuteRequest) {
	if to.Quiet {
		return
	}
	cli.NoteWidened(to, done.Grown)
	end := ""
	if !req.DryRun && done.Branch != "" {
		end = fmt.Sprintf(" on %s (%s)", done.Branch, cli.Uncommitted(done.Pending))
	}
	if len(done.Effects) == 0 && done.Transactions > 0 {
		to.Printf("Done%s\n", end)
		return
	}
	effects := mergeEffects(done.Effects)
	for i, e := range effects {
		for _, note := range e.Notices {
			to.Note("%s", ui.Clean(note))
		}
		line := describeEffect(e)
		if i == len(effects)-1 {
			line += end
		}
		to.Printf("%s\n", line)
	}
	to.Printf("%s", cli.CounterLines(done.Counters))
}

// mergeEffects combines the effects of consecutive statements of the same kind on the same table, as in a
// file of INSERTs.
func mergeEffects(all []repo.Effect) []repo.Effect {
	var out []repo.Effect
	for _, e := range all {
		last := len(out) - 1
		if last >= 0 && out[last].Statement == e.Statement && out[last].Table == e.Table && e.Notices == nil {
			out[last].Rows += e.Rows
			out[last].Unchanged += e.Unchanged
			continue
		}
		out = append(out, e)
	}
	return out
}

func describeEffect(e repo.Effect) string {
	name, rows := ui.Clean(e.Table), cli.Count(e.Rows, "row", "")
	verb, kind, _ := strings.Cut(e.Statement, " ")
	done := map[string]string{"CREATE": "Created", "ALTER": "Altered", "DROP": "Dropped", "TRUNCATE": "Emptied"}[verb]
	switch {
	case verb == "INSERT":
		return "Inserted " + rows + " into " + name
	case verb == "UPDATE" && e.Unchanged > 0:
		return fmt.Sprintf("Updated %s of %s (%s unchanged)", rows, name, cli.Number(e.Unchanged))
	case verb == "UPDATE":
		return "Updated " + rows + " of " + name
	case verb == "DELETE":
		return "Deleted " + rows + " of " + name
	case done == "", e.Notices != nil: // it may have been skipped
		return "Ran " + e.Statement
	case e.Statement == "CREATE INDEX":
		return "Created an index of " + name
	case e.Statement == "DROP TABLE":
		return "Dropped table " + name + " with " + rows
	}
	return strings.TrimSpace(done + " " + strings.ToLower(kind) + " " + name)
}
