package sqlquery

import (
	"encoding/json"

	"aergo/ops/index"
)

// hasIndexes reports whether a table that the script has named has an index.
func (s *Session) hasIndexes() bool {
	for _, t := range s.tables {
		if t.indexes != nil {
			return true
		}
	}
	return false
}

// indexRows yields the rows of aergo_indexes.
func (s *Session) indexRows(arguments []string, yield func(...any) error) error {
	revision := s.revision(arguments[0])
	all, err := s.source.Tables(s.ctx, revision)
	if err != nil {
		return err
	}
	for _, listed := range all {
		t, err := s.reader.Table(s.ctx, listed.Name, revision)
		if err != nil {
			return err
		}
		for _, d := range index.Of(t.Name, t.Schema) {
			columns, _ := json.Marshal(d.Columns) // marshaling strings cannot fail
			if err := yield(t.Name, d.Name, string(columns), d.Origin == index.Unique, string(d.Origin)); err != nil {
				return err
			}
		}
	}
	return nil
}
