package gitdriver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/worktree/filemerge"
)

// maxListed is the number of conflicts of a file that are printed.
const maxListed = 50

// mergeJob is one call of git's merge driver.
type mergeJob struct {
	driver
	path, markerSize string
}

// merge merges three temporary files, ours, base and theirs, into the first. It fails after a conflict.
func (d driver) merge(ctx context.Context, files []string, path, markerSize string) error {
	all, err := d.readAll(files...)
	if err != nil {
		return err
	}
	target, err := d.Path(files[0])
	if err != nil {
		return err
	}
	merged, failure := mergeJob{d, path, markerSize}.run(ctx, filemerge.Versions{Ours: all[0], Base: all[1], Theirs: all[2]})
	return cmp.Or(os.WriteFile(target, merged, 0o666), failure)
}

// run returns the file's new content, even with an error.
func (j mergeJob) run(ctx context.Context, v filemerge.Versions) ([]byte, error) {
	byLine, lineErr := j.mergeLines(ctx, v)
	if lineErr == nil {
		v.ByLine = byLine
	}

	var merged filemerge.Result
	a, err := j.attributesOf(ctx, j.path)
	switch {
	case err != nil:
		return byLine, err
	case a.isList:
		merged, err = filemerge.MergeList(ctx, v)
	case a.isTable:
		merged, err = filemerge.Merge(ctx, a.File, v)
	default:
		return byLine, lineErr
	}

	if err != nil {
		j.UI.Warn("cannot merge %s by cell: %s", ui.Clean(j.path), ui.Clean(err.Error()))
		if len(a.Counters) > 0 { // lines may agree where counts must add up
			return byLine, cli.ErrNo
		}
		return byLine, cmp.Or(ctx.Err(), lineErr)
	}
	if merged.Theirs == nil {
		return merged.Ours, nil
	}
	return j.showConflicts(ctx, merged)
}

// showConflicts prints the conflicts, and puts both sides where the user will edit them.
func (j mergeJob) showConflicts(ctx context.Context, m filemerge.Result) ([]byte, error) {
	for _, c := range m.Cells[:min(len(m.Cells), maxListed)] {
		j.UI.Warn("conflict in %s", ui.Clean(merges.ConflictLine(c)))
	}
	for _, at := range m.Formulas[:min(len(m.Formulas), maxListed)] {
		j.UI.Warn("conflict in the formula of %s", ui.Clean(at))
	}

	// Without a base, git marks the lines in which the two outcomes differ.
	marked, err := j.mergeLines(ctx, filemerge.Versions{Ours: m.Ours, Theirs: m.Theirs}, "-c", "merge.conflictStyle=merge")
	lacksNote := func(c repo.OpenCell) bool {
		return c.Table == repo.TrackedFilesTable || len(c.Key) == 0 || c.Field == ""
	}
	hasNotes := bytes.HasPrefix(m.Ours, []byte("PK")) && len(m.Formulas) == 0 && len(m.Cells) <= maxListed &&
		!slices.ContainsFunc(m.Cells, lacksNote)
	if hasNotes || !bytes.Equal(marked, m.Ours) {
		return marked, cmp.Or(err, cli.ErrNo)
	}

	suffix := filepath.Ext(j.path)
	name := fmt.Sprintf("%s (theirs %s)%s", strings.TrimSuffix(j.path, suffix), object.Sum(m.Theirs).Short(), suffix)
	if err := j.create(name, m.Theirs); err != nil {
		return marked, err
	}
	j.UI.Warn("%s has their side of the conflicts; correct %s, and delete that copy", ui.Clean(name), ui.Clean(j.path))
	return marked, cli.ErrNo
}

// create writes a file unless it exists. It follows no link that a commit may have put in its way.
func (j mergeJob) create(name string, data []byte) error {
	top, err := j.Path(".")
	if err != nil {
		return err
	}
	root, err := os.OpenRoot(top)
	if err != nil {
		return err
	}
	defer root.Close()
	if _, err := root.Lstat(name); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return root.WriteFile(name, data, 0o666)
}

// mergeLines is git's own merge. After a conflict it returns cli.ErrNo with the marked lines, or with our
// version of a binary file.
func (j mergeJob) mergeLines(ctx context.Context, v filemerge.Versions, options ...string) ([]byte, error) {
	folder, err := os.MkdirTemp("", "aergo-lines-")
	if err != nil {
		return v.Ours, err
	}
	defer func() { _ = os.RemoveAll(folder) }()

	args := slices.Concat(options, strings.Fields("merge-file --stdout -L ours -L base -L theirs"),
		[]string{"--marker-size=" + j.markerSize, "--"})
	for i, data := range [][]byte{v.Ours, v.Base, v.Theirs} {
		if bytes.IndexByte(data[:min(len(data), 8000)], 0) >= 0 { // git's test
			return v.Ours, cli.ErrNo
		}
		args = append(args, filepath.Join(folder, strconv.Itoa(i)))
		if err := os.WriteFile(args[len(args)-1], data, 0o600); err != nil {
			return v.Ours, err
		}
	}
	merged, err := j.git(ctx, args...)
	if isDifference(err) {
		return merged, cli.ErrNo
	} else if err != nil {
		return v.Ours, err
	}
	return merged, nil
}
