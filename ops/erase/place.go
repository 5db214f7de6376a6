package erase

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/query"
	"aergo/repo/object"
)

// ErrRemains is returned by an erasure that has removed what it could, if a value is still somewhere.
var ErrRemains = problem.New("repo.erase-remains", "the erasure is not complete")

// A Place is where a repository has a text.
type Place struct {
	Kind  PlaceKind `json:"kind"`
	Table string    `json:"table,omitempty"`
	Row   string    `json:"row,omitempty"`
	Field string    `json:"field,omitempty"`
	// Name is that of the branch, tag, person or file that the place belongs to.
	Name   string      `json:"name,omitempty"`
	Commit object.Hash `json:"commit,omitzero"` // the first that has it
}

// A PlaceKind says what holds a text, and so whether it can be erased.
type PlaceKind string

// The kinds of places.
const (
	InCell        PlaceKind = "cell" // at the head of a branch
	InEarlierCell PlaceKind = "earlier-cell"
	InSavedFile   PlaceKind = "saved-file"
	InStatement   PlaceKind = "statement"
	InProposal    PlaceKind = "proposal"
	InOperation   PlaceKind = "operation-log"
	InCall        PlaceKind = "call"
	InUncommitted PlaceKind = "uncommitted"
	InDraft       PlaceKind = "draft"

	// Signatures cover these, or transactions need them.

	InKey        PlaceKind = "key"
	InMessage    PlaceKind = "message"
	InDefinition PlaceKind = "definition" // of a table, a contract or a link
	InName       PlaceKind = "name"       // of a person, a branch or a tag
)

// Address says which one of its kind the place is, apart from its commit.
func (p Place) Address() string {
	where := strings.Join(strings.Fields(p.Table+" "+p.Row+" "+p.Field), " ")
	if where != "" && p.Name != "" {
		return where + " (" + p.Name + ")"
	}
	return where + p.Name
}

const hintAgain = "run aergo erase --matching TEXT --reason REASON"

// remedy says how to get rid of a place, or returns "" if the history cannot do without it.
func (p Place) remedy() string {
	switch p.Kind {
	case InCell:
		if p.Table == query.TrackedFilesTable {
			return "on branch " + p.Name + ", remove it from the file, run aergo add " + p.Row + " --form mine, commit, and " + hintAgain
		}
		return "change or delete it on branch " + p.Name + ", commit, and " + hintAgain
	case InUncommitted, InDraft:
		return "discard those edits, and " + hintAgain
	case InCall:
		return "erase the rows that the call has written; if it stays, the call needs it, and only a new repository is free of it"
	case InEarlierCell, InSavedFile, InStatement, InProposal, InOperation:
		return hintAgain + "; for pushed commits, an administrator of the origin must do that"
	default:
		return ""
	}
}

// remainsError returns the error for the places that an erasure has left, or nil. Its hint is for the worst.
func remainsError(places []Place) error {
	if len(places) == 0 {
		return nil
	}
	worst := places[max(0, slices.IndexFunc(places, func(p Place) bool { return p.remedy() == "" }))]
	where := strings.TrimSpace(string(worst.Kind) + " " + worst.Address())
	if !worst.Commit.IsZero() {
		where += " since commit " + worst.Commit.Short()
	}
	if len(places) > 1 {
		where += fmt.Sprintf(", and in %d more", len(places)-1)
	}
	return hint.With(fmt.Errorf("%w: the value remains in the %s", ErrRemains, where), cmp.Or(worst.remedy(),
		"signed history cannot lose that, so start without it: run aergo export TABLE -o NEW/TABLE.csv for each table, "+
			"then aergo init and aergo add . in NEW, and delete this repository, its clones and its backups"))
}
