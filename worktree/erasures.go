package worktree

import (
	"encoding/json"

	"aergo/table/value"
)

// blindSteps removes the values from the recorded writes (steps) of a file, since any of the values may have
// been erased. The steps still name the cells that aergo has written. So if an editor that had the file open
// saves the old values over these cells, the cells become conflicts, and an erased value cannot return as an
// edit.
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
