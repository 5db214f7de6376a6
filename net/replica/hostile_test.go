package replica

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/dpos"
	"aergo/internal/test/must"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// liar manipulates the blocks and objects that a delegate sends to others, without the knowledge of its
// engine. The zero liar is honest.
type liar struct {
	mu       sync.Mutex
	lie      lie
	serve    func(to string, from repo.Source) repo.Source
	lieCount int                              // number of lies
	forged   map[object.Hash]*consensus.Block // forged blocks, by the ID of the honest block
	data     map[object.Hash][]byte           // contents of manipulated blocks
}

// lie manipulates the draft of a forged block.
type lie func(told *blockDraft)

type blockDraft struct {
	content  *directorytree.Content
	data     []byte // replaces the encoded content unless it is nil
	withheld bool   // whether the content is not sent
	body     []dpos.Operation
	parent   *blockState
	by       key.Public
}

func (l *liar) setLie(x lie, serve func(string, repo.Source) repo.Source) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lie, l.serve, l.lieCount = x, serve, 0
}

func (l *liar) lies() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lieCount
}

// tamper returns an outgoing message of the engine with the member's own blocks replaced by forged blocks. It
// runs on the node's event loop.
func (l *liar) tamper(m *member, message []byte) []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lie == nil && len(l.forged) == 0 {
		return message
	}
	heard, err := readMessage(message)
	if err != nil {
		return message
	}
	a, ok := heard.consensus.(consensus.Announce)
	if !ok {
		return message
	}
	blocks, contents := slices.Clone(a.Blocks), heard.contents
	for i, b := range blocks {
		if b.Producer != m.key.Public() || b.Content.IsZero() {
			continue
		}
		if l.forged[b.ID] == nil && l.lie != nil {
			l.forgeBlock(m, b)
		}
		if other := l.forged[b.ID]; other != nil {
			blocks[i] = other
			if data := l.data[other.ID]; data != nil {
				contents = append(contents, data)
			}
		}
	}
	return wrapInEpoch(heard.epoch, consensusMessage(consensus.Announce{Blocks: blocks}, contents))
}

func (l *liar) forgeBlock(m *member, b *consensus.Block) {
	at := m.node.states[b.ID]
	if at == nil || at.parent == nil {
		return
	}
	content, err := directorytree.DecodeContent(at.content)
	must.Do(m.w.t, err)
	ops, err := dpos.DecodeOperations(b.EngineBody())
	must.Do(m.w.t, err)
	x := &blockDraft{content: content, body: ops, parent: at.parent, by: b.Producer}
	l.lie(x)
	if x.data == nil {
		x.data = x.content.Encode()
	}
	body := dpos.EncodeOperations(x.body)
	h := b.Header
	h.Content, h.Operations = object.Sum(x.data), consensus.HashBody(body)
	raw := h.Encode()
	bent, err := consensus.NewBlock(raw, m.key.Sign(key.DomainBlock, h.Lineage, object.Sum(raw)), body)
	must.Do(m.w.t, err)
	if l.forged == nil {
		l.forged, l.data = map[object.Hash]*consensus.Block{}, map[object.Hash][]byte{}
	}
	l.forged[b.ID] = bent
	if !x.withheld {
		l.data[bent.ID] = x.data
	}
	l.lieCount++
}

// remote returns the liar's repository as the node named to sees it.
func (l *liar) remote(to string, r repo.Remote) repo.Remote {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.serve == nil {
		return r
	}
	l.lieCount++
	return sourceRemote{r, l.serve(to, r.Objects())}
}

type sourceRemote struct {
	repo.Remote
	from repo.Source
}

func (s sourceRemote) Objects() repo.Source { return s.from }

// silentSource is a source that never answers.
type silentSource struct{ repo.Source }

