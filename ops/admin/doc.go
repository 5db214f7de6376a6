// Package admin has the operations of a repository's administrators. It reads and changes the Directory, the
// ledger of identities, roles, grants and network settings, whose rules are in package consensus/directory.
// It also upgrades a repository to a newer edition.
//
// A [FoundingFile] creates a ledger, and later its network; docs/operating/governance.md specifies it. A
// founding is all or nothing: it runs the ordinary operations on refs in memory, and writes the result as one
// change.
//
// [HealthOf] assesses a network from the view of one node, for /readyz, the metrics, the log, doctor, network
// status and the Network page alike. It reads no clock or file; package net/monitor collects its input.
package admin

import "aergo/ops/plumbing"

// Service provides the operations of this package for one repository.
type Service struct{ repo *plumbing.Repository }

// Of returns the operations for a repository.
func Of(r *plumbing.Repository) Service { return Service{r} }
