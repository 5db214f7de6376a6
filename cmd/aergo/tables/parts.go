package tables

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"aergo/bridge/partfolder"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/format/formats"
	"aergo/format/keyless"
	"aergo/format/parquet"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/table"
)

const parquetName = "parquet"

// namesFolder reports whether the output of an export is a folder of parts. In an object store, a name with
// no format's suffix is one too.
func namesFolder(typed string) bool {
	if isInStore(typed) {
		return formats.ByFileName(withoutOptions(typed)) == nil
	}
	return typed != "" && os.IsPathSeparator(typed[len(typed)-1])
}

// openPartFolder returns the folder that the user has named, and its absolute path or address.
func (a Commands) openPartFolder(typed string) (*partfolder.Folder, string, error) {
	if isInStore(typed) {
		at, err := a.parseKey(typed)
		if err != nil {
			return nil, "", err
		}
		return partfolder.InStore(at), formatKey(at), nil
	}
	absolute, err := a.Path(typed)
	if err != nil {
		return nil, "", err
	}
	return partfolder.OnDisk(absolute, typed), absolute, nil
}

// exportParts writes a table at a commit as a folder of Parquet parts.
func (a Commands) exportParts(ctx context.Context, o exportOptions) error {
	folder, where, err := a.openPartFolder(o.output)
	if err != nil {
		return err
	}
	defer func() { _ = folder.Close() }()
	if o.format, err = fileFormat(o.format, folder.Name(), parquetName); err != nil {
		return err
	}
	if o.format != parquetName {
		return cli.Usagef("for one file of that format, run aergo export TABLE -o FILE with a path on this machine",
			"export: a folder holds parts in Parquet, not in %s", o.format)
	}

	return a.WithRepository(ctx, func(r repo.API) error {
		commit, err := commitToExport(ctx, r, o)
		if err != nil {
			return err
		}
		o.at = commit
		if err := folder.CheckEmpty(ctx); err != nil {
			return err
		}
		a.SetGCPercent(cli.ThriftyGCPercent)
		plan, err := a.planParts(ctx, r, o)
		if err != nil {
			return err
		}
		notes, err := folder.Write(ctx, plan, commit)
		if err != nil {
			return err
		}

		for _, note := range notes {
			a.UI.Note("%s", ui.Clean(note))
		}
		stale, err := a.noteStale(ctx, r, o.table, o.at)
		if err != nil {
			return err
		}
		done := ExportedJSON{
			Table: o.table, File: where, Format: o.format, Rows: plan.Rows, Parts: plan.Parts, Commit: commit, Stale: stale,
		}
		return a.UI.Result(done, "Wrote %s of %s to %s/ in %s\n",
			cli.Count(plan.Rows, "row", ""), o.table, folder.Name(), cli.Count(plan.Parts, "part", ""))
	})
}

// commitToExport returns the ID of the commit that the parts name. Reading by that ID also keeps a commit
// that is made meanwhile out of the export.
func commitToExport(ctx context.Context, r repo.API, o exportOptions) (string, error) {
	b, err := r.Resolve(ctx, cmp.Or(o.at, "HEAD"))
	if err != nil {
		return "", err
	}
	if o.at != "" {
		return b.ID.String(), nil
	}
	err = r.Diff(ctx, b.ID.String(), "", o.table, func(repo.Difference) error { return errEnough })
	if errors.Is(err, errEnough) {
		return "", cli.Usagef("run aergo commit first, or leave them out with --at HEAD",
			"export: a folder of parts holds a commit, but table %s has uncommitted changes", o.table)
	}
	return b.ID.String(), cli.SuggestName(ctx, r, o.table, cli.TableNames, err)
}

// planParts searches the rows for columns that the schema lacks only once it has met one.
func (a Commands) planParts(ctx context.Context, r repo.API, o exportOptions) (*parquet.Plan, error) {
	plan := func(schemaColumnsOnly bool) (*parquet.Plan, error) {
		o.schemaColumnsOnly = schemaColumnsOnly
		_, all := a.outputOf(ctx, r, o)
		shown, _, err := keyless.Shown(all)
		if err != nil {
			return nil, err
		}
		return parquet.PlanParts(ctx, shown, o.partRows)
	}
	p, err := plan(true)
	if errors.Is(err, format.ErrNoColumn) {
		return plan(false)
	}
	return p, err
}

// isPartFolder reports whether an input of an import is a folder.
func (a Commands) isPartFolder(o *importOptions, typed string) bool {
	if isInStore(typed) {
		return o.objects[typed] == nil
	}
	info, err := a.Stat(typed)
	return typed != "-" && err == nil && info.IsDir()
}

// checkNeighbours refuses the files of an import that belong to an unfinished job, or to a table with a log.
func (a Commands) checkNeighbours(ctx context.Context, o *importOptions) error {
	var files []*partfolder.File
	for _, typed := range o.files {
		switch {
		case o.objects[typed] != nil:
			files = append(files, &o.objects[typed].File)
		case typed != "-" && !a.isPartFolder(o, typed):
			path, err := a.Path(typed)
			if err != nil {
				return err
			}
			files = append(files, partfolder.FileOnDisk(path, typed))
		}
	}
	return partfolder.CheckFiles(ctx, files, o.DeleteMissing)
}