func (silentSource) Get(ctx context.Context, _ object.Hash) ([]byte, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// Gather implements exchange.Gatherer.
func (silentSource) Gather(ctx context.Context, _ repo.Walk) error {
	<-ctx.Done()
	return ctx.Err()
}

// badSealSource is a source that returns invalid seals.
type badSealSource struct{ repo.Source }

func (u badSealSource) Seal(context.Context, object.Hash) ([]byte, error) {
	return make([]byte, object.SealSize), nil
}

// moveMaster returns a lie that moves the branch master to another head.
func moveMaster(head object.Hash) lie {
	return func(x *blockDraft) {
		b, _ := x.parent.tree.Branch("master")
		b.Head = head
		next := x.parent.tree.With(directorytree.Change{Branches: []ref.Branch{b}})
		x.content.Change, x.content.Tree = directorytree.Diff(x.parent.tree, next), next.Hash()
	}
}

// TestHonestDelegatesContinueDespiteLyingDelegate has one of four delegates send manipulated blocks. The
// others refuse them and continue. When the delegate is honest again, its pending calls succeed.
func TestHonestDelegatesContinueDespiteLyingDelegate(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 4)
		w.startAll()
		w.member("d0").submit("one")
		w.awaitAgreement(2)
		bad := w.member("d3")
		first, _ := w.first.Branch("master")
		rows := 2
		for i, c := range []struct {
			name  string
			lie   lie
			serve func(to string, from repo.Source) repo.Source
		}{
			{name: "a tree that does not follow from the change", lie: func(x *blockDraft) { x.content.Tree[0] ^= 1 }},
			{name: "another history", lie: func(x *blockDraft) { x.content.History[0] ^= 1 }},
			{name: "another state of the engine", lie: func(x *blockDraft) { x.content.Engine[0] ^= 1 }},
			{name: "a content that cannot be read", lie: func(x *blockDraft) { x.data = []byte("content") }},
			{name: "a content that nobody has", lie: func(x *blockDraft) { x.data, x.withheld = []byte("withheld"), true }},
			{name: "stakes that nobody has changed", lie: func(x *blockDraft) {
				x.body = append(x.body, dpos.Operation{Kind: dpos.OpStake, Key: x.by, Amount: 1})
			}},
			{name: "a branch that goes back", lie: moveMaster(first.Head)},
			{name: "a head that nobody has", lie: moveMaster(object.Hash{1})},
			{name: "no answer", serve: func(_ string, from repo.Source) repo.Source { return silentSource{from} }},
			{name: "wrong seals", serve: func(_ string, from repo.Source) repo.Source { return badSealSource{from} }},
			{name: "an answer for one alone", serve: func(to string, from repo.Source) repo.Source {
				if to == "d0" {
					return from
				}
				return silentSource{from}
			}},
		} {
			t.Log(c.name)
			for _, m := range w.nodes { // force the nodes to reconnect
				must.Do(t, m.node.awaitInLoop(t.Context(), func() { m.node.remotes.close() }))
			}
			bad.lies.setLie(c.lie, c.serve)
			done := make(chan error, 1)
			go func() {
				done <- bad.node.Do(t.Context(), bad.repo, func(r *repo.Repo) error {
					_, err := r.CreateTag(t.Context(), ref.Name(fmt.Sprintf("tag-%d", i)), "master", "")
					return err
				})
			}()
			must.Become(t, "a lie: "+c.name, func() bool { return bad.lies.lies() > 0 })
			w.member("d1").submit(c.name)
			rows++
			for _, name := range []string{"d0", "d1", "d2"} {
				must.Become(t, name+" goes on: "+c.name, func() bool { return w.member(name).rows() == rows })
			}
			bad.lies.setLie(nil, nil)
			must.Do(t, <-done)
			w.awaitAgreement(rows)
		}
		w.checkIntact()
	})
}

// checkIntact checks that all repositories are intact, and that no delegate has been jailed for double
// signing.
func (w *world) checkIntact() {
	w.t.Helper()
	for _, name := range w.names {
		m := w.member(name)
		f, err := m.repo.Fsck(w.t.Context())
		if err != nil || len(f.Problems) > 0 {
			w.t.Errorf("%s: fsck: %v, %+v", name, err, f.Problems)
		}
		if _, err := m.repo.Verify(w.t.Context(), repo.VerifyRequest{All: true}); err != nil {
			w.t.Errorf("%s: %v", name, err)
		}
		s, err := m.node.Status(w.t.Context())
		must.Do(w.t, err)
		for _, c := range s.Candidates {
			if c.Jailed {
				w.t.Errorf("%s: %s has contradicted itself", name, c.Key.Short())
			}
		}
	}
}
