// Package message lets a contract call a function on another ledger, at most once, and receive the outcome.
// It is a part of the contract aergo.links.
//
// A message is a row in the sender's outbox. A proof of that row runs the function on the target, whose inbox
// stores the outcome. A proof of the outcome, or of its absence after the deadline, runs the sender's
// handler. A hub receives a message and forwards it as a message of its own; the first message then gets the
// outcome of the second.
//
// A relay cannot influence an outcome by its choice of step limit, calling contract or link. It can only
// deliver too late.
//
// Package link checks the proofs. Carrying them between ledgers is the work of relays.
package message
