// Package sheet presents the tables of a branch as spreadsheets, and holds each user's edits in a draft until
// they are committed.
//
// Every draft is a separate file outside the branch, so users never wait for each other. Each cell of a draft
// records the block at which its author saw the table. If another user has changed the cell since, the draft
// cannot be committed until its author has chosen a value. A commit is one signed batch, submitted like any
// other.
//
// Cells are text in the notation of the table's working file; ambiguous text is an error. The tables that
// aergo reserves for itself cannot be edited. The caller checks permissions.
package sheet
