package gateway

import (
	"errors"
	"strconv"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/server/gateway/txview"
)

type excludedView struct {
	Rev       string
	Block     object.Hash
	Conflicts []txview.Conflict
	Next      string
	First     int
	Settling  bool // there are forms
}

func (v *visit) excludedPage() (answer, error) {
	m := excludedView{Rev: v.query["rev"]}
	skip, err := v.resumeCounted("rev")
	if err != nil {
		return answer{}, err
	}
	id, at, err := v.resolveAt("rev")
	if err != nil {
		return answer{}, err
	}
	m.Block = id

	formats := Visit{v}.Formats(at)

	// Orders are for the branch that is checked out.
	home, _ := v.homeBranch()
	m.Settling = home.Head == id && v.mayEdit()
	err = v.openConflicts(v.ctx, at, skipItems(skip, func(c repo.Conflict, _ string) error {
		if len(m.Conflicts) == v.g.opts.limits.excluded {
			m.Next = cursor{[]string{at}, strconv.Itoa(skip + len(m.Conflicts))}.String()
			return errFull
		}
		item := txview.ConflictOf(c)
		if err := item.FormatValues(v.ctx, c, formats); err != nil {
			return err
		}
		if m.Settling {
			item.Choices = txview.Choices(c)
		}
		m.Conflicts = append(m.Conflicts, item)
		return nil
	}))
	if err != nil && !errors.Is(err, errFull) {
		return answer{}, err
	}
	m.First = skip + 1
	return v.render(answer{}, "excluded", pageFrame{Title: "Excluded", At: m.Rev, Main: m})
}

type txView struct {
	repo.Story
	ID         string
	Operations []txview.Operation
	More       int // operations that are not listed
	Fates      []verdictItem
}

type verdictItem struct {
	repo.Fate
	Verdict  string
	Conflict *txview.Conflict
}

func (v *visit) txPage() (answer, error) {
	s, err := v.visibleStory(v.query["tx"])
	if err != nil {
		return answer{}, err
	}
	m := txView{
		Story: s, ID: shape.TxID(s.Transaction), Operations: txview.Operations(s.Operations),
		More: max(len(s.Operations)-txview.MaxOperations, 0),
	}
	for _, f := range s.Fates {
		item := verdictItem{Fate: f, Verdict: f.Verdict.String()}
		if f.Conflict != nil {
			c := txview.ConflictOf(*f.Conflict)
			if err := c.FormatValues(v.ctx, *f.Conflict, Visit{v}.Formats(f.Block.String())); err != nil {
				return answer{}, err
			}
			item.Conflict = &c
		}
		m.Fates = append(m.Fates, item)
	}
	return v.render(answer{}, "tx", pageFrame{Title: "Transaction " + s.Transaction.String(), Page: "history", Main: m})
}
