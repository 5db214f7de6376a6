// Package gitimport turns the history of a git repository into that of a ledger. Data files become tables, and
// commits become batches with their authors' names and dates. Merges, branches and tags are kept. The
// importing user signs everything.
//
// It reads only the output of git's plumbing commands and what Git LFS has fetched, and writes only through a
// repository's door. It skips and reports files and revisions that are not tables.
package gitimport
