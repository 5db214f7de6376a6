// Package rewrite takes work back. It drops or rewrites pending transactions and the newest blocks of a
// branch, and reverts older ones by a new commit.
//
// Dropping a published block fails in package plumbing unless the request forces it. Dropped blocks stay in
// the store until garbage collection. Each method is a single operation, which an undo reverses.
package rewrite
