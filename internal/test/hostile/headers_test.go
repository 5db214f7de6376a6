package hostile

import (
	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/net/transfer"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// strayHash returns a hash that names no object.
func strayHash() object.Hash { return object.Sum([]byte("stray")) }

// forgeHeader returns a forgery that alters the header of an ordinary commit.
func forgeHeader(name string, fault branch.Fault, change func(f *forger, h *history, b *object.Header)) forgery {
	return forgery{name, transfer.CodeInvalid, fault, func(f *forger, h *history) object.Hash {
		return f.alterHeader(h.ours, func(b *object.Header) { change(f, h, b) })
	}}
}

// forgeMergeHeader is like forgeHeader, but alters the header of a merge block.
func forgeMergeHeader(name string, fault branch.Fault, change func(f *forger, h *history, b *object.Header)) forgery {
	return forgery{name, transfer.CodeInvalid, fault, func(f *forger, h *history) object.Hash {
		return f.alterHeader(h.merged, func(b *object.Header) { change(f, h, b) })
	}}
}

func forgedHeaders() []forgery {
	foreign := forgeHeader("lineage", branch.FaultLineage, func(_ *forger, _ *history, b *object.Header) { b.Lineage = strayHash() })
	foreign.code = transfer.CodeForeign
	all := append(chainForgeries(), rootForgeries()...)
	all = append(all, foreign,
		forgeHeader("slot", branch.FaultReserved, func(_ *forger, _ *history, b *object.Header) { b.Slot = 1 }),
		forgeHeader("consensus", branch.FaultReserved, func(_ *forger, _ *history, b *object.Header) { b.Consensus = []byte{1} }),
		forgeHeader("resolver of a block that merges nothing",
			branch.FaultResolver, func(_ *forger, _ *history, b *object.Header) { b.Resolver = strayHash() }),
		forgeMergeHeader("merge logic of a branch that has none", branch.FaultOrderMode, func(_ *forger, _ *history, b *object.Header) {
			b.MergeMode, b.Resolver = object.ModeResolve, strayHash()
		}),
		forgeHeader("critical extension", branch.FaultExtension, func(_ *forger, _ *history, b *object.Header) {
			setExtension(b, object.Extension{ID: 77, Critical: true})
		}),
		forgeHeader("founding that is not critical", branch.FaultExtensionForm, func(_ *forger, _ *history, b *object.Header) {
			setExtension(b, object.Extension{ID: object.ExtensionFounding})
		}),
		forgeHeader("grounds without merge logic", branch.FaultExtensionForm, func(_ *forger, _ *history, b *object.Header) {
			setExtension(b, object.Extension{ID: object.ExtensionResolverBases, Critical: true})
		}),
		forgeHeader("founding that says nothing", branch.FaultFounding, func(_ *forger, _ *history, b *object.Header) {
			setExtension(b, object.Extension{ID: object.ExtensionFounding, Critical: true, Data: []byte{1}})
		}),
		forgery{"founding of another branch", transfer.CodeInvalid, branch.FaultFounding, func(f *forger, h *history) object.Hash {
			d := f.disassemble(f.foundingBlock("other"))
			d.header.Branch = f.branch
			return f.seal(d, f.ada).ID
		}},
		forgery{"founding by logic that cannot be read", transfer.CodeInvalid, branch.FaultStateRoot, func(f *forger, h *history) object.Hash {
			return f.alterHeader(f.foundingBlock("other"), func(b *object.Header) { b.State = f.head.Header.State })
		}},
		forgery{"grounds that are elsewhere", transfer.CodeInvalid, branch.FaultResolverBases, func(f *forger, h *history) object.Hash {
			return f.forgeLogicMerge(func(b *object.Header, _ branch.Block) {
				setExtension(b, object.Extension{
					ID: object.ExtensionResolverBases, Critical: true, Data: object.AppendHash(object.AppendArray(nil, 1), h.third.ID),
				})
			})
		}},
		forgery{"grounds that are none", transfer.CodeInvalid, branch.FaultResolverBases, func(f *forger, h *history) object.Hash {
			return f.forgeLogicMerge(func(b *object.Header, _ branch.Block) {
				setExtension(b, object.Extension{ID: object.ExtensionResolverBases, Critical: true, Data: []byte{0}})
			})
		}},
		forgery{"other merge logic", transfer.CodeInvalid, branch.FaultResolver, func(f *forger, h *history) object.Hash {
			return f.forgeLogicMerge(func(b *object.Header, _ branch.Block) { b.Resolver = strayHash() })
		}},
	)
	return append(all, sealForgeries()...)
}

// chainForgeries returns blocks with wrong links to their parent, merge source, producer or Directory.
func chainForgeries() []forgery {
	return []forgery{
		forgeHeader("height", branch.FaultHeight, func(_ *forger, _ *history, b *object.Header) { b.Height++ }),
		forgeHeader("time", branch.FaultTime, func(f *forger, _ *history, b *object.Header) { b.TimeMillis = f.head.TimeMillis }),
		forgeMergeHeader("time of what it absorbs", branch.FaultAbsorbedTime, func(_ *forger, h *history, b *object.Header) {
			b.TimeMillis = h.dropped.TimeMillis
		}),
		forgeHeader("absorbs a Directory", branch.FaultAbsorbedDirectory, func(f *forger, _ *history, b *object.Header) {
			b.Absorbed = f.Directory.ID
		}),
		forgeHeader("absorbs without an order", branch.FaultOrderAbsorbed, func(f *forger, _ *history, b *object.Header) {
			b.Absorbed = f.head.Parent
		}),
		forgeMergeHeader("absorbs something else", branch.FaultOrderAbsorbed, func(_ *forger, h *history, b *object.Header) {
			b.Absorbed = h.theirs.ID
		}),
		forgeHeader("mode without an order", branch.FaultOrderMissing, func(_ *forger, _ *history, b *object.Header) {
			b.MergeMode = object.ModeOurs
		}),
		forgeMergeHeader("mode of no order", branch.FaultOrderMode, func(_ *forger, _ *history, b *object.Header) {
			b.MergeMode = object.ModeTheirs
		}),
		forgeHeader("producer", branch.FaultProducer, func(f *forger, _ *history, b *object.Header) {
			b.Producer = f.mallory.Identity
		}).sealedBy(func(f *forger) branch.Signer { return f.mallory }),
		forgeHeader("delegates", branch.FaultDelegates, func(_ *forger, _ *history, b *object.Header) { b.Delegates = strayHash() }),
		forgeHeader("next delegates", branch.FaultDelegates, func(_ *forger, _ *history, b *object.Header) { b.NextDelegates = strayHash() }),
		forgeHeader("cites a block of a branch", branch.FaultCitation, func(f *forger, _ *history, b *object.Header) { b.Directory = f.head.ID }),
		{"cites an earlier Directory", transfer.CodeInvalid, branch.FaultCitationBack, func(f *forger, h *history) object.Hash {
			back := f.Directory
			f.changeDirectory(grant("bob", "read"))
			block, _ := f.commit(f.branch, h.ours, f.ada, set("later", 1))
			f.Directory = back
			block, _ = f.commit(f.branch, block, f.ada, set("later", 2))
			return block.ID
		}},
		forgeHeader("block of no branch", branch.FaultDirectoryForm, func(_ *forger, _ *history, b *object.Header) { b.Branch = object.Hash{} }),
		forgeHeader("parent of a Directory", branch.FaultCitation, func(f *forger, _ *history, b *object.Header) {
			b.Parent, b.Height = f.Directory.ID, f.Directory.Height+1
		}),
	}
}

// rootForgeries returns blocks whose headers have wrong hashes of their contents or results.
func rootForgeries() []forgery {
	return []forgery{
		forgeHeader("state", branch.FaultStateRoot, func(f *forger, _ *history, b *object.Header) { b.State = f.head.Header.State }),
		forgeHeader("account", branch.FaultAccountRoot, func(f *forger, _ *history, b *object.Header) { b.Account = f.head.Header.Account }),
		forgeHeader("account for state", branch.FaultStateRoot, func(_ *forger, _ *history, b *object.Header) { b.State = b.Account }),
		forgeHeader("receipts", branch.FaultReceipts, func(_ *forger, h *history, b *object.Header) { b.Receipts = h.merged.Receipts }),
		forgeHeader("tree of another block", branch.FaultTreeLength, func(_ *forger, h *history, b *object.Header) { b.Tree = h.merged.Tree }),
		forgeHeader("body of another block", branch.FaultOrderMark, func(_ *forger, h *history, b *object.Header) {
			b.Entries = h.merged.Entries
		}),
		{"decides less than it absorbs", transfer.CodeInvalid, branch.FaultUndecided, func(f *forger, h *history) object.Hash {
			p := f.mergePlan(h.ours, h.dropped)
			p.spans = p.spans[1:]
			return f.make(p).ID
		}},
	}
}

// sealForgeries returns valid blocks for which the source serves a wrong signature.
func sealForgeries() []forgery {
	seal := func(name string, lie func(f *forger, h *history) []byte) forgery {
		return forgery{name, transfer.CodeSignature, branch.FaultSeal, func(f *forger, h *history) object.Hash {
			f.seals[h.ours.ID] = lie(f, h)
			return h.ours.ID
		}}
	}
	sign := func(by branch.Signer, d key.Domain, lineage, id object.Hash) []byte {
		sig := by.Private.Sign(d, lineage, id)
		return sig[:]
	}
	return []forgery{
		seal("seal of another block", func(f *forger, h *history) []byte {
			return sign(f.ada, key.DomainBlock, f.Directory.Lineage, h.merged.ID)
		}),
		seal("seal of another key", func(f *forger, h *history) []byte {
			return sign(f.mallory, key.DomainBlock, f.Directory.Lineage, h.ours.ID)
		}),
		seal("seal of a batch", func(f *forger, h *history) []byte {
			return sign(f.ada, key.DomainBatch, f.Directory.Lineage, h.ours.ID)
		}),
		seal("seal for another lineage", func(f *forger, h *history) []byte { return sign(f.ada, key.DomainBlock, strayHash(), h.ours.ID) }),
		seal("seal that is cut", func(f *forger, h *history) []byte {
			return sign(f.ada, key.DomainBlock, f.Directory.Lineage, h.ours.ID)[:63]
		}),
		seal("no seal", func(*forger, *history) []byte { return nil }),
	}
}

// sealedBy returns a copy of x in which the header is sealed by the signer that who returns.
func (x forgery) sealedBy(who func(f *forger) branch.Signer) forgery {
	inner := x.make
	x.make = func(f *forger, h *history) object.Hash {
		id := inner(f, h)
		sig := who(f).Private.Sign(key.DomainBlock, f.Directory.Lineage, id)
		f.seals[id] = sig[:]
		return id
	}
	return x
}

// foundingBlock returns the founding block of a branch with merge logic.
func (f *forger) foundingBlock(name string) (block branch.Block) {
	f.t.Helper()
	f.write(func(w store.Writer) {
		var err error
		source := []byte("on *: theirs;\n")
		block, err = f.FoundBranch(f.t.Context(), w, f.head,
			branch.FoundingRecord{Name: name, Nonce: 1, Logic: branch.MergeLogic{Name: "rules", Source: source}}, f.tick(), f.ada)
		must.Do(f.t, err)
	})
	return block
}

// forgeLogicMerge builds a merge into a branch with merge logic, and lets change alter its header.
func (f *forger) forgeLogicMerge(change func(b *object.Header, target branch.Block)) object.Hash {
	f.t.Helper()
	target := f.foundingBlock("ruled")
	logic, err := f.MergeLogic(f.t.Context(), target, target.Branch)
	must.Do(f.t, err)
	of, _ := f.commit(object.Hash{4}, f.head, f.ada, set("ruled", 1))
	p := f.mergePlan(target, of)
	p.branch = target.Branch
	p.orders = []object.Hash{f.order(target, object.OrderMerge, f.ada, func(o *object.Order) {
		o.Source, o.Branch, o.Mode = of.ID, target.Branch, object.ModeResolve
	})}
	d := f.disassemble(f.make(p))
	d.header.MergeMode, d.header.Resolver = object.ModeResolve, logic.Hash()
	change(&d.header, target)
	return f.seal(d, f.ada).ID
}
