package tables

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/shape"
	"aergo/repo/words"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

type exportOptions struct {
	table, at, format, output, sheet string
	null                             *string
	forSpreadsheet, asIs             bool
	isLossy, isForced                bool
	asText                           []string
	partRows                         int
	// schemaColumnsOnly assumes that the schema declares all columns. If a row has another field, the export
	// fails with format.ErrNoColumn.
	schemaColumnsOnly bool
}

// ExportedJSON is a table that was written to a file, or to a folder of parts.
type ExportedJSON struct {
	Table  string `json:"table"`
	File   string `json:"file"`
	Format string `json:"format"`
	Rows   uint64 `json:"rows"`
	// Parts is the number of files in a folder, and Commit the commit that they are from.
	Parts  int    `json:"parts,omitempty"`
	Commit string `json:"commit,omitempty"`
	// Stale lists the exported formula results whose inputs have changed since they were calculated.
	Stale []shape.Stale `json:"stale,omitempty"`
}

// Export returns the command aergo export.
func (a Commands) Export() *cobra.Command {
	var o exportOptions
	var null string
	c := &cobra.Command{
		Use:   "export TABLE...",
		Short: "Write tables to a file or a database",
		Long: `Write a table, sorted by key, including uncommitted changes or as it was at a
revision.

CSV has the columns of aergo ls. json is one array of rows. jsonl has one line
{"key":K,"fields":{...}} for each row, which import can read. Unlike CSV, JSON
distinguishes a missing field, null and an empty text. xlsx and sqlite replace
one sheet or table of a file and keep the others. sqlite accepts several tables,
and writes all if you name none.

The file is written completely or not at all. In an existing database, only the
rows that differ are updated, in one transaction, even while another program has
it open. Edits that the repository lacks are replaced only with --force. A value
that the format would change is refused, and the error names your choices.

An output that ends in / is a new folder of Parquet parts, for Spark, DuckDB or
pandas. It holds a commit, which each part names. These programs cannot read the
folder until it is whole. At s3://BUCKET/PATH, a name that ends like a file's,
as in .csv, is one object, and any other is such a folder.`,
		Example: `  aergo export accounts -o accounts.csv
  aergo export accounts -o books.xlsx
  aergo export accounts --at v1 --format jsonl | grep vip
  aergo export accounts orders -o shop.sqlite
  aergo export orders --at v1 -o s3://lake/orders-v1/`,
		Args:              cli.ExpectArgs(0, -1),
		ValidArgsFunction: a.Complete(cli.TableNames),
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("part-rows") && (o.partRows < 1 || !namesFolder(o.output)) {
				return cli.Usagef("for example: aergo export TABLE -o FOLDER/ --part-rows 100000", "export: --part-rows needs a folder, and at least 1")
			}
			if o.forSpreadsheet && o.asIs {
				return cli.Usagef("keep the first for a spreadsheet, or the second for a program", "export: --for-spreadsheet contradicts --as-is")
			}
			if len(args) != 1 {
				return a.exportSeries(c.Context(), args, o)
			}
			o.table = args[0]
			if c.Flags().Changed("null") {
				o.null = &null
			}
			if namesFolder(o.output) {
				return a.exportParts(c.Context(), o)
			}
			return a.export(c.Context(), o)
		},
	}
	a.RevisionFlag(c, &o.at, cli.AtUsage)
	f := c.Flags()
	f.StringVar(&o.format, "format", "", "write as `FORMAT`: "+formatNames()+" (default: by file extension, else csv)")
	f.StringVarP(&o.output, "output", "o", "", "write to `FILE`, or to a folder of parts, instead of standard output")
	f.IntVar(&o.partRows, "part-rows", 0, "in a folder, give each part at most `N` rows (default: by their size)")
	f.StringVar(&null, "null", "", "write null in CSV as `WORD`")
	f.BoolVar(&o.forSpreadsheet, "for-spreadsheet", false, "in CSV, escape texts that a spreadsheet would run as formulas")
	f.BoolVar(&o.asIs, "as-is", false, "in CSV, write such texts unchanged")
	f.StringSliceVar(&o.asText, "as-text", nil, "in Parquet, write `COLUMN,...` as text")
	f.BoolVar(&o.isLossy, "lossy", false, "write the nearest value where the file cannot hold a cell's")
	f.BoolVar(&o.isForced, "force", false, "replace a file even if it has edits that the repository lacks")
	f.StringVar(&o.sheet, "sheet", "", "write the sheet or table `NAME` of the file (default: the table's name)")
	return c
}

func formatNames() string { return words.Join(formats.Names(), "or") }

// fileFormat returns the format that the user asked for. If asked is empty, it returns the format that the
// file's name implies or, failing that, the default given in the last argument.
func fileFormat(asked, file, otherwise string) (string, error) {
	if asked == "" {
		if f := formats.ByFileName(file); f != nil {
			return f.Name(), nil
		}
		return otherwise, nil
	}
	if _, err := formats.ByName(asked); err != nil {
		return "", cli.Usagef("use "+formatNames(), "unknown format %q", asked)
	}
	return asked, nil
}

