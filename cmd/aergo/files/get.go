package files

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/atomicfile"
	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/filetable"
	"aergo/ops/remote"
	"aergo/repo"
	"aergo/repo/durable"
)

type getOptions struct {
	req   filetable.ListRequest
	to    string
	from  string
	force bool

	volumes bool
}

func (a Commands) get() *cobra.Command {
	var o getOptions
	c := &cobra.Command{
		Use:   "get PATH",
		Short: "Write stored files to disk",
		Long: `Write a stored file, a folder, or the files that match a pattern such as '*.png'
to disk, under the current folder or --to. Identical files are skipped. If an
existing file differs, nothing is written unless you give --force. Every byte is
verified. --to - writes one file to standard output.

Contents that are not here are fetched from the remotes, or from --from. Private
files of which you are no reader are skipped, unless no other file matches.`,
		Example: `  aergo file get pictures
  aergo file get reports/2026.pdf --to report.pdf
  aergo file get pictures --at v1 --to /tmp/before
  aergo file get offer.pdf --from aergo://ada.example.com/stock
  aergo file get dumps/sales.sql --to - | psql sales`,
		Args: cli.ExpectArgs(1, 1),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			o.req.Here = true
			o.req.Path = strings.TrimSuffix(args[0], "/")
			if o.req.Path == "." {
				o.req.Path = ""
			}
			return a.getAll(ctx, r, o)
		}),
	}
	a.tableFlag(c, &o.req.Table)
	a.RevisionFlag(c, &o.req.At, cli.AtUsage)
	c.Flags().StringVar(&o.to, "to", "", "write to `PATH`, which is a folder if it exists, ends with a slash, or gets several files")
	c.Flags().StringVar(&o.from, "from", "", "fetch missing contents from `REMOTE`, a name, a path or an address")
	c.Flags().BoolVar(&o.volumes, "volumes", false, "fetch missing contents from the volumes that aergo directory lists")
	c.MarkFlagsMutuallyExclusive("from", "volumes")
	c.Flags().BoolVar(&o.force, "force", false, "overwrite files that differ")
	return c
}

// target is a stored file and its destination on disk.
type target struct {
	filetable.File
	name string // OS path, relative to the destination folder
}

