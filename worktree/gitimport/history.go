package gitimport

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"

	"aergo/internal/hint"
)

// commit is a commit of git.
type commit struct {
	id      string
	parents []*commit
	steps   []*step // from each parent; a first commit has one, from nothing
	author  string
	date    time.Time
	message string
	files   []location // of each data file; commits in which none has changed share the slice
}

// blob is a revision of a file. The zero blob stands for no file.
type blob struct {
	id   string
	link bool // a symbolic one
}

// change is what a file was in a parent, and is in its child.
type change struct{ before, after blob }

// step is how a commit differs from one of its parents.
type step struct {
	from, to string            // ids of the commits; from is empty before a first commit
	changes  map[string]change // by path
	renamed  map[string]string // the old path of each file that has a new one; nil until somebody asks
}

// commitFields are the parts of a commit that rev-list prints behind its id, between zero bytes.
const commitFields = "%x00%P%x00%an%x00%at%x00%B%x00"

// commits returns all commits that the refs lead to, parents first.
func (s *source) commits(pointers []gitRef) ([]*commit, error) {
	var tips bytes.Buffer
	for _, p := range pointers {
		fmt.Fprintln(&tips, p.commit)
	}
	out, err := s.run(&tips, "rev-list", "--topo-order", "--reverse", "--encoding=UTF-8", "--format="+commitFields, "--stdin", "--")
	if err != nil {
		return nil, err
	}
	const each = 5
	var all []*commit
	known := map[string]*commit{}
	for f := strings.Split(string(out), "\x00"); len(f) > each; f = f[each:] {
		seconds, _ := strconv.ParseInt(f[3], 10, 64) // git too shows a date that it cannot read as 1970
		c := &commit{
			id:     strings.TrimPrefix(strings.TrimSpace(f[0]), "commit "),
			author: f[2], date: time.Unix(seconds, 0), message: strings.TrimSpace(f[4]),
		}
		for _, id := range strings.Fields(f[1]) {
			if known[id] == nil {
				return nil, hint.With(fmt.Errorf("%w: rev-list printed %.8s without its parent %.8s", ErrGit, c.id, id), hintGitOutput)
			}
			c.parents, c.steps = append(c.parents, known[id]), append(c.steps, &step{from: id, to: c.id})
		}
		if len(c.parents) == 0 {
			c.steps = []*step{{to: c.id}}
		}
		all, known[c.id] = append(all, c), c
	}
	return all, nil
}

// compare fills the steps of commits with the changes of the files that matter. It reads no file.
func (s *source) compare(commits []*commit, matters func(path string) bool) error {
	var asked bytes.Buffer
	var steps []*step
	for _, c := range commits {
		for _, st := range c.steps {
			fmt.Fprintln(&asked, strings.TrimSpace(st.to+" "+st.from))
			steps = append(steps, st)
		}
	}
	out, err := s.run(&asked, "diff-tree", "--stdin", "--always", "--root", "-r", "-z", "--raw", "--no-abbrev", "--no-renames")
	if err != nil {
		return err
	}
	var at *step
	for rest := string(out); rest != ""; {
		var head, path string
		head, rest, _ = strings.Cut(rest, "\x00")
		if len(steps) > 0 && head == steps[0].to {
			at, steps = steps[0], steps[1:]
			continue
		}
		f := strings.Fields(strings.TrimPrefix(head, ":")) // the modes and ids before and after, and a letter
		if at == nil || len(f) != 5 {
			return hint.With(fmt.Errorf("%w: unexpected output from diff-tree: %q", ErrGit, head), hintGitOutput)
		}
		if path, rest, _ = strings.Cut(rest, "\x00"); matters(path) {
			if at.changes == nil {
				at.changes = map[string]change{}
			}
			at.changes[strings.Clone(path)] = change{blobOf(f[0], f[2]), blobOf(f[1], f[3])}
		}
	}
	if len(steps) > 0 {
		return hint.With(fmt.Errorf("%w: diff-tree omitted commit %.8s", ErrGit, steps[0].to), hintGitOutput)
	}
	return nil
}

// Modes of the entries of git's trees.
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

// findSimilar returns the old path of each file that git takes for renamed in a step: half of it is the same.
func (s *source) findSimilar(st *step) (map[string]string, error) {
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
