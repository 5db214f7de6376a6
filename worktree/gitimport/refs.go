package gitimport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"aergo/internal/hint"
	"aergo/repo/ref"
	"aergo/repo/store/bucket"
	"aergo/repo/words"
)

// gitRef is a git branch or tag.
type gitRef struct {
	name     ref.Name // the ref's name in the ledger
	tag      bool
	commit   string
	upstream string // the commit of the remote's branch of that name, if that is another
}

// listedRef is a ref as git lists it.
type listedRef struct {
	full, commit string
	isCheckedOut bool
	target       string // of a symbolic ref
}

// listRefs returns git's branches and tags, starting with the main branch. A detached HEAD is no branch: it
// may be an old tag, or a change that nobody has reviewed. Only a first import, which replaces nothing, may
// come from a repository without branches, and gets the name fallback.
func (im *importer) listRefs(fallback ref.Name) ([]gitRef, error) {
	listed, err := im.readRefs()
	if err != nil {
		return nil, err
	}
	all, preferred, err := im.findBranches(listed)
	if err != nil {
		return nil, err
	}
	branches := len(all)
	for _, l := range listed {
		if name, ok := strings.CutPrefix(l.full, "refs/tags/"); ok {
			all = append(all, gitRef{name: ref.Name(name), tag: true, commit: l.commit})
		}
	}
	head, _, err := im.git.object("HEAD^{commit}")
	if err != nil {
		return nil, err
	}
	isStore, err := im.git.isStore(head)
	if err != nil {
		return nil, err
	}
	if isStore {
		head = ""
	}

	switch {
	case branches > 0:
		mainFirst(all[:branches], preferred, head)
	case head == "" && len(all) == 0:
		return nil, hint.With(fmt.Errorf("%w: it has no commits with files of its own", ErrNoData), "commit the data files in git first")
	case im.hasImported:
		return nil, hint.With(fmt.Errorf("it has no branch, so it is not known where its commits belong%.0w", ErrNoData),
			"in the git repository, run git fetch origin, or name the branch with git switch -c NAME")
	case head == "":
		all = slices.Insert(all, 0, gitRef{name: fallback, commit: all[len(all)-1].commit})
	default:
		all = slices.Insert(all, 0, gitRef{name: fallback, commit: head})
		im.note("git has no branch, so its detached HEAD is imported as %s", fallback)
	}
	im.giveValidNames(all)
	if head != "" && head != all[0].commit {
		im.note("HEAD is detached, so the files come from %s; to import HEAD, first run git switch -c NAME", all[0].name)
	}
	return all, nil
}

// readRefs returns the refs that may be imported.
func (im *importer) readRefs() (listed []listedRef, _ error) {
	out, err := im.git.run(nil, "for-each-ref", "--format=%(objectname)%00%(refname)%00%(HEAD)%00%(symref)%00",
		"refs/heads", "refs/remotes", "refs/tags")
	if err != nil {
		return nil, err
	}
	const each = 4
	for f := strings.Split(string(out), "\x00"); len(f) > each; f = f[each:] {
		l := listedRef{full: f[1], isCheckedOut: f[2] == "*", target: f[3]}
		if l.commit, _, err = im.git.object(strings.TrimSpace(f[0]) + "^{commit}"); err != nil {
			return nil, err
		}
		isAnnexLog, err := im.git.isAnnexLog(l)
		if err != nil {
			return nil, err
		}
		isStore, err := im.git.isStore(l.commit)
		switch {
		case err != nil:
			return nil, err
		case l.commit == "":
			im.note("skipped %s: it does not point to a commit", l.full)
		case !isStore && !isAnnexLog:
			listed = append(listed, l)
		}
	}
	return listed, nil
}

// isStore reports whether a commit is one in which aergo keeps a repository, as on the branch aergo.
func (s *source) isStore(commit string) (bool, error) {
	if commit == "" {
		return false, nil
	}
	_, root, err := s.object(commit + ":root")
	return bucket.IsRoot(root), err
}

// isAnnexLog reports whether a ref is the branch on which git-annex records who has which content.
func (s *source) isAnnexLog(l listedRef) (bool, error) {
	if !strings.HasSuffix(l.full, "/git-annex") {
		return false, nil
	}
	id, _, err := s.object(l.full + ":uuid.log")
	return id != "", err
}

