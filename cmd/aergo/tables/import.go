package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"aergo/bridge/partfolder"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/format/formats"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/shape"
	"aergo/table/value"
	"aergo/worktree"
)

type importOptions struct {
	repo.ImportRequest
	files     []string
	base      string // revision that the file was written from
	asIs      bool   // the table is its base
	unerases  bool   // it may bring erased values back
	generated *bool  // nil unless it is given
	given     string // the other options, as a hint repeats them
	hasFolder bool   // one of the files is a folder of parts

	objects map[string]*partfolder.Object // the files that are in an object store
}

// ImportedJSON is the result of aergo import, or of its dry run.
type ImportedJSON struct {
	shape.PendingSummary
	Table   string         `json:"table"`
	Rows    uint64         `json:"rows"`
	Added   uint64         `json:"added"`
	Changed uint64         `json:"changed"`
	Removed uint64         `json:"removed"`
	Columns []shape.Column `json:"columns"`
	Notes   []string       `json:"notes,omitempty"`
	// KeyFound is true if the key was detected rather than given.
	KeyFound bool `json:"key_found,omitempty"`
}

// Import returns the command aergo import.
func (a Commands) Import() *cobra.Command {
	var o importOptions
	var null string
	var takesHidden bool
	var types []string
	c := &cobra.Command{
		Use:   "import FILE...|- --table TABLE [--key COLUMN,...]",
		Short: "Import a file into a table",
		Long: `Import a file into a table. New rows are added and changed fields are updated.
Rows that the file lacks stay, unless you give --delete-missing. Several files
are read as one. If any row fails, nothing changes.

In CSV, aergo detects the header, separator, line endings, decimal commas and
titles above the header. If anything is ambiguous, the error names the option
that settles it. JSON is an array of objects, optionally inside another object,
or a sequence of objects. Text is UTF-8, unless it has a byte order mark or you
give --encoding.

A folder, on a disk or at s3://BUCKET/PATH, is read as Parquet parts, as Spark,
DuckDB or pandas write them. Folders in it such as city=Oslo give a column.
Such an address can also name one file.

The first import of a table sets its columns, types and key. The key is detected
as by aergo add, unless you give --key.`,
		Example: `  aergo import accounts.csv --table accounts --key id
  aergo import january.csv february.xlsx --table sales --key id
  aergo import prices.csv --table prices --key region,sku --delete-missing
  aergo import s3://lake/orders/ --table orders --key id
  aergo export accounts --at v1 --format jsonl | aergo import - --format jsonl --table old --key id`,
		Args:        cli.ExpectArgs(1, -1),
		Annotations: cli.LeavesFiles.Annotations(),
		RunE: func(c *cobra.Command, args []string) (err error) {
			o.files, o.RefusesHidden = args, !takesHidden
			if o.Table == "" {
				return noTableError(c, args)
			}
			if c.Flags().Changed("null") {
				o.Null = &null
			}
			o.generated, o.given = readGenerated(c), repeatOptions(c, "table", "base", "as-is", "generated", "max-removed")
			o.unerases, o.asIs = o.asIs, o.asIs || o.generated != nil && *o.generated
			if o.Types, err = parseColumnTypes(types); err != nil {
				return err
			}
			return a.importFile(c.Context(), o)
		},
	}
	f := c.Flags()
	f.StringVarP(&o.Table, "table", "t", "", "import into the table `NAME`")
	f.StringSliceVarP(&o.Key, "key", "k", nil, "use `COLUMN,...` as the key (default: the table's key, or detected)")
	f.StringVar(&o.Format, "format", "",
		"read as `FORMAT`: "+formatNames()+" (default: by file extension or content)")
	f.StringVar(&null, "null", "", "in CSV, read an unquoted `WORD` as null, and \"\" as an empty text")
	f.BoolVar(&o.Trim, "trim", false, "in CSV, trim spaces around names and unquoted cells")
	f.StringVar(&o.Delimiter, "delimiter", "", "in CSV, split cells at `CHARACTER`, or at tabs with \"tab\" (default: detected)")
	f.StringVar(&o.Encoding, "encoding", "", "read the file in `ENCODING`, such as windows-1252 (default: UTF-8; a byte order mark wins)")
	f.StringVar(&o.Decimal, "decimal", "", "use the decimal `MARK` . or , (default: detected)")
	f.StringVar(&o.Dates, "dates", "", "read dates like 01/02/2024 in `ORDER` dmy or mdy (default: detected)")
	f.IntVar(&o.HeaderRow, "header-row", 0, "read the column names from line `N` (default: the line with the key columns)")
	f.IntVar(&o.LastRow, "last-row", 0, "ignore everything after line `N`")
	f.StringVar(&o.Sheet, "sheet", "", "read the sheet, table or JSON member `NAME`")
	f.BoolVar(&takesHidden, "hidden", false, "take a sheet's hidden rows and columns too")
	f.StringSliceVar(&types, "type", nil, "override inferred types with `COLUMN=TYPE,...`")
	f.BoolVar(&o.AddColumns, "add-columns", false, "add the file's new columns to the table")
	f.StringVar(&o.base, "base", "",
		"import only the edits made since the file was exported at `REV` (default: found, or asked for)")
	f.BoolVar(&o.asIs, "as-is", false, "import every difference, even if that takes back newer changes")
	f.Bool("generated", false, generatedUsage)
	c.MarkFlagsMutuallyExclusive("base", "as-is")
	f.BoolVar(&o.DeleteMissing, "delete-missing", false, "delete rows that the file does not have")
	f.Func("max-removed", "fail if that would delete more than `N%` of the rows (default 50%)", o.setMaxRemoved)
	f.BoolVar(&o.Strict, "strict", false, "fail if the file lacks a column, or a changed cell does not fit its column's type")
	f.BoolVar(&o.IfChanged, "if-changed", false, "exit with 1 if nothing would change")
	f.BoolVar(&o.DryRun, "dry-run", false, "show how the file is read and what would change, and change nothing")
	_ = c.RegisterFlagCompletionFunc("table", a.Complete(cli.TableNames))
	return c
}

