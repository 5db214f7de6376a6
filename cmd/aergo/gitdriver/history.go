package gitdriver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"aergo/worktree/filemerge"
)

// mergedHeads returns the commits that git merge is merging. A driver learns them only from the environment.
func mergedHeads() (ids []string) {
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if id, ok := strings.CutPrefix(name, "GITHEAD_"); ok && len(id) >= 40 {
			ids = append(ids, strings.ToLower(id))
		}
	}
	return ids
}

// checkCounters fails unless git's history shows that the sides' changes of counters are different ones.
// sums is the number of counters that the merge has added up, if known.
func (j *mergeJob) checkCounters(ctx context.Context, sums int) error {
	counters, err := filemerge.FindCounters(j.File, j.Versions)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(counters, func(c *filemerge.Counters) bool { return c.Len() >= max(sums, 1) }) {
		if sums > 0 {
			return errors.New("their rows cannot be followed through history; state a key with aergo-key")
		}
		return nil
	}
	histories, err := j.histories(ctx)
	if err != nil {
		return err
	}
	chance := ""
	for _, h := range histories {
		for _, c := range counters {
			found, err := c.Repeated(h)
			if err != nil {
				return err
			}
			if found.IsChance {
				chance = found.ID
			} else if found.ID != "" {
				return fmt.Errorf("both sides seem to have a change of commit %.8s, as after a squash or a cherry-pick", found.ID)
			}
		}
	}
	if chance != "" {
		j.warn(fmt.Sprintf("two equal changes of a counter were added up; correct it if commit %.8s contains a copy of the other", chance))
	}
	return nil
}

// histories returns the history of a merge, or those of the commits that may be being picked or rebased.
func (j *mergeJob) histories(ctx context.Context) ([]filemerge.History, error) {
	if _, err := j.git(ctx, "rev-parse", "--quiet", "--verify", "HEAD"); isDifference(err) {
		return nil, nil
	}
	blobs, err := j.gitWords(ctx, append([]string{"hash-object", "--no-filters", "--"}, j.files...)...)
	if err != nil {
		return nil, err
	}
	tips := append([]string{"HEAD"}, mergedHeads()...)
	if len(tips) == 1 {
		return j.pickHistories(ctx, blobs)
	}
	for level := 0; level < j.depth && len(tips) == 2; level++ {
		if tips, err = j.gitWords(ctx, append([]string{"merge-base", "--all"}, tips...)...); err != nil {
			return nil, err
		}
	}
	if len(tips) != 2 {
		return nil, errors.New("more than two branches are being merged")
	}
	h, err := j.history(ctx, tips[0], tips[1], blobs)
	return []filemerge.History{h}, err
}

// pickHistories returns a history for each commit that has made their version.
func (j *mergeJob) pickHistories(ctx context.Context, blobs []string) (all []filemerge.History, _ error) {
	commits, err := j.log(ctx, "--all", "--reflog", "--no-merges", "--find-object="+blobs[2])
	if err != nil {
		return nil, err
	}
	for _, c := range commits {
		if c.After != blobs[2] {
			continue
		}
		_, err := j.git(ctx, "merge-base", "--is-ancestor", c.ID, "HEAD")
		if err == nil && c.Before == blobs[1] {
			return nil, fmt.Errorf("the branch already has commit %.8s", c.ID)
		}
		if err == nil {
			continue
		}
		if !isDifference(err) {
			return nil, err
		}
		h, err := j.history(ctx, "HEAD", c.ID, blobs)
		if err != nil {
			return nil, err
		}
		if c.Before == blobs[1] { // otherwise it is a merge by another command
			h.Picked = c.ID
		}
		all = append(all, h)
	}
	if isPick := func(h filemerge.History) bool { return h.Picked != "" }; slices.ContainsFunc(all, isPick) {
		all = slices.DeleteFunc(all, func(h filemerge.History) bool { return !isPick(h) })
	}
	return all, nil
}

