// Package worktree keeps files beside a repository that show its tables, so that people edit
// tables with what they have.
//
// Which file shows which table is versioned: the table TiesTable has a row for each file, by its path
// below the folder that holds the repository. The rows that a file had from its table last are kept in the
// repository's own folder, as a copy of the file.
//
// Everything is a list of changes since that copy (changes.go): the edits in the file (edits.go, versions.go)
// and what the table has changed (since.go). One merge of the two says what each side lacks. Take gives the
// table its part, Write the file, and ImportSince is Take for a file whose copy is the table at a revision.
// Where a cell has changed on both sides, the file keeps what it has.
//
// The package changes tables only through the door of package repo. It refuses to follow links, to leave the
// folder, to write a file that it does not know, and to guess which of two values was meant.
package worktree
