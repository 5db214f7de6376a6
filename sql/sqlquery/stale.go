package sqlquery

import (
	"slices"

	"aergo/table/derived"
)

// columnsRead lists the columns that a statement has read from a table at a revision.
type columnsRead struct {
	table, revision string
	names           []string
}

// noteRead records the columns that a plan reads at a revision.
func (s *Session) noteRead(p *plan, revision string) {
	if !s.reportsStale {
		return
	}
	name := p.table.ref.name
	i := slices.IndexFunc(s.read, func(r columnsRead) bool { return r.table == name && r.revision == revision })
	if i < 0 {
		i = len(s.read)
		s.read = append(s.read, columnsRead{table: name, revision: revision})
	}
	for n, c := range p.table.columns {
		if p.positions[n] >= 0 && !slices.Contains(s.read[i].names, c.Field) {
			s.read[i].names = append(s.read[i].names, c.Field)
		}
	}
}

// findStale returns the stale results of formulas in the columns that were read since the last call.
func (s *Session) findStale() (all []derived.Stale, err error) {
	read := s.read
	s.read = nil
	for _, r := range read {
		t, err := s.reader.Table(s.ctx, r.table, r.revision)
		if err != nil {
			return nil, err
		}
		stale, err := t.StaleResults(s.ctx, func(column string) bool { return slices.Contains(r.names, column) })
		if err != nil {
			return nil, err
		}
		all = append(all, stale...)
	}
	return all, nil
}
