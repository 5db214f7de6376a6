package workspace

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"aergo/contract/resolver"
	"aergo/ops/choices"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/server/sheets"
)

// pileID selects conflicts in a posted form. Like a [conflictID] it is encoded, since names may have line
// breaks.
type pileID struct{ Table, Column string }

func (id pileID) String() string { return encodeID(id) }

// Title names the selected conflicts.
func (id pileID) Title() string {
	switch {
	case id.Table == "":
		return "all tables"
	case id.Column == "":
		return id.Table
	}
	return id.Table + " / " + id.Column
}

func (id pileID) oneLine() string { return strings.Join(strings.Fields(id.Title()), " ") }

// summaryView counts the conflicts, and offers one choice for many of them.
type summaryView struct {
	Total   uint64
	Counts  []exchange.ConflictCount
	Piles   []pileID
	Authors []string
	Choices []bulkChoice
	// Unruled lists the columns of times in which conflicts pile up.
	Unruled []pileID
}

type bulkChoice struct{ ID, Words string }

// The IDs of the choices that only many conflicts have. The others are those of package choices.
const (
	chooseAuthor = "of:"
	chooseOnce   = "once"
	chooseRest   = "rest"
	chooseRule   = "rule"
)

func summarize(counts []exchange.ConflictCount) *summaryView {
	m := &summaryView{Total: choices.Total(counts), Counts: counts, Piles: []pileID{{}}}
	if m.Total < 2 {
		return nil
	}
	hasNewRows, hasRule, hasEqual := false, false, false
	for _, c := range counts {
		for _, id := range [...]pileID{{Table: c.Table}, {c.Table, c.Column}} {
			if !c.IsSchema && m.Piles[len(m.Piles)-1] != id && !slices.Contains(m.Piles, id) {
				m.Piles = append(m.Piles, id)
			}
		}
		m.Authors = append(m.Authors, c.Authors...)
		hasNewRows, hasRule, hasEqual = hasNewRows || c.NewRows > 0, hasRule || c.Rule != "", hasEqual || c.Equal > 0
		if choices.LacksRule(c) {
			m.Unruled = append(m.Unruled, pileID{c.Table, c.Column})
		}
	}
	slices.Sort(m.Authors)
	m.Authors = slices.Compact(m.Authors)

	m.Choices = []bulkChoice{{choices.KeepID, "Keep local"}, {choices.TakeID, "Take other"}}
	for _, name := range m.Authors {
		m.Choices = append(m.Choices, bulkChoice{chooseAuthor + name, "Take the side of " + name})
	}
	m.Choices = append(m.Choices, bulkChoice{chooseRest, "Apply the rest of waiting changes"})
	if hasEqual {
		m.Choices = append(m.Choices, bulkChoice{chooseOnce, "Count equal changes once"},
			bulkChoice{choices.KeepBothID, "Count both equal changes, and keep both new rows"})
	} else if hasNewRows {
		m.Choices = append(m.Choices, bulkChoice{choices.KeepBothID, "Keep both new rows"})
	}
	if hasRule {
		m.Choices = append(m.Choices, bulkChoice{chooseRule, "Follow the column's rule"})
	}
	return m
}

// previewView shows what one choice for many conflicts would do, and asks to confirm it.
type previewView struct {
	repo.BulkDecision
	Total                uint64
	Size                 string
	Pile, Author, Choice string // as posted
}

// resolveMany previews one choice for many conflicts. If the form has the fingerprint of a preview, it makes
// the choice.
func (s *server) resolveMany(v *gateway.Visit, b ref.Branch) (gateway.Answer, error) {
	req, err := parseBulkChoice(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	req.Message = s.signedMessage(v, "Resolve the conflicts in "+pileID{req.Table, req.Column}.oneLine())
	var done repo.BulkDecision
	err = s.change(v, sheets.Decide, b, "resolve", func(api repo.API) (err error) {
		done, err = api.DecideAll(v.Context(), req)
		return err
	})
	if err != nil {
		return gateway.Answer{}, err
	}
	if !req.DryRun {
		return gateway.SeeOther(gateway.Link(v.Name(), "conflicts", "rev", b.Name, "done", done.Block)), nil
	}

	m := previewView{done, done.Count(), choices.DescribeBulk(&done), field(v, "pile"), req.Author, field(v, "choice")}
	return v.Render(gateway.Page{Template: "resolve-many", Title: "Resolve conflicts", Tab: "conflicts", At: string(b.Name), Main: m})
}

// letLaterTimeWin gives a column of times the rule max, and then ends its open conflicts by that rule.
func (s *server) letLaterTimeWin(v *gateway.Visit, b ref.Branch) (gateway.Answer, error) {
	var id pileID
	if !decodeID(field(v, "later"), &id) {
		return gateway.Answer{}, errBadForm
	}
	ctx := v.Context()
	var done repo.BulkDecision
	err := s.change(v, Change, b, "resolve", func(api repo.API) error {
		counts, err := api.CountConflicts(ctx, repo.OpenCellsRequest{Table: id.Table})
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(counts, func(c exchange.ConflictCount) bool { return pileID{c.Table, c.Column} == id && choices.LacksRule(c) }) {
			return gateway.NewError(http.StatusConflict, "changed", "the conflicts or the rule of this column have changed since they were shown",
				"nothing was changed; look at the present conflicts")
		}

		_, err = commitChanges(ctx, api, func() (string, error) {
			_, err := api.ChangeSchema(ctx, repo.SchemaChange{Table: id.Table, OnConflict: map[string]resolver.ColumnRule{id.Column: resolver.Max}})
			return "Let the later time win in " + id.oneLine(), err
		})
		if err != nil {
			return err
		}
		message := s.signedMessage(v, "Resolve the conflicts in "+id.oneLine())
		if done, err = api.DecideAll(ctx, repo.BulkRequest{Table: id.Table, Column: id.Column, ByRule: true, Message: message}); err != nil {
			return fmt.Errorf("the rule is set for later merges, but the present conflicts stay: %w", err)
		}
		return nil
	})
	return gateway.SeeOther(gateway.Link(v.Name(), "conflicts", "rev", b.Name, "done", done.Block)), err
}

func parseBulkChoice(v *gateway.Visit) (req repo.BulkRequest, _ error) {
	var id pileID
	if !decodeID(field(v, "pile"), &id) {
		return req, errBadForm
	}
	req = repo.BulkRequest{Table: id.Table, Column: id.Column, Author: field(v, "author"), Seen: field(v, "seen")}
	req.DryRun = req.Seen == ""

	switch choice := field(v, "choice"); choice {
	case choices.KeepID:
		req.Side, req.SparesOwn = object.ModeOurs, true
	case choices.TakeID:
		req.Side = object.ModeTheirs
	case choices.KeepBothID:
		req.Both = true
	case chooseOnce:
		req.Once = true
	case chooseRest:
		req.Rest = true
	case chooseRule:
		req.ByRule = true
	default:
		name, isAuthor := strings.CutPrefix(choice, chooseAuthor)
		if !isAuthor {
			return req, errBadForm
		}
		req.Of = name
	}
	return req, nil
}
