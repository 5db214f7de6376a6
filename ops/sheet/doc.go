// Package sheet shows the tables of a branch as a spreadsheet does, and keeps what each person has typed into
// them until they commit it.
//
// A person's draft lies beside the branch, in a file of its own, so that nobody waits for anybody. Each cell
// of it names the block in which its author saw the table. A cell that somebody else has changed since is a
// clash: the draft cannot be committed before its author has chosen. A commit is one signed batch, submitted
// like any other.
//
// Cells are texts in the notation of the table's working file. The package refuses to guess what a text
// means, to overwrite what an author has not seen, and to change the tables that aergo keeps for itself. It
// knows no rights.
package sheet
