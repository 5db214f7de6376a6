// Package term divides the delegates' chain into terms, counts what each delegate does in them, and decides
// who gets a seat when a contract governs the network. PROTOCOL.md specifies the rules, and explains why no
// governor can stall a network.
//
// Like an engine, the package has no clock, socket or disk, and it runs no contract. A driver keeps one Roll
// for each block, and does this for every new block, whether it produces or validates it:
//
//	turn, _ := engine.Turn(header)
//	roll := parentRoll.Count(header, turn) // all that an idle block needs
//
//	// Execute the block, with the governor's calls of roll.Due(). Then ask the governor for the Election.
//	outcome := term.Outcome{Election: election, Called: true}
//
//	// The producer adds what its node has heard from others,
//	roll, rider := pool.Propose(roll, header, outcome)
//	// and a validator checks that.
//	claims, err := term.ReadRider(rider, header, protocol, verifier)
//	roll = roll.Apply(outcome, claims)
//
//	operations := engine.Body(header.Parent, body, consensus.Change{After: electorate, Seated: roll.Seated})
//	body = consensus.JoinBody(rider, operations)
//
// The first Roll comes from Begin. A Pool collects the presences and the evidence that a node receives.
package term
