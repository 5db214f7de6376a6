// Package admin reads and changes a repository's Directory, the ledger of identities, roles, grants and
// network settings. It also upgrades a repository to a newer edition.
//
// Package consensus/directory defines which changes of a Directory are valid.
package admin
