package execution

import (
	"context"

	"aergo/repo/state"
)

// Seek is an error that the callback of View.Rows may return to reposition the scan, much as fs.SkipDir
// steers fs.WalkDir. The scan continues at Key within the same prefix, without reading the rows in between.
type Seek struct {
	Key []byte
	// Back selects the rows below Key, in descending order. Otherwise the scan ascends from Key.
	Back bool
	// Narrow, if not nil, lets a [View] skip rows. A View that consists of a state tree with changed rows on
	// top may call Narrow with that tree. If ok is set, the scan needs only the tree's rows whose keys are in
	// keys, which ascend. The View still counts the whole key prefix as read.
	Narrow func(ctx context.Context, base state.Tree) (keys [][]byte, ok bool)
	// Filter, if not nil, lets a View skip rows by an index of its own, which may cover changed rows too.
	Filter *Filter
}

// A Filter says that a scan needs only the rows with a certain term, and with a rank in a certain range. Both
// are functions of the row, such as the values of two columns.
type Filter struct {
	Term []byte
	// From and To are the least and the greatest rank, by bytes. Both are empty if RankOf is nil.
	From, To []byte
	// TermOf and RankOf depend only on their arguments. A View may keep them, and call them on any goroutine.
	TermOf, RankOf func(k, row []byte) ([]byte, error)
	// Name is the same for two filters only if they have the same two functions.
	Name string
}

func (*Seek) Error() string { return "the scan was to continue at another key" }