func (a Commands) export(ctx context.Context, o exportOptions) (err error) {
	// With --json, rows come as lines of JSON unless another format is asked for.
	usual := "csv"
	if a.UI.JSON && o.output == "" {
		usual = "jsonl"
	}
	if o.format, err = fileFormat(o.format, withoutOptions(o.output), usual); err != nil {
		return err
	}
	if len(o.asText) > 0 && o.format != parquetName {
		return cli.Usagef("leave it out: "+o.format+" has no types for whole columns", "export: --as-text is for Parquet")
	}
	return a.WithRepository(ctx, func(r repo.API) error {
		if o.output == "" || o.output == "-" {
			o.asIs = o.asIs || a.UI.IsTerminal
			_, err := a.exportTo(ctx, r, a.UI.Out, nil, o)
			if err != nil {
				return err
			}
			_, err = a.noteStale(ctx, r, o.table, o.at)
			return err
		}
		if isInStore(o.output) {
			return a.exportObject(ctx, r, o)
		}
		path, err := a.Path(o.output)
		if err != nil {
			return err
		}
		record := a.beginExport(ctx, r, path, o)
		n, err := a.exportFile(ctx, r, path, o)
		if err != nil {
			return err
		}
		a.recordExport(ctx, r, path, o)
		record()
		return a.printExported(ctx, r, o, n, path, o.output)
	})
}

// printExported reports that rows have been written to a file. Programs get its path, and people its name.
func (a Commands) printExported(ctx context.Context, r repo.API, o exportOptions, rows uint64, path, name string) error {
	stale, err := a.noteStale(ctx, r, o.table, o.at)
	if err != nil {
		return err
	}
	done := ExportedJSON{Table: o.table, File: path, Format: o.format, Rows: rows, Stale: stale}
	return a.UI.Result(done, "Wrote %s of %s to %s\n", cli.Count(rows, "row", ""), o.table, name)
}

// noteStale warns of the cells in an exported table that hold outdated results of spreadsheet formulas, and
// returns these cells.
func (a Commands) noteStale(ctx context.Context, r repo.API, tableName, at string) ([]shape.Stale, error) {
	stale, err := r.StaleResults(ctx, tableName, at)
	if err != nil {
		return nil, err
	}
	cli.NoteStale(a.UI, stale)
	return shape.OfStale(stale), nil
}

// exportFile writes the table to a file, and returns how many rows it has.
func (a Commands) exportFile(ctx context.Context, r repo.API, path string, o exportOptions) (n uint64, err error) {
	checkUnsaved := watch(path, o)
	if err := a.checkOverwrite(ctx, r, path, o); err != nil {
		return 0, err
	}
	if db := formats.DatabaseByName(o.format); db != nil {
		counts, err := a.updateDatabase(ctx, r, db, path, []string{o.table}, o)
		if err != nil {
			return 0, err
		}
		return counts[0], nil
	}
	write := func(w io.Writer) error {
		before, err := openExisting(path)
		if err != nil {
			return err
		}
		if before != nil {
			defer before.Close() // Windows does not replace an open file
		}
		if n, err = a.exportTo(ctx, r, w, before, o); err != nil {
			return err
		}
		return checkUnsaved()
	}
	o.schemaColumnsOnly = cli.Replaceable(path)
	if err = cli.WriteFile(path, write); o.schemaColumnsOnly && errors.Is(err, format.ErrNoColumn) {
		o.schemaColumnsOnly = false
		err = cli.WriteFile(path, write)
	}
	return n, err
}

// openExisting opens the file that an export will replace. It returns nil if there is no such file, or it is
// empty or not regular.
func openExisting(path string) (*os.File, error) {
	if info, err := os.Stat(path); err != nil || !durable.IsFile(info) || info.Size() == 0 {
		return nil, nil // cli.WriteFile reports any error
	}
	return os.Open(path)
}

// ExportCSV writes a table at a revision as aergo export does.
func (a Commands) ExportCSV(ctx context.Context, r repo.API, tableName, rev string, out io.Writer) error {
	_, err := a.exportTo(ctx, r, out, nil, exportOptions{table: tableName, at: rev, format: "csv", asIs: a.UI.IsTerminal})
	return err
}

// exportTo writes the table to out, and prints the notes. before is the file that is being replaced, or nil.
func (a Commands) exportTo(ctx context.Context, r repo.API, out io.Writer, before *os.File, o exportOptions) (uint64, error) {
	// Nothing can be taken back from a pipe. CSV and Parquet have checked all rows before they write one.
	held := &ui.HeldWriter{Out: out}
	if !o.schemaColumnsOnly && formats.HasForm(o.format) {
		out = held
	}
	done, err := a.writeTable(ctx, r, out, before, o)
	if err != nil {
		return 0, err
	}
	for _, note := range done.notes {
		a.UI.Note("%s", ui.Clean(note))
	}
	return done.rows, held.Flush()
}

