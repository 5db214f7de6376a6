package proposal

import (
	"slices"

	"aergo/ops/remote"
	"aergo/repo/ref"
)

// DefaultRemote returns the remote whose proposals a repository works on: origin in a clone, and "" if the
// repository has proposals of its own, or no origin.
func DefaultRemote(remotes []remote.Info, branches []ref.Branch) string {
	hasOwn := slices.ContainsFunc(branches, func(b ref.Branch) bool { return b.Name == Branch })
	if hasOwn || !slices.ContainsFunc(remotes, func(r remote.Info) bool { return r.Name == remote.DefaultName }) {
		return ""
	}
	return string(remote.DefaultName)
}
