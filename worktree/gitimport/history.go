package gitimport

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/internal/gitcmd"
	"aergo/internal/hint"
	"aergo/internal/lists"
)

// commit is a git commit.
type commit struct {
	id        string
	parents   []*commit
	diffs     []*parentDiff // one per parent; a root commit has one, against the empty tree
	author    string
	date      time.Time // by its author
	committed time.Time
	message   string
	files     []location // one per data file; shared between commits in which no data file changed
	// outdated lists the files of an imported commit that its block may have otherwise.
	outdated   []int
	isCaughtUp bool // this run has given an imported commit a further block
}

// movedFirst sorts the indexes of files so that a file leaves its path before a new file takes it.
func (c *commit) movedFirst(files []int) []int {
	rank := func(i int) int {
		if len(c.parents) > 0 && c.parents[0].files[i].exists() {
			return 0
		}
		return 1
	}
	return slices.SortedStableFunc(slices.Values(files), func(a, b int) int { return rank(a) - rank(b) })
}

// blob is a revision of a file. The zero blob stands for no file.
type blob struct {
	id   string
	link bool // the file is a symbolic link
}

// change holds a file's blob in a parent commit and in its child.
type change struct{ before, after blob }

// parentDiff is the difference between a commit and one of its parents.
type parentDiff struct {
	from, to string            // commit IDs; from is empty for a root commit
	changes  map[string]change // keyed by path
	renamed  map[string]string // maps new paths to old paths; nil until findRenames is called
}

// commitFields is the rev-list format for the NUL-separated fields that follow a commit's ID.
const commitFields = "%x00%P%x00%aN%x00%at %ct%x00%B%x00"

// readHistory returns the commits that refs reach and the commits in known do not.
func (s *source) readHistory(refs []gitRef, known []string) (*history, error) {
	var tips bytes.Buffer
	for _, p := range refs {
		fmt.Fprintln(&tips, p.commit)
	}
	for _, id := range known {
		fmt.Fprintln(&tips, "^"+id)
	}
	out, err := s.run(&tips, "rev-list", "--topo-order", "--reverse", "--encoding=UTF-8", "--format="+commitFields, "--stdin", "--")
	if err != nil {
		return nil, err
	}
	const each = 5
	h := &history{byID: map[string]*commit{}}
	for f := strings.Split(string(out), "\x00"); len(f) > each; f = f[each:] {
		authored, committed, _ := strings.Cut(f[3], " ")
		c := &commit{
			id:     strings.TrimPrefix(strings.TrimSpace(f[0]), "commit "),
			author: f[2], date: parseSeconds(authored), committed: parseSeconds(committed), message: strings.TrimSpace(f[4]),
		}
		for _, id := range strings.Fields(f[1]) {
			if h.byID[id] == nil && len(known) == 0 {
				return nil, hint.With(fmt.Errorf("%w: rev-list printed %.8s without its parent %.8s", ErrGit, c.id, id), hintGitOutput)
			}
			c.parents, c.diffs = append(c.parents, h.base(id)), append(c.diffs, &parentDiff{from: id, to: c.id})
		}
		if len(c.parents) == 0 {
			c.diffs = []*parentDiff{{to: c.id}}
		}
		h.commits, h.byID[c.id] = append(h.commits, c), c
	}
	return h, nil
}

// parseSeconds reads a time in Unix seconds. Like git, it treats an unreadable one as 1970.
func parseSeconds(text string) time.Time {
	seconds, _ := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	return time.Unix(seconds, 0)
}

// has reports whether git has a commit. The ID comes from the ledger, and may be any text.
func (s *source) has(id string) (bool, error) {
	if !gitcmd.IsObjectID(id) {
		return false, nil
	}
	found, _, err := s.object(id + "^{commit}")
	return found == id, err
}

// committed returns the time at which a commit was committed.
func (s *source) committed(id string) (time.Time, error) {
	out, err := s.run(nil, "rev-list", "--timestamp", "--max-count=1", id, "--")
	seconds, _, _ := strings.Cut(string(out), " ")
	return parseSeconds(seconds), err
}

