package gitdriver

import (
	"bytes"
	"cmp"
	"context"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
)

// diff is git's external diff. It shows lines if it cannot read the file, or if no cell differs.
func (d driver) diff(ctx context.Context, args []string) error {
	if len(args) < 7 {
		d.UI.Printf("* Unmerged path %s\n", ui.Clean(args[0]))
		return nil
	}
	path, before, after := cmp.Or(cli.Arg(args, 7), args[0]), args[1], args[4]
	d.UI.Printf("diff --aergo a/%s b/%s\n", ui.Clean(args[0]), ui.Clean(path))
	if from, to := args[3], args[6]; from != to && from != "." && to != "." {
		d.UI.Printf("old mode %s\nnew mode %s\n", from, to)
	}

	differ, err := d.diffCells(ctx, path, before, after)
	if differ {
		return err
	}
	if err != nil {
		d.UI.Note("comparing %s by line: %s", ui.Clean(path), ui.Clean(err.Error()))
	}

	patch, err := d.git(ctx, "diff", "--no-index", "--no-ext-diff", "--no-textconv", "--no-color", "--", before, after)
	if !isDifference(err) {
		return err
	}
	if _, hunks, ok := bytes.Cut(patch, []byte("\n@@")); ok { // the header names temporary files
		d.UI.PrintRaw("@@" + string(hunks))
	} else if bytes.Contains(patch, []byte("\nBinary files ")) {
		d.UI.Printf("Binary files differ\n")
	}
	return nil
}

func (d driver) diffCells(ctx context.Context, path, before, after string) (differ bool, _ error) {
	a, err := d.attributesOf(ctx, path)
	if err != nil || !a.isTable {
		return false, err
	}
	versions, err := d.readAll(before, after)
	if err != nil {
		return false, err
	}
	a.Counters = nil // an old version may lack them
	return tables.New(d.App).PrintFileChanges(ctx, a.File, versions[0], versions[1], tables.DiffView{})
}
