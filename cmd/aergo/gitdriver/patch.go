package gitdriver

import (
	"context"
	"os"
	"path/filepath"
	"strings"
)

// version is one side of a diff, as git describes it.
type version struct{ path, file, id, mode string }

func (v version) exists() bool { return v.mode != "." }

// patch returns git's own patch. To get its names, modes and line ends right, each version becomes a tree, in
// a temporary store beside the repository's.
func (d driver) patch(ctx context.Context, before, after version, isCopy bool) ([]byte, error) {
	args := strings.Fields("diff --no-ext-diff --no-textconv --no-color")
	data, err := d.readAll(before.file, after.file)
	if err != nil {
		return nil, err
	}
	if isBinary(data[0]) || isBinary(data[1]) { // git does not say whether the user has asked for that
		args = append(args, "--binary")
	}
	isPlain := func(v version) bool { return !v.exists() || isZero(v.id) }
	if isPlain(before) && isPlain(after) && before.path != after.path || !filepath.IsLocal(after.path) { // git diff --no-index
		out, err := d.git(ctx, append(args, "--no-index", "--", before.file, after.file)...)
		if isDifference(err) {
			return out, nil
		}
		return out, err
	}

	objects, err := d.gitLine(ctx, "rev-parse", "--git-path", "objects")
	if err != nil {
		return nil, err
	}
	if objects, err = d.Path(objects); err != nil {
		return nil, err
	}
	folder, err := os.MkdirTemp("", "aergo-patch-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(folder) }()

	quoted := `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(objects) + `"`
	for i, v := range []version{before, after} {
		index := "first"
		if i > 0 && !isCopy {
			index = "second"
		}
		d.variables = []string{
			"GIT_OBJECT_DIRECTORY=" + folder, "GIT_ALTERNATE_OBJECT_DIRECTORIES=" + quoted, "GIT_INDEX_FILE=" + filepath.Join(folder, index),
		}
		tree, err := d.writeTree(ctx, v)
		if err != nil {
			return nil, err
		}
		args = append(args, tree)
	}
	return d.git(ctx, append(args, "-C", "--find-copies-harder", "--")...)
}

// writeTree adds a version to the index, and returns the id of the tree.
func (d driver) writeTree(ctx context.Context, v version) (_ string, err error) {
	plain := func(args ...string) (string, error) {
		const options = "-c core.splitIndex=false -c core.fsmonitor= -c core.sparseCheckout=false -c core.hooksPath=/dev/null"
		return d.gitLine(ctx, append(strings.Fields(options), args...)...)
	}
	if !v.exists() {
		return plain("write-tree")
	}
	if isZero(v.id) || v.file == v.path {
		if v.id, err = plain("hash-object", "-w", "--path="+v.path, "--", v.file); err != nil {
			return "", err
		}
	}
	if _, err := plain("update-index", "--add", "--cacheinfo", v.mode, v.id, v.path); err != nil {
		return "", err
	}
	return plain("write-tree")
}

func isZero(id string) bool { return strings.Trim(id, "0") == "" }
