// Package access decides who may do what in a repository.
//
// Every handle of a repository has an [Actor], and every question about rights goes to [Authorize]: before a
// change, and before a page offers a button. [ListRights] gives the same answers with their reasons.
// internal/lint keeps other packages of ops, net and server from reading permissions themselves. Whether a
// finished block is valid is another matter, which its edition fixes; see package branch.
package access
