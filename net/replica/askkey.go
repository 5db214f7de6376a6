package replica

import (
	"context"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/net/peer"
	"aergo/repo/key"
	"aergo/repo/object"
)

// KeyAnswer is a node's answer to the question whether it can sign with a key.
type KeyAnswer uint8

// The answers.
const (
	NoAnswer KeyAnswer = iota // the node is down, or has not got the network's state
	LacksKey                  // the node runs without the key
	HasKey                    // the node has the key
)

// keyWait limits the wait for a KeyAnswer.
const keyWait = 5 * time.Second

// AskKey asks another node whether it has a key and, unless anchor is zero, the hash chain with that anchor.
func (n *Node) AskKey(ctx context.Context, at peer.ID, k key.Public, anchor object.Hash) KeyAnswer {
	ctx, cancel := context.WithTimeout(ctx, keyWait)
	defer cancel()

	ask := func(q request) ([]byte, error) { return n.opts.Peers.Ask(ctx, at, q.encode()) }
	if _, err := ask(request{kind: reqContents}); err != nil { // only a node with a state answers this
		return NoAnswer
	}
	switch answer, err := ask(request{kind: reqKey, hashes: []object.Hash{object.Hash(k), anchor}}); {
	case err != nil:
		return NoAnswer
	case object.NewReader(answer).Uint() == 1:
		return HasKey
	}
	return LacksKey
}

// answerKey answers the request of AskKey.
func (n *Node) answerKey(ctx context.Context, q *request) []byte {
	hasKey := len(q.hashes) == 2 && n.opts.HasKey != nil && n.opts.HasKey(ctx, key.Public(q.hashes[0]), q.hashes[1])
	return object.AppendBool(nil, hasKey)
}

// askAnchor asks the node that signs with the key old for the anchor of the first hash chain of the key next.
// It returns zero if that node lacks the key, or does not answer.
func (n *Node) askAnchor(ctx context.Context, old, next key.Public) object.Hash {
	q := request{kind: reqAnchor, hashes: []object.Hash{object.Hash(next)}}
	if n.hasSigner(old) {
		return n.findAnchor(ctx, &q)
	}
	at, isKnown := n.opts.Where(old)
	if !isKnown {
		return object.Hash{}
	}
	ctx, cancel := context.WithTimeout(ctx, keyWait)
	defer cancel()
	answer, err := n.opts.Peers.Ask(ctx, at, q.encode())
	if err != nil {
		return object.Hash{}
	}
	return object.NewReader(answer).Hash()
}

// findAnchor answers the request of askAnchor.
func (n *Node) findAnchor(ctx context.Context, q *request) object.Hash {
	if len(q.hashes) != 1 || n.opts.AnchorOf == nil {
		return object.Hash{}
	}
	return n.opts.AnchorOf(ctx, key.Public(q.hashes[0]))
}

// hasSigner reports whether k is one of this node's keys.
func (n *Node) hasSigner(k key.Public) bool {
	return slices.ContainsFunc(n.opts.Signers(), func(s consensus.Signer) bool { return s.Public() == k })
}