func (j *mergeJob) history(ctx context.Context, ours, theirs string, blobs []string) (h filemerge.History, _ error) {
	paths := []string{"--", ":(top,literal)" + j.path}
	changes, err := j.git(ctx, "diff-tree", "-r", "-z", "--diff-filter=AD", ours, theirs)
	if err != nil {
		return h, err
	}
	for fields := strings.Split(string(changes), "\x00"); len(fields) > 2; fields = fields[2:] {
		if strings.Contains(fields[0], blobs[0]) || strings.Contains(fields[0], blobs[2]) { // a side has renamed the file
			paths = append(paths, ":(top,literal)"+fields[1])
		}
	}
	h.Load = func(id string) ([]byte, error) {
		if isZero(id) {
			return nil, nil
		}
		return j.git(ctx, "cat-file", "blob", id)
	}
	if h.Ours, err = j.commitsOf(ctx, ours, theirs, paths); err != nil {
		return h, err
	}
	h.Theirs, err = j.commitsOf(ctx, theirs, ours, paths)
	return h, err
}

// maxLater is the number of commits after a side's last that are looked at.
const maxLater = 100

// commitsOf returns the commits that a side has and the other lacks, and then those that follow on branches.
func (j *mergeJob) commitsOf(ctx context.Context, side, other string, paths []string) ([]filemerge.Commit, error) {
	commits, err := j.log(ctx, append([]string{other + ".." + side}, paths...)...)
	if err != nil {
		return nil, err
	}
	if err := j.addOtherFiles(ctx, commits, side, other); err != nil {
		return nil, err
	}
	later, err := j.log(ctx, append([]string{"--ancestry-path", "--branches", "--remotes", "^" + side}, paths...)...)
	for _, c := range later[:min(len(later), maxLater)] {
		c.IsLater = true
		commits = append(commits, c)
	}
	return commits, err
}

// addOtherFiles sets the fields of a side's commits that need the history of all files.
func (j *mergeJob) addOtherFiles(ctx context.Context, commits []filemerge.Commit, side, other string) error {
	all, err := j.log(ctx, "--no-merges", "--no-renames", other+".."+side)
	if err != nil {
		return err
	}
	versions, tip := map[string][]string{}, ""
	for _, c := range all {
		versions[c.ID], tip = append(versions[c.ID], c.After), c.ID
	}
	for i, c := range commits {
		commits[i].IsTip = c.ID == tip
		commits[i].Others = slices.DeleteFunc(slices.Clone(versions[c.ID]), func(id string) bool { return id == c.After || isZero(id) })
	}
	return nil
}

func isZero(id string) bool { return strings.Trim(id, "0") == "" }

// log returns commits, once for each file that they change.
func (j *mergeJob) log(ctx context.Context, args ...string) (commits []filemerge.Commit, _ error) {
	const options = "-c log.follow=false -c log.diffMerges=separate log --raw --no-abbrev --no-color --no-show-signature -M1% -m " +
		"--full-history --sparse --topo-order --reverse --format=%x00%H,%P%x00%at%x00%ct%x00%ae%s%x00%B%x00"
	out, err := j.git(ctx, append(strings.Fields(options), args...)...)
	if err != nil {
		return nil, err
	}
	for f := strings.Split(string(out), "\x00")[1:]; len(f) >= 6; f = f[6:] {
		id, parents, _ := strings.Cut(f[0], ",")
		c := filemerge.Commit{ID: id, IsMerge: strings.Contains(parents, " "), Authorship: f[1] + f[3], IsRewritten: f[1] != f[2], Message: f[4]}
		if _, err := fmt.Sscan(f[1]+" "+f[2], &c.Written, &c.Committed); err != nil {
			return nil, fmt.Errorf("the dates of commit %.8s: %w", id, err)
		}
		for line := range strings.Lines(f[5]) {
			if words := strings.Fields(line); len(words) > 4 {
				c.Before, c.After = words[2], words[3]
				commits = append(commits, c)
			}
		}
	}
	return commits, nil
}
