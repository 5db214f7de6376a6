package copies

import (
	"fmt"
	"slices"
	"strings"

	"aergo/internal/problem"
	"aergo/ops/importer/change"
	"aergo/repo/words"
)

// ErrQuestion says that a file may come from several versions of its table, with different results.
var ErrQuestion = problem.New("files.question", "the file may be an outdated copy")

// An Answer says when a file was edited.
type Answer string

// The answers to a [Question].
const (
	Before Answer = "before" // the changes arrived: they stay, and only the file's own edits count
	After  Answer = "after"  // they arrived: each difference is an edit
	// Both is like Before. If the file and the table have added different rows under one key, the file's row
	// gets a free key.
	Both Answer = "both"
)

// Question asks the user when a file was edited. It is an error that wraps ErrQuestion.
type Question struct {
	File string `json:"file"`
	// Authors have made the changes that the file may predate. It is empty if the user has made them all.
	Authors []string `json:"authors,omitempty"`
	Changes int      `json:"changes"` // the number of rows that they have changed
	// Cells are those in which the answer matters.
	Cells change.Cells `json:"cells,omitempty"`
	// Parts describes the old columns and titles that the file has, if no cell is in doubt.
	Parts []string `json:"parts,omitempty"`
	// IsEqualCount is set if the file differs in no cell, and may still have changed counters.
	IsEqualCount bool `json:"equal_count,omitempty"`
	// Answers are those that aergo can carry out.
	Answers []Answer `json:"answers"`
	// Base is the commit that the answer Before stands for, in an import.
	Base string `json:"base,omitempty"`
}

// Ask returns the question about a file for which v has a doubt. The caller names the authors.
func (v Verdict) Ask(file string) *Question {
	q := &Question{File: file, Cells: v.Doubted.Cells(), Answers: []Answer{Before, After}}
	q.IsEqualCount = len(q.Cells) == 0
	q.Changes = len(v.Older.Behind.Then(v.Newest.Behind.Inverse()))
	switch {
	case v.Older.IsPartial:
		q.Answers = []Answer{After}
	case len(v.Clashes) > 0:
		q.Answers = append(q.Answers, Both)
	}
	return q
}

// Offers reports whether aergo can carry out an answer.
func (q *Question) Offers(a Answer) bool { return slices.Contains(q.Answers, a) }

// Sentence returns the question itself, such as "Was stock.csv edited before ben's 3 changes arrived?".
func (q *Question) Sentence() string {
	changes := "change"
	if q.Changes != 1 {
		changes = words.Count(int64(q.Changes), "change", "")
	}
	switch len(q.Authors) {
	case 0:
		return fmt.Sprintf("Was %s edited before the table's last %s?", q.File, changes)
	case 1:
		return fmt.Sprintf("Was %s edited before %s's %s arrived?", q.File, q.Authors[0], changes)
	}
	return fmt.Sprintf("Was %s edited before the %s by %s arrived?", q.File, changes, words.Join(q.Authors, "and"))
}

// Reason says why the answer matters.
func (q *Question) Reason() string {
	switch {
	case len(q.Parts) > 0:
		return "it has " + strings.Join(q.Parts, " and ")
	case q.IsEqualCount:
		return "it was saved with the same numbers, which may hide an equal change of yours"
	}
	return q.Cells.Summary()
}

func (q *Question) Error() string { return q.Sentence() + " It matters because " + q.Reason() }

// Unwrap returns ErrQuestion.
func (q *Question) Unwrap() error { return ErrQuestion }
