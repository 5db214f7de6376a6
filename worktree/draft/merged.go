package draft

import (
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/format/formats"
	"aergo/ops/filetext"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/worktree/filename"
)

// buildMerged is build for a text file that a merge or a cherry-pick has changed since it was last saved. The
// merge has given the table the rows of that text. So only changes by put or SQL, and the cells in conflict,
// are patched into it.
func (s *Saved) buildMerged(ctx context.Context) (*Draft, error) {
	at, err := s.api.Position(ctx)
	if err != nil {
		return nil, err
	}
	head, err := s.api.Resolve(ctx, at.Head.String())
	if err != nil {
		return nil, err
	}
	file := filetext.File{Name: s.tracking.NameOf(s.Name, s.Table), Row: s.tracking.Rows[s.Name]}
	text, err := (&filetext.History{Repository: commits{s.api}, File: file}).Merged(ctx, head, s.Versions)
	if err != nil {
		return nil, err
	}

	for _, view := range text.Views {
		d, err := s.PatchRows(ctx, s.Name, filetext.View{Tables: []filetext.TableView{{Table: s.Table, View: view}}}, text.Data)
		if err != nil {
			continue
		}
		d.isMerged, d.OverridesAliases = true, len(d.Patched) > 0 && filetext.OverridesAlias(file.Format, text.Data, d.Data())
		added, _, _ := d.Patched.Count()
		keepsOrder := text.IsByLine && added == 0
		d.Share(s.tracking.FormDigest(s.Name), nil)
		return d, s.arrangeDraft(ctx, d, text.HasConflicts || !text.IsByLine && formats.IsSeparated(filename.Format(s.Name)), keepsOrder)
	}
	return nil, filetext.ErrNoText
}

// LacksLayout reports whether the layout of a text file may have changed since a version was saved.
func (s *Saved) LacksLayout(ctx context.Context, v filetext.Version) bool {
	if !formats.HasStyle(filename.Format(s.Name)) {
		return false
	}
	view, err := v.ReadView(ctx)
	first := s.tracking.NameOf(s.Name, s.Table).First
	return err == nil && len(view.Tables) == 1 && view.Tables[0].Layout != s.Layouts.Of(s.Table, first).Digest()
}

// commits implements filetext.Repository.
type commits struct{ repo.API }

func (c commits) IsPick(ctx context.Context, b branch.Block) (bool, error) {
	shown, err := c.Show(ctx, b.ID.String())
	return slices.ContainsFunc(shown.Orders, func(o repo.Order) bool { return o.Kind == object.OrderPick }), err
}

func (c commits) Differ(ctx context.Context, a, b object.Hash, tableID string) (bool, error) {
	errDiffer := errors.New("the rows differ")
	err := c.Diff(ctx, a.String(), b.String(), tableID, func(repo.Difference) error { return errDiffer })
	if errors.Is(err, errDiffer) {
		return true, nil
	}
	return false, err
}
