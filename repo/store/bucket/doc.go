// Package bucket stores the folder of a repository in an object store, as a go-billy filesystem on which
// several changes can be published atomically.
//
// An object store can put, get and delete whole objects, but cannot append, rename or sync. It does offer
// conditional writes: create an object only if it is absent, or replace it only if it is unchanged. The
// package builds everything on conditional writes of one small object.
//
// # Objects
//
//	root          the current content of the folder; the only object that is ever replaced
//	parts/HASH    file data, named by its SHA-256 and immutable
//	unnamed       the parts that the last Sweep found unreferenced
//
// The root (root.go) lists the files. Each file is a sequence of parts, followed by a tail that is stored in
// the root itself. So a small change, such as a commit that appends to a pack, a pool and the operation log,
// is a single request. When all tails together exceed about 48 KB they move into one new part. Small parts at
// the end of a file are joined at the same time, so a file built by a million appends has a few dozen parts.
// When the root lists many files, it moves the list into a part too, called the table.
//
// # Several locations
//
// A folder may span several locations, in one or more stores (stores.go). The root stays in the first,
// because a single object must decide each commit. The other locations hold only parts, and a root that
// redirects to the first. Each part records its location.
//
// A [Carrier] holds the same objects in a git remote (package gitref) or a web site (package site).
//
// # Commits
//
// Writes stay in this process until they are published: the parts are uploaded, and then the root is replaced
// on the condition that it is unchanged. That request is the commit. Before it, readers see nothing, and a
// writer that dies leaves only unreferenced parts. After it, they see the whole change. So writes need no
// ordering and no rollback.
//
// Syncing a file or folder publishes all writes. Inside Folder.Whole, nothing is published until the end.
//
// Every root has an increasing number. Entity tags are usually content hashes, so without it a root could
// repeat and hide the changes in between. The root also lists the ids of the latest changes, so that a writer
// whose request timed out or was retried can find out whether it committed.
//
// # Writers
//
// A writer that loses the race for the root reads the new one, and reapplies its change if that touches other
// files. Writers of the same files would have to start over, which a streaming import cannot do, and long
// writers would starve. So the root also holds a lease (lock.go), which its holder renews periodically. A
// writer that sees the lease unchanged for long enough, by its own clock, takes it over. Safety does not
// depend on the lease: a holder that was suspended finds at its commit that it has lost the lease, and
// changes nothing.
//
// A carrier has no leases, since each would be a commit (claim.go). There [Folder.Batch] joins all changes of
// an operation into one commit, and runs the operation again if another writer was first.
//
// # Reading
//
// A process reads the root at its start, which is cheap if it is unchanged, and reads parts in blocks through
// a bounded cache on the local disk (cache.go). Sequential reads use larger requests and read ahead
// (reader.go). Parts are uploaded while the next ones are written (upload.go). Both directions recycle their
// buffers, because faulting in fresh memory for each part takes longer than the transfer.
//
// All clients retry by one policy (retry.go).
//
// [Check] tests a server's conditional writes before any data is trusted to it. The filesystem has no
// symbolic links, times or permissions.
package bucket
