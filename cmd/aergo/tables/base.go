package tables

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format/docversion"
	"aergo/format/formats"
	"aergo/ops/importer"
	"aergo/ops/importer/copies"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/worktree"
	"aergo/worktree/record"
)

// recordExport records the block from which a file was exported, so that importing the file later does not
// undo others' changes. Failing to record it, as without write permission, is not an error.
func (a Commands) recordExport(ctx context.Context, r repo.API, path string, o exportOptions) {
	st, err := r.Status(ctx)
	if err != nil {
		return
	}
	b, err := r.Resolve(ctx, cmp.Or(o.at, "HEAD"))
	block := b.ID.String()
	if o.at == "" && st.Pending > 0 {
		block = ""
	}
	lacksCommits := false
	if err == nil {
		err = a.withFiles(r, func(t *worktree.Tree) (err error) {
			if path != "" { // otherwise it is an object
				lacksCommits, err = t.Git().RecordExport(ctx, path, o.table, block)
			}
			return errors.Join(err, t.RecordHandout(ctx, o.table, record.Handout{Commit: b.ID.String()}))
		})
	}
	if lacksCommits && o.isForced {
		a.UI.Warn("git has commits to %s that are not imported, so committing this export would undo them; "+
			"run git restore on the file, then aergo import-git, and export again", o.output)
	}
	if err != nil {
		a.UI.Detail("%v", err)
	}
}

// stampExport returns a writer for an export, and a function that passes it on to out. It gives a workbook
// the stamp of its commit, by which every clone knows its edits.
func stampExport(ctx context.Context, r repo.API, out io.Writer, o exportOptions) (io.Writer, func() error) {
	if !formats.HasForm(o.format) {
		return out, func() error { return nil }
	}
	var book bytes.Buffer
	return &book, func() error {
		data := book.Bytes()
		origin, err := originOf(ctx, r, o)
		if err == nil && origin != docversion.ReadOrigin(data) {
			data, err = docversion.SetOrigin(data, origin)
		}
		if err != nil {
			return err
		}
		_, err = out.Write(data)
		return err
	}
}

// originOf returns the stamp of an export. It is zero if the table has uncommitted changes.
func originOf(ctx context.Context, r repo.API, o exportOptions) (docversion.Origin, error) {
	b, err := r.Resolve(ctx, cmp.Or(o.at, "HEAD"))
	if err != nil {
		return docversion.Origin{}, err
	}
	if o.at == "" {
		err := r.Diff(ctx, "HEAD", "", o.table, func(repo.Difference) error { return errEnough })
		if err != nil {
			return docversion.Origin{}, plumbing.Ignore(err, errEnough)
		}
	}
	return docversion.Origin{Commit: b.ID.String(), Tables: o.table}, nil
}

// returningFile is the single input of an import, which is read into memory only if that is needed.
type returningFile struct {
	name, path string // path is empty for standard input and for an object
	in         io.Reader
	data       []byte
}

func (f *returningFile) read() (_ []byte, err error) {
	if f.data == nil {
		f.data, err = io.ReadAll(f.in)
		f.in = bytes.NewBuffer(f.data)
	}
	return f.data, err
}

// stamp returns the file's origin.
func (f *returningFile) stamp(formatName string) (docversion.Origin, error) {
	if !formats.HasForm(formatName) {
		return docversion.Origin{}, nil
	}
	data, err := f.read()
	return docversion.ReadOrigin(data), err
}

// importInto imports a single file against the version from which it was edited. Other inputs are compared
// with the table as it is.
func (a Commands) importInto(ctx context.Context, r repo.API, in io.Reader, o importOptions) (done repo.ImportResult, err error) {
	f := &returningFile{name: o.files[0], in: in}
	isSingle := len(o.files) == 1 && !o.hasFolder && len(o.Parts) == 0
	if o.base != "" && (!isSingle || o.Format == "") {
		return done, cli.Usagef("name exactly one file, and give its --format; or leave --base out",
			"import: --base needs a single file of a known format")
	}
	if !o.unerases {
		folder, _ := a.Find() // the repository is open
		if o.Erased, err = worktree.ReadErased(ctx, r, folder, o.Table); err != nil {
			return done, err
		}
	}
	if !isSingle {
		return r.Import(ctx, in, o.ImportRequest)
	}
	if f.name != "-" && !isInStore(f.name) {
		if f.path, err = a.Path(f.name); err != nil {
			return done, err
		}
	}

	err = a.withFiles(r, func(t *worktree.Tree) error {
		if f.path != "" && o.Format != "" {
			if err := t.Git().CheckImport(ctx, f.path, o.Table); err != nil {
				return err
			}
		}
		base, err := a.chooseBase(ctx, r, t, f, o)
		if err != nil {
			return err
		}
		if base == "" {
			done, err = r.Import(ctx, f.in, o.ImportRequest)
			return err
		}
		if done, err = importSince(ctx, r, f, base, o); err != nil {
			return err
		}
		if b, err := r.Resolve(ctx, base); err == nil && base != "HEAD" && !o.DryRun {
			_ = t.RecordHandout(ctx, o.Table, record.Handout{Commit: b.ID.String(), HasReturned: true}) // as in recordExport
		}
		return nil
	})
	return done, err
}

