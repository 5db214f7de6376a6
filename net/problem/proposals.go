package problem

import (
	"aergo/repo/plumbing"
	"aergo/repo/proposal"
)

// proposalKinds are what protected branches and proposals refuse.
func proposalKinds() []Kind {
	const propose = "aergo propose asks for a merge; in the repository itself, commit on another branch first: aergo checkout -b NAME"
	return []Kind{
		{ID: "repo.protected", Sentinel: plumbing.ErrProtected, Exit: ExitNotPermitted, Code: "protected", Hint: propose},
		{ID: "proposal.not-found", Sentinel: proposal.ErrNotFound, Exit: ExitNotFound, Code: "not-found", Hint: "aergo proposals --all lists them"},
		{ID: "proposal.refused", Sentinel: proposal.ErrRefused, Exit: ExitNo, Code: "proposal", Hint: "aergo proposals show NUMBER says how it stands"},
		{ID: "proposal.bad-act", Sentinel: proposal.ErrBadAct, Exit: ExitUsage, Code: "usage", Hint: "aergo proposals --help shows examples"},
	}
}
