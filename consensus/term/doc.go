// Package term divides the delegates' chain into terms, records the conduct of each delegate in each term,
// and decides who gets a seat when a contract, the governor, governs the network. PROTOCOL.md specifies the
// rules, and explains why no governor can stall a network.
//
// Like an engine, the package has no clock, socket or disk, and it runs no contract. A driver keeps one
// [Roll], the state of terms and seats, for each block. It does the following for every new block, whether it
// produces or validates the block:
//
//	turn, _ := engine.Turn(header)
//	roll := parentRoll.Count(header, turn) // all that an idle block needs
//
//	// Execute the block, with the governor's calls of roll.Due(). Then ask the governor for the Election.
//	outcome := term.Outcome{Election: election, Called: true}
//
//	// The producer adds the heartbeats and evidence that its node has received,
//	roll, rider := pool.Propose(roll, header, outcome)
//	// and a validator checks that.
//	claims, err := term.ReadRider(rider, header, protocol, verifier)
//	roll = roll.Apply(outcome, claims)
//
//	operations := engine.Body(header.Parent, body, consensus.Change{After: electorate, Seated: roll.Seated})
//	body = consensus.JoinBody(rider, operations)
//
// The first Roll comes from Begin. A [Pool] collects the candidates' signed heartbeats ([Presence]) and the
// evidence of double signing that a node receives. The rider is the part of a block's body that carries them.
package term
