package instant

import (
	"cmp"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxWords bounds the statements that are kept of one delegate at one height. Those of its lowest rounds make
// room, so a delegate that floods a node displaces only itself.
const maxWords = 12

// word is a statement that was heard, with its signature.
type word struct {
	statement
	signature key.Signature
	block     *consensus.Block // of a proposal
}

// voice is what one delegate has said at one height.
type voice struct {
	words    []word // by ascending round
	attested *consensus.Attestation
}

// said returns the statement of a kind in a round, or nil. v may be nil.
func (v *voice) said(k kind, round uint64) *word {
	if v == nil {
		return nil
	}
	for i := range v.words {
		if w := &v.words[i]; w.kind == k && w.round == round {
			return w
		}
	}
	return nil
}

// round returns the highest round in which the delegate has spoken. v may be nil.
func (v *voice) round() uint64 {
	if v == nil || len(v.words) == 0 {
		return 0
	}
	return v.words[len(v.words)-1].round
}

func (v *voice) add(w word) {
	at, _ := slices.BinarySearchFunc(v.words, w.round, func(w word, round uint64) int { return cmp.Compare(w.round, round) })
	if v.words = slices.Insert(v.words, at, w); len(v.words) > maxWords {
		v.words = slices.Delete(v.words, 0, 1)
	}
}

// ballots is what has been said at one height. Its methods count only the delegates that they are given,
// since a node does not know those of later heights yet when it hears of them.
type ballots map[key.Public]*voice

// of returns the voice of a delegate, to add to it.
func (b ballots) of(k key.Public) *voice {
	if b[k] == nil {
		b[k] = &voice{}
	}
	return b[k]
}

// areEmpty says whether no delegate has made a statement.
func (b ballots) areEmpty(delegates []key.Public) bool {
	return !slices.ContainsFunc(delegates, func(k key.Public) bool { return b[k] != nil && len(b[k].words) > 0 })
}

// signed returns the signatures under a vote, in the order of the delegates.
func (b ballots) signed(delegates []key.Public, vote statement) []consensus.Signed {
	var all []consensus.Signed
	for _, k := range delegates {
		if w := b[k].said(vote.kind, vote.round); w != nil && w.about == vote.about {
			all = append(all, consensus.Signed{Key: k, Signature: w.signature})
		}
	}
	return all
}

// turnout returns how many delegates have cast any vote of a kind in a round, or have left the round and so
// never will.
func (b ballots) turnout(delegates []key.Public, k kind, round uint64) int {
	n := 0
	for _, who := range delegates {
		if v := b[who]; v.round() > round || v.said(k, round) != nil {
			n++
		}
	}
	return n
}

// winner returns the vote of a kind for a block that has a quorum, in the highest round with one.
func (b ballots) winner(delegates []key.Public, k kind) (vote statement, found bool) {
	if len(b) < consensus.Quorum(len(delegates)) {
		return vote, false
	}

	counts := map[statement]int{}
	for _, who := range delegates {
		if b[who] == nil {
			continue
		}
		for _, w := range b[who].words {
			if w.kind != k || w.about.IsZero() {
				continue
			}
			if counts[w.statement]++; counts[w.statement] >= consensus.Quorum(len(delegates)) && (!found || w.round > vote.round) {
				vote, found = w.statement, true
			}
		}
	}
	return vote, found
}

// reached returns the highest round that so many delegates have reached that one of them is honest.
func (b ballots) reached(delegates []key.Public) uint64 {
	rounds := make([]uint64, len(delegates))
	for i, k := range delegates {
		rounds[i] = b[k].round()
	}
	slices.Sort(rounds)
	return rounds[consensus.Quorum(len(delegates))-1]
}

// proposed returns a block that a delegate has proposed in any round, or nil.
func (b ballots) proposed(delegates []key.Public, id object.Hash) *consensus.Block {
	for _, k := range delegates {
		if b[k] == nil {
			continue
		}
		for _, w := range b[k].words {
			if w.block != nil && w.about == id {
				return w.block
			}
		}
	}
	return nil
}
