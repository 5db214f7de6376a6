// Package plumbing provides the open Repository on which all operations build: its folder, configuration,
// lock, refs and objects.
//
// Every operation that moves a ref or changes pending transactions goes through [Repository.Update]. It
// prepares a [Change], which is checked, applied atomically and recorded in the operation log, from where
// [Repository.Undo] can take it back. Readers take no lock, and use [Repository.ReadConsistent] if they read
// several refs. [Repository.Resolve] turns a revision such as master~2 into a block.
//
// The package enforces the rules that hold for all changes, but implements no commands. The commands are in
// packages edit, remote and their neighbors.
package plumbing