func (o *importOptions) setMaxRemoved(word string) error {
	digits, isPercentage := strings.CutSuffix(word, "%")
	n, err := strconv.Atoi(digits)
	if !isPercentage || err != nil || n < 0 || n > 100 {
		return errors.New("it must be a percentage from 0% to 100%")
	}
	o.MaxRemoved = &n
	return nil
}

// noTableError returns the error for an import without --table. For a single file, its hint suggests aergo
// add.
func noTableError(c *cobra.Command, files []string) error {
	hint := "usage: " + c.UseLine()
	// Put the file's name into the hint only if it needs no quoting in a shell.
	if plain := regexp.MustCompile(`^[\w./-]+$`); len(files) == 1 && files[0] != "-" && plain.MatchString(files[0]) {
		hint = "aergo add " + files[0] + " tracks the file as a table of the same name; or name a table with --table"
	}
	return cli.Usagef(hint, "%s: --table is missing", c.CommandPath())
}

// parseColumnTypes reads COLUMN=TYPE words.
func parseColumnTypes(words []string) (map[string]value.Type, error) {
	types := map[string]value.Type{}
	for _, w := range words {
		name, word, ok := strings.Cut(w, "=")
		if !ok || name == "" {
			return nil, cli.Usagef("write COLUMN=TYPE, as in amount=decimal", "%q is not of the form COLUMN=TYPE", w)
		}
		t, err := columnType(word)
		if err != nil {
			return nil, err
		}
		if _, twice := types[name]; twice {
			return nil, cli.Usagef("write each column once", "column %s is given twice", name)
		}
		types[name] = t
	}
	return types, nil
}

func (a Commands) importFile(ctx context.Context, o importOptions) error {
	if o.Delimiter == "tab" || o.Delimiter == `\t` {
		o.Delimiter = "\t"
	}
	o.objects = map[string]*partfolder.Object{}
	defer closeObjects(o.objects)
	if err := a.findObjects(ctx, o); err != nil {
		return err
	}
	if err := a.checkNeighbours(ctx, &o); err != nil {
		return err
	}
	if err := a.checkFitsMemory(o); err != nil {
		return err
	}
	return a.WithRepository(ctx, func(r repo.API) error {
		in, err := a.importInput(ctx, r, &o)
		if err != nil {
			return err
		}
		defer in.Close()
		a.SetGCPercent(cli.ThriftyGCPercent)
		record := a.beginImport(ctx, r, &o)
		done, err := a.importInto(ctx, r, in, o)
		if err == nil && o.generated != nil && !o.DryRun {
			err = declareGenerated(ctx, r, o.Table, *o.generated)
		}
		if o.Dates != "" && (err == nil || errors.Is(err, repo.ErrUnchanged)) {
			unchanged, before := err, done.Changed // converting the dates may be the only change
			if err = importer.ConvertDates(ctx, r, o.ImportRequest, &done); err == nil && done.Changed == before {
				err = unchanged
			}
		}
		if err == nil || errors.Is(err, repo.ErrUnchanged) {
			record()
		}
		if err != nil {
			return explainImport(o, err)
		}
		cli.NoteWidened(a.UI, done.PendingSummary.Grown)
		return a.showImported(o, done)
	})
}

// checkFitsMemory fails if the files are too large for the memory that is free. Files that cannot be read are
// reported later.
func (a Commands) checkFitsMemory(o importOptions) error {
	total := int64(0)
	for _, object := range o.objects {
		total += object.Bytes
	}
	for _, name := range o.files {
		if info, err := a.Stat(name); err == nil && durable.IsFile(info) {
			total += info.Size()
		}
	}
	return cli.CheckFitsMemory(total, 0)
}

