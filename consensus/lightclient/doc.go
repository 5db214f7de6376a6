// Package lightclient verifies facts about a repository without a copy of it: that a block of the delegates'
// chain is final, that a row had a value at a block, and that a repository's history is append-only. It also
// makes the records that prove these facts. FORMAT.md specifies them.
//
//   - A Finality proves the newest certified block, and the branches and tags after it. It contains every
//     change of delegates since the founding.
//   - A Proof also proves the value of a row at a block, or that there is no such row. In a repository
//     without a network the owner's seal replaces the delegates' certificates.
//   - A checkpoint is the log of all final blocks in the format of transparency logs. Witnesses can
//     countersign it without knowing anything about ledgers.
//   - Compare detects that a history was rolled back or split.
//
// The caller passes a Trust with the keys that it trusts; there are no built-in keys. The package does not
// access a repository, a clock or the network.
package lightclient
