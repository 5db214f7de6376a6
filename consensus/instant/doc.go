// Package instant is a consensus engine with instant finality, after Tendermint (Buchman, Kwon, Milosevic:
// The latest gossip on BFT consensus, 2018). A leader proposes a block, the delegates prevote and then
// precommit it, and a quorum of precommits makes it final. The engine asks for a block as soon as work
// arrives, and is idle otherwise. PROTOCOL.md specifies it.
//
// The engine is safe on any network while fewer than a third of the delegates are faulty, and makes progress
// while more than two thirds can reach each other. There are no forks, so a block becomes the head only when
// it is final. Stakes elect the delegates, hash chains order their turns, and a delegate that signs
// conflicting votes is convicted, all by the code of package dpos (rotation.go).
//
// # Voting and locking
//
// A height is decided in rounds, numbered from 0. In each round a delegate prevotes once and precommits once,
// each time for a block or for nil (the zero hash). A quorum is more than two thirds of the delegates, and a
// polka is a quorum of prevotes for one block in one round. Two rules keep the chain safe:
//
//   - A delegate precommits a block only in the round of its polka. It is then locked on that block, and the
//     lock replaces any earlier lock (precommit, signVote).
//   - A locked delegate prevotes another block only if that block has a polka of a later round than the lock
//     (lockAllows).
//
// The invariant: once a quorum has precommitted block A in round r, no other block gets a polka in round r or
// later, so no other block can become final. Any two quorums share an honest delegate. In round r that
// delegate has only one prevote. In a later round it is locked on A, and would prevote another block only
// after a polka for it since round r. So there can be no first such polka. The argument needs delegates to
// remember their votes, which is why a vote is on disk before it is sent (voteState).
//
// For example, take the delegates P, Q, R and S, of which three are a quorum. In round 0, P, Q and R prevote
// A, see the polka and precommit A. Only P receives all three precommits, and finalizes A. The others time
// out, and in round 1 S proposes B. Q and R are locked on A and prevote nil, so B gets at most two prevotes,
// even if P turns faulty. In round 2, Q proposes A again with its polka, and A becomes final everywhere.
//
// Had only Q seen the polka of round 0, no node could have finalized A. P, R and S would be free to give B a
// polka in round 1, and on seeing it Q would precommit B and move its lock from (A, round 0) to (B, round 1).
package instant
