package hostile

import (
	"slices"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/net/transfer"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/table"
	"aergo/table/value"
)

// grant returns the Directory row that gives subject a permission on every branch.
func grant(subject, may string) table.Spec { return row("grants", []string{subject, "*"}, "may", may) }

func row(name string, keys []string, fields ...string) table.Spec {
	s := table.Spec{Code: table.Put, Table: name}
	for _, k := range keys {
		s.Key = append(s.Key, rowkey.Text(k))
	}
	for i := 0; i < len(fields); i += 2 {
		s.Fields = append(s.Fields, value.Field{Name: fields[i], Enc: value.AppendText(nil, fields[i+1])})
	}
	return s
}

// directoryBlock builds a Directory block from specs, without checking that the block is valid.
func (f *forger) directoryBlock(by branch.Signer, scope object.Hash, specs ...table.Spec) branch.Block {
	f.t.Helper()
	head, err := f.Block(f.t.Context(), f.Directory.ID)
	must.Do(f.t, err)
	batch := f.batch(by, head, func(b *object.Batch) { b.Scope = scope }, specs)
	block := f.make(plan{parent: head, branch: object.Hash{}, spans: []branch.Span{{Batch: batch, Count: batch.Count}}})
	d := f.disassemble(block)
	d.header.Branch, d.header.NextDelegates = object.Hash{}, directory.Delegates(f.Directory.Owner)
	d.header.Directory = head.ID
	return f.seal(d, f.ada)
}

// changeDirectory appends a valid block to the Directory. Blocks that the forger makes afterwards cite it.
func (f *forger) changeDirectory(specs ...table.Spec) branch.Block {
	f.t.Helper()
	block := f.directoryBlock(f.ada, f.Directory.Genesis, specs...)
	var err error
	f.Directory, err = f.Directories.At(f.t.Context(), f.mem, block.ID)
	must.Do(f.t, err)
	return block
}

// foundNetwork turns the Directory into a network's, and adds bob as a reader.
func (f *forger) foundNetwork() {
	f.t.Helper()
	n := directory.Network{SlotMillis: 1000, Seats: 3, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}
	transactions, err := f.Directory.Specs(
		directory.Change{Found: &directory.NetworkSpec{Network: n, Anchor: object.Hash{1}, Tokens: 1}},
		directory.Change{Add: &directory.Identity{Name: "bob", Kind: directory.Client, Key: f.bob.Identity.Key}},
		directory.Change{Grant: &directory.Grant{Subject: "bob", Pattern: "*", May: directory.Read}})
	must.Do(f.t, err)
	f.changeDirectory(slices.Concat(transactions...)...)
}

// blockCiting returns a branch block that cites the Directory block id, and is otherwise valid.
func (f *forger) blockCiting(id object.Hash) object.Hash {
	f.t.Helper()
	block, _ := f.commit(f.branch, f.head, f.ada, set("citing", 1))
	return f.alterHeader(block, func(b *object.Header) { b.Directory = id })
}

