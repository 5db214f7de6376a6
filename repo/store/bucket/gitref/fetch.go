package gitref

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"aergo/internal/gitcmd"
	"aergo/repo/store/bucket"
)

// One fetch asks for all refs that may hold the folder, and the first of them that exists does. These are
// their names in the mirror:
const (
	hiddenRef = "refs/fetched/hidden" // see Address.hidden
	namedRef  = "refs/fetched/named"
	// A clone's git push --mirror deletes the branches that it has not checked out, and leaves its copies of
	// them as refs/remotes/REMOTE/BRANCH. The next commit brings the branch back.
	copiesPrefix = "refs/fetched/copies/"
)

// tip is the state of the remote.
type tip struct {
	ref    string // on the remote: where commits go
	local  string // the name of ref in the mirror
	old    string // the commit at ref; empty if there is none
	commit string // the parent of the next commit: old, or a copy of the deleted branch
	tree
	fetched map[string]string // the commits of all fetched refs, by their names in the mirror
}

// tag returns the entity tag of the folder's root, or "" if there is no root.
func (t tip) tag() string {
	if t.root == nil {
		return ""
	}
	return t.commit
}

// refspecs returns the refspecs for all refs that may hold the folder. git fails if a ref is missing, but not
// if a pattern matches nothing, so each has a star in a place where it can hardly match anything.
func (at Address) refspecs() []string {
	pattern := func(ref, local string) string {
		kind, name, _ := strings.Cut(strings.TrimPrefix(ref, "refs/"), "/")
		return fmt.Sprintf("+refs/%s*%s/%s:%s*", kind[:len(kind)-1], kind[len(kind)-1:], name, local)
	}
	all := []string{pattern(at.ref, namedRef)}
	if at.hidden != "" {
		all = append(all, pattern(at.hidden, hiddenRef))
	}
	if branch, ok := strings.CutPrefix(at.ref, branchPrefix); ok {
		all = append(all, "+refs/remotes/*/"+branch+":"+copiesPrefix+"*")
	}
	return all
}

// fetch updates the mirror and r.tip.
func (r *Remote) fetch(ctx context.Context) error {
	if err := r.download(ctx, "--depth=1"); err != nil {
		return err
	}
	fetched, err := r.listFetched(ctx)
	if err != nil {
		return err
	}
	if r.tip.ref != "" && maps.Equal(fetched, r.tip.fetched) {
		return nil
	}
	t, err := r.readTip(ctx, fetched)
	if err != nil {
		return err
	}
	r.setTip(ctx, t, false)
	return nil
}

// download runs git fetch with an option for the depth.
func (r *Remote) download(ctx context.Context, depth string) error {
	if _, err := os.Stat(r.mirror.gitPath("objects")); err != nil && !r.mirror.isTemporary {
		_ = os.RemoveAll(filepath.Join(filepath.Dir(r.mirror.folder), "git")) // the mirror of aergo 0.5, with all history
	}
	if err := r.mirror.create(ctx); err != nil {
		return r.explainLocal(err)
	}
	if err := r.mirror.markUntidy(); err != nil {
		return err
	}

	fetch := func(depth ...string) error {
		options := []string{"fetch", "--quiet", "--prune", "--no-tags", "--no-prune-tags", "--no-recurse-submodules"}
		_, err := r.mirror.git(ctx, nil, slices.Concat(options, depth, []string{"--", r.at.url}, r.at.refspecs())...)
		return err
	}
	return bucket.Retry(ctx, r.pause, func() error {
		err := fetch(depth)
		if mentions(err, "does not support shallow") {
			err = fetch()
		}
		if failure, ok := errors.AsType[*gitcmd.Error](err); err == nil || ok && failure.Exit == 1 && !mentions(err, "^(error|fatal):") {
			return nil // with a depth, git fails without a word if no ref matches
		}
		return r.explainTransfer(err)
	})
}

func (r *Remote) listFetched(ctx context.Context) (map[string]string, error) {
	text, err := r.git(ctx, nil, "for-each-ref", "--format=%(refname) %(objectname)", "refs/fetched")
	all := map[string]string{}
	for line := range strings.Lines(text) {
		name, id, _ := strings.Cut(strings.TrimSpace(line), " ")
		all[name] = id
	}
	return all, err
}

// isOutdated reports whether another process has fetched or pushed a commit since this one last has.
func (r *Remote) isOutdated(ctx context.Context) bool {
	fetched, err := r.listFetched(ctx)
	return err == nil && len(fetched) > 0 && !maps.Equal(fetched, r.tip.fetched)
}

// readTip chooses among the fetched refs, and reads the chosen commit.
func (r *Remote) readTip(ctx context.Context, fetched map[string]string) (t tip, err error) {
	t = tip{ref: r.at.ref, local: namedRef, fetched: fetched}
	if fetched[hiddenRef] != "" {
		t.ref, t.local = r.at.hidden, hiddenRef
	}
	t.old, t.commit = fetched[t.local], fetched[t.local]
	if t.old == "" {
		copies, err := r.findCopies(ctx, fetched)
		if err != nil || len(copies) == 0 {
			return t, err
		}
		t.commit = fetched[copies[0]]
	}

	if t.tree, err = r.readTree(ctx, t.commit); err != nil {
		return t, err
	}
	if t.isBlocked || t.root == nil && !t.mayBeJoined() {
		return t, bucket.Reword(bucket.ErrOccupied, t.ref+" has files that are not aergo's",
			"name another branch after #, as in aergo share git+URL#prices")
	}
	return t, nil
}

// findCopies returns the mirror's names for the copies of the branch that hold a folder.
func (r *Remote) findCopies(ctx context.Context, fetched map[string]string) (names []string, _ error) {
	for _, name := range slices.Sorted(maps.Keys(fetched)) {
		if !strings.HasPrefix(name, copiesPrefix) {
			continue
		}
		t, err := r.readTree(ctx, fetched[name])
		if err != nil {
			return nil, err
		}
		if t.root != nil {
			names = append(names, name)
		}
	}
	return names, nil
}

// mayBeJoined reports whether a new folder may start in an existing ref: in the branch of a web site, or
// beside the files that hosts put into a new branch. Any other branch is more likely a mistake.
func (t tip) mayBeJoined() bool {
	if t.ref == branchPrefix+"gh-pages" || t.ref == branchPrefix+"pages" {
		return true
	}
	isUsual := regexp.MustCompile(`(?i)^(\..*|(readme|licen[cs]e|copying)(\..*)?|cname|(index|404)\.html)$`).MatchString
	for name := range t.others {
		if !isUsual(name) {
			return false
		}
	}
	return true
}
