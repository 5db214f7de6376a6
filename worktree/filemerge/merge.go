package filemerge

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"aergo/format/linemerge"
	"aergo/ops/plumbing"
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
	Parts    []string // its other parts that did not, in words
	LeftOut  []string // notes on what it may lack of one side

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
		case len(out.Formulas)+len(out.Parts) > 0:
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
	if _, err := s.api.Merge(ctx, repo.MergeRequest{Source: "theirs", Mode: mode, AsGit: true}); plumbing.Ignore(err, repo.ErrNothing) != nil {
		return out, err
	}
	err := s.api.OpenCells(ctx, repo.OpenCellsRequest{}, func(c repo.OpenCell) error {
		out.Cells = append(out.Cells, c)
		return nil
	})
	if err != nil {
		return out, err
	}

	err = worktree.With(s.api, s.path(branch, ".aergo"), "", func(tree *worktree.Tree) error {
		written, err := tree.Update(ctx, worktree.Cause{Advice: "correct the cell, delete this note, and run git add."})
		for i := range written {
			out.LeftOut, err = append(out.LeftOut, written[i].LeftOut...), errors.Join(err, written[i].Left)
		}
		for _, c := range tree.FormulaConflicts() {
			out.Parts = append(out.Parts, c.Parts...)
			for _, at := range c.Formulas.Addresses() {
				out.Formulas = append(out.Formulas, at.String())
			}
		}
		return err
	})
	if err != nil {
		return out, err
	}
	out.Ours, err = os.ReadFile(s.path(branch, s.Name))
	return out, err
}

// dropTwins deletes the rows without a key that both sides have added, on the side that has fewer of them. In
// git these are one change that has reached both sides, as by a cherry-pick.
func (s *scratch) dropTwins(ctx context.Context) error {
	if !hiddenkey.Is(s.key) {
		return nil
	}
	sides, added := [2]ref.Name{"ours", "theirs"}, map[string][2][][]table.Spec{}
	for i, side := range sides {
		err := s.api.Diff(ctx, string(base), string(side), s.table, func(d repo.Difference) error {
			if d.Kind == repo.Added && !d.Schema {
				cells := fmt.Sprint(d.Fields)
				both := added[cells]
				both[i] = append(both[i], []table.Spec{{Code: table.Del, Table: s.table, Key: slices.Clone(d.Key)}})
				added[cells] = both
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	var deletions [2][][]table.Spec
	for _, cells := range slices.Sorted(maps.Keys(added)) {
		both, fewer := added[cells], 1
		if len(both[0]) < len(both[1]) {
			fewer = 0
		}
		deletions[fewer] = append(deletions[fewer], both[fewer]...)
	}
	if err := s.commitTo(ctx, sides[1], deletions[1]); err != nil {
		return err
	}
	return s.commitTo(ctx, sides[0], deletions[0])
}

func (s *scratch) commitTo(ctx context.Context, branch ref.Name, deletions [][]table.Spec) error {
	if len(deletions) == 0 {
		return nil
	}
	if _, err := s.api.Checkout(ctx, branch); plumbing.Ignore(err, repo.ErrNothing) != nil {
		return err
	}
	if _, err := s.api.Apply(ctx, "del", deletions); err != nil {
		return err
	}
	_, err := s.api.Commit(ctx, repo.CommitRequest{Message: "twins"})
	return err
}
