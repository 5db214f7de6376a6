// Package gitimport converts the history of a git repository into that of a ledger. Data files become tables,
// and commits become batches with their authors' names and dates. Merges, branches and tags are preserved.
// The importing user signs everything.
//
// It reads only the output of git's plumbing commands and the files that Git LFS has fetched, and writes only
// through the repository's API. It skips and reports files and revisions that are not tables.
package gitimport
