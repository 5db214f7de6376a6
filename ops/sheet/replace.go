package sheet

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"

	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/ops/recalc"
	"aergo/table/cellmerge"
	"aergo/table/value"
)

// Replacement asks to replace a text in the cells of a view, as they are typed.
type Replacement struct {
	Find string `json:"find"`
	With string `json:"with"`
	// Column is the only column to look in. Without it, a number or a date must match as a whole.
	Column      string `json:"column,omitempty"`
	MatchesCase bool   `json:"match_case,omitempty"`
	IsWhole     bool   `json:"whole_cell,omitempty"`
}

// ReplaceResult describes the outcome of a Replacement.
type ReplaceResult struct {
	Cells int `json:"cells"`
	// Skipped counts the cells that match, but have a formula or a conflict.
	Skipped int    `json:"skipped,omitempty"`
	Undo    []Edit `json:"undo"`
}

// maxSearchedRows limits the rows that a replacement reads, of those in which a search finds its text.
const maxSearchedRows = 10 * MaxCells

// Replace puts a replacement into the user's draft, in all cells or in none.
func (d *Session) Replace(ctx context.Context, req Request, r Replacement) (out ReplaceResult, err error) {
	if r.Find == "" || len(r.Find) > MaxCellBytes {
		return out, userErrorf("type the text to find", "there is nothing to find")
	}
	pattern := regexp.QuoteMeta(r.Find)
	if !r.MatchesCase {
		pattern = "(?i)" + pattern
	}
	s := replacer{Replacement: r}
	if s.pattern, err = regexp.Compile(pattern); err != nil {
		return out, userErrorf("type a shorter text", "%.60q cannot be searched for", r.Find)
	}

	req.From, req.Count, req.Held = 0, maxSearchedRows+1, nil
	req.Search = cmp.Or(req.Search, r.Find)
	var ids []string
	if s.windowBuilder, ids, err = d.selectAll(ctx, req); err != nil {
		return out, err
	}
	if len(ids) > maxSearchedRows {
		return out, userError{plumbing.ErrTooLarge, fmt.Sprintf("more than %d rows match", maxSearchedRows), "filter the table first"}
	}
	if r.Column != "" {
		if _, err := s.column(r.Column); err != nil {
			return out, err
		}
	}
	for _, id := range ids {
		if err := s.replaceInRow(ctx, id); err != nil {
			return out, err
		}
	}
	out.Cells, out.Skipped = len(s.edits), s.skipped
	out.Undo, err = d.Edit(ctx, req.Table, s.edits)
	return out, err
}

// replacer finds the edits of a Replacement.
type replacer struct {
	Replacement
	*windowBuilder
	pattern *regexp.Regexp
	edits   []Edit
	skipped int
}

func (s *replacer) replaceInRow(ctx context.Context, id string) error {
	_, values, err := s.committedRow(ctx, id)
	if err != nil {
		return err
	}
	isLocked := map[*Column]bool{}
	if c := s.mine[id]; c != nil {
		if c.Kind == Deleted {
			return nil
		}
		values = s.overlay(values, c)
		for _, x := range c.Cells {
			isLocked[x.column] = x.Clash
		}
	}
	s.overlayResults(id, values, func(column int, _ recalc.Result) { isLocked[s.columns[column]] = true })

	tuple, _ := hex.DecodeString(id) // a new row's ID is not a key
	for i, c := range s.columns {
		if s.Column != "" && s.Column != c.Name || !isTypable(values[i]) {
			continue
		}
		isText := value.KindOf(values[i]) == value.KindText && !(c.declared.Type.IsDate() && c.declared.Type.Fits(values[i]))
		was := c.formats.Format(tuple).Exact(values[i])
		now := s.replace(was, s.IsWhole || !isText && s.Column == "")
		if now == was {
			continue
		}
		if isLocked[c] || s.hasConflict(id, c) {
			s.skipped++
			continue
		}
		s.edits = append(s.edits, Edit{Do: Set, Row: id, Column: c.Name, Text: now, Formatted: true, At: s.session.head.ID})
	}
	return nil
}

func (s *replacer) replace(text string, isWhole bool) string {
	if !isWhole {
		return s.pattern.ReplaceAllLiteralString(text, s.With)
	}
	if text != "" && s.pattern.FindString(text) == text {
		return s.With
	}
	return text
}

// hasConflict reports whether a merge has left a conflict about a cell or its row. A key stands for the row.
func (s *replacer) hasConflict(id string, c *Column) bool {
	return slices.ContainsFunc(s.open[id], func(open *explain.OpenRecord) bool {
		return c.Key || open.Field == c.field || open.Field == cellmerge.Existence || open.IsHidden
	})
}
