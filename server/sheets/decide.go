package sheets

import (
	"encoding/hex"
	"slices"

	"aergo/ops/display"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/resolve"
	"aergo/ops/sheet"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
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
	table := v.Param("table")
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

		req, err := d.Request(v.Context(), table, in.Decision)
		if err == nil && !in.At.IsZero() {
			req.Field = in.Column // Request leaves it empty for a typed value, but Seen needs a field
			req.Seen, err = findFingerprint(v, table, in)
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
func findFingerprint(v *gateway.Visit, table string, in decisionJSON) (string, error) {
	cells, err := readOpenCells(v, in.At, table, in.Row)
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

// readOpenCells returns the conflicts of one row in a block that the caller may read.
func readOpenCells(v *gateway.Visit, at object.Hash, table, rowID string) ([]repo.OpenCell, error) {
	ctx := v.Context()
	b, err := v.Block(at.String())
	if err != nil {
		return nil, err
	}
	l, err := v.Repository().Inside().Ledger(ctx)
	if err != nil {
		return nil, err
	}
	tableID, err := query.Snapshot{Ledger: l, Tree: l.State(b)}.TableID(ctx, table)
	if err != nil {
		return nil, err
	}

	tuple, _ := hex.DecodeString(rowID) // Session.Request has checked it
	key, err := rowkey.Decode(tuple)
	if err != nil {
		return nil, err
	}
	row, err := rowkey.Row(tableID, key...)
	if err != nil {
		return nil, err
	}

	records, err := explain.RecordsOf(ctx, l, b, string(row))
	if err != nil {
		return nil, err
	}
	cells := slices.DeleteFunc(slices.Clone(records.Cells), func(o *explain.OpenRecord) bool { return o.Row != string(row) })
	if cells, err = explain.GroupsAt(ctx, l, b).Fold(cells); err != nil {
		return nil, err
	}
	return explain.Describe(ctx, l, display.DescribeFormConflict, b, cells)
}
