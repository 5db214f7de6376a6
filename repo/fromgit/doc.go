// Package fromgit turns the history of a git repository into that of a ledger: its data files into tables,
// its commits into batches with the names and dates of their authors, its merges into merges, its branches
// and tags into branches and tags. Everything is signed by whoever imports it.
//
// It refuses to read anything but what the plumbing commands of git print and what Git LFS has fetched, and
// to write anything but through a repository's door. It goes on where a file or a revision is no table, and
// says so.
package fromgit
