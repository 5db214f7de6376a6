// Package ref stores the mutable names of a repository: the block of each branch, tag and remote branch, and
// which of them is checked out.
//
// A ref is a small text file that is replaced atomically. Every change is a compare-and-set, so no writer
// overwrites a value that it has not seen. A [Store] serializes its own changes. Processes are serialized by
// the repository's lock, which a writer must hold from before it reads until after it writes. Readers need no
// lock.
//
// A file that is not exactly as a Store would write it is reported as damaged. The package cannot change
// several refs atomically, keeps no history (see package oplog), and does not check that the named blocks
// exist.
//
// # Files
//
//	HEAD                    what is checked out
//	branches/NAME           a branch
//	tags/NAME               a tag
//	remotes/REMOTE/NAME     a branch as it was last seen on a remote
//
// In a file name, each slash of NAME becomes "~", which names cannot contain. So the branches a and a/b can
// coexist. A name that the disk cannot hold is written as "^" and its bytes in hex: see [Locate].
//
// A file begins with the lines "aergo-ref 1" and "kind K", where K is head, branch, tag or remote. One "KEY
// VALUE" line follows for each field of the record, in the order of the Go struct, with keys in lower case.
// Hashes are 64 lower-case hex digits, numbers are decimal without leading zeros, and "-" stands for no hash
// or no name. The last line is "crc" and eight hex digits: the CRC-32C of all bytes before it. Every line
// ends in a line feed, and a record has exactly one encoding. Files that begin with a dot are left over from
// interrupted changes; Clean removes them. Files of other programs, such as desktop.ini or a sync client's
// copy of a ref, are skipped and never removed.
package ref
