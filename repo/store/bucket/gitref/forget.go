package gitref

import (
	"context"
	"crypto/sha1" // git's name for a blob
	"fmt"
	"strings"

	"aergo/repo/store/bucket"
)

// forgetHistory returns the parent for a commit from which no earlier root or part may be reached. That is no
// commit at all, unless other people have files in the ref. Their history is then made again without aergo's
// files, and their commits from before aergo came stay as they are.
func (r *Remote) forgetHistory(ctx context.Context) (parent string, err error) {
	if !r.tip.hasForeignFiles() {
		return "", nil
	}
	head := r.tip.commit
	if err := r.download(ctx, "--depth=2147483647"); err != nil { // all, also if nothing is missing
		return "", err
	}
	if r.isOutdated(ctx) {
		return "", bucket.ErrRaced
	}

	own, err := r.git(ctx, nil, "rev-list", "--reverse", "--topo-order", "--full-history", head, "--", rootName)
	first, _, _ := strings.Cut(own, "\n")
	if err != nil || first == "" {
		return head, err
	}
	before, err := r.git(ctx, nil, "rev-list", "--max-count=1", "--skip=1", "--first-parent", first)
	if err != nil {
		return "", err
	}
	before = strings.TrimSpace(before)

	const keptRef = "refs/kept"
	if _, err := r.git(ctx, nil, "update-ref", keptRef, head); err != nil {
		return "", err
	}
	defer func() { _, _ = r.git(ctx, nil, "update-ref", "-d", keptRef) }()
	args := []string{"fast-export", "--no-data", "--reencode=no", "--reference-excluded-parents", keptRef}
	if before != "" {
		args = append(args, "^"+before)
	}
	script, err := r.git(ctx, nil, append(args, "--", ":(top)", ":(top,exclude)"+rootName, ":(top,exclude)"+partsName)...)
	if err != nil || !strings.Contains(script, "commit "+keptRef+"\n") {
		return before, err
	}
	if _, err := r.git(ctx, []byte(script), "fast-import", "--quiet", "--force"); err != nil {
		return "", err
	}
	parent, err = r.git(ctx, nil, "rev-parse", "--verify", keptRef)
	if err != nil {
		return "", err
	}
	parent = strings.TrimSpace(parent)

	// An erasure must not rest on git's choice of the commits to export.
	if left, err := r.git(ctx, nil, "rev-list", "--full-history", parent, "--", rootName); err != nil || left != "" {
		return before, err
	}
	return parent, nil
}

// hasForeignFiles reports whether anybody has added a file to the tree, or has changed its README.
func (t tree) hasForeignFiles() bool {
	ownReadme := fmt.Sprintf("%x", sha1.Sum(fmt.Appendf(nil, "blob %d\x00%s", len(readme), readme)))
	for name, e := range t.others {
		if name != readmeName || e.id != ownReadme {
			return true
		}
	}
	return false
}

// deleteCopies deletes the copies of the branch that git push --mirror has left, which have its history.
func (r *Remote) deleteCopies(ctx context.Context) error {
	copies, err := r.findCopies(ctx, r.tip.fetched)
	if err != nil || len(copies) == 0 || r.tip.local == hiddenRef {
		return err
	}
	if r.tip.old == "" { // the branch must be back first
		if err := r.pushTree(ctx, r.tip.tree, r.tip.commit); err != nil {
			return err
		}
	}
	for _, name := range copies {
		ref := "refs/remotes/" + strings.TrimPrefix(name, copiesPrefix) + "/" + strings.TrimPrefix(r.at.ref, branchPrefix)
		if err := r.push(ctx, ref, r.tip.fetched[name], "", true); err != nil {
			return err
		}
		if _, err := r.git(ctx, nil, "update-ref", "-d", name); err != nil {
			return err
		}
		delete(r.tip.fetched, name)
	}
	return nil
}
