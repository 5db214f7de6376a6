package simulation

import (
	"slices"

	"aergo/repo"
)

// pruneFamily drops old history, and gets it back from an archive.
func pruneFamily() family {
	return family{operations: []operation{
		{"prune", 4, (*actor).prune},
		{"prune-hub", 2, func(a *actor) bool { return a.actor(a.hub, a.random.Uint64()).prune() }},
		{"unprune", 1, after((*actor).prune, func(a *actor) bool { return a.unprune() || a.actor(a.hub, 0).unprune() })},
	}}
}

// prune keeps the last few commits. A repository that has its whole history is first backed up as an archive.
func (a *actor) prune() bool {
	switch lacking := a.partialState(); {
	case lacking == nil:
		archive := a.newWord("archive") + ".backup"
		if !a.must("backup " + a.fromRoot(archive)) {
			return false
		}
		a.archives = append(a.archives, archive)
	case !lacking.Pruned:
		return false
	default:
		return a.unprune() && a.prune()
	}
	return a.run("gc --keep "+a.oneOf("1", "2", "4")) && a.must("fsck") && a.must("verify --all")
}

// unprune fetches the full history from an archive. It tries older archives too, because after a backup is
// restored only an older archive fits.
func (a *actor) unprune() bool {
	if lacking := a.partialState(); lacking == nil || !lacking.Pruned {
		return false
	}
	return a.unshallowFrom(slices.Concat(a.hub.archives, a.archives)) // it may have skipped commits that the hub pruned
}

func (a *actor) unshallowFrom(archives []string) bool {
	a.writesLeft = 0
	for _, archive := range slices.Backward(archives) {
		if a.run("fetch --unshallow " + a.fromRoot(archive)) {
			return true
		}
	}
	a.reportFailure("archive", "fetch --unshallow")
	return false
}

// partialState returns the description of the actor's partial repository, or nil if the repository is
// complete.
func (a *actor) partialState() (p *repo.Partial) {
	a.check(a.inspect(a.site, func(r *repo.Repo) error {
		p = r.Inside().Partial()
		return nil
	}))
	return p
}