func forgedDirectories() []forgery {
	// on returns a forgery of a branch block that cites a forged Directory block.
	on := func(name string, fault branch.Fault, make func(f *forger, h *history) object.Hash) forgery {
		return forgery{name, transfer.CodeInvalid, fault, func(f *forger, h *history) object.Hash {
			home := f.Directory
			defer func() { f.Directory = home }()
			id := make(f, h)
			f.Directory = home
			return f.blockCiting(id)
		}}
	}
	header := func(name string, fault branch.Fault, change func(f *forger, b *object.Header)) forgery {
		return on(name, fault, func(f *forger, _ *history) object.Hash {
			return f.alterHeader(f.directoryBlock(f.ada, f.Directory.Genesis, grant("bob", "read")), func(b *object.Header) { change(f, b) })
		})
	}
	rows := func(name string, fault branch.Fault, specs ...table.Spec) forgery {
		return on(name, fault, func(f *forger, _ *history) object.Hash {
			return f.directoryBlock(f.ada, f.Directory.Genesis, specs...).ID
		})
	}
	// oversteps returns a forgery in which bob exceeds his rights. He is a reader, who in a network may write
	// only his own Directory rows.
	oversteps := func(name string, spec func(f *forger) table.Spec) forgery {
		return on("in a network, "+name, branch.FaultDirectoryAuthor, func(f *forger, _ *history) object.Hash {
			f.foundNetwork()
			own := row("votes", []string{"bob"}, "for", "ada")
			return f.directoryBlock(f.bob, f.Directory.Genesis, own, spec(f)).ID
		})
	}
	plain := func(s table.Spec) func(*forger) table.Spec { return func(*forger) table.Spec { return s } }
	foreign := header("Directory's lineage", branch.FaultLineage, func(_ *forger, b *object.Header) { b.Lineage = strayHash() })
	foreign.code = transfer.CodeForeign
	return []forgery{
		foreign,
		header("Directory's extension", branch.FaultDirectoryForm, func(_ *forger, b *object.Header) {
			b.Extensions = []object.Extension{{ID: 77}}
		}),
		header("Directory that merges", branch.FaultDirectoryForm, func(_ *forger, b *object.Header) { b.MergeMode = object.ModeTheirs }),
		header("Directory's producer", branch.FaultDirectoryProducer, func(f *forger, b *object.Header) {
			b.Producer = f.mallory.Identity
		}).directorySealedBy(func(f *forger) branch.Signer { return f.mallory }),
		header("Directory's delegates", branch.FaultDelegates, func(_ *forger, b *object.Header) { b.Delegates = strayHash() }),
		header("Directory's next delegates", branch.FaultNextDelegates, func(_ *forger, b *object.Header) { b.NextDelegates = strayHash() }),
		header("Directory's height", branch.FaultHeight, func(_ *forger, b *object.Header) { b.Height += 2 }),
		header("Directory's time", branch.FaultTime, func(_ *forger, b *object.Header) { b.TimeMillis = 1 }),
		header("Directory's state", branch.FaultStateRoot, func(f *forger, b *object.Header) { b.State = f.directoryState() }),
		on("batch of a Directory for everywhere", branch.FaultDirectoryScope, func(f *forger, _ *history) object.Hash {
			return f.directoryBlock(f.ada, object.Hash{}, grant("bob", "read")).ID
		}),
		on("batch for a branch in a Directory", branch.FaultBatchScope, func(f *forger, _ *history) object.Hash {
			return f.directoryBlock(f.ada, f.branch, grant("bob", "read")).ID
		}),
		on("Directory changed by who may not", branch.FaultDirectoryAuthor, func(f *forger, _ *history) object.Hash {
			return f.directoryBlock(f.mallory, f.Directory.Genesis, grant("mallory", "admin")).ID
		}),
		rows("no table of a Directory", branch.FaultDirectoryRows, row("t", []string{"a"}, "n", "1")),
		rows("no permission", branch.FaultDirectoryRows, row("grants", []string{"bob", "*"}, "may", "fly")),
		on("key that has changed at another height", branch.FaultDirectoryRule, func(f *forger, _ *history) object.Hash {
			return f.forgedKey("changed", value.AppendUint(nil, 9)).ID
		}),
		on("key in a state that the identity does not have", branch.FaultDirectoryRows, func(f *forger, _ *history) object.Hash {
			return f.forgedKey("state", value.AppendText(nil, "rotated")).ID
		}),
		oversteps("another's vote", plain(row("votes", []string{"ada"}, "for", "ada"))),
		oversteps("another's candidacy", plain(row("candidates", []string{"ada"}, "resigned", "true"))),
		oversteps("another's name", plain(row("names", []string{"ada", "stock"}, "lineage", "mine"))),
		oversteps("tokens of his own", plain(row("tokens", []string{"bob"}, "amount", "many"))),
		oversteps("his own identity", plain(row("identities", []string{"bob"}, "kind", "server"))),
		oversteps("a key of his own", func(f *forger) table.Spec {
			s := row("keys", nil, "identity", "bob", "state", "current")
			s.Key = []rowkey.Component{rowkey.Bytes(f.mallory.Identity.Key[:])}
			return s
		}),
		oversteps("a grant to him", plain(grant("bob", "admin"))),
		oversteps("a setting", plain(row("settings", []string{"seats"}, "value", "1"))),
		oversteps("a schema", plain(table.Spec{Code: table.Define, Table: "votes"})),
		on("vote of a stranger", branch.FaultDirectoryAuthor, func(f *forger, _ *history) object.Hash {
			f.foundNetwork()
			return f.directoryBlock(f.mallory, f.Directory.Genesis, row("votes", []string{"mallory"}, "for", "ada")).ID
		}),
		on("vote without tokens", branch.FaultDirectoryRows, func(f *forger, _ *history) object.Hash {
			f.foundNetwork()
			vote := row("votes", []string{"bob"}, "for", "ada")
			vote.Fields = append(vote.Fields, value.Field{Name: "stake", Enc: value.AppendUint(nil, 1)})
			return f.directoryBlock(f.bob, f.Directory.Genesis, vote).ID
		}),
		on("second founding", branch.FaultDirectoryRule, func(f *forger, _ *history) object.Hash {
			f.foundNetwork()
			seats := row("settings", []string{"seats"})
			seats.Fields = []value.Field{{Name: "value", Enc: value.AppendUint(nil, 1)}}
			return f.directoryBlock(f.ada, f.Directory.Genesis, seats).ID
		}),
		on("genesis of nobody", branch.FaultCitation, func(f *forger, _ *history) object.Hash {
			d := f.disassemble(f.genesis(f.mallory))
			d.header.Delegates = strayHash()
			return f.sealHeader(&d.header, f.mallory).ID
		}),
	}
}

