package gitimport

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"aergo/internal/hint"
	"aergo/repo/ref"
)

// gitRef is a git branch or tag.
type gitRef struct {
	name   ref.Name // the ref's name in the ledger
	tag    bool
	commit string
}

// listRefs returns git's branches and tags, starting with the branch to check out. If git has commits but no
// branch, listRefs adds a branch named fallback.
func (im *importer) listRefs(fallback ref.Name) ([]gitRef, error) {
	out, err := im.git.run(nil, "for-each-ref", "--format=%(objectname) %(refname) %(HEAD) %(symref)",
		"refs/heads", "refs/remotes", "refs/tags")
	if err != nil {
		return nil, err
	}
	var all []gitRef
	var remote []string
	var checkedOut ref.Name
	taken, local := map[ref.Name]bool{}, map[string]bool{}
	for line := range strings.Lines(string(out)) {
		id, rest, _ := strings.Cut(line, " ")
		full, rest, _ := strings.Cut(rest, " ")
		kind, name, _ := strings.Cut(strings.TrimPrefix(full, "refs/"), "/")
		if kind == "remotes" {
			if _, branch, _ := strings.Cut(name, "/"); !local[branch] && strings.TrimSpace(rest) == "" {
				remote = append(remote, branch)
			}
			continue
		}
		p := gitRef{tag: kind == "tags"}
		if p.commit, _, err = im.git.object(id + "^{commit}"); err != nil {
			return nil, err
		}
		if p.commit == "" {
			im.note("skipped %s: it does not point to a commit", full)
			continue
		}
		p.name = uniqueRefName(name, p.tag, taken)
		if string(p.name) != name {
			im.note("imported %s as %s", full, p.name)
		}
		if strings.HasPrefix(rest, "*") {
			checkedOut = p.name
		}
		all, taken[p.name], local[name] = append(all, p), true, true
	}
	head, _, err := im.git.object("HEAD^{commit}")
	if err != nil {
		return nil, err
	}
	switch hasBranch := len(all) > 0 && !all[0].tag; {
	case hasBranch:
	case head != "":
		all = slices.Insert(all, 0, gitRef{name: uniqueRefName(string(fallback), false, taken), commit: head})
	case len(remote) > 0:
		return nil, hint.With(
			fmt.Errorf("%w: it has only remote branches; run git checkout %s to create a local one", ErrNoData, remote[0]),
			"run that command in the git repository, then run aergo import-git again")
	case len(all) > 0:
		all = slices.Insert(all, 0, gitRef{name: uniqueRefName(string(fallback), false, taken), commit: all[len(all)-1].commit})
	default:
		return nil, hint.With(fmt.Errorf("%w: it has no commits", ErrNoData), "commit the data files in git first")
	}
	if len(remote) > 0 {
		im.note("skipped branches that exist only on a remote: %s; run git checkout %s to create a local one", listFirst(remote), remote[0])
	}
	all = mainFirst(all, checkedOut, head)
	if head != "" && head != all[0].commit {
		im.note("HEAD is detached, so the files come from %s; to import HEAD, first run git switch -c NAME", all[0].name)
	}
	return all, nil
}

// mainFirst moves the main branch to the front: the checked-out branch, or failing that a branch at HEAD, or
// a branch named main or master.
func mainFirst(all []gitRef, checkedOut ref.Name, head string) []gitRef {
	for _, is := range []func(p gitRef) bool{
		func(p gitRef) bool { return p.name == checkedOut },
		func(p gitRef) bool { return p.commit == head },
		func(p gitRef) bool { return p.name == "main" || p.name == "master" },
	} {
		if at := slices.IndexFunc(all, func(p gitRef) bool { return !p.tag && is(p) }); at >= 0 {
			return slices.Concat(all[at:at+1], all[:at], all[at+1:])
		}
	}
	return all
}

// listFirst lists the first few names.
func listFirst(names []string) string {
	const most = 5
	if len(names) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
	}
	return strings.Join(names, ", ")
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