// partsInput gathers the files and folders of an import into one stream.
type partsInput struct {
	Commands
	o       *importOptions
	schema  *table.Schema // nil for a new table
	omitted []string      // columns in the names of folders that the import leaves out
	readers []io.Reader
	open    []io.Closer
}

func (in *partsInput) addFile(ctx context.Context, typed string) error {
	name := withoutOptions(typed)
	formatName, err := inputFormat(in.o.Format, name)
	if err != nil {
		return err
	}
	file, err := in.openFile(ctx, in.o, typed, formatName)
	if err != nil {
		return err
	}
	in.open = append(in.open, file)
	whole, err := format.OpenRandomAccess(file)
	if err != nil {
		return err
	}

	part := repo.ImportPart{Name: name, Format: formatName, Bytes: whole.Size()}
	var folders []parquet.FolderValue
	if part.IsParquet() {
		folders = in.takenFrom(filepath.Dir(name))
	}
	in.readers = append(in.readers, whole)
	in.addPart(part, folders)
	return nil
}

func (in *partsInput) addFolder(ctx context.Context, typed string) error {
	if in.o.base != "" {
		return cli.Usagef("import on a branch from that revision, and merge it: aergo checkout -b NAME "+ui.Clean(cli.ShellWord(in.o.base)),
			"import: --base is for a single file, not for a folder")
	}
	if in.o.Format != "" && in.o.Format != parquetName {
		return cli.Usagef("name the files: aergo import FILE... --table TABLE", "import: a folder holds parts in Parquet, not in %s", in.o.Format)
	}
	folder, _, err := in.openPartFolder(typed)
	if err != nil {
		return err
	}
	in.open = append(in.open, folder)
	parts, err := folder.Parts(ctx, in.o.DeleteMissing)
	if err != nil {
		return err
	}

	outer, total := in.takenFrom(folder.Name()), int64(0)
	for _, p := range parts {
		in.addPart(repo.ImportPart{Name: folder.Name() + "/" + p.Name, Format: parquetName, Bytes: p.Bytes}, slices.Concat(outer, p.Folders))
		total += p.Bytes
	}
	contents := folder.Open(ctx, parts)
	in.readers, in.open, in.o.hasFolder = append(in.readers, contents), append(in.open, contents), true
	return cli.CheckFitsMemory(total, 0)
}

func (in *partsInput) addPart(p repo.ImportPart, folders []parquet.FolderValue) {
	if len(folders) > 0 {
		p.Format, p.Folders = importer.PartitionedParquet, &importer.PartFolders{Values: folders}
	}
	in.o.Parts = append(in.o.Parts, p)
}

// takenFrom returns the values at the end of a path that the user has typed, as in orders/city=Oslo. Such a
// name may also just label a delivery, so it adds no column to an existing table unasked.
func (in *partsInput) takenFrom(folder string) []parquet.FolderValue {
	return slices.DeleteFunc(valuesAtEnd(folder), func(v parquet.FolderValue) bool {
		isIt := func(c table.Column) bool { return strings.EqualFold(c.Name, v.Column) }
		if in.schema.IsOpen() || in.o.AddColumns || slices.ContainsFunc(in.schema.Columns, isIt) {
			return false
		}
		if !slices.Contains(in.omitted, v.Column) {
			in.omitted = append(in.omitted, v.Column)
			in.UI.Note("column %s in the name of a folder is left out, since the table lacks it; --add-columns adds it", ui.Clean(v.Column))
		}
		return true
	})
}

func valuesAtEnd(folder string) (values []parquet.FolderValue) {
	for _, name := range slices.Backward(strings.Split(path.Clean(filepath.ToSlash(folder)), "/")) {
		v, ok := parquet.ParseFolderName(name)
		if !ok {
			break
		}
		values = slices.Insert(values, 0, v)
	}
	return values
}

// settleFormat makes Parquet the format of the import if all parts have it, so that the values which it
// cannot represent count as unchanged.
func (in *partsInput) settleFormat() error {
	other := slices.IndexFunc(in.o.Parts, func(p repo.ImportPart) bool { return !p.IsParquet() })
	if other < 0 {
		in.o.Format = parquetName
		return nil
	}
	if slices.ContainsFunc(in.o.Parts, func(p repo.ImportPart) bool { return p.Folders != nil }) {
		return cli.Usagef("run aergo import once for the Parquet files, and once for the others",
			"import: %s cannot be read together with parts that have columns in the names of their folders", in.o.Parts[other].Name)
	}
	return nil
}

func (in *partsInput) Close() (err error) {
	for _, c := range slices.Backward(in.open) {
		err = errors.Join(err, c.Close())
	}
	return err
}
