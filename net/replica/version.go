package replica

import (
	"context"
	"errors"
	"fmt"

	"aergo/net/gossip"
	"aergo/net/peer"
)

// errTooOld describes a node that does not know reqFinal. Such a node may still vote, but confirms no change
// and is handed no transaction: it would not notice that somebody else has made the same change.
var errTooOld = errors.New("runs aergo 0.6 or earlier, and this node 0.7 or later")

// explainRefusal returns errTooOld if a peer has refused reqFinal because it does not know the request, and
// otherwise the refusal. The old releases state the same wireVersion, and a node that is starting refuses
// too. But that one refuses reqContents as well.
func (n *Node) explainRefusal(ctx context.Context, id peer.ID, refusal error) error {
	if _, err := n.opts.Peers.Ask(ctx, id, (&request{kind: reqContents}).encode()); err != nil {
		return refusal
	}
	if _, err := n.opts.Peers.Ask(ctx, id, (&request{kind: reqFinal}).encode()); errors.Is(err, gossip.ErrRefused) {
		return errTooOld
	}
	return refusal
}

// CheckVersions returns an error if so many delegates run too old a release that AwaitCurrent cannot succeed.
func (n *Node) CheckVersions() error {
	c := n.heights.council.Load()
	if c == nil {
		return nil
	}
	old := 0
	for _, k := range c.keys {
		if id, hasNode := n.opts.Where(k); hasNode && n.heights.find(id).isTooOld {
			old++
		}
	}
	if len(c.keys)-old >= c.quorum {
		return nil
	}
	return fmt.Errorf("for %d of %d delegates the node %w; upgrade the nodes that the log names", old, len(c.keys), errTooOld)
}