// findBranches returns the local branches and those of a remote, sorted by name. preferred are the names of
// the checked-out branch and of the remote's default branch; either may be empty.
func (im *importer) findBranches(listed []listedRef) (all []gitRef, preferred [2]ref.Name, _ error) {
	prefix, err := im.git.chooseRemote(listed)
	if err != nil {
		return nil, preferred, err
	}
	var skipped []string
	for _, l := range listed { // the local ones come first
		local, isLocal := strings.CutPrefix(l.full, "refs/heads/")
		name, isChosen := strings.CutPrefix(l.full, prefix)
		at := slices.IndexFunc(all, func(p gitRef) bool { return string(p.name) == name })
		switch {
		case isLocal:
			all = append(all, gitRef{name: ref.Name(local), commit: l.commit})
			if l.isCheckedOut {
				preferred[0] = ref.Name(local)
			}
		case !isChosen:
			other, isRemote := strings.CutPrefix(l.full, "refs/remotes/")
			if isRemote && l.target == "" && !slices.ContainsFunc(all, func(p gitRef) bool { return strings.HasSuffix(other, "/"+string(p.name)) }) {
				skipped = append(skipped, other)
			}
		case name == "HEAD":
			preferred[1] = ref.Name(strings.TrimPrefix(l.target, prefix))
		case at < 0:
			all = append(all, gitRef{name: ref.Name(name), commit: l.commit})
		case all[at].commit != l.commit:
			all[at].upstream = l.commit
		}
	}
	if len(skipped) > 0 {
		const most = 5
		im.note("skipped the branches of other remotes: %s; to import one, run git branch NAME %s", words.Some(skipped, most), skipped[0])
	}

	for i, p := range all { // a job's folder may keep a local branch from long ago
		if p.upstream == "" || p.name == preferred[0] {
			continue
		}
		isBehind, err := im.git.reaches([]string{p.upstream}, p.commit)
		if err != nil {
			return nil, preferred, err
		}
		if isBehind {
			all[i].commit, all[i].upstream = p.upstream, ""
		}
	}
	slices.SortFunc(all, func(a, b gitRef) int { return cmp.Compare(a.name, b.name) })
	return all, preferred, nil
}

// chooseRemote returns the prefix of the refs of the remote whose branches count: origin, or else the only
// one. Another may be a stranger's fork, whose main is not ours.
func (s *source) chooseRemote(listed []listedRef) (string, error) {
	const remotes, origin = "refs/remotes/", "refs/remotes/origin/"
	has := func(prefix string) bool {
		return slices.ContainsFunc(listed, func(l listedRef) bool { return strings.HasPrefix(l.full, prefix) })
	}
	if has(origin) || !has(remotes) {
		return origin, nil
	}
	out, err := s.run(nil, "remote")
	if names := strings.Fields(string(out)); len(names) == 1 {
		return remotes + names[0] + "/", err
	}
	return origin, err
}

// mainFirst moves the main branch to the front: the checked-out one, or else one at HEAD. The remote's
// default branch, main and master decide the rest.
func mainFirst(branches []gitRef, preferred [2]ref.Name, head string) {
	rank := func(p gitRef) (lacks int) {
		for _, is := range []bool{p.name == preferred[0], p.commit == head, p.name == preferred[1], p.name == "main", p.name == "master"} {
			lacks *= 2
			if !is {
				lacks++
			}
		}
		return lacks
	}
	slices.SortStableFunc(branches, func(a, b gitRef) int { return cmp.Compare(rank(a), rank(b)) })
}

// giveValidNames replaces the names that the ledger does not allow, or that two refs have. The result does
// not depend on which branch is checked out.
func (im *importer) giveValidNames(all []gitRef) {
	order := make([]*gitRef, len(all))
	for i := range all {
		order[i] = &all[i]
	}
	fullName := func(p *gitRef) string {
		if p.tag {
			return "refs/tags/" + string(p.name)
		}
		return "refs/heads/" + string(p.name)
	}
	slices.SortFunc(order, func(a, b *gitRef) int { return cmp.Compare(fullName(a), fullName(b)) })

	taken := map[ref.Name]bool{}
	for _, p := range order {
		name := uniqueRefName(string(p.name), p.tag, taken)
		if name != p.name {
			im.note("imported %s as %s", fullName(p), name)
		}
		p.name, taken[name] = name, true
	}
}

// uniqueRefName converts the name of a git branch or tag to a valid ref name that is not in taken.
func uniqueRefName(name string, tag bool, taken map[ref.Name]bool) ref.Name {
	kind := "branch"
	if tag {
		kind = "tag"
	}
	clean := strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) || strings.ContainsRune(`\:~^?*[]{}@"'<>|`, r) {
			return '-'
		}
		return r
	}, name)
	next := ref.Name(clean)
	for n := 1; taken[next] || next.Check() != nil || isWorkBranch(next); n++ {
		next = ref.Name(kind + "-" + clean)
		if n > 1 {
			next = ref.Name(fmt.Sprint(kind, "-", n))
		}
	}
	return next
}

// assignBranches maps each commit ID to the first branch in refs whose first-parent chain contains it.
func assignBranches(commits []*commit, refs []gitRef) map[string]ref.Name {
	parent := map[string]string{}
	for _, c := range commits {
		parent[c.id] = c.diffs[0].from
	}
	branchOf := map[string]ref.Name{}
	for _, p := range refs {
		for id := p.commit; !p.tag && id != "" && branchOf[id] == ""; id = parent[id] {
			branchOf[id] = p.name
		}
	}
	return branchOf
}
