package instant

import (
	"cmp"
	"slices"

	"aergo/consensus"
	"aergo/internal/lists"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxStatements bounds the signed consensus messages, such as votes, that are stored per delegate and height.
// Messages of the lowest rounds are evicted first, so a delegate that floods a node displaces only its own
// messages.
const maxStatements = 12

// signedStatement is a received consensus message, such as a vote or a proposal, with its verified signature.
type signedStatement struct {
	statement
	signature key.Signature
	block     *consensus.Block // set for a proposal
}

// delegateLog holds the messages that one delegate has signed at one height: its statements, such as votes
// and proposals, and its [consensus.Attestation] of the final block.
type delegateLog struct {
	statements  []signedStatement // by ascending round
	attestation *consensus.Attestation
}

// find returns the delegate's signed message of kind k, such as a proposal or a vote, in the given round, or
// nil if there is none. v may be nil.
func (v *delegateLog) find(k kind, round uint64) *signedStatement {
	if v == nil {
		return nil
	}
	for i := range v.statements {
		if s := &v.statements[i]; s.kind == k && s.round == round {
			return s
		}
	}
	return nil
}

// highestRound returns the highest round in which the delegate has signed a statement. v may be nil.
func (v *delegateLog) highestRound() uint64 {
	if v == nil || len(v.statements) == 0 {
		return 0
	}
	return v.statements[len(v.statements)-1].round
}

func (v *delegateLog) add(s signedStatement) {
	at, _ := slices.BinarySearchFunc(v.statements, s.round, func(s signedStatement, round uint64) int {
		return cmp.Compare(s.round, round)
	})
	v.statements = slices.Insert(v.statements, at, s)
	if len(v.statements) > maxStatements {
		v.statements = slices.Delete(v.statements, 0, 1)
	}
}

// voteSet holds the signed votes, proposals and other [statement] values of all signers at one height. Each
// method is told by an argument which delegates to count, because these messages may arrive before the
// delegates of their height are known.
type voteSet map[key.Public]*delegateLog

// logOf returns the record of the messages that the delegate k has signed at this height, creating the record
// if necessary.
func (b voteSet) logOf(k key.Public) *delegateLog {
	if b[k] == nil {
		b[k] = &delegateLog{}
	}
	return b[k]
}

// isEmpty reports whether b holds no [statement] from any of the given delegates.
func (b voteSet) isEmpty(delegates []key.Public) bool {
	return !slices.ContainsFunc(delegates, func(k key.Public) bool { return b[k] != nil && len(b[k].statements) > 0 })
}

// signatures returns the signatures on a vote, in the order of delegates.
func (b voteSet) signatures(delegates []key.Public, vote statement) []consensus.DelegateSignature {
	var all []consensus.DelegateSignature
	for _, k := range delegates {
		if s := b[k].find(vote.kind, vote.round); s != nil && s.subject == vote.subject {
			all = append(all, consensus.DelegateSignature{Key: k, Signature: s.signature})
		}
	}
	return all
}

// turnout returns the number of delegates that have cast any vote of kind k in a round, or have moved on to a
// later round and so never will.
func (b voteSet) turnout(delegates []key.Public, k kind, round uint64) int {
	n := 0
	for _, delegate := range delegates {
		if v := b[delegate]; v.highestRound() > round || v.find(k, round) != nil {
			n++
		}
	}
	return n
}

// latestQuorum returns the non-nil vote of kind k that has a quorum. If several rounds have one, it returns
// the vote of the highest round.
func (b voteSet) latestQuorum(delegates []key.Public, k kind) (vote statement, found bool) {
	if len(b) < consensus.Quorum(len(delegates)) {
		return vote, false
	}

	counts := map[statement]int{}
	for _, delegate := range delegates {
		if b[delegate] == nil {
			continue
		}
		for _, s := range b[delegate].statements {
			if s.kind != k || s.subject.IsZero() {
				continue
			}
			counts[s.statement]++
			if counts[s.statement] >= consensus.Quorum(len(delegates)) && (!found || s.round > vote.round) {
				vote, found = s.statement, true
			}
		}
	}
	return vote, found
}

// honestRound returns the highest round reached by more delegates than can be faulty, and thus by at least
// one honest delegate.
func (b voteSet) honestRound(delegates []key.Public) uint64 {
	rounds := lists.Map(delegates, func(k key.Public) uint64 { return b[k].highestRound() })
	slices.Sort(rounds)
	return rounds[consensus.Quorum(len(delegates))-1]
}

// findProposed returns the block with the given ID if a delegate has proposed it in any round, or nil.
func (b voteSet) findProposed(delegates []key.Public, id object.Hash) *consensus.Block {
	for _, k := range delegates {
		if b[k] == nil {
			continue
		}
		for _, s := range b[k].statements {
			if s.block != nil && s.subject == id {
				return s.block
			}
		}
	}
	return nil
}
