// Package worktree mirrors a repository's tables as files beside it, so that people can edit them with their
// own tools.
//
// The set of tracked files is versioned: repo.TrackedFilesTable has a row for each file, keyed by its path
// below the repository's parent folder. Each clone also stores a "copy" of each file as it last matched its
// table (package record). Package importer uses that copy as the base of a three-way merge of the file's
// edits and the table's changes. [Tree.Stage] applies the file's edits to the table, and [Tree.Update]
// applies the table's changes to the file. Where both have changed a cell, the file keeps its value. If a
// program saves a file over rows that aergo wrote after the program opened it, the merge base is a version
// older than the copy (versions.go). Each file is owned by one clone, and only that clone's merge base is
// valid (package owner).
//
// [Commit] commits beside working files. README.md lists the parts of a Tree, and the packages below it.
//
// The package changes tables only through the repository's API. It does not follow links, write outside the
// folder unless the user has named the file, overwrite files that it does not know, or guess which of two
// values was meant.
package worktree
