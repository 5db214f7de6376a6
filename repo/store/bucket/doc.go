// Package bucket keeps the folder of a repository in an object store, as a go-billy filesystem on which
// several changes happen as one.
//
// An object store can put, get and delete whole objects. It appends to none, renames none, and syncs no
// folder. What it offers since 2024 is a condition: to create an object only if there is none, and to replace
// one only if it is still what the writer has seen. One small object is enough for all else.
//
// # The objects
//
//	root          what the folder holds now; the only object that is ever replaced
//	parts/HASH    bytes of files, named by their SHA-256, written once and never changed
//	unnamed       the parts that the last Sweep has found in nobody's use
//
// The root (root.go) lists the files. Each is a run of parts, and behind them a tail that lies in the root
// itself. So a small change, such as the commit of a row, which appends to a pack, a pool and the operation
// log, is one request that replaces the root. When the tails of all files grow beyond some 48 KB they move
// into one new part. Small parts at the end of a file are joined meanwhile, so that a file that has grown by
// a million appends has a few dozen parts. When the root names many files, it moves its list into a part as
// well (the table), and begins a new one.
//
// # Several places
//
// A folder may lie in several places, in one store or more (stores.go). The root stays in the first, since
// one object has to decide, and names the others, which have parts alone. Each part says in which place it
// is. In the others, the root says where the first is.
//
// # A change
//
// What is written stays in this process until it is published: the parts are put first, and then the root is
// replaced under the condition that nobody else has replaced it. That request is the commit. Before it nobody
// sees anything, and a writer that dies leaves parts that nothing names. After it all of the change is there.
// So no order of writes has to be kept, and nothing is ever rolled back on the store.
//
// A file or folder that is synced publishes everything, as on a disk. Within Whole nothing is published
// before its end.
//
// Every root has a number that grows, so that no two are the same: tags of objects are mostly hashes of their
// content, and one that comes back would hide what happened between. It also names the newest changes. A
// writer that gets no answer, or whose request was repeated on the way, finds out by reading the root whether
// its change is there.
//
// # Writers
//
// A writer that loses the race for the root reads the new one, and puts its change on top if it touches other
// files. Writers of the same files would have to start over, which an import that reads a stream cannot do,
// and a long one would starve. So a lock lies in the root, too (lock.go). Its holder renews it now and then.
// A writer that sees it unchanged for a while, by its own clock, takes it over. The lock is for patience, not
// for safety: a holder that sleeps and comes back finds at its commit that it has lost the lock, and changes
// nothing.
//
// # Reading
//
// A process reads the root when it begins, which is a short answer if nothing has changed, and parts in
// blocks through a cache on the local disk (cache.go) whose size is bounded. A sequential reader gets more at
// a time, and the next requests are under way before it needs their answers (reader.go). New parts are put
// while the next ones are being written (upload.go). Both use their memory again (run.go): a process that
// touches new memory for each part spends more time on that than on the transfer.
//
// The package relies on the conditions, so Check tries a server with many writers before anything is trusted
// to it. It refuses to work without them. It knows no symbolic links, and keeps no times and no permissions.
package bucket
