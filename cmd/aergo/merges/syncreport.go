package merges

import "aergo/repo"

// A sync merges in the clone and then at the origin, and the two may let opposite sides wait. If the clone
// then follows the origin, the first report is out of date, and its hints would do the opposite of what they
// say. So a report of conflicts is printed only after the exchange.

// syncReport is the report of a pull or push in a sync.
type syncReport struct {
	merged repo.MergeResult
	show   func(repo.MergeResult)
}

// addReport prints a report, or keeps it for printReports. hasFollowed says that the branch now has the
// origin's conflicts in place of its own.
func (s *syncer) addReport(m repo.MergeResult, hasFollowed bool, show func(repo.MergeResult)) {
	for i := range s.unprinted {
		if earlier := &s.unprinted[i].merged; hasFollowed && len(m.Excluded)+len(m.Overruled) > 0 {
			earlier.Excluded, earlier.Overruled, earlier.Cells, earlier.CellCount, earlier.Inherited = nil, nil, nil, 0, 0
		}
	}
	s.unprinted = append(s.unprinted, syncReport{m, show})
	if first := s.unprinted[0].merged; len(first.Excluded)+len(first.Overruled)+len(first.Cells) == 0 {
		s.printReports()
	}
}

func (s *syncer) printReports() {
	for _, r := range s.unprinted {
		s.advise(&r.merged)
		r.show(r.merged)
	}
	s.unprinted = nil
}
