/*
 * A model of the voting rules of PROTOCOL.md, section 4, at one height, for the model checker spin.
 * make stress SUITE=model checks it, and that each of the planted bugs below breaks it.
 *
 * The model allows more than the engine does, so that it needs no messages, clocks or proposers:
 *
 *   - The liars have voted for every block in every round.
 *   - A delegate may know any polka that exists, or none. That covers loss, delay and crashes.
 *   - A delegate may be offered any block, and may move to any later round at any time.
 *   - A vote for no block only keeps a delegate from voting, so it is left out.
 *
 * The state of a delegate is its promise, which is on disk before a vote is sent.
 */

#ifndef DELEGATES
#define DELEGATES 4
#endif
#ifndef LIARS
#define LIARS ((DELEGATES - 1) / 3)
#endif
#ifndef QUORUM
#define QUORUM (2 * DELEGATES / 3 + 1)
#endif
#ifndef ROUNDS
#define ROUNDS 4
#endif
#define BLOCKS 2
#define HONEST (DELEGATES - LIARS)

/* A ballot is a block in a round, as one number. */
#define BALLOTS (ROUNDS * BLOCKS)
#define NONE BALLOTS
#define round(ballot) ((ballot) / BLOCKS)
#define block(ballot) ((ballot) % BLOCKS)

/* A delegate's votes are ordered: the prevote of round 0, its precommit, the prevote of round 1, and so on. */
#define prevoteStep(ballot) (2 * round(ballot))
#define precommitStep(ballot) (2 * round(ballot) + 1)

byte prevotes[BALLOTS];   /* by honest delegates, counted up to a quorum */
byte precommits[BALLOTS]; /* likewise */
byte next[HONEST];        /* the first step in which a delegate may still vote */
byte lock[HONEST] = NONE;
byte polka = NONE;        /* of the highest round */
byte final = NONE;        /* a block */

#define hasQuorum(votes) ((votes) + LIARS >= QUORUM)

hidden byte i, allowed;

/* Sets allowed if a delegate's lock lets it prevote a block. */
inline checkLock(d, b) {
	allowed = lock[d] == NONE || block(lock[d]) == b;
	for (i : 0 .. BALLOTS - 1) {
		if
#if defined(BUG_NO_LOCK)
		:: true -> allowed = true
#elif defined(BUG_OLD_POLKA_UNLOCKS)
		:: block(i) == b && hasQuorum(prevotes[i]) -> allowed = true
#elif !defined(BUG_NEVER_UNLOCKS)
		:: block(i) == b && hasQuorum(prevotes[i]) && round(i) > round(lock[d]) -> allowed = true
#endif
		:: else
		fi
	}
}

inline prevote(d, ballot) {
	checkLock(d, block(ballot));
	if
	:: allowed && next[d] <= prevoteStep(ballot) ->
#ifdef BUG_PREVOTES_TWICE
		next[d] = prevoteStep(ballot);
#else
		next[d] = prevoteStep(ballot) + 1;
#endif
		prevotes[ballot] = prevotes[ballot] + !hasQuorum(prevotes[ballot]);
		if
		:: hasQuorum(prevotes[ballot]) && (polka == NONE || round(ballot) > round(polka)) -> polka = ballot
		:: else
		fi
	:: else
	fi
}

inline precommit(d, ballot) {
	if
#ifdef BUG_PRECOMMITS_LATE
	:: hasQuorum(prevotes[ballot]) && (lock[d] == NONE || round(lock[d]) < round(ballot)) ->
		next[d] = (next[d] > precommitStep(ballot) -> next[d] : precommitStep(ballot) + 1);
#else
	:: hasQuorum(prevotes[ballot]) && next[d] <= precommitStep(ballot) ->
		next[d] = precommitStep(ballot) + 1;
#endif
		lock[d] = ballot;
		precommits[ballot] = precommits[ballot] + !hasQuorum(precommits[ballot]);
		if
		:: hasQuorum(precommits[ballot]) ->
			/* Safety: only one block is ever final. */
			assert(final == NONE || final == block(ballot));
			final = block(ballot)
		:: else
		fi
	:: else
	fi
}

active [HONEST] proctype delegate() {
	byte ballot;
	do
	:: atomic {
		select (ballot : 0 .. BALLOTS - 1);
		if
		:: d_step { prevote(_pid, ballot); ballot = 0 }
		:: d_step { precommit(_pid, ballot); ballot = 0 }
#ifdef BUG_CRASH_LOSES_LOCK
		:: d_step { lock[_pid] = NONE; ballot = 0 }
#endif
		fi
	}
	:: d_step {
		/* Locks never block a height: a proposer who knows the highest polka gets every honest prevote. */
		checkLock(_pid, block(polka));
		assert(allowed)
	}
	od
}
