package sheets

import (
	"aergo/ops/display"
	"aergo/ops/query"
	"aergo/repo/object"
	"aergo/repo/words"
	"aergo/server/gateway"
)

// newsJSON is a commit by somebody else.
type newsJSON struct {
	Commit  object.Hash `json:"commit"`
	Author  string      `json:"author"`
	Message string      `json:"message"` // the first line
}

// news lists the commits that others have added to a branch since a block, newest first.
func news(v *gateway.Visit) (gateway.Answer, error) {
	since, err := v.Block(v.Param("since"))
	if err != nil {
		return gateway.Answer{}, err
	}
	b, err := branchOf(v)
	if err != nil {
		return gateway.Answer{}, err
	}

	blocks, err := query.CommitsBetween(v.Context(), v.Repository().Inside(), since.ID.String(), b.Head.String())
	items := []newsJSON{}
	for _, block := range blocks {
		for _, c := range block.Commits() {
			if c.Author != v.Who().Name && !block.IsRoutineMerge() {
				items = append(items, newsJSON{c.ID, v.PersonName(c.Author), words.FirstLine(display.DescribeMerge(c.Message, block.Batches))})
			}
		}
	}
	return gateway.JSON(map[string][]newsJSON{"items": items}), err
}
