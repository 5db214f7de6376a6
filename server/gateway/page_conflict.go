package gateway

import (
	"cmp"

	"aergo/ops/display"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/repo/words"
	"aergo/server/gateway/cells"
	"aergo/server/gateway/txview"
)

type txView struct {
	repo.Story
	ID         string
	Operations []txview.Operation
	More       int // number of operations that are not listed
	Fates      []verdictItem
}

type verdictItem struct {
	repo.Fate
	Verdict  string
	Message  string // of the order
	Conflict *txview.Conflict
}

func (v *Visit) txPage() (Answer, error) {
	s, err := v.visibleStory(v.query["tx"])
	if err != nil {
		return Answer{}, err
	}
	var rows cells.Source
	if len(s.Fates) > 0 {
		rows = v.Rows(s.Fates[0].Block.String())
	}
	m := txView{
		Story: s, ID: shape.TxID(s.Transaction), Operations: txview.Operations(v.ctx, rows, s.Operations),
		More: max(len(s.Operations)-txview.MaxOperations, 0),
	}
	for _, f := range s.Fates {
		item := verdictItem{Fate: f, Verdict: f.Verdict.String()}
		if f.Order != nil {
			item.Message = display.DescribeMerge(f.Order.Message, nil)
		}
		if f.Conflict != nil {
			item.Conflict = new(txview.ConflictOf(v.ctx, v.Rows(f.Block.String()), *f.Conflict))
		}
		m.Fates = append(m.Fates, item)
	}
	title := cmp.Or(cells.Line(words.FirstLine(s.Message)), "Change")
	return v.render(Answer{}, "tx", pageFrame{Title: title, Page: "history", Main: m})
}
