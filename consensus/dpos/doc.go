// Package dpos is a consensus engine with delegated proof of stake. Elected delegates take turns producing
// blocks, and each block's header also carries its producer's votes for earlier blocks. Time is divided into
// slots of one block each, slots into rounds, and rounds into terms. PROTOCOL.md specifies the rules.
//
//   - Stake votes elect the delegates of a term: ledger.go, set.go, electorate.go.
//   - The schedule gives each delegate one slot per round, and one delegate a second slot. The order is
//     derived from in-values, the successive preimages of a hash chain that each delegate has registered in
//     advance: schedule.go, package hashchain.
//   - Votes in headers make blocks final, as in Lisk-BFT: votes.go, tallies.go.
//   - The state of a chain is a function of its blocks, and a snapshot of it can replace them: state.go,
//     snapshot.go, encoding.go.
//   - Two conflicting headers convict their producer: evidence.go.
//   - The pacemaker stops block production when there is no work or no quorum: pacemaker.go.
//   - Delegates sign final blocks, so that clients need not follow the chain: certify.go.
//   - The Engine chooses among forks, exchanges blocks and produces new blocks: engine.go, tree.go, sync.go.
//   - The engine instant has the same elections, convictions and order of turns: rotation.go.
//
// The package does not decide who may register, stake or vote: these operations are authorized when the
// block's content is executed. It has no clock, disk or network.
package dpos
