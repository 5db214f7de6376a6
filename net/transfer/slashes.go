package transfer

import (
	"fmt"
	"slices"
	"strings"

	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/ref"
)

// versionSlashes is the first protocol version in which the names of branches and tags may contain a slash.
// Earlier versions reject such names, so these refs are hidden from them.
const versionSlashes = 3

func hasSlash(name ref.Name) bool { return strings.Contains(string(name), "/") }

func withoutSlashes(tags []ref.Tag) []ref.Tag {
	return slices.DeleteFunc(slices.Clone(tags), func(t ref.Tag) bool { return hasSlash(t.Name) })
}

// refsFor returns the branches and tags that a client of the given version may see.
func refsFor(version uint64, all repo.RemoteRefs) repo.RemoteRefs {
	if version >= versionSlashes {
		return all
	}
	all.Tags = withoutSlashes(all.Tags)
	all.Branches = slices.DeleteFunc(slices.Clone(all.Branches), func(b ref.Branch) bool { return hasSlash(b.Name) })
	for i := range all.Branches {
		if hasSlash(all.Branches[i].Parent) {
			all.Branches[i].Parent = ""
		}
	}
	if hasSlash(all.Head.Branch) || hasSlash(all.Head.Tag) {
		all.Head = ref.Head{Branch: repo.DefaultBranch}
		if len(all.Branches) > 0 {
			all.Head.Branch = all.Branches[0].Name
		}
	}
	return all
}

// mergeFor adapts a merge request to a server of the given version, by dropping tags whose names it would
// reject. The error wraps ErrVersion if it would reject the branch's name.
func mergeFor(version uint64, req repo.RemoteMerge) (repo.RemoteMerge, error) {
	if version >= versionSlashes {
		return req, nil
	}
	if hasSlash(req.Branch) {
		return req, hint.With(fmt.Errorf("branch %s: %w that supports names with a slash", req.Branch, ErrVersion),
			"install a newer version of aergo on the older side, or rename the branch to a name without a slash: aergo branch -m OLD "+
				"NEW")
	}
	req.Tags = withoutSlashes(req.Tags)
	return req, nil
}
