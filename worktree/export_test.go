package worktree

import (
	"context"

	"aergo/worktree/record"
)

// Write is Update without the marks in workbooks and without erasures.
func (t *Tree) Write(ctx context.Context) ([]WriteResult, error) {
	return t.writeAll(ctx, t.newWriter(Cause{}))
}

// HasExcerpts reports whether the last comparison of a file has read only excerpts.
func (t *Tree) HasExcerpts(name string) bool {
	return t.comparer.cache[name] != nil && t.comparer.cache[name].Copy.IsExcerpt()
}

// PassTick pretends that a file's stamp was first seen long ago.
func (t *Tree) PassTick(name string) { t.record.Files[name].FirstSeen = 1 }

// ReplacedList returns the name of the content that lists a file's replaced cells.
func (t *Tree) ReplacedList(name string) string { return t.record.Files[name].Saved.Replaced }

// RecordOf returns a value that stays the same until the record is parsed again.
func (t *Tree) RecordOf(name string) *record.File { return t.record.Files[name] }

// CountNewTexts returns the number of files whose bytes are in temporary files.
func (t *Tree) CountNewTexts() int { return len(t.newTexts.byPath) }

// HasNewChangeTime reports whether a file's change time differs from the recorded one.
func (t *Tree) HasNewChangeTime(name string) bool {
	return t.record.Files[name].Changed != t.disk.ChangeTime(name)
}

// HideChangeTime records a file's change time, as if the disk had kept the earlier one.
func (t *Tree) HideChangeTime(name string) { t.record.Files[name].Changed = t.disk.ChangeTime(name) }
