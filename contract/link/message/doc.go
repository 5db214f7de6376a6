// Package message is the part of the contract aergo.links by which a contract calls a function of another ledger: at
// most once, and with an outcome that comes back.
//
// A message is a row of the sender's outbox. Whoever proves that row to the target has the function run, and the target's
// inbox keeps the outcome. Whoever proves that to the sender, or that there is none after the deadline, has the sender's
// handler run. A hub receives a message and sends it on as one of its own; its outcome is that of the onward one.
//
// Nothing that a relay chooses changes an outcome: not the steps that it states, the contract that it calls from, or the
// link that it names. All it can do is to come too late.
//
// The package refuses to know how facts about another ledger are checked, which is package link, and who carries them.
package message