// directorySealedBy returns a copy of x in which the cited Directory block is sealed by the signer that who
// returns.
func (x forgery) directorySealedBy(who func(f *forger) branch.Signer) forgery {
	inner := x.make
	x.make = func(f *forger, h *history) object.Hash {
		id := inner(f, h)
		block, err := f.Block(f.t.Context(), id)
		must.Do(f.t, err)
		sig := who(f).Private.Sign("aergo/block/v1", f.Directory.Lineage, block.Header.Directory)
		f.seals[block.Header.Directory] = sig[:]
		return id
	}
	return x
}

// directoryState returns the state root of a different, valid Directory block.
func (f *forger) directoryState() object.Hash {
	f.t.Helper()
	return f.directoryBlock(f.ada, f.Directory.Genesis, grant("carol", "read")).Header.State
}

// genesis returns the first block of a fork of the Directory.
func (f *forger) genesis(of branch.Signer) (block branch.Block) {
	f.t.Helper()
	f.write(func(w store.Writer) {
		var err error
		block, err = branch.PutGenesis(w, of, [directory.NonceSize]byte{7}, f.tick(), f.Directory)
		must.Do(f.t, err)
	})
	return block
}

// forgedKey returns a Directory block that adds bob, with one field of his key's row replaced by enc.
func (f *forger) forgedKey(field string, enc []byte) branch.Block {
	f.t.Helper()
	specs, err := f.Directory.Specs(directory.Change{Add: &directory.Identity{Name: "bob", Kind: directory.Client, Key: f.bob.Identity.Key}})
	must.Do(f.t, err)
	var all []table.Spec
	for _, transaction := range specs {
		for _, s := range transaction {
			if s.Table == "keys" {
				for i := range s.Fields {
					if s.Fields[i].Name == field {
						s.Fields[i].Enc = enc
					}
				}
			}
			all = append(all, s)
		}
	}
	return f.directoryBlock(f.ada, f.Directory.Genesis, all...)
}
