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
	"aergo/format/datamerge"
	"aergo/format/formats"
	"aergo/format/linemerge"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/worktree/filemerge"
)

// maxListed is the number of conflicts of a file that are printed.
const maxListed = 50

// sumsSetting is the user's word, in git's configuration, that no change of a counter is on both sides.
const sumsSetting = "merge.aergo.sums"

// mergeJob is one call of git's merge driver.
type mergeJob struct {
	driver
	attributes
	linemerge.Versions
	files   []string // ours, base and theirs
	path    string
	markers linemerge.Markers
	// depth is above 0 while git merges several common ancestors, to get the base of the user's merge.
	depth  int
	addsUp bool // the user has set sumsSetting
}

// outcome is the file's new content.
type outcome struct {
	data    []byte
	isClean bool
}

// merge merges three temporary files, ours, base and theirs, into the first. It fails after a conflict.
func (d driver) merge(ctx context.Context, files []string, path, markerSize string) error {
	size, err := strconv.Atoi(markerSize)
	if err != nil {
		return cli.Usagef("run aergo git setup again", "%q is not a size of markers", markerSize)
	}
	all, err := d.readAll(files...)
	if err != nil {
		return err
	}
	target, err := d.Path(files[0])
	if err != nil {
		return err
	}
	j := &mergeJob{driver: d, files: files, path: path, markers: linemerge.Markers{Size: size}}
	j.Ours, j.Base, j.Theirs = all[0], all[1], all[2]
	out, failure := j.run(ctx)
	if !out.isClean {
		failure = cmp.Or(failure, ctx.Err(), cli.ErrNo)
		if j.depth > 0 && !linemerge.HasMarkers(out.data) { // git ignores the failure, so the base must show it
			out.data = linemerge.Result{{Conflict: &j.Versions}}.Marked(j.markers)
		}
	}
	return cmp.Or(os.WriteFile(target, out.data, 0o666), failure)
}

// run returns an outcome even with an error.
func (j *mergeJob) run(ctx context.Context) (outcome, error) {
	byLine, err := j.mergeLines(ctx)
	if err != nil {
		return byLine, err
	}
	if j.attributes, err = j.attributesOf(ctx, j.path); err != nil {
		return outcome{data: byLine.data}, err
	}
	if isMerging() {
		j.depth = max(j.markers.Size-j.markerSize, 0) / 2 // each level lengthens the markers
	}
	if !j.isTable && !j.isList {
		return byLine, nil
	}
	if len(j.Counters) > 0 {
		setting, err := j.gitLine(ctx, "config", "--type=bool", "--default=false", "--get", sumsSetting)
		if err != nil {
			return outcome{data: byLine.data}, err
		}
		j.addsUp = setting == "true"
	}
	if linemerge.HasMarkers(j.Base) {
		return j.leaveToGit(byLine, errors.New("the common ancestors are in conflict")), nil
	}
	if !j.isList && formats.HasForm(filemerge.FormatOf(j.Name)) {
		return j.mergeWorkbook(ctx)
	}
	return j.mergeText(ctx, byLine)
}

// isMerging reports whether git merge has called the driver, which learns that only from the environment.
func isMerging() bool {
	return slices.ContainsFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "GITHEAD_") })
}

func (j *mergeJob) warn(text string) {
	if j.depth == 0 {
		j.UI.Warn("%s: %s", ui.Clean(j.path), ui.Clean(text))
	}
}

// leaveToGit returns git's outcome, unless the file has counters: lines may agree where counts must add up.
func (j *mergeJob) leaveToGit(byLine outcome, reason error) outcome {
	j.warn("cannot merge by cell: " + explain(reason))
	return outcome{byLine.data, byLine.isClean && len(j.Counters) == 0}
}

func (j *mergeJob) mergeText(ctx context.Context, byLine outcome) (outcome, error) {
	opts, err := j.TextOptions()
	if err != nil {
		return j.leaveToGit(byLine, err), nil
	}
	opts.IsSet = j.isList
	if byLine.isClean && j.depth > 0 {
		// Lines may double a row in the base. Each side would then seem to delete one copy, and none be left.
		if merged, err := datamerge.Merge(j.Name, j.Versions, opts); err == nil && len(merged.Places)+merged.Sums == 0 {
			return outcome{merged.Text.Ours(), true}, nil
		}
	}
	if byLine.isClean {
		verdict, err := datamerge.Review(j.Name, j.Versions, byLine.data, opts)
		if err != nil {
			return j.leaveToGit(byLine, err), nil
		}
		if verdict == datamerge.Repeats {
			j.warn("the merged file has an object with two members of one name")
		}
		if verdict == datamerge.Sound || verdict == datamerge.Repeats {
			return byLine, nil
		}
		byLine.isClean = false
	}

	merged, err := datamerge.Merge(j.Name, j.Versions, opts)
	if err != nil {
		return j.leaveToGit(byLine, err), nil
	}
	if merged.Sums > 0 && !j.addsUp {
		j.askAboutSums()
		opts.NoSums = true
		if merged, err = datamerge.Merge(j.Name, j.Versions, opts); err != nil {
			return j.leaveToGit(byLine, err), nil
		}
	}
	j.noteKeys(merged.GuessedKeys)
	if len(merged.Places) == 0 {
		return outcome{merged.Text.Ours(), true}, nil
	}
	return j.markConflicts(ctx, merged, byLine)
}

