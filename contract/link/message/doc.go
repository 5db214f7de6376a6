// Package message is the part of the contract aergo.links by which a contract calls a function of another
// ledger: at most once, and with an outcome that comes back.
//
// A message is a row of the sender's outbox. A proof of that row runs the function at the target, whose inbox
// keeps the outcome. A proof of the outcome, or that there is none after the deadline, runs the sender's
// handler. A hub receives a message and sends it on as one of its own; the first message gets the outcome of
// the second.
//
// Nothing that a relay chooses changes an outcome: not the steps that it states, the contract that it calls
// from, or the link that it names. All it can do is to come too late.
//
// The package refuses to know who carries proofs, and how they are checked: package link does that.
package message
