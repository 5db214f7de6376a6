package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"aergo/branch"
	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/hashchain"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

func (m *member) signers() []consensus.Signer {
	if m.isRotated.Load() {
		return []consensus.Signer{m.nextKey, m.key}
	}
	return []consensus.Signer{m.key}
}

func (m *member) anchorOf(_ context.Context, k key.Public) object.Hash {
	if m.nextKey.IsZero() || m.nextKey.Public() != k {
		return object.Hash{}
	}
	return hashchain.New(hashchain.Seed(m.nextKey, m.w.protocol.Genesis().Lineage, 0), chainLength).Anchor()
}

// makeNextKey puts a new key on the member's machine. The node takes it once the Directory has it, but
// registers no hash chain by itself: that is the race lost for good.
func (m *member) makeNextKey() {
	m.nextKey = repotest.Key(m.name + "-new")
	must.Do(m.w.t, m.w.ring.Add(m.w.t.Context(), m.name+"-new", m.nextKey))
	m.governed = func(ctx context.Context) error {
		d, err := m.repo.Inside().CurrentDirectory(ctx)
		if err != nil {
			return err
		}
		keys, err := admin.NodeKeys(ctx, m.repo.Inside(), d, nil, func(*directory.Identity) bool { return true })
		m.isRotated.Store(len(keys) > 1)
		return err
	}
}

func rotation(name string) repo.DirectoryChange {
	next := directory.Rotation{Name: name, Key: repotest.Key(name + "-new").Public()}
	return repo.DirectoryChange{Changes: []directory.Change{{Rotate: &next}}}
}

// TestTwoNewKeysAtAnyTimeKeepFinality rotates two of four keys at once, in each slot of a term. Keys that
// their nodes have must get the seats, and others must not.
func TestTwoNewKeysAtAnyTimeKeepFinality(t *testing.T) {
	const termSlots = 50
	for at := 0; at < termSlots; at += 2*tier.Stride(t) - 1 {
		for _, hasKeys := range []bool{true, false} {
			t.Run(fmt.Sprint(at, hasKeys), func(t *testing.T) {
				withSimulatedTime(t, func(t *testing.T) {
					w := newWorldWithEngine(t, directory.DPoS, 4)
					first, want := w.member("d0"), []key.Public{w.member("d0").key.Public(), w.member("d3").key.Public()}
					for _, name := range w.names[1:3] {
						if m := w.member(name); hasKeys {
							m.makeNextKey()
							want = append(want, m.nextKey.Public())
						}
					}
					slices.SortFunc(want, consensus.CompareKeys)
					w.startAll()
					w.pass(time.Duration(at) * slot)

					var rotations sync.WaitGroup
					for _, name := range w.names[1:3] {
						rotations.Go(func() {
							w.pause("the rotation of " + name)
							if _, err := first.node.Govern(t.Context(), first.repo, rotation(name)); err != nil {
								t.Error(err)
							}
						})
					}
					rotations.Wait()
					first.writeUntil("the new seats", func() bool { return slices.Equal(first.node.Voters(), want) })
					first.submitFinal("d0", repotest.PutLine("afterwards", 1))
					w.awaitSameHead()
				})
			})
		}
	}
}

func TestChangesOfKeysThatCouldStopTheNetworkEnterNoBlock(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorldWithEngine(t, directory.DPoS, 4)
		w.startAll()
		first := w.member("d0")

		bare := rotation("d1")
		bare.Changes = append(bare.Changes, directory.Change{Candidate: &directory.Candidate{Name: "d1"}})
		if _, err := first.node.Govern(t.Context(), first.repo, bare); !errors.Is(err, admin.ErrNoChain) {
			t.Errorf("a new key with the old anchor: %v", err)
		}

		answers := make(chan error)
		for _, name := range w.names[1:3] {
			s, err := first.repo.SignDirectory(t.Context(), rotation(name))
			must.Do(t, err)
			w.spawn(func() {
				_, err := first.node.GovernSigned(t.Context(), s)
				answers <- err
			})
		}
		one, other := <-answers, <-answers
		if (one == nil) == (other == nil) || branch.FaultOf(errors.Join(one, other)) != branch.FaultDirectoryConflict {
			t.Errorf("two changes that were checked without each other: %v, and %v", one, other)
		}
	})
}
