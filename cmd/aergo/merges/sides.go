package merges

import (
	"github.com/spf13/cobra"

	"aergo/ops/choices"
	"aergo/repo"
	"aergo/repo/object"
)

// The two sides of a conflict have the same names in every command. The local side is the branch that the
// user works on, whether it is the target of a merge, as in a pull, or the source, as in a push.
const keepLocal, takeOther = "keep-local", "take-other"

// labelOf returns the label of a side. A report that has the remote's view is mirrored.
func labelOf(role choices.Role, isMirrored bool) string {
	switch {
	case isMirrored && role == choices.Local:
		role = choices.Other
	case isMirrored && role == choices.Other:
		role = choices.Local
	}
	return string(role)
}

// sideFlags are the options that choose a side. The hidden ones, --ours and --theirs, always name the target
// and the source.
type sideFlags struct{ local, other, ours, theirs bool }

// add adds the options, which exclude each other and the rivals.
func (s *sideFlags) add(c *cobra.Command, localUsage, otherUsage string, rivals ...string) {
	f := c.Flags()
	f.BoolVar(&s.local, keepLocal, false, localUsage)
	f.BoolVar(&s.other, takeOther, false, otherUsage)
	f.BoolVar(&s.ours, "ours", false, "")
	f.BoolVar(&s.theirs, "theirs", false, "")
	c.MarkFlagsMutuallyExclusive(append([]string{keepLocal, takeOther, "ours", "theirs"}, rivals...)...)
}

func (s sideFlags) isSet() bool { return s != sideFlags{} }

// mode returns the choice for a merge whose target is the local side.
func (s sideFlags) mode() object.Mode {
	switch {
	case s.local, s.ours:
		return object.ModeOurs
	case s.other, s.theirs:
		return object.ModeTheirs
	}
	return object.ModeExclude
}

// sourceMode returns the choice for a merge whose source is the local side.
func (s sideFlags) sourceMode() object.Mode {
	s.local, s.other = s.other, s.local
	return s.mode()
}

// noteKept says whose values --ours or --theirs has kept, since their names do not. The arguments describe
// the values of the target and of the source.
func (a Commands) noteKept(s sideFlags, target, source string) {
	switch {
	case a.UI.JSON:
	case s.ours:
		a.UI.Note("--ours kept %s", target)
	case s.theirs:
		a.UI.Note("--theirs kept %s", source)
	}
}

// hasChosen reports whether a merge has discarded a value.
func hasChosen(m repo.MergeResult) bool {
	return !m.DryRun && (len(m.GivenUp)+len(m.Excluded) > 0 || m.Forced > 0)
}
