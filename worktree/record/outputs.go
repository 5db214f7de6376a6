package record

import (
	"maps"
	"os"
	"slices"
	"strings"
)

// An Output is what aergo last wrote to a file, or took from it. A workbook or a database has one for each
// table.
type Output struct {
	Part  string `json:"part,omitempty"`  // the sheet or table
	Bytes string `json:"bytes,omitempty"` // a checksum of the whole file
	// Cells is a checksum of the cells that the part has in Columns.
	Cells   string   `json:"cells,omitempty"`
	Columns []string `json:"columns,omitempty"`
	// IsGuarded is set if the file has apostrophes before formulas, which are no data.
	IsGuarded bool   `json:"guarded,omitempty"`
	Commit    string `json:"commit,omitempty"` // an edit can make the file look older than this, but not newer
}

// AddOutput records a part of the file at path. If aergo has changed only that part of a file with the
// checksum replaced, the records of the other parts stay valid.
func (r *State) AddOutput(path string, out Output, replaced string) {
	all := r.Outputs
	if all == nil {
		all = map[string][]Output{}
	}
	isReplaced := func(old Output) bool {
		return out.Part == "" || old.Part == "" || strings.EqualFold(old.Part, out.Part)
	}
	parts := append(slices.DeleteFunc(all[path], isReplaced), out)
	for i := range parts {
		if replaced != "" && parts[i].Bytes == replaced {
			parts[i].Bytes = out.Bytes
		}
	}

	maps.DeleteFunc(all, func(at string, _ []Output) bool {
		_, err := os.Lstat(at)
		return err != nil
	})
	delete(all, path)
	if len(all) >= maxExports {
		delete(all, oldestFile(slices.Sorted(maps.Keys(all))))
	}
	all[path], r.Outputs = parts, all
}

// oldestFile returns the path whose file has gone unchanged for longest.
func oldestFile(paths []string) (oldest string) {
	var first os.FileInfo
	for _, path := range paths {
		if info, err := os.Lstat(path); err == nil && (first == nil || info.ModTime().Before(first.ModTime())) {
			oldest, first = path, info
		}
	}
	return oldest
}
