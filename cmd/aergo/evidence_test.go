package main

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/consensus"
	"aergo/consensus/dpos"
	"aergo/internal/test/must"
	"aergo/net/gossip"
	"aergo/net/peer"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/object"
)

// cmdSignTwice has a delegate of a dpos network sign two blocks for one slot, and show them to another node
// until that has the evidence. The delegate's daemon, whose root is NAME, must be stopped:
// sign-twice NAME GENESIS LINEAGE ADDRESS FOLDER
func cmdSignTwice(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 5 {
		ts.Fatalf("usage: sign-twice NAME GENESIS LINEAGE ADDRESS FOLDER")
	}
	s, own := storyOf(ts), durable.Disk(ts.MkAbs(filepath.Join(args[0], ".daemon")))
	signer, signerErr := key.NewKeyring(durable.Disk(filepath.Join(ts.Getenv("AERGO_HOME"), "keys"))).Load(s.ctx, args[0])
	genesis, genesisErr := object.ParseHash(args[1])
	lineage, lineageErr := object.ParseHash(args[2])
	to, addressErr := peer.ParseAddress(args[3])
	identity, identityErr := peer.LoadIdentity(own, "identity")
	ts.Check(errors.Join(signerErr, genesisErr, lineageErr, addressErr, identityErr))

	sign := func(content byte) consensus.SealedHeader {
		h := consensus.Header{
			Lineage: lineage, Parent: genesis, Height: 1, Slot: 1, Content: object.Hash{content}, Producer: signer.Public(),
			Extra: (&dpos.Extra{}).Encode(),
		}
		return consensus.SealedHeader{Raw: h.Encode(), Seal: signer.Sign(key.DomainBlock, lineage, object.Sum(h.Encode()))}
	}
	accusation := consensus.EncodeMessage(consensus.Accuse{Evidence: consensus.Evidence{A: sign(1), B: sign(2)}})
	message := object.AppendUint(object.AppendUint(object.AppendArray(nil, 4), 1), 1) // see net/replica/PROTOCOL.md
	message = object.AppendArray(object.AppendBytes(message, accusation), 0)

	host, err := peer.New(peer.Options{Identity: identity, Known: peer.OpenKnownPeers(own, "liar")})
	ts.Check(err)
	defer host.Close()
	network, err := gossip.Join(gossip.Options{
		Host: host, Name: genesis.String(), Handler: deafNode{}, Members: []gossip.Member{{ID: to.Peer, Addresses: []string{to.HostPort}}},
	})
	ts.Check(err)
	defer network.Close()
	must.Become(s.t, "the evidence is known", func() bool {
		ts.Check(network.Send(to.Peer, message))
		return exitOf(ts, []string{"sh", "-c", "aergo -C " + args[4] + " directory evidence | grep -q " + args[0]}) == 0
	})
}

// deafNode is a member of a network that ignores all others.
type deafNode struct{}

func (deafNode) Receive(peer.ID, []byte) gossip.Verdict { return gossip.Stale }

func (deafNode) Answer(context.Context, peer.ID, []byte) ([]byte, error) {
	return nil, errors.ErrUnsupported
}
