// Package suggest maps commands and options that users know from git, Dolt, Kart and jj to their counterparts
// in aergo.
//
// It returns a hint and never runs the counterpart, because the two seldom behave exactly alike.
package suggest

import (
	"slices"
	"strings"
)

// A Habit is a command of another program, and its counterpart here.
type Habit struct {
	// Typed lists the ways in which a user may type the other program's command, separated by ", ". Each
	// entry is a sequence of words, or an aergo command and an option.
	Typed string
	// Hint names the equivalent aergo command.
	Hint string
}

// Ways returns the spellings in h.Typed, each split into words.
func (h Habit) Ways() [][]string {
	var ways [][]string
	for way := range strings.SplitSeq(h.Typed, ", ") {
		ways = append(ways, strings.Fields(way))
	}
	return ways
}

// OfWords returns a hint for a user who has typed another program's command; see [Habit]. args are the
// arguments of the failed command. The hint belongs to the longest known command with which args begin, and
// is "" if there is no such command.
func OfWords(args []string) string {
	hint, most := "", 0
	for _, h := range Words() {
		for _, way := range h.Ways() {
			if len(way) > most && len(way) <= len(args) && slices.Equal(way, args[:len(way)]) {
				hint, most = h.Hint, len(way)
			}
		}
	}
	return hint
}

// OfOption returns the hint for an option that a command does not have, or "". The option is written with its
// dashes.
func OfOption(command, option string) string {
	for _, h := range Options() {
		if slices.Contains(strings.Split(h.Typed, ", "), command+" "+option) {
			return h.Hint
		}
	}
	return ""
}

// Hints that more than one [Habit] uses.
const (
	decide   = "aergo resolve TABLE KEY --keep-local or --take-other resolves a row; aergo conflicts lists the conflicts"
	noRebase = "a merge replays changes, so no rebase is needed: "
	partly   = "aergo diff shows the changes; aergo restore TABLE KEY leaves a row out before you commit"
	protect  = "aergo proposals rule BRANCH --approvals 1 protects a branch"
	squash   = "aergo commit --amend adds your changes to the last commit; aergo reset HEAD~2, then aergo commit, squashes two"
)
