// Package edit has the verbs that make transactions and blocks on local branches: apply, commit, merge and
// revert. It also has the verbs for branches, tags and contracts.
//
// Package importer takes in files, package resolve decides what merges leave open, package remote handles the
// blocks of other repositories, and package mempool the submissions of others.
package edit
