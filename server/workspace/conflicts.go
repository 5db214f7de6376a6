package workspace

import (
	"cmp"
	"errors"
	"strconv"

	"aergo/ops/choices"
	"aergo/ops/exchange"
	"aergo/ops/filetext"
	"aergo/ops/resolve"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/gateway"
	"aergo/server/sheets"
)

const conflictsPerPage = 30

type conflictsView struct {
	notice
	Rev        string
	Branch     ref.Name     // empty at a tag or an old commit
	Summary    *summaryView // nil for a single conflict
	Conflicts  []conflict
	Workbooks  []exchange.WorkbookConflict // on the first page
	Skip, Next int
	MayResolve bool
	ReadOnly   *gateway.Problem // why the caller cannot resolve conflicts on the branch
}

func conflictsPage(v *gateway.Visit, n notice) (gateway.Answer, error) {
	m := conflictsView{notice: n, Rev: v.Param("rev")}
	at, err := v.Block(m.Rev)
	if err != nil {
		return gateway.Answer{}, err
	}
	if m.Skip, err = strconv.Atoi(cmp.Or(v.Param("skip"), "0")); err != nil || m.Skip < 0 {
		return gateway.Answer{}, usageError("skip must be a number, 0 or more", "leave it out for the first page")
	}
	if b, err := findBranch(v, m.Rev); err == nil {
		m.Branch, m.MayResolve = b.Name, true
		if err := checkRight(v, sheets.Decide, b); err != nil {
			m.ReadOnly, m.MayResolve = new(v.Explain(err)), false
		}
	}

	counts, err := v.Repository().CountConflicts(v.Context(), repo.OpenCellsRequest{At: at.ID.String()})
	if err != nil {
		return gateway.Answer{}, err
	}
	m.Summary = summarize(counts)

	if m.Skip == 0 {
		if m.Workbooks, err = filetext.FindConflicts(v.Context(), v.Repository(), at.ID.String(), ""); err != nil {
			return gateway.Answer{}, err
		}
	}

	var open []repo.OpenCell
	seen := 0
	err = v.Repository().OpenCells(v.Context(), repo.OpenCellsRequest{At: at.ID.String()}, func(c repo.OpenCell) error {
		if len(open) == conflictsPerPage {
			m.Next = seen
			return errEnough
		}
		seen++
		if seen > m.Skip {
			open = append(open, c)
		}
		return nil
	})
	if err != nil && !errors.Is(err, errEnough) {
		return gateway.Answer{}, err
	}

	adviser, err := resolve.NewAdviser(v.Context(), v.Repository().Inside(), at.ID.String())
	if err != nil {
		return gateway.Answer{}, err
	}
	for _, c := range open {
		if err := adviser.Advise(v.Context(), &c); err != nil {
			return gateway.Answer{}, err
		}
		item, err := describeConflict(v, at.ID, choices.Of(c))
		if err != nil {
			return gateway.Answer{}, err
		}
		m.Conflicts = append(m.Conflicts, item)
	}
	return v.Render(gateway.Page{Template: "conflicts", Title: "Conflicts", At: m.Rev, Main: m})
}

// redirectExcluded redirects the URL "excluded" to the page of conflicts, so that existing links work.
func redirectExcluded(v *gateway.Visit) (gateway.Answer, error) {
	return gateway.SeeOther(gateway.Link(v.Name(), "conflicts", "rev", v.Param("rev"))), nil
}
