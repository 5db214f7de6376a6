package filemerge

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"aergo/format/linemerge"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/hiddenkey"
	"aergo/worktree"
)

// Result is a merged file.
type Result struct {
	Ours     []byte // with our side of each conflict; a workbook's table has the other side in notes
	Theirs   []byte // with their side of each conflict; nil if there is none
	Cells    []repo.OpenCell
	Formulas []string // the addresses of a workbook's formulas that did not merge

	GuessedKey []string
}

// Merge merges two versions of a workbook by cell. Package datamerge merges text files.
func Merge(ctx context.Context, f File, v linemerge.Versions) (out Result, err error) {
	if len(v.Ours) == 0 || len(v.Theirs) == 0 {
		return out, errors.New("one side is empty")
	}
	err = withScratch(ctx, f, v.Base, func(s *scratch) error {
		if err := s.fork(ctx, "ours", base, v.Ours); err != nil {
			return err
		}
		if err := s.fork(ctx, "theirs", base, v.Theirs); err != nil {
			return err
		}
		if err := s.dropTwins(ctx); err != nil {
			return err
		}
		out, err = s.merge(ctx, "merged", object.ModeExclude)
		if err != nil {
			return err
		}

		if len(f.Key) == 0 && !hiddenkey.Is(s.key) {
			out.GuessedKey = s.key
		}
		switch {
		case len(out.Formulas) > 0:
			out.Theirs = v.Theirs
		case len(out.Cells) > 0:
			other, err := s.merge(ctx, "yielded", object.ModeTheirs)
			out.Theirs = other.Ours
			if err != nil {
				out.Theirs = v.Theirs
			}
		}
		return nil
	})
	return out, err
}

// merge merges theirs into a new branch from ours, and writes its file.
func (s *scratch) merge(ctx context.Context, branch ref.Name, mode object.Mode) (out Result, _ error) {
	if err := s.fork(ctx, branch, "ours", nil); err != nil {
		return out, err
	}
	if _, err := s.api.Merge(ctx, repo.MergeRequest{Source: "theirs", Mode: mode}); ignore(err, repo.ErrNothing) != nil {
		return out, err
	}
	err := s.api.OpenCells(ctx, repo.OpenCellsRequest{}, func(c repo.OpenCell) error {
		out.Cells = append(out.Cells, c)
		return nil
	})
	if err != nil {
		return out, err
	}

	tree, err := worktree.Open(s.api, s.path(branch, ".aergo"), "")
	if err != nil {
		return out, err
	}
	tree.InGit = true
	written, err := tree.Update(ctx, worktree.Cause{})
	for i := range written {
		err = errors.Join(err, written[i].Left)
	}
	for _, c := range tree.FormulaConflicts() {
		for _, at := range c.Formulas.Addresses() {
			out.Formulas = append(out.Formulas, at.String())
		}
	}
	if err := errors.Join(err, tree.Close()); err != nil {
		return out, err
	}
	out.Ours, err = os.ReadFile(s.path(branch, s.Name))
	return out, err
}

// dropTwins deletes from theirs, which is checked out, the rows without a key that ours has added too. In git
// these are one change that has reached both sides, as by a cherry-pick.
func (s *scratch) dropTwins(ctx context.Context) error {
	if !hiddenkey.Is(s.key) {
		return nil
	}
	added := map[string]int{}
	var deletions [][]table.Spec
	for _, side := range []string{"ours", "theirs"} {
		err := s.api.Diff(ctx, string(base), side, s.table, func(d repo.Difference) error {
			switch cells := fmt.Sprint(d.Fields); {
			case d.Kind != repo.Added || d.Schema:
			case side == "ours":
				added[cells]++
			case added[cells] > 0:
				added[cells]--
				deletions = append(deletions, []table.Spec{{Code: table.Del, Table: s.table, Key: slices.Clone(d.Key)}})
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if len(deletions) == 0 {
		return nil
	}
	if _, err := s.api.Apply(ctx, "del", deletions); err != nil {
		return err
	}
	_, err := s.api.Commit(ctx, repo.CommitRequest{Message: "twins"})
	return err
}
