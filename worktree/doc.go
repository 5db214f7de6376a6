// Package worktree keeps a repository's tables as files beside it, so that people can edit them with their
// own tools.
//
// The mapping of files to tables is versioned: TiesTable has a row for each file, keyed by its path below the
// repository's parent folder. A copy of each file as it last matched its table is kept inside the repository
// (record.go).
//
// That copy is the base against which package importer finds the file's edits and the table's changes. Merging
// the two tells what each side lacks: Take updates the table, and Write the file. Where both have changed a
// cell, the file keeps its value. A file that was saved over newer rows descends from a version older than
// the copy (versions.go). A file belongs to one clone, whose base is the only valid one (owner.go).
//
// The package changes tables only through repo.Door. It refuses to follow links, to leave the folder, to
// overwrite a file that it does not know, and to guess which of two values was meant.
package worktree
