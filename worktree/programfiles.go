package worktree

import "slices"

// ProgramFiles returns the patterns, in lower case, of the JSON, YAML and TOML files that configure programs.
func ProgramFiles() []string { return slices.Clone(toolFiles) }
