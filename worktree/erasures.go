package worktree

import (
	"encoding/json"

	"aergo/table/value"
)

// blindSteps takes the values out of a file's steps, since any of them may have been erased. The steps still
// name the cells that aergo has written. So if an editor that had the file open saves the old values over
// them, they are conflicts, and an erased value does not return as an edit.
func (t *Tree) blindSteps(w *fileState) error {
	unknown := value.AppendText(nil, "?") // a change needs two different sides
	for i, name := range w.Since {
		s, err := t.loadStoredStep(name)
		if err != nil {
			return err
		}
		for _, row := range s.Changes {
			for j := range row.Fields {
				row.Fields[j].Before, row.Fields[j].After = nil, unknown
			}
		}
		data, err := json.Marshal(step{Changes: s.Changes, IsBlind: true})
		if err != nil {
			return err
		}
		if w.Since[i], err = t.storeContent(data); err != nil {
			return err
		}
	}
	return nil
}
