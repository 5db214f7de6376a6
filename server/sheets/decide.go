package sheets

import (
	"slices"

	"aergo/ops/plumbing"
	"aergo/ops/resolve"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
)

// decisionJSON is the body of a request to resolve a conflict.
type decisionJSON struct {
	sheet.Decision
	// At is the block in which the caller saw the conflict. If At is zero, the conflict is resolved whatever
	// its current values are.
	At object.Hash `json:"at,omitzero"`
}

func (s *server) decide(v *gateway.Visit) (gateway.Answer, error) {
	viewer, err := s.viewer(v)
	if err == nil {
		err = v.Allow(Decide, viewer.Branch)
	}
	var in decisionJSON
	if err == nil {
		err = v.Decode(&in)
	}
	if err != nil {
		return gateway.Answer{}, err
	}

	var out repo.Decision
	err = s.As(v, "resolve", func(signing *plumbing.Repository, api repo.API) error {
		api, err := v.OnBranch(api, viewer.Branch)
		if err != nil {
			return err
		}
		d, err := sheet.Open(v.Context(), signing.OnBranch(viewer.Branch), &s.cache, viewer)
		if err != nil {
			return err
		}

		req, err := d.Request(v.Context(), v.Param("table"), in.Decision)
		if err == nil && !in.At.IsZero() {
			req.Field = in.Column // Request leaves it empty for a typed value, but Seen needs a field
			req.Seen, err = s.findFingerprint(v, viewer.Branch, in)
		}
		if err == nil {
			out, err = api.Decide(v.Context(), req)
		}
		return err
	})
	return gateway.JSON(map[string]any{"block": out.Block, "open": out.Open}), err
}

// findFingerprint returns the fingerprint of a conflict as the caller saw it. The fingerprint is empty if the
// decision is about a hidden row (deleted by one side of a merge and edited by the other) that has conflicts
// only in its fields, since no single cell represents that row.
func (s *server) findFingerprint(v *gateway.Visit, name ref.Name, in decisionJSON) (string, error) {
	b, err := v.Block(in.At.String())
	if err != nil {
		return "", err
	}
	then, err := s.open(v, sheet.Viewer{Branch: name, At: b.ID})
	if err != nil {
		return "", err
	}
	cells, err := then.OpenCells(v.Context(), v.Param("table"), in.Row)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(cells, func(c repo.OpenCell) bool { return c.Field == in.Column })
	switch {
	case i >= 0:
		return cells[i].Fingerprint(), nil
	case in.Column == "" && len(cells) > 0:
		return "", nil
	}
	return "", resolve.ErrChanged
}