// written describes a table that has been exported.
type written struct {
	rows  uint64
	notes []string
}

func (a Commands) writeTable(ctx context.Context, r repo.API, out io.Writer, before *os.File, o exportOptions) (done written, err error) {
	f, err := formats.ByName(o.format)
	if err != nil {
		return done, err
	}
	rows, target := a.outputOf(ctx, r, o)
	if before != nil {
		if target.Before, err = format.OpenRandomAccess(before); err != nil {
			return done, err
		}
	}
	schema, err := r.Schema(ctx, o.table, o.at)
	if err != nil && !errors.Is(err, repo.ErrNoTable) { // reading the rows reports a missing table
		return done, err
	}
	out, finish := stampExport(ctx, r, out, o)
	newWriter := keyless.NewWriter
	if formats.DatabaseByName(o.format) != nil { // a database needs the hidden keys
		newWriter = format.Format.NewWriter
	}
	w, err := newWriter(f, out, target)
	if err != nil {
		return done, err
	}
	exceptions := shape.NewExceptionFinder(o.table, schema)
	writeWhole := repo.WholeRows(ctx, r, func(row repo.Row) error { return w.WriteRow(row.Tuple, row.Data) })
	err = rows(func(row repo.Row) error {
		done.rows++
		hasLong := false
		for field := rowcodec.CursorOf(row.Data); field.Next(); {
			hasLong = hasLong || value.KindOf(field.Value) == value.KindLong
			exceptions.SeeField(row.Tuple, field.Name, field.Value)
		}
		if hasLong {
			return writeWhole(row)
		}
		return w.WriteRow(row.Tuple, row.Data)
	})
	if err = cmp.Or(err, w.Close()); err != nil {
		return done, err
	}
	if err := finish(); err != nil {
		return done, err
	}

	done.notes = formats.NotesOf(w)
	if o.format != parquetName && o.format != "sqlite" { // these formats report exceptions in their own notes
		for _, e := range exceptions.Found {
			done.notes = append(done.notes, fmt.Sprintf("column %s has %s, written as text: %s",
				e.Column, cli.Count(e.Count, "exception", ""), shape.ExceptionWords(e, namedCells)))
		}
	}
	return done, nil
}

// namedCells is the maximum number of values that an export lists, for one column, as not fitting the
// column's type.
const namedCells = 3

// outputOf returns an iterator over a table's rows, and the description of the table that a format's writer
// needs.
func (a Commands) outputOf(ctx context.Context, r repo.API, o exportOptions) (rowIterator, format.Output) {
	rows := a.withProgress(ctx, r, o, rowsOf(ctx, r, o.table, o.at, 0))
	refusesFormulas := formats.IsSeparated(o.format) && !o.forSpreadsheet && !o.asIs
	if refusesFormulas {
		rows = refuseFormulas(ctx, r, rows, o)
	}
	findColumns := func() ([]format.Column, error) {
		if o.schemaColumnsOnly {
			schema, err := r.Schema(ctx, o.table, o.at)
			if err != nil {
				return nil, err
			}
			if declaresColumns(schema) {
				return format.ShownColumns(schema), nil
			}
		}
		return columnsOf(ctx, r, o.table, o.at, rows)
	}
	return rows, format.Output{
		Table: o.table, Null: o.null, Sheet: o.sheet, Guarded: o.forSpreadsheet, Lossy: o.isLossy, AsText: o.asText,
		Columns: func() ([]format.Column, error) {
			columns, err := findColumns()
			if err != nil {
				return nil, err
			}
			if refusesFormulas {
				return columns, refuseFormulaNames(columns, o)
			}
			return columns, nil
		},
		Rows: func(fn func(tuple, row []byte) error) error {
			return rows(repo.WholeRows(ctx, r, func(row repo.Row) error { return fn(row.Tuple, row.Data) }))
		},
	}
}

// progressRows is the number of exported rows between two reports of progress.
const progressRows = 1 << 10

// withProgress makes each pass over the rows of an export show a progress bar, unless the rows themselves go
// to the terminal.
func (a Commands) withProgress(ctx context.Context, r repo.API, o exportOptions, rows rowIterator) rowIterator {
	if !a.UI.ErrIsTerminal || a.UI.IsTerminal && (o.output == "" || o.output == "-") {
		return rows
	}

	var total uint64
	all, _ := r.Tables(ctx, o.at) // the export reports the error
	for _, t := range all {
		if t.Name == o.table {
			total = t.Rows
		}
	}
	return func(fn func(repo.Row) error) error {
		bar := a.UI.Progress("exporting", "rows", int64(total))
		defer bar.Done()
		n := 0
		return rows(func(row repo.Row) error {
			n++
			if n%progressRows == 0 {
				bar.Add(progressRows)
			}
			return fn(row)
		})
	}
}
