package copies

import "aergo/ops/importer/change"

// Signs are what the rest of a file tells about its age. The sheets of a workbook are saved together, so an
// edit on one and an old value on another count as if they were in one table.
type Signs struct {
	Undone   int  // the rows that it takes back
	HasEdits bool // it has edits besides these
	IsOld    bool // it comes from an older version, or is in question
}

// Add adds the signs of a table, whose versions are as for [Decide].
func (s *Signs) Add(f File, versions []Version) error {
	var own Signs
	var behind change.List
	for _, v := range versions {
		behind = v.Step.Then(behind)
		edits, err := f.Edits(behind)
		if err != nil {
			return err
		}
		since := behind.Then(edits)
		if n := f.countUndone(behind, since.ByKey()); v.ID == 0 || n > own.Undone && 2*n > len(behind) {
			own.Undone, own.HasEdits = n, len(since) > 0
		}
	}
	verdict, err := Decide(f, versions, false)
	s.Undone, s.HasEdits = s.Undone+own.Undone, s.HasEdits || own.HasEdits
	s.IsOld = s.IsOld || verdict.Older != nil || verdict.Newest.ID > 0
	return err
}

func (f File) rest() Signs {
	if f.Rest == nil {
		return Signs{}
	}
	return f.Rest()
}
