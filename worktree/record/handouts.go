package record

import (
	"slices"

	"aergo/internal/lists"
	"aergo/ops/importer"
	"aergo/ops/importer/copies"
)

// Handout is a commit at which a table has left the clone as a file. That may return under any name.
type Handout struct {
	Commit string `json:"commit"`
	// HasReturned is set if the edits of such a file have been imported.
	HasReturned bool `json:"returned,omitempty"`
}

// maxHandouts limits the handouts of a table. The file of an older one counts like a file without a record.
const maxHandouts = 32

// AddHandout makes h the newest handout of a table.
func (r *State) AddHandout(tableName string, h Handout) {
	all := []Handout{h}
	for _, old := range r.Handouts[tableName] {
		if old.Commit != h.Commit {
			all = append(all, old)
		} else if old.HasReturned {
			all[0] = old
		}
	}
	lists.Put(&r.Handouts, tableName, all[:min(len(all), maxHandouts)])
}

// HandoutsFor returns the handouts of a table, for an import of the file at an absolute path.
func (r *State) HandoutsFor(absolute, tableName string) (all []importer.Handout) {
	if x := r.Exports[absolute]; x.Table == tableName && x.Block != "" {
		all = append(all, importer.Handout{Commit: x.Block, Standing: copies.Named, HasReturned: true})
	}
	for _, h := range r.Handouts[tableName] {
		if !slices.ContainsFunc(all, func(named importer.Handout) bool { return named.Commit == h.Commit }) {
			all = append(all, importer.Handout{Commit: h.Commit, Standing: copies.HandedOut, HasReturned: h.HasReturned})
		}
	}
	return all
}
