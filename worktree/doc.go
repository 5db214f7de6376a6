// Package worktree mirrors a repository's tables as files beside it, so that people can edit them with their
// own tools.
//
// Which files are tracked is versioned: TiesTable has a row for each file, keyed by its path below the
// repository's parent folder. The repository also stores a copy of each file as it last matched its table
// (record.go). Package importer uses that copy as the base of a three-way merge of the file's edits and the
// table's changes. [Tree.Stage] applies the file's side to the table, and [Tree.Write] the table's side to
// the file. Where both have changed a cell, the file keeps its value. A file that was saved over newer rows
// descends from a version older than the copy (versions.go). Each file is owned by one clone, whose base is
// the only valid one (owner.go).
//
// The package changes tables only through the repository's API. It does not follow links, write outside the
// folder unless the user has named the file, overwrite files that it does not know, or guess which of two
// values was meant.
package worktree
