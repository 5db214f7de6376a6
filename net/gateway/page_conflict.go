package gateway

import (
	"errors"
	"strconv"
	"strings"

	"aergo/net/gateway/acts"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

func joined(list []string) string { return strings.Join(list, ", ") }

type excludedMain struct {
	Rev       string
	Block     object.Hash
	Conflicts []acts.Conflict
	Next      string
	First     int
	Settling  bool // there are forms
}

func (v *visit) excludedPage() (answer, error) {
	a, err := v.beginPage()
	if err != nil {
		return a, err
	}
	m := excludedMain{Rev: v.query["rev"]}
	c, goesOn, err := v.readCursor(1)
	if err != nil {
		return answer{}, err
	}
	if goesOn {
		v.query["rev"] = c.Blocks[0]
	}
	id, at, err := v.at("rev")
	if err != nil {
		return answer{}, err
	}
	m.Block = id
	skip, err := counted(c.Place)
	if err != nil {
		return answer{}, err
	}
	n := 0
	// Orders are for the branch that is checked out.
	home, _ := v.homeBranch()
	settling := home.Head == id && v.mayEdit()
	m.Settling = settling
	err = v.openConflicts(v.ctx, at, func(c repo.Conflict) error {
		if n++; n <= skip {
			return nil
		}
		if len(m.Conflicts) == v.g.opts.limits.excluded {
			m.Next = cursor{[]string{at}, strconv.Itoa(n - 1)}.String()
			return errFull
		}
		item := acts.ConflictOf(c)
		if settling {
			item.Choices = acts.Choices(c)
		}
		m.Conflicts = append(m.Conflicts, item)
		return nil
	})
	if err != nil && !errors.Is(err, errFull) {
		return answer{}, err
	}
	m.First = skip + 1
	return v.render(a, "excluded", frame{Title: "Excluded", At: m.Rev, Main: m})
}

type txMain struct {
	repo.Story
	ID         string
	Operations []acts.Operation
	More       int // operations that are not listed
	Fates      []fateItem
}

type fateItem struct {
	repo.Fate
	Verdict  string
	Conflict *acts.Conflict
}

func (v *visit) txPage() (answer, error) {
	a, err := v.beginPage()
	if err != nil {
		return a, err
	}
	what, err := v.mandatory("tx")
	if err != nil {
		return answer{}, err
	}
	s, err := v.story(what)
	if err != nil {
		return answer{}, err
	}
	m := txMain{Story: s, ID: shape.TxID(s.Transaction), Operations: acts.Operations(s.Operations), More: max(len(s.Operations)-acts.MaxOperations, 0)}
	for _, f := range s.Fates {
		item := fateItem{Fate: f, Verdict: f.Verdict.String()}
		if f.Conflict != nil {
			c := acts.ConflictOf(*f.Conflict)
			item.Conflict = &c
		}
		m.Fates = append(m.Fates, item)
	}
	return v.render(a, "tx", frame{Title: "Transaction " + s.Transaction.String(), Page: "history", Main: m})
}