// chooseBase returns the revision from which a file was edited, or "" for the table as it is.
func (a Commands) chooseBase(ctx context.Context, r repo.API, t *worktree.Tree, f *returningFile, o importOptions) (string, error) {
	if o.base != "" || o.asIs {
		return o.base, nil
	}
	stamp, err := f.stamp(o.Format)
	if err != nil {
		return "", err
	}
	user, err := a.SilentUser()
	if err != nil {
		return "", err
	}
	bases, err := findBases(ctx, r, importer.Returning{
		Name: f.name, Read: f.read, Request: o.ImportRequest, Stamp: stamp, Handouts: t.Handouts(f.path, o.Table), User: user.Identity,
	})
	if err != nil {
		return "", err
	}
	q := bases.Question
	if q == nil {
		return bases.Choose().Commit, nil
	}

	if ask := a.Asker(); ask != nil && f.path != "" {
		switch ask.Outdated(q) {
		case copies.Before:
			return q.Base, nil
		case copies.After:
			return bases.All[0].Commit, nil
		}
	}
	no := "--as-is"
	if newest := bases.All[0].Commit; newest != "" {
		no = "--base " + shortCommit(newest)
	}
	command := "aergo import " + ui.Clean(cli.ShellWord(f.name)) + " --table " + ui.Clean(cli.ShellWord(o.Table)) + o.given
	if o.MaxRemoved != nil {
		command += fmt.Sprintf(" --max-removed %d%%", *o.MaxRemoved)
	}
	return "", cli.WithHint(fmt.Sprintf("if yes, run %s --base %s; if no, run %[1]s %[3]s; if a job writes the file, and it is to "+
		"overwrite people's edits now and in every later import, add --generated once", command, shortCommit(q.Base), no), q)
}

// findBases is importer.FindBases. A shallow clone first fetches the commits that the search needs, and so
// gives the answer of a whole one. A pruned repository has given up its history for good.
func findBases(ctx context.Context, r repo.API, in importer.Returning) (importer.Bases, error) {
	const firstDepth, lastDepth = 64, 1024 // the search goes back 32 changes of the table, within 1,000 commits
	hasTable := func(at object.Hash) bool {
		_, err := r.Schema(ctx, in.Request.Table, at.String())
		return !errors.Is(err, repo.ErrNoTable)
	}
	for depth := uint64(firstDepth); ; depth *= 4 {
		st, statusErr := r.Status(ctx)
		bases, err := importer.FindBases(ctx, r, in)
		if err := cmp.Or(statusErr, err); err != nil {
			return bases, err
		}
		isShallow := st.Lacking != nil && !st.Lacking.Pruned && slices.ContainsFunc(st.Lacking.Boundary, hasTable)
		if !isShallow || !bases.WantsHistory || depth > lastDepth {
			return bases, nil
		}
		if _, err := r.Deepen(ctx, repo.DeepenRequest{Depth: depth}); err != nil {
			return bases, cli.WithHint("run aergo fetch --unshallow REMOTE, and import again; if the file may overwrite people's edits, add --as-is",
				fmt.Errorf("this shallow clone cannot tell whether %s undoes earlier edits: %w", in.Name, err))
		}
	}
}

// repeatOptions returns the command's own options that the user has given, each after a space.
func repeatOptions(c *cobra.Command, except ...string) (text string) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Changed || slices.Contains(except, f.Name) {
			return
		}
		word := f.Value.String()
		if f.Value.Type() == "stringSlice" {
			word = word[1 : len(word)-1] // without its brackets
		}
		text += " --" + f.Name
		if word != f.NoOptDefVal || word == "" {
			text += "=" + ui.Clean(cli.ShellWord(word))
		}
	})
	return text
}

func shortCommit(id string) string { return id[:min(len(id), 12)] }

// importSince imports only the differences between a file and the revision base.
func importSince(ctx context.Context, r repo.API, f *returningFile, base string, o importOptions) (repo.ImportResult, error) {
	data, err := f.read()
	if err != nil {
		return repo.ImportResult{}, err
	}
	if o.Strict { // the whole file must fit, not only its edits
		check := o.ImportRequest
		check.DryRun, check.IfChanged, check.MaxRemoved = true, false, new(100)
		if _, err := r.Import(ctx, bytes.NewReader(data), check); err != nil {
			return repo.ImportResult{}, err
		}
	}
	done, _, err := importer.RunSince(ctx, r, importer.Export{Name: f.name, Data: data, Revision: base}, o.ImportRequest)
	return done, err
}
