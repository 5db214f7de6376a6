package draft

import (
	"bytes"
	"context"
	"slices"

	"aergo/format/document"
	"aergo/ops/filetext"
	"aergo/ops/importer"
	"aergo/worktree/record"
)

// In YAML, no and "no" mean different things to many programs, and a table does not tell them apart. Where
// saved versions cannot be merged, as in a shallow clone, the patched rows still get their authors' spelling.

// Respell returns data, a version of like, as the texts spell it, unless that would change a value.
func Respell(like importer.File, data []byte, texts [][]byte) []byte {
	spelled, _ := document.RespellYAML(data, texts...)
	if bytes.Equal(spelled, data) {
		return data
	}
	before, err := like.Reread(data)
	if err != nil {
		return data
	}
	after, err := before.Reread(spelled)
	if err != nil {
		return data
	}
	if differ, err := importer.Between(before, after); err != nil || len(differ) > 0 {
		return data
	}
	return spelled
}

// buildRespelled is build for several versions that cannot be merged.
func (s *Saved) buildRespelled(ctx context.Context) (*Draft, string, error) {
	d, from, err := s.buildPatched(ctx)
	if err != nil {
		return nil, "", err
	}
	texts, err := s.tracking.ReadSpellings(ctx, s.Name, s.Table)
	if err != nil {
		return nil, "", err
	}
	if texts == nil {
		return d, from, nil
	}
	if d == nil {
		if d, err = s.buildFromForm(ctx); err != nil { // the file is written from its table
			return nil, "", ctx.Err()
		}
		from = s.Versions[0].ID()
	}
	if slices.ContainsFunc(texts, filetext.HasAliases) {
		_, d.OverridesAliases = document.RespellYAML(d.Data(), texts...)
	}
	return d, from, d.Replace(Respell(d.Tables[0].File, d.Data(), texts))
}

// buildFromForm returns a draft of the shared form, filled with the table's rows.
func (s *Saved) buildFromForm(ctx context.Context) (*Draft, error) {
	view, err := s.Versions[0].ReadView(ctx)
	if err != nil {
		return nil, err
	}
	data, err := s.Rebuild(ctx, s.Name, s.Table, s.Layouts.Of(s.Table, s.tracking.FirstName(s.Name, &record.File{})))
	if err != nil {
		return nil, err
	}
	for i := range view.Tables {
		view.Tables[i].Keys = nil // they are those of the version's own rows
	}
	d, err := s.PatchRows(ctx, s.Name, view, data)
	if err != nil {
		return nil, err
	}
	d.Share(s.tracking.FormDigest(s.Name), nil)
	return d, nil
}
