package upload

import (
	"context"
	"slices"

	"aergo/internal/lists"
	"aergo/ops/filetext"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/worktree"
	"aergo/worktree/book"
)

// An uploaded workbook meets the versions that colleagues have saved since its download, as in a merge
// (package book). But nobody pulls that merge, so the upload must say what it may leave out.

// looksID returns the ID of a conflict between the formatting of an upload and that of its rivals.
func looksID(rivals []filetext.Version) string {
	ids := lists.Map(rivals, filetext.Version.ID)
	return conflictID(ids...)
}

// compareLooks adds the notes and the conflict about a workbook that has just been staged beside its rivals.
func (s *settlement) compareLooks(ctx context.Context, t *worktree.Tree, rivals []filetext.Version, out *Result) error {
	choice, err := t.CompareSides(ctx, s.path)
	if err != nil {
		return err
	}

	for _, note := range choice.Notes {
		out.Warnings = append(out.Warnings, "the workbook is merged with one that was saved after your download: "+note)
	}
	if parts := slices.Concat(choice.Conflicts, choice.Settled); len(parts) > 0 {
		slices.Sort(parts)
		c := Conflict{ID: looksID(rivals), Scope: Looks}
		c.Form = "your file and one that was saved after your download differ in " + book.FormulaConflict{Parts: slices.Compact(parts)}.Subject()
		c.Side = s.sideOf(c.ID)
		s.conflicts = append(s.conflicts, c)
	}
	return s.unsettledError()
}

// PreviewLooks adds to the result of a successful preview what only staging shows: the warnings and the
// conflict about a workbook's formatting. If another process has the repository, only Stage reports them.
func (p *Plan) PreviewLooks(ctx context.Context, api repo.API, out *Result) error {
	r, isOpen := api.(*repo.Repo)
	if !out.hasRivals || !isOpen {
		return nil
	}
	return r.Inside().Try(ctx, func(trial *plumbing.Repository) error {
		staged, err := p.Stage(ctx, repo.Over(trial))
		out.Warnings, out.Conflicts = staged.Warnings, staged.Conflicts
		return err
	})
}