// importInput opens the input of an import. Several files are concatenated, and described in o.Parts. So is a
// single file with values in the names of its folders.
func (a Commands) importInput(ctx context.Context, r repo.API, o *importOptions) (_ io.ReadCloser, err error) {
	if name := withoutOptions(o.files[0]); len(o.files) == 1 && !a.isPartFolder(o, o.files[0]) {
		if o.Format, err = inputFormat(o.Format, name); err != nil {
			return nil, err
		}
		if o.Format != parquetName || valuesAtEnd(filepath.Dir(name)) == nil {
			return a.openFile(ctx, o, o.files[0], o.Format)
		}
	}

	in := &partsInput{Commands: a, o: o}
	if in.schema, err = r.Schema(ctx, o.Table, ""); err != nil && !errors.Is(err, repo.ErrNoTable) {
		return nil, err
	}
	for _, name := range o.files {
		add := in.addFile
		if a.isPartFolder(o, name) {
			add = in.addFolder
		}
		if err := add(ctx, name); err != nil {
			return nil, errors.Join(err, in.Close())
		}
	}
	if err := in.settleFormat(); err != nil {
		return nil, errors.Join(err, in.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{io.MultiReader(in.readers...), in}, nil
}

func (a Commands) showImported(o importOptions, done repo.ImportResult) error {
	if a.UI.JSON {
		out := ImportedJSON{
			PendingSummary: shape.OfPendingSummary(done.PendingSummary), Table: o.Table, Rows: done.Rows,
			Added: done.Added, Changed: done.Changed, Removed: done.Removed,
			Columns: []shape.Column{}, Notes: done.Notes, KeyFound: done.FoundKey != "",
		}
		for _, col := range done.Columns {
			out.Columns = append(out.Columns, shape.Column{Name: col.Name, Type: col.Type.String(), Key: col.Key})
		}
		return a.UI.PrintJSON(out)
	}
	for _, n := range done.Notes {
		a.UI.Note("%s", n)
	}
	changes := fmt.Sprintf("%s added, %s changed, %s removed, %s unchanged",
		cli.Number(done.Added), cli.Number(done.Changed), cli.Number(done.Removed), cli.Number(done.Unchanged))
	if !o.DryRun {
		key := detectedKeyLine(done.FoundKey, "aergo undo, then import with")
		a.UI.Printf("Imported %s into %s on %s: %s (%s)%s\n%s",
			cli.Count(done.Rows, "row", ""), o.Table, done.Branch, changes, cli.Uncommitted(done.Pending),
			key, cli.CounterLines(done.Counters))
		return nil
	}
	columns := lists.Map(done.Columns, func(col format.Column) string { return ui.Clean(col.Name) + " " + col.Type.String() })
	a.UI.Printf("Would import %s: %s\nColumns: %s%s\n",
		cli.Count(done.Rows, "row", ""), changes, strings.Join(columns, ", "), detectedKeyLine(done.FoundKey, "import with"))
	return nil
}

// explainImport adds the file's name, or a hint about the schema, to an import error.
func explainImport(o importOptions, err error) error {
	switch {
	case errors.As(err, new(*repo.UnknownColumnsError)):
		return cli.WithHint("add them with --add-columns, or declare them: aergo schema "+o.Table+" COLUMN=TYPE", err)
	case o.Strict && errors.Is(err, repo.ErrColumns) && problem.HintOf(err) != "":
		return err
	case errors.Is(err, repo.ErrColumns) && len(o.Types) > 0:
		words := lists.Map(slices.Sorted(maps.Keys(o.Types)), func(name string) string { return name + "=" + o.Types[name].String() })
		return cli.WithHint("change the type of the existing column first: aergo schema "+o.Table+" "+strings.Join(words, " "), err)
	case errors.Is(err, worktree.ErrDisputed):
		return cli.WithHint("make the file and the table agree, by editing the file or with aergo put, and import again; --as-is imports the file as it is, and undoes others' changes", err)
	case errors.Is(err, worktree.ErrZeros) && len(o.files) == 1 && !o.hasFolder:
		return cli.WithHint("use --base HEAD to match the old keys and import only the edits, or --type COLUMN=text to import them as new rows", cli.InFile(o.files[0], err))
	case errors.Is(err, repo.ErrColumns) && len(o.Key) == 0:
		return cli.WithHint("name the key's columns: --key COLUMN,...", err)
	}
	if at, ok := errors.AsType[*format.Error](err); ok {
		if len(o.Parts) == 0 {
			err = cli.InFile(o.files[0], err)
		}
		if errors.Is(err, format.ErrType) && at.Name != "" {
			return cli.WithHint(otherTypeHint(o.Table, at.Name, err), err)
		}
	}
	return err
}

// inputFormat returns the format that the user asked for, or else the format that the file's name implies. It
// returns "" if the format must be detected from the content.
func inputFormat(asked, file string) (string, error) {
	if err := formats.CheckFileName(file); err != nil && asked == "" {
		hint := "convert it to CSV or JSON; if its extension is wrong, give --format " + formatNames()
		return "", cli.WithHint(hint, fmt.Errorf("%s: %w", file, err))
	}
	return fileFormat(asked, file, "")
}
