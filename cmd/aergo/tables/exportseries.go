package tables

import (
	"context"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format/formats"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/worktree/filename"
)

// exportSeries writes several tables into one file, or all if none is named.
func (a Commands) exportSeries(ctx context.Context, names []string, o exportOptions) (err error) {
	const hint = "aergo export TABLE TABLE -o FILE.sqlite, or one table at a time"
	if o.output == "" && len(names) == 2 && filename.HasFormat(names[1]) {
		return cli.Usagef("run aergo export "+ui.Clean(cli.ShellWord(names[0])+" -o "+cli.ShellWord(names[1])),
			"export: the output file needs -o")
	}
	if o.output == "" || o.output == "-" {
		return cli.Usagef(hint, "export: several tables need an output file")
	}
	if namesFolder(o.output) {
		return cli.Usagef("give each table a folder: aergo export TABLE -o FOLDER/TABLE/", "export: a folder of parts holds one table")
	}
	if isInStore(o.output) {
		return cli.Usagef(hint, "export: several tables need a file on this machine")
	}
	if o.sheet != "" {
		return cli.Usagef("leave --sheet out: each table keeps its name", "export: --sheet is for one table")
	}
	if o.format, err = fileFormat(o.format, o.output, ""); err != nil {
		return err
	}
	db := formats.DatabaseByName(o.format)
	if db == nil {
		return cli.Usagef(hint, "export: %s is not a database, so it cannot hold several tables", o.output)
	}
	path, err := a.Path(o.output)
	if err != nil {
		return err
	}
	return a.WithRepository(ctx, func(r repo.API) error {
		if len(names) == 0 {
			if names, err = listExportedTables(ctx, r, o.at); err != nil {
				return err
			}
		}
		if len(names) == 0 {
			return cli.Usagef("there is nothing to export; aergo import FILE creates a table", "export: there are no tables")
		}
		for _, o.table = range names {
			if err := a.checkOverwrite(ctx, r, path, o); err != nil {
				return err
			}
		}
		counts, err := a.updateDatabase(ctx, r, db, path, names, o)
		if err != nil {
			return err
		}
		total := uint64(0)
		for i, n := range counts {
			total, o.table = total+n, names[i]
			a.beginExport(ctx, r, path, o)() // nothing needs to precede the update of a database
			stale, err := a.noteStale(ctx, r, names[i], o.at)
			if err != nil {
				return err
			}
			if a.UI.JSON {
				if err := a.UI.PrintJSON(ExportedJSON{Table: names[i], File: path, Format: o.format, Rows: n, Stale: stale}); err != nil {
					return err
				}
			}
		}
		if a.UI.JSON {
			return nil
		}
		a.UI.Printf("Wrote %s with %s to %s\n", cli.Count(len(names), "table", ""), cli.Count(total, "row", ""), o.output)
		return nil
	})
}

// listExportedTables returns all tables but the one that only describes the working files.
func listExportedTables(ctx context.Context, r repo.API, at string) ([]string, error) {
	all, err := r.Tables(ctx, at)
	names := lists.Map(all, func(t repo.Table) string { return t.Name })
	return slices.DeleteFunc(names, func(name string) bool { return name == repo.TrackedFilesTable }), err
}