// listTargets returns the files that a request names.
func listTargets(ctx context.Context, r repo.API, req filetable.ListRequest) ([]target, error) {
	var all []target
	var clashes filetable.PathConflictDetector
	err := r.ListFiles(ctx, req, func(f filetable.File) error {
		all = append(all, target{File: f})
		clashes.Add(f.Path)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, clashes.Err()
}

func (a Commands) getAll(ctx context.Context, r repo.API, o getOptions) error {
	all, err := listFetched(ctx, r, o)
	if err != nil {
		return err
	}
	if all, err = a.skipWithheld(all); err != nil {
		return err
	}
	if o.to == "-" {
		if len(all) != 1 {
			return cli.Usagef("name one file; aergo file ls "+o.req.Path+" lists them",
				"only one file can go to standard output, but %s matches %d", o.req.Path, len(all))
		}
		return copyContent(ctx, r, &all[0].File, a.UI.Out)
	}
	folder, err := a.assignTargets(all, o)
	if err != nil {
		return err
	}
	return a.writeAll(ctx, r, folder, all, o.force)
}

// CopyFile writes the stored file with exactly this path at a revision. It fetches a missing content.
func (a Commands) CopyFile(ctx context.Context, r repo.API, rev, path string, to io.Writer) error {
	all, err := listFetched(ctx, r, getOptions{req: filetable.ListRequest{At: rev, Path: path, Here: true}})
	if err != nil {
		return err
	}
	if all, err = a.skipWithheld(slices.DeleteFunc(all, func(t target) bool { return t.Path != path })); err != nil {
		return err
	}
	if len(all) == 0 {
		return fmt.Errorf("%s: %w", path, filetable.ErrNoFile)
	}
	return copyContent(ctx, r, &all[0].File, to)
}

// isMissing reports whether the content has to be fetched.
func (t *target) isMissing() bool { return !t.Here && !t.Withheld }

// listFetched lists the requested files, fetches the contents that are missing locally, and returns the list.
// It lists the files again after fetching, since whether a file is private is known only once the first
// object of its content is present.
func listFetched(ctx context.Context, r repo.API, o getOptions) ([]target, error) {
	all, err := listTargets(ctx, r, o.req)
	req := remote.FilesRequest{Remote: o.from, Volumes: o.volumes}
	for i := range all {
		if all[i].isMissing() {
			req.Files = append(req.Files, all[i].Ref())
		}
	}
	if err != nil || len(req.Files) == 0 {
		return all, err
	}

	got, err := r.FetchFiles(ctx, req)
	if err != nil {
		return nil, err
	}
	if all, err = listTargets(ctx, r, o.req); err != nil {
		return nil, err
	}
	for i := range all {
		if all[i].isMissing() && all[i].Readers != "" {
			return nil, hint.With(fmt.Errorf("%s: %w, and no remote has given it out", all[i].Path, blobstore.ErrNotHere),
				"only the nodes of its readers have it; name one with aergo file get PATH --from ADDRESS")
		}
	}
	if got.Missing > 0 {
		return nil, hint.With(
			fmt.Errorf("%s of %d: %w, and no remote has it", cli.Count(got.Missing, "file", "files"), len(all), blobstore.ErrNotHere),
			"ask someone who has the files to run aergo push, or store them again with aergo file put")
	}
	return all, nil
}

// skipWithheld removes the private files that the user may not read. It fails if no other files remain.
func (a Commands) skipWithheld(all []target) ([]target, error) {
	readable := slices.DeleteFunc(slices.Clone(all), func(t target) bool { return t.Withheld })
	switch {
	case len(readable) == len(all):
	case len(readable) == 0:
		return nil, fmt.Errorf("%s: %w: only %.200q may read it", all[0].Path, blobstore.ErrPrivate, all[0].Readers)
	default:
		a.UI.Note("skipped %s that you may not read", cli.Count(len(all)-len(readable), "private file", "private files"))
	}
	return readable, nil
}

// assignTargets returns the folder into which the files in all are to be written, and sets each file's name
// to its path relative to that folder.
func (a Commands) assignTargets(all []target, o getOptions) (string, error) {
	folder, err := a.Path(cmp.Or(o.to, "."))
	if err != nil {
		return "", err
	}
	isFile := len(all) == 1 && all[0].Path == o.req.Path
	if info, err := os.Stat(folder); o.to != "" && isFile && !strings.HasSuffix(o.to, "/") && (err != nil || !info.IsDir()) {
		all[0].name = filepath.Base(folder)
		return filepath.Dir(folder), nil
	}
	for i := range all {
		below := all[i].Path
		if o.to != "" && isFile {
			below = below[strings.LastIndexByte(below, '/')+1:]
		} else if o.to != "" {
			below = strings.TrimPrefix(below, o.req.Path+"/")
		}
		all[i].name = filepath.FromSlash(below)
		if filetable.CheckPath(all[i].Path) != nil || !filepath.IsLocal(all[i].name) {
			return "", hint.With(fmt.Errorf("%w: %q is not a valid file name on this machine", filetable.ErrPath, all[i].Path),
				"get the other files by their paths, and write this one to standard output: aergo file get PATH --to -")
		}
	}
	return folder, nil
}

func (a Commands) writeAll(ctx context.Context, r repo.API, folder string, all []target, force bool) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(folder) // keeps symbolic links from leading outside the folder
	if err != nil {
		return err
	}
	defer root.Close()
	var missing []target
	for i := range all {
		same, err := isUpToDate(root, &all[i])
		switch {
		case err != nil:
			return err
		case same:
			continue
		}
		if _, err := root.Lstat(all[i].name); err == nil && !force {
			return cli.WithHint("use --force to overwrite it, or --to to write elsewhere",
				fmt.Errorf("%s has different content: %w", filepath.Join(folder, all[i].name), fs.ErrExist))
		}
		missing = append(missing, all[i])
	}
	bytes := uint64(0)
	for i := range missing {
		if err := writeFile(ctx, r, root, &missing[i]); err != nil {
			return fmt.Errorf("%s: %w", missing[i].Path, err)
		}
		bytes += missing[i].SizeBytes
	}
	out := WrittenJSON{folder, uint64(len(missing)), uint64(len(all) - len(missing)), bytes}
	if len(missing) == 0 {
		return a.UI.Result(out, "%s already up to date\n", cli.Count(len(all), "file is", "files are"))
	}
	return a.UI.Result(out, "Wrote %s, %s bytes\n", cli.Count(len(missing), "file", "files"), cli.Number(bytes))
}

// WrittenJSON is the result of aergo file get.
type WrittenJSON struct {
	Folder    string `json:"folder"`
	Files     uint64 `json:"files"`
	Unchanged uint64 `json:"unchanged"` // files that were already up to date
	Bytes     uint64 `json:"bytes"`
}

// isUpToDate reports whether the file on disk already has the target's content and executable bit.
func isUpToDate(root *os.Root, t *target) (bool, error) {
	info, err := root.Lstat(t.name)
	if err != nil || !durable.IsFile(info) || uint64(info.Size()) != t.SizeBytes || info.Mode().Perm()&0o100 != 0 != t.Executable {
		return false, nil
	}
	f, err := root.Open(t.name)
	if err != nil {
		return false, err
	}
	defer f.Close()
	return hasContent(f, &t.File)
}

// writeFile writes the stored file that t describes to disk atomically.
func writeFile(ctx context.Context, r repo.API, root *os.Root, t *target) (err error) {
	if dir := filepath.Dir(t.name); dir != "." {
		if err := root.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	opts := atomicfile.Options{Temp: "." + t.Hash.Short() + ".part", Unsynced: true}
	return atomicfile.Replace(root, t.name, opts, func(f *os.File) error {
		info, err := f.Stat()
		if err != nil {
			return err
		}
		mode := info.Mode().Perm() &^ 0o111
		if t.Executable {
			mode |= mode & 0o444 >> 2
		}
		_ = f.Chmod(mode) // some file systems have no permissions
		return copyContent(ctx, r, &t.File, f)
	})
}

// copyContent copies the content of a file to a writer.
func copyContent(ctx context.Context, r repo.API, f *filetable.File, to io.Writer) error {
	return r.ReadFile(ctx, filetable.ReadRequest{SizeBytes: f.SizeBytes, Hash: f.Hash, Count: f.SizeBytes}, func(part []byte) error {
		_, err := to.Write(part)
		return err
	})
}
