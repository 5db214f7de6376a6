package files

import (
	"context"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/ops/filetable"
	"aergo/repo"
	"aergo/repo/durable"
)

type putOptions struct {
	table, to, readers string
	mirror             bool
}

func (a Commands) put() *cobra.Command {
	var o putOptions
	c := &cobra.Command{
		Use:   "put SOURCE...",
		Short: "Store files or whole folders",
		Long: `Store files and folders under the paths that you typed, or under --to. Unchanged
files are skipped and contents are stored only once, so you can run an
interrupted command again to resume. SOURCE can be - for standard input, which
needs --to.

With --readers the files are private: commits hold only their hashes, and only
the nodes of those people and teams receive the contents. You are a reader, too.
Without --readers, a file keeps the readers of the file that it replaces. With
--mirror, so does a renamed or copied file, and a new file in a folder of
private files gets their readers. If they are unclear, the command is refused.`,
		Example: `  aergo file put pictures
  aergo file put /mnt/scans --to scans --mirror
  aergo file put report.pdf --to reports/2026.pdf
  aergo file put salaries.xlsx --readers ben,@finance
  pg_dump sales | aergo file put - --to dumps/sales.sql`,
		Args:    cli.ExpectArgs(1, -1),
		PreRunE: checkReadersFlag,
		RunE: func(c *cobra.Command, args []string) error {
			sources, err := a.listSources(args, o)
			if err != nil {
				return err
			}
			return a.WithRepository(c.Context(), func(r repo.API) error { return a.putAll(c.Context(), r, sources, o) })
		},
	}
	a.tableFlag(c, &o.table)
	c.Flags().StringVar(&o.to, "to", "", "store as `PATH`, which is a folder if it ends with a slash or gets several files")
	c.Flags().BoolVar(&o.mirror, "mirror", false, "remove stored files of the folder that SOURCE lacks")
	readersFlag(c, &o.readers)
	return c
}

// source is a local file or folder, and the path under which it is stored.
type source struct {
	from   string // OS path; "-" is standard input
	to     string // stored path; "" for the top level
	folder bool
}

// listSources resolves the arguments to local paths, and chooses the stored path of each.
func (a Commands) listSources(args []string, o putOptions) ([]source, error) {
	var all []source
	for _, typed := range args {
		s := source{from: typed, to: o.to}
		if typed == "-" {
			if o.to == "" || strings.HasSuffix(o.to, "/") || len(args) > 1 {
				return nil, cli.Usagef("usage: aergo file put - --to PATH", "standard input needs a file name in --to, and no other source")
			}
			all = append(all, s)
			continue
		}
		info, err := a.Stat(typed)
		if err != nil {
			return nil, err
		}
		if s.from, err = a.Path(typed); err != nil {
			return nil, err
		}
		s.folder = info.IsDir()
		name := filepath.Base(s.from)
		if clean := filepath.Clean(typed); filepath.IsLocal(clean) {
			name = clean
		}
		name = filepath.ToSlash(name)
		into := strings.HasSuffix(o.to, "/") && !s.folder || len(args) > 1
		switch {
		case o.to == "":
			s.to = name
		case into:
			s.to = path.Join(o.to, path.Base(name))
		}
		s.to = strings.TrimSuffix(s.to, "/")
		if s.to == "." {
			s.to = ""
		}
		all = append(all, s)
	}
	if o.mirror && (len(all) > 1 || !all[0].folder) {
		return nil, cli.Usagef("usage: aergo file put FOLDER --to PATH --mirror", "--mirror needs exactly one folder")
	}
	return all, nil
}

func (a Commands) putAll(ctx context.Context, r repo.API, sources []source, o putOptions) error {
	req := filetable.PutRequest{Table: o.table, Readers: o.readers}
	if o.mirror {
		req.Mirror = &sources[0].to
	}
	in, out := io.Pipe()
	packed := make(chan struct{})
	go func() {
		defer close(packed)
		p := filetable.NewPacker(out)
		err := a.pack(ctx, p, sources)
		if err == nil {
			err = p.Close()
		}
		out.CloseWithError(err)
	}()
	done, err := r.PutFiles(ctx, in, req)
	in.Close()
	<-packed
	if err != nil {
		return err
	}
	what := "Stored " + cli.Count(done.Files, "file", "files")
	if done.Removed > 0 {
		what += " and removed " + cli.Number(done.Removed)
	}
	return a.printChanged(done, what)
}

// pack writes all sources into a stream.
func (a Commands) pack(ctx context.Context, p *filetable.Packer, sources []source) error {
	for _, s := range sources {
		if !s.folder {
			if err := a.packFile(p, s.from, s.to); err != nil {
				return err
			}
			continue
		}
		// With the separator, the folder itself may be a symbolic link.
		err := filepath.WalkDir(s.from+string(filepath.Separator), func(name string, entry fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
			if entry.IsDir() {
				if entry.Name() == ".aergo" {
					return filepath.SkipDir
				}
				return nil
			}
			if !durable.IsFileEntry(entry) {
				a.UI.Note("skipped %s: it is not a regular file", name)
				return nil
			}
			below, err := filepath.Rel(s.from, name)
			if err != nil {
				return err
			}
			return a.packFile(p, name, path.Join(s.to, filepath.ToSlash(below)))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (a Commands) packFile(p *filetable.Packer, from, to string) error {
	h := filetable.Header{Path: to, Type: filetable.MediaType(to)}
	if err := filetable.CheckPath(to); err != nil {
		return err
	}
	if from == "-" {
		return p.Add(h, a.UI.In)
	}
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	h.Executable = info.Mode().Perm()&0o111 != 0
	return p.Add(h, f)
}
