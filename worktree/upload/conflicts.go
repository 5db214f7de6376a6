package upload

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"aergo/format"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/table/rowname"
	"aergo/worktree"
	"aergo/worktree/journal"
	"aergo/worktree/tracking"
)

// Conflict is a cell, a row or the form of a file that both an upload and its table have changed.
type Conflict struct {
	// ID depends on both values, so that a choice no longer counts once one of them has changed.
	ID   string
	Side tracking.Side // the side that wins; empty if the conflict is not settled

	Table           string
	Tuple           []byte
	Name            rowname.Name
	Cell            change.Cell
	InFile, InTable []byte // the encoded values of a cell
	// FreeKey is set if both sides have added the row. It is the key that Both gives to the file's.
	FreeKey string

	// Form describes a conflict outside the tables. The fields above it, from Table on, are empty then.
	Form  string
	Scope Scope
}

// A Scope says what the choice in a conflict outside the tables decides. If it is empty, that is all changes
// there.
type Scope string

// The scopes of conflicts.
const (
	OneDetail Scope = "detail" // a single cell, format or chart
	Looks     Scope = "looks"  // formatting and drawings; all cells are merged either way
)

// Choices says which side wins each conflict of an upload.
type Choices struct {
	Mine, Theirs []string      // the IDs of the conflicts that the file wins, and that the table wins
	Both         []string      // the IDs of the conflicts whose rows both stay
	Others       tracking.Side // wins the other conflicts; empty if they are not settled
}

func (c Choices) sideOf(id string) tracking.Side {
	switch {
	case slices.Contains(c.Theirs, id):
		return tracking.Theirs
	case slices.Contains(c.Mine, id):
		return tracking.Mine
	}
	return c.Others
}

// A settlement applies the choices of an upload, and lists its conflicts. A preview goes on after a conflict
// that is not settled, as if the table had won it, so that it finds those of all tables.
type settlement struct {
	*Plan
	isPreview    bool
	tableName    func(id string) string
	isReferenced func(table string) bool
	conflicts    []Conflict
	moved        []MovedRow // by this upload
}

func (p *Plan) newSettlement(ctx context.Context, api repo.API, isPreview bool) *settlement {
	s := &settlement{Plan: p, isPreview: isPreview, tableName: func(id string) string { return journal.PresentName(ctx, api, id) }}
	s.isReferenced = func(table string) bool { return edit.IsReferenced(ctx, api, s.tableName(table), "") }
	return s
}

// sideOf returns the side that wins a conflict about a cell or about formatting.
func (s *settlement) sideOf(id string) tracking.Side {
	if s.Force {
		return cmp.Or(s.Choices.sideOf(id), tracking.Mine)
	}
	return s.Choices.sideOf(id)
}

func conflictID(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:6])
}

// settleRows is an importer.Settler.
func (s *settlement) settleRows(e *importer.Edits, changes change.List, disputed change.Cells) (change.List, error) {
	tableName := s.tableName(e.Table.Name)
	s.conflicts = slices.DeleteFunc(s.conflicts, func(c Conflict) bool { return c.Table == tableName }) // of an earlier attempt
	if err := s.checkMoved(e); err != nil {
		return nil, err
	}
	if len(disputed) == 0 {
		return changes, nil
	}

	disputed, moved := s.joinNewRows(e, disputed)
	rows, repeats := changes.ByKeyText(), map[string]int{}
	var kept change.Cells
	var added change.List
	for _, cell := range e.NameRows(disputed) {
		row := rows[cell.Key]
		if row == nil { // the file leaves the row as the table has it
			continue
		}
		c := Conflict{Table: tableName, Tuple: row.Tuple, Name: e.RowName(row.Tuple, cell.Field), Cell: cell}
		if f := change.FieldIn(row, cell.Field); f != nil {
			c.InFile, c.InTable = f.After, f.Before
		}

		// Hidden keys are no part of an ID, since a table that gives up its key gets other ones in each
		// attempt.
		id := conflictID(tableName, cell.RowName(), cell.Field, cell.File, cell.Table)
		repeats[id]++
		c.ID = conflictID(id, fmt.Sprint(repeats[id]))
		c.Side = s.sideOf(c.ID)
		if free, ok := moved[cell.Key]; ok {
			c.FreeKey = change.KeyText(free.Tuple)
			if slices.Contains(s.Choices.Both, c.ID) {
				c.Side, added = Both, append(added, free)
				s.moved = append(s.moved, MovedRow{tableName, cell.Key, c.FreeKey})
			}
		}
		if c.Side != tracking.Mine {
			kept = append(kept, cell)
		}
		s.conflicts = append(s.conflicts, c)
	}
	if err := s.unsettledError(); err != nil && !s.isPreview {
		return nil, err
	}
	e.Results = e.Results.Without(kept) // they are not those of the row that the table keeps
	slices.SortFunc(added, func(a, b format.Change) int { return bytes.Compare(a.Tuple, b.Tuple) })
	return changes.Without(kept).Then(added), nil
}

// settleDetail is a Request.settleDetail.
func (s *settlement) settleDetail(conflict string) tracking.Side {
	c := Conflict{ID: conflictID(conflict), Form: conflict, Scope: OneDetail}
	c.Side = s.sideOf(c.ID)
	if !slices.ContainsFunc(s.conflicts, func(other Conflict) bool { return other.ID == c.ID }) { // from an earlier attempt
		s.conflicts = append(s.conflicts, c)
	}
	if s.isPreview {
		return cmp.Or(c.Side, tracking.Theirs)
	}
	return c.Side
}

// stageEdits calls stage with the request for the edits of a working file, and once more if its form is in
// conflict.
func (s *settlement) stageEdits(stage func(worktree.Request) error) error {
	req := worktree.Request{Encoding: s.Reading.Encoding, AsIs: s.Force, Unasked: !s.Force, Settle: s.settleRows, SettleDetail: s.settleDetail}
	if !s.IsInPlace { // its base has been chosen
		req.Answer = copies.After
	}
	err := stage(req)
	if !errors.Is(err, tracking.ErrForm) || !s.isPreview && s.unsettledError() != nil {
		return err
	}
	c := Conflict{ID: conflictID(err.Error()), Form: err.Error()}
	c.Side = s.Choices.sideOf(c.ID)
	s.conflicts = append(s.conflicts, c)
	if c.Side == "" && !s.isPreview {
		return err
	}
	req.Form, req.SettleDetail = cmp.Or(c.Side, tracking.Theirs), nil
	return stage(req)
}

// unsettledError returns an error that lists the conflicts without a choice, or nil if there are none.
func (s *settlement) unsettledError() (err error) {
	var cells change.Cells
	for _, c := range s.conflicts {
		if c.Side == "" && c.Form != "" {
			err = problem.Mark(errors.New(c.Form), tracking.ErrForm)
		} else if c.Side == "" {
			cells = append(cells, c.Cell)
		}
	}
	if len(cells) > 0 {
		return cells.ConflictError(s.Name)
	}
	return err
}
