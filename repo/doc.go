// Package repo is the door to a repository: one method for each verb.
//
// A command, a script's call and a remote's request all come in here. What returns without an error is
// durable; what returns an error has changed nothing. The work is done in the rooms below, each a package:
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
// The package refuses to know terminals, arguments or environment variables (cmd/aergo), and networks (Remote).
package repo
