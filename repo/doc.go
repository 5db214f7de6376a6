// Package repo is the door to a repository: one method for each verb.
//
// Commands, programs and remote requests all come in here. A call that returns no error is durable, and one
// that returns an error has changed nothing. Package local opens a repository. These packages do the work:
//
//	maintain    verify, fsck, gc
//	remote      clone, fetch, pull, push, proofs
//	govern      the Directory, and the network that it founds
//	mempool     submissions, receipts and their blocks
//	resolve     decisions about what merges leave open
//	edit        verbs that make transactions and blocks
//	explain     why a transaction is excluded
//	query       rows, history, differences
//	finality    what a network has agreed on for good
//	walk        what blocks lead to, and whether they are valid
//	plumbing    folder, lock, settings, changes that happen as a whole, revisions
//	exchange    what repositories say to each other
//
// The package knows no terminals, arguments or environment variables (cmd/aergo), and no networks (Remote).
package repo