// firstParents returns a commit and its first parents, newest first.
func (s *source) firstParents(id string) ([]string, error) {
	out, err := s.run(nil, "rev-list", "--first-parent", id, "--")
	return strings.Fields(string(out)), err
}

// reaches reports whether one of tips is a commit or descends from it.
func (s *source) reaches(tips []string, id string) (bool, error) {
	input := id + "\n^" + strings.Join(tips, "\n^") + "\n"
	out, err := s.run(strings.NewReader(input), "rev-list", "--max-count=1", "--stdin", "--")
	return len(out) == 0, err
}

// blobsOf returns the files of a commit by path. The empty ID has none.
func (s *source) blobsOf(id string) (map[string]blob, error) {
	if id == "" {
		return nil, nil
	}
	files, _, err := s.list(id)
	all := make(map[string]blob, len(files))
	for _, p := range files {
		all[p.path] = p.blob
	}
	return all, err
}

// loadChanges fills in the diffs of commits with the changes to relevant paths. It reads no file contents.
func (s *source) loadChanges(commits []*commit, isRelevant func(path string) bool) error {
	var input bytes.Buffer
	var diffs []*parentDiff
	for _, c := range commits {
		for _, st := range c.diffs {
			fmt.Fprintln(&input, strings.TrimSpace(st.to+" "+st.from))
			diffs = append(diffs, st)
		}
	}
	if len(diffs) == 0 {
		return nil
	}
	out, err := s.run(&input, "diff-tree", "--stdin", "--always", "--root", "-r", "-z", "--raw", "--no-abbrev", "--no-renames")
	if err != nil {
		return err
	}
	var current *parentDiff
	for rest := string(out); rest != ""; {
		var head, path string
		head, rest, _ = strings.Cut(rest, "\x00")
		if len(diffs) > 0 && head == diffs[0].to {
			current, diffs = diffs[0], diffs[1:]
			continue
		}
		f := strings.Fields(strings.TrimPrefix(head, ":")) // old and new mode, old and new ID, status letter
		if current == nil || len(f) != 5 {
			return hint.With(fmt.Errorf("%w: unexpected output from diff-tree: %q", ErrGit, head), hintGitOutput)
		}
		path, rest, _ = strings.Cut(rest, "\x00")
		if isRelevant(path) {
			lists.Put(&current.changes, strings.Clone(path), change{blobOf(f[0], f[2]), blobOf(f[1], f[3])})
		}
	}
	if len(diffs) > 0 {
		return hint.With(fmt.Errorf("%w: diff-tree omitted commit %.8s", ErrGit, diffs[0].to), hintGitOutput)
	}
	return nil
}

// Modes of git tree entries.
const (
	modeNone      = "000000"
	modeLink      = "120000"
	modeSubmodule = "160000"
)

func blobOf(mode, id string) blob {
	if mode == modeNone || mode == modeSubmodule {
		return blob{}
	}
	return blob{id: strings.Clone(id), link: mode == modeLink}
}

// list returns the files of a commit in git's order, and the paths of its submodules.
func (s *source) list(id string) (files []location, submodules []string, err error) {
	out, err := s.run(nil, "ls-tree", "-r", "-z", "--full-tree", id)
	if err != nil {
		return nil, nil, err
	}
	for entry := range strings.SplitSeq(string(out), "\x00") {
		head, path, _ := strings.Cut(entry, "\t")
		switch f := strings.Fields(head); {
		case len(f) != 3:
		case f[0] == modeSubmodule:
			submodules = append(submodules, path)
		default:
			files = append(files, location{path, blobOf(f[0], f[2])})
		}
	}
	return files, submodules, nil
}

// findSimilar maps the new path to the old path of each file that git considers renamed in a diff, at 50%
// similarity.
func (s *source) findSimilar(st *parentDiff) (map[string]string, error) {
	out, err := s.run(nil, "diff-tree", "-r", "-z", "--name-status", "-M50%", "-l10000", "--diff-filter=R", st.from, st.to, "--")
	if err != nil {
		return nil, err
	}
	old := map[string]string{}
	for f := strings.Split(string(out), "\x00"); len(f) > 3; f = f[3:] {
		old[f[2]] = f[1]
	}
	return old, nil
}