// askAboutSums says how to add up the counters that both sides have changed. Only a person can allow that:
// after a squash or a cherry-pick one sale is on both sides, and git has no record of it.
func (j *mergeJob) askAboutSums() {
	j.warn("both sides have changed a counter; unless one has a copy of the other's change, as after a squash, " +
		"run git -c " + sumsSetting + " checkout --merge " + hint.Quote(":/"+j.path))
}

func (j *mergeJob) noteKeys(guessed []string) {
	if len(guessed) > 0 && j.depth == 0 {
		j.UI.Note("%s: guessed the key %s; aergo-key in .gitattributes states one", ui.Clean(j.path), ui.Clean(strings.Join(guessed, ", ")))
	}
}

// markConflicts prints the conflicts, and marks them, unless git marks fewer lines.
func (j *mergeJob) markConflicts(ctx context.Context, merged datamerge.Result, byLine outcome) (outcome, error) {
	for _, place := range merged.Places[:min(len(merged.Places), maxListed)] {
		j.warn("conflict in " + place)
	}
	if ours := merged.Text.Ours(); isBinary(ours) {
		return outcome{data: ours}, j.saveTheirs(merged.Text.Theirs())
	}
	style, err := j.git(ctx, "config", "--default=", "--get", "merge.conflictStyle")
	if err != nil {
		return byLine, err
	}
	j.markers.Style = linemerge.Style(bytes.TrimSpace(style))
	marked := merged.Text.Marked(j.markers)
	if byGit := linemerge.MarkedLines(byLine.data); byGit > 0 && byGit < linemerge.MarkedLines(marked) && merged.Sums == 0 {
		return byLine, nil
	}
	return outcome{data: marked}, nil
}

func (j *mergeJob) mergeWorkbook(ctx context.Context) (outcome, error) {
	file, isClean := j.File, true
	if len(file.Counters) > 0 && !j.addsUp {
		isShared, err := filemerge.SharesCounter(file, j.Versions)
		if err != nil {
			return j.leaveToGit(outcome{data: j.Ours}, err), nil
		}
		if isShared {
			j.askAboutSums()
			file.Counters, isClean = nil, false
		}
	}
	m, err := filemerge.Merge(ctx, file, j.Versions)
	if err != nil {
		return j.leaveToGit(outcome{data: j.Ours}, err), nil
	}
	j.noteKeys(m.GuessedKey)
	for _, note := range m.LeftOut {
		j.warn(note)
	}
	if m.Theirs == nil {
		return outcome{m.Ours, isClean}, nil
	}

	for _, c := range m.Cells[:min(len(m.Cells), maxListed)] {
		j.warn("conflict in " + merges.ConflictLine(c))
	}
	for _, at := range m.Formulas[:min(len(m.Formulas), maxListed)] {
		j.warn("conflict in the formula of " + at)
	}
	for _, part := range m.Parts[:min(len(m.Parts), maxListed)] {
		j.warn("conflict in " + part)
	}
	lacksNote := func(c repo.OpenCell) bool {
		return c.Table == repo.TrackedFilesTable || len(c.Key) == 0 || c.Field == ""
	}
	if len(m.Formulas)+len(m.Parts) == 0 && len(m.Cells) <= maxListed && !slices.ContainsFunc(m.Cells, lacksNote) {
		return outcome{data: m.Ours}, nil
	}
	return outcome{data: m.Ours}, j.saveTheirs(m.Theirs)
}

// saveTheirs writes their side of the conflicts beside a file that cannot have markers.
func (j *mergeJob) saveTheirs(data []byte) error {
	if j.depth > 0 {
		return nil
	}
	suffix := filepath.Ext(j.path)
	name := fmt.Sprintf("%s (theirs %s)%s", strings.TrimSuffix(j.path, suffix), object.Sum(data).Short(), suffix)
	if err := j.create(name, data); err != nil {
		return err
	}
	j.UI.Warn("%s has their side of the conflicts; correct %s, and delete that copy", ui.Clean(name), ui.Clean(j.path))
	return nil
}

// create writes a file unless it exists. It follows no link that a commit may have put in its way.
func (j *mergeJob) create(name string, data []byte) error {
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

// mergeFile is git's own merge, with the labels of the driver's markers.
const mergeFile = "merge-file -L ours -L base -L theirs"

// mergeLines returns git's outcome, which for a binary file is our version.
func (j *mergeJob) mergeLines(ctx context.Context) (outcome, error) {
	if isBinary(j.Ours) || isBinary(j.Base) || isBinary(j.Theirs) {
		return outcome{data: j.Ours}, nil
	}
	args := strings.Fields(fmt.Sprintf("%s --stdout --marker-size=%d --", mergeFile, j.markers.Size))
	merged, err := j.git(ctx, append(args, j.files...)...)
	if err != nil && !isDifference(err) {
		return outcome{data: j.Ours}, err
	}
	return outcome{merged, err == nil}, nil
}

// isBinary is git's test.
func isBinary(data []byte) bool { return bytes.IndexByte(data[:min(len(data), 8000)], 0) >= 0 }
