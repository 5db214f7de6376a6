// Package worktree keeps files beside a repository that show its tables, so that people edit
// tables with what they have.
//
// Which file shows which table is versioned: the table TiesTable has a row for each file, by its path
// below the folder that holds the repository. The rows that a file had from its table last are kept in the
// repository's own folder, as a copy of the file (record.go).
//
// That copy is the base with which package imports finds the edits in a file, and what its table has changed.
// One merge of the two says what each side lacks: Take gives the table its part, and Write the file. Where a
// cell has changed on both sides, the file keeps what it has. A file that was saved over newer rows descends
// from an earlier version than the copy (versions.go).
//
// The package changes tables only through the door of package repo. It refuses to follow links, to leave the
// folder, to write a file that it does not know, and to guess which of two values was meant.
package worktree
