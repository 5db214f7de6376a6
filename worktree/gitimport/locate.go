package gitimport

import (
	"path"
	"slices"
	"strings"
)

// location is the path and blob of a data file in a commit. A zero blob means that the file is absent; the
// path, if set, is then where the file is expected to appear.
type location struct {
	path string
	blob blob
}

func (p location) exists() bool { return p.blob.id != "" }

// locateBack finds the locations of the data files in the ancestors of the commits in which they are known.
// No two data files ever share a location.
func (s *source) locateBack(commits []*commit) error {
	for _, c := range slices.Backward(commits) {
		if c.files == nil {
			continue
		}
		for i, parent := range c.parents {
			before, err := s.followDiff(c.files, c.diffs[i], true)
			if err != nil {
				return err
			}
			parent.files = mergeLocations(parent.files, before)
		}
	}
	return nil
}

// locateForward finds the locations of the data files in the descendants of the commits in which they are
// known. A commit without parents has them at the expected paths.
func (s *source) locateForward(commits []*commit, expected []location) error {
	if len(expected) == 0 {
		return nil
	}
	for _, c := range commits {
		for i, st := range c.diffs {
			before := expected
			if len(c.parents) > 0 {
				before = c.parents[i].files
			} else if c.files != nil {
				break
			}
			after, err := s.followDiff(before, st, false)
			if err != nil {
				return err
			}
			c.files = mergeLocations(c.files, after)
		}
	}
	return nil
}

// followDiff takes the locations of files in one of the two commits that the diff st compares, and returns
// their locations in the other commit. It goes from the child to the parent if back is set, and otherwise
// from the parent to the child.
func (s *source) followDiff(files []location, st *parentDiff, back bool) ([]location, error) {
	if len(st.changes) == 0 {
		return files, nil
	}
	near := func(path string) blob { return st.changes[path].side(!back) }
	far := func(path string) blob { return st.changes[path].side(back) }
	out := slices.Clone(files)
	moved := map[string]bool{}
	for i, p := range files {
		if _, changed := st.changes[p.path]; !changed || near(p.path) != p.blob {
			continue // the file is unchanged, or a different file has its path
		}
		out[i].blob = far(p.path)
		if out[i].exists() || !p.exists() {
			continue
		}
		if err := s.findRenames(st); err != nil {
			return nil, err
		}
		if other := st.otherName(p.path, back); far(other).id != "" {
			out[i], moved[other] = location{other, far(other)}, true
		}
	}
	for i, p := range files {
		if moved[p.path] { // a renamed file has this path on the other side
			out[i] = location{}
		}
	}
	if slices.Equal(out, files) {
		return files, nil
	}
	return out, nil
}

func (c change) side(before bool) blob {
	if before {
		return c.before
	}
	return c.after
}

// mergeLocations combines two lists that give the location of each file in a commit. A file gets its location
// from known or, if it is absent there, from more, unless another file has that location.
func mergeLocations(known, more []location) []location {
	if known == nil {
		return more
	}
	out := known
	for i, p := range more {
		if known[i].exists() || !p.exists() || slices.Contains(out, p) {
			continue
		}
		out = slices.Clone(out)
		out[i] = p
	}
	return out
}

// otherName returns the old path of a renamed file if back is set, and its new path otherwise. It returns ""
// if the file was not renamed.
func (st *parentDiff) otherName(path string, back bool) string {
	if back {
		return st.renamed[path]
	}
	for now, old := range st.renamed {
		if old == path {
			return now
		}
	}
	return ""
}

// findRenames fills in st.renamed. Besides the renames that git detects, it includes files that kept their
// base name but changed their folder or extension, however much their content changed.
func (s *source) findRenames(st *parentDiff) (err error) {
	if st.renamed != nil {
		return nil
	}
	st.renamed = map[string]string{}
	gone, added := map[string][]string{}, map[string][]string{} // keyed by lower-case stem
	for p, c := range st.changes {
		if name := strings.ToLower(stemOf(p)); c.after.id == "" {
			gone[name] = append(gone[name], p)
		} else if c.before.id == "" {
			added[name] = append(added[name], p)
		}
	}
	if len(gone) == 0 || len(added) == 0 {
		return nil
	}
	if st.renamed, err = s.findSimilar(st); err != nil {
		return err
	}
	for name, now := range added {
		if old := gone[name]; len(now) == 1 && len(old) == 1 && st.renamed[now[0]] == "" && st.otherName(old[0], false) == "" {
			st.renamed[now[0]] = old[0]
		}
	}
	return nil
}

// stemOf returns the name of a file without its folder and extension.
func stemOf(file string) string { return strings.TrimSuffix(path.Base(file), path.Ext(file)) }
