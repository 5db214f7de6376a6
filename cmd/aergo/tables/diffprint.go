package tables

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/display"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table/keytext"
	"aergo/table/value"
	"aergo/worktree/linetable"
)

// DiffPrinter returns a function that prints differences whose new side is the revision rev. On a terminal it
// labels rows with their names at that revision, and lists fields in the order of the table's columns. A
// row with a hidden key has its name in a pipe too.
func (a Commands) DiffPrinter(ctx context.Context, r repo.API, rev string) func(repo.Difference) error {
	if a.UI.JSON {
		return a.PrintDifference
	}

	order, names := NewColumnOrder(r, rev), display.NewNamer(r, rev)
	return func(d repo.Difference) error {
		isPiped := !a.UI.IsTerminal && a.showsLines()
		if d.Schema || isPiped && !names.HasHiddenKey(ctx, d) {
			return a.PrintDifference(d)
		}
		if a.UI.CSV != nil && d.OnlyLinksLines() {
			return nil
		}
		row := a.rowDiffOf(d)
		if !isPiped {
			slices.SortStableFunc(row.Fields, func(x, y ui.FieldDiff) int { return order.Compare(ctx, d.Table, x.Name, y.Name) })
		}
		if a.UI.CSV == nil {
			row.Name = names.DifferenceName(ctx, d).Title
		}
		a.UI.PrintRowDiff(row)
		return a.UI.Failed()
	}
}

// AddFormatFlag adds --format to a command that prints differences, and whose RunE is set.
func (a Commands) AddFormatFlag(c *cobra.Command) {
	format := c.Flags().String("format", "", "print as `FORMAT`: text, csv or markdown (default: text)")
	formats := []string{"text", "csv", "markdown"}
	_ = c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(formats, cobra.ShellCompDirectiveNoFileComp))
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		switch {
		case *format == "" || *format == "text":
		case !slices.Contains(formats, *format):
			return cli.Usagef("use text, csv or markdown; programs can read --json", "unknown format %q", *format)
		case a.UI.JSON || c.Flags().Changed("name-only") || c.Flags().Changed("name-status"):
			return cli.Usagef("leave one of the options out", "--format %s goes with neither --json nor a list of names", *format)
		case *format == "csv":
			a.UI.BeginCSV()
			err := run(c, args)
			if err == nil || errors.Is(err, cli.ErrNo) {
				a.UI.EndCSV()
			}
			return err
		default:
			defer a.UI.BeginMarkdown()()
		}
		return run(c, args)
	}
}

// ColumnOrder sorts fields like the columns of their tables at a revision.
type ColumnOrder struct {
	repo      repo.API
	rev       string
	positions map[string]map[string]int // by table and column; negative, so that unknown fields come last
}

// NewColumnOrder returns the order of columns at a revision.
func NewColumnOrder(r repo.API, rev string) *ColumnOrder {
	return &ColumnOrder{repo: r, rev: rev, positions: map[string]map[string]int{}}
}

// Compare compares two fields of a table. Fields that its schema does not list come last, and are equal.
func (o *ColumnOrder) Compare(ctx context.Context, tableName, x, y string) int {
	positions, ok := o.positions[tableName]
	if !ok {
		positions = map[string]int{}
		if schema, err := o.repo.Schema(ctx, tableName, o.rev); err == nil && schema != nil {
			for i, c := range schema.Columns {
				positions[c.Name] = i - len(schema.Columns)
			}
		}
		o.positions[tableName] = positions
	}
	return cmp.Compare(positions[x], positions[y])
}

// OnlyRow restricts a printer of differences to the row with a key. An empty key means all rows.
func OnlyRow(key string, show func(repo.Difference) error) func(repo.Difference) error {
	if comps, err := keytext.Parse(key, nil); err == nil && key != "" {
		key = keytext.Format(comps)
	}
	return func(d repo.Difference) error {
		if key != "" && (d.Schema || keytext.Format(d.Key) != key) {
			return nil
		}
		return show(d)
	}
}

// PrintDifference prints a changed row or schema. It fails if the output can no longer be written.
func (a Commands) PrintDifference(d repo.Difference) error {
	switch {
	case a.UI.JSON:
		return a.UI.PrintJSON(shape.OfDifference(d))
	case d.Schema && !a.showsLines():
		row := ui.RowDiff{Table: d.Table, Kind: "columns"}
		for _, f := range d.Fields {
			row.Fields = append(row.Fields, ui.FieldDiff{New: new(display.DescribeSchemaField(f))})
		}
		a.UI.PrintRowDiff(row)
	case d.Schema:
		a.printColumns(d)
	default:
		a.UI.PrintRowDiff(a.rowDiffOf(d))
	}
	return a.UI.Failed()
}

// rowDiffOf describes a row for the output's format.
func (a Commands) rowDiffOf(d repo.Difference) ui.RowDiff {
	if a.UI.CSV == nil {
		return rowDiffOf(d)
	}
	row := ui.RowDiff{Table: d.Table, Key: keytext.Format(d.Key), Kind: ui.ChangeKind(d.Kind)}
	for _, f := range display.DescribeForms(d).Fields {
		if f.Name != linetable.NextField {
			row.Fields = append(row.Fields, ui.FieldDiff{Name: f.Name, Old: new(cellText(f.Old)), New: new(cellText(f.New))})
		}
	}
	return row
}

func rowDiffOf(d repo.Difference) ui.RowDiff {
	row := ui.RowDiff{Table: d.Table, Key: keytext.Format(d.Key), Kind: ui.ChangeKind(d.Kind)}
	if d.Table == repo.TrackedFilesTable {
		row.Table, row.Key = "", row.Key+": working file"
	}
	for _, f := range display.DescribeForms(d).Fields {
		out := ui.FieldDiff{Name: f.Name}
		texts := plainTexts(f.Old, f.New)
		if f.Old != nil {
			out.Old = &texts[0]
		}
		if f.New != nil {
			out.New = &texts[1]
		}
		row.Fields = append(row.Fields, out)
	}
	return row
}

// cellText formats a value in full for a cell of CSV, where null is empty.
func cellText(enc []byte) string {
	if value.KindOf(enc) == value.KindNull {
		return ""
	}
	return string(value.AppendPlain(nil, enc))
}

// plainTexts formats an old and a new value for a diff. The results share one string, to save allocations.
func plainTexts(old, new []byte) *[2]string {
	both := value.AppendPlain(make([]byte, 0, 64), old)
	split := len(both)
	text := string(value.AppendPlain(both, new))
	before, after := ui.Excerpts(text[:split], text[split:])
	return &[2]string{before, after}
}
