package worktree

import (
	"context"
	"encoding/json"
	"strings"

	"aergo/branch/erasure"
	"aergo/table/value"
)

// blindSteps removes the values from the recorded writes (steps) of a file, since any of the values may have
// been erased. The steps still name the cells that aergo has written. So if an editor that had the file open
// saves the old values over these cells, the cells become conflicts, and an erased value cannot return as an
// edit. Deleted rows that the file has kept lose their values likewise.
func (t *Tree) blindSteps(w *fileState) (err error) {
	for i, name := range w.Since {
		if w.Since[i], err = t.blindStep(name); err != nil {
			return err
		}
	}
	if w.Deleted != "" {
		w.Deleted, err = t.blindStep(w.Deleted)
	}
	return err
}

// blindStep stores a copy of the named step without its values, and returns the copy's name.
func (t *Tree) blindStep(name string) (string, error) {
	s, err := t.loadStoredStep(name)
	if err != nil {
		return name, err
	}
	unknown := value.AppendText(nil, "?") // a change needs two different sides
	for _, row := range s.Changes {
		for j := range row.Fields {
			row.Fields[j].Before, row.Fields[j].After = nil, unknown
		}
	}
	data, err := json.Marshal(step{Changes: s.Changes, IsBlind: true})
	if err != nil {
		return name, err
	}
	return t.storeContent(data)
}

func (t *Tree) erasureTags(ctx context.Context) (names []string, err error) {
	tags, err := t.api.Tags(ctx)
	for _, tag := range tags {
		if strings.HasPrefix(string(tag.Name), erasure.Prefix) {
			names = append(names, string(tag.Name))
		}
	}
	return names, err
}
