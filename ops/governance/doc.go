// Package governance asks the Directory, and the contract that it names as governor, for a ledger's rules. It
// only reads.
//
// A [Charter] has the rules for a network's next block: who can be elected, who may extend the default
// branch, whose submissions have priority, which amendment is due, and who receives what. It depends only on
// the heads of the Directory and of the default branch, so all nodes agree on it whatever their consensus
// engine. If the contract fails to answer, the network continues as if there were no governor, and Notices
// gives the reason.
//
// The governor also sets fees and keeps their accounts. A [Tariff] prices each [BillItem] of a delegate's
// turn, and [MakeBill] adds them up by payer. The [Bill] gives the first and last calls of the system block,
// which charges the turn's fees. consensus/directorytree/FORMAT.md has the rules.
//
// All code that reads, sends or stores the contents of files gets its blobstore.Gate here; see [GateFor].
package governance
