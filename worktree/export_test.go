package worktree

// HasExcerpts reports whether the last comparison of a file has read only excerpts.
func (t *Tree) HasExcerpts(name string) bool {
	return t.editsCache[name] != nil && t.editsCache[name].Copy.IsExcerpt()
}
