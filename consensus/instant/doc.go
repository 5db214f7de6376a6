// Package instant is a consensus engine with one block at a height, which is final at once. A leader proposes
// it, the delegates prevote and precommit it, by the rules of Tendermint. The engine asks for a block as soon
// as something waits, and rests without work. PROTOCOL.md specifies it.
//
// It is safe whatever the network does, as long as fewer than a third of the delegates lie, and goes on while
// more than two thirds reach each other. It has no forks, so nothing is accepted before it is final. It does
// not punish: it reports a delegate that contradicts itself, and leaves it to the voters to elect another
// one.
package instant
