package tables

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/ops/display"
	"aergo/ops/fulltext"
	"aergo/ops/query"
	"aergo/repo"
	rowkey "aergo/repo/state/key"
	"aergo/table/value"
)

// FoundJSON is a cell or key that contains the search text.
type FoundJSON struct {
	Table string          `json:"table"`
	Key   string          `json:"key"`             // in command-line syntax
	Field string          `json:"field"`           // empty if the match is in the key
	Value json.RawMessage `json:"value,omitempty"` // omitted if the match is in the key
}

// Search returns the command aergo search.
func (a Commands) Search() *cobra.Command {
	var at string
	c := &cobra.Command{
		Use:   "search TEXT [TABLE...]",
		Short: "Search tables for a text",
		Long: `List the cells and keys that contain TEXT, ignoring case and accents. Exit with
1 if there are none. search reads every row; in large tables, MATCH in aergo sql
finds whole words faster.`,
		Example: "  aergo search glue\n  aergo search 9.35 prices --at v1",
		Args:    cli.ExpectArgs(1, -1),
		RunE: func(c *cobra.Command, args []string) error {
			if strings.TrimSpace(args[0]) == "" {
				return cli.Usagef("aergo ls TABLE lists all rows", "search: the text is empty")
			}
			return a.WithRepository(c.Context(), func(r repo.API) error {
				return a.Paged(c.Context(), func() error { return a.search(c.Context(), r, args[0], args[1:], at) })
			})
		},
	}
	a.RevisionFlag(c, &at, cli.AtUsage)
	return c
}

func (a Commands) search(ctx context.Context, r repo.API, text string, names []string, at string) error {
	if len(names) == 0 {
		all, err := r.Tables(ctx, at)
		if err != nil {
			return err
		}
		names = lists.Map(all, func(t repo.Table) string { return t.Name })
	}

	columns := []ui.Column{{Title: "TABLE"}, {Title: "KEY"}, {Title: "FIELD", Whole: true}, {Title: "VALUE"}}
	namer := display.NewNamer(r, at)
	if !a.UI.JSON && slices.ContainsFunc(names, func(name string) bool { return namer.HidesKey(ctx, name) }) {
		columns = append(columns, ui.Column{Title: "ROW"})
	}
	out := a.UI.Table(columns...)
	none := true
	inRow := query.GrepCells(fulltext.NewFinder(text), func(tableName, key string, field value.Field) error {
		none = false
		found := FoundJSON{Table: tableName, Key: key, Field: field.Name}
		if field.Name != "" {
			found.Value = value.AppendJSON(nil, field.Enc)
		}
		cells := []string{tableName, key, field.Name, cli.Plain(field.Enc), ""}[:len(columns)]
		if last := len(cells) - 1; columns[last].Title == "ROW" && namer.HidesKey(ctx, tableName) {
			cells[last] = namer.RowName(ctx, tableName, []rowkey.Component{rowkey.Text(key)}).Title
		}
		out.Item(found, cells...)
		return a.UI.Failed()
	})
	for _, name := range names {
		if err := rowsOf(ctx, r, name, at, 0)(repo.WholeRows(ctx, r, inRow)); err != nil {
			return err
		}
	}

	if none {
		a.UI.Note("no cell contains %q", text)
		return cli.ErrNo
	}
	out.Close()
	return nil
}
