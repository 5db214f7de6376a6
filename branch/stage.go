package branch

import (
	"bytes"
	"context"
	"slices"

	"aergo/branch/accesslist"
	"aergo/branch/conflicts"
	"aergo/branch/dirtyrows"
	"aergo/consensus/directory"
	"aergo/dtt"
	"aergo/internal/parallel"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/execution"
)

// stageTx is one of the transactions that a [stage] holds in memory for execution.
type stageTx struct {
	tx         *object.Transaction
	dict       any
	span       int
	index      uint64            // index in its batch
	ruling     *execution.Ruling // see Span.ruling
	steps      uint32            // steps of a call: predicted, or counted once it has run; see costs.go
	isCompound bool              // is a call, or changes several rows; see costs.go
	alone      bool              // must not run in parallel with any other transaction
	prefixes   []string          // key prefixes that the transaction may scan
	reserved   []string          // prefixes of tables; see reserve.go
	// changesDependency is set if the transaction may change a row from which the declared accesses of
	// transactions are derived, such as a table's rules or a contract's source.
	changesDependency bool
	// list is the published access list, which is used in place of the reads and writes that the call
	// declares. It is nil if there is no such list.
	list *object.AccessList
}

// txResult is the outcome of executing one transaction (a [stageTx]).
type txResult struct {
	verdict    object.Verdict
	exclusion  *object.Exclusion
	hasDeltas  bool
	isTimed    bool
	cost       uint64
	written    uint64       // see writtenBytes
	resultHash *object.Hash // hash of a call's result and events; nil if it has none
	// watched holds the changes that the transaction makes to rows with open conflicts.
	watched []execution.Effect
}

// slotAccess is a read or write that a transaction has declared. It identifies the row by the index of the
// row's [slot] instead of by its key.
type slotAccess struct {
	field string
	slot  uint32
	part  execution.Part
	mode  execution.Mode
}

// unitKey identifies a unit, the granule at which transactions conflict: a row, its existence, or one of its
// fields.
type unitKey struct {
	field string
	slot  uint32
	part  execution.Part
}

// stage is the working memory for up to StageTransactions transactions: the transactions, their declared
// accesses, and the rows that they touch. It is reused from stage to stage.
type stage struct {
	runtime       Runtime
	declarer      execution.Declarer
	published     *accesslist.Lists
	directory     *directory.Directory
	block         execution.Block
	conflicts     *conflicts.Set // nil before edition 2
	txs           []stageTx
	results       []txResult
	starts        []uint32 // transaction i has accesses[starts[i]:starts[i+1]]
	accesses      []slotAccess
	table         slotTable
	sorted        []uint32           // slot IDs in key order
	indexes       *dirtyrows.Indexes // of the slots
	units         map[unitKey]dtt.Unit
	unitInfo      []unit       // indexed by dtt.Unit
	spaces        []space      // indexed by dtt.Space, for the running tree
	changes       []rowChanges // indexed by slot; filled by classifyChanges
	lastKey       []byte
	lastSlot      uint32
	builder       dtt.ListBuilder
	workers       []workerState
	portions      []*portion // left by the last feed, for reuse
	base          *baseState
	reserved      []string        // the tables that transactions reserve
	alone         int             // number of transactions that run alone
	prefixes      map[string]bool // key prefixes that transactions scan
	prefixLengths []int           // distinct lengths of the prefixes
	rowBytes      int             // maximum size of a row
	cutsWholeRows bool            // see editions.Rules.WholeRowCuts
	tail          plainTail       // undeclared transactions that follow txs; not cleared by reset
}

func newStage(runtime Runtime, workers int) *stage {
	s := &stage{
		runtime:  runtime,
		table:    newSlotTable(),
		units:    map[unitKey]dtt.Unit{},
		workers:  make([]workerState, workers),
		indexes:  new(dirtyrows.Indexes),
		rowBytes: state.MaxValueBytes,
		tail:     newPlainTail(),
	}
	s.reset()
	return s
}

func (s *stage) reset() {
	clear(s.txs)
	clear(s.results)
	clear(s.units)
	s.unitInfo = s.unitInfo[:0]
	s.spaces = s.spaces[:0]
	s.txs = s.txs[:0]
	s.results = s.results[:0]
	s.starts = append(s.starts[:0], 0)
	s.accesses = s.accesses[:0]
	s.table.reset()
	s.lastKey = nil
	s.alone = 0
	s.reserved = nil
	clear(s.prefixes)
	s.prefixLengths = s.prefixLengths[:0]
}

func (s *stage) slot(id uint32) *slot { return s.table.slots[id] }

// reserve preallocates room for the given number of further transactions. It estimates how many accesses they
// have from the transactions already read into p. Growing the slices by append would take three times the
// memory.
func (s *stage) reserve(transactions int, p *portion) {
	if len(s.txs)+transactions <= cap(s.txs) {
		return
	}
	s.txs = slices.Grow(s.txs, transactions)
	s.starts = slices.Grow(s.starts, transactions)
	s.accesses = slices.Grow(s.accesses, transactions*min(len(p.accesses)/len(p.txs)+1, usualAccesses))
}

// add appends a transaction and its declared accesses.
func (s *stage) add(it stageTx, declared []execution.Access) {
	for i := range declared {
		switch declared[i].Part {
		case execution.PartAll:
			if declared[i].IsReserved {
				it.reserved = append(it.reserved, string(declared[i].Key))
			} else {
				it.alone = true
			}
		case execution.PartBelow:
			it.prefixes = append(it.prefixes, string(declared[i].Key))
			s.addPrefix(string(declared[i].Key))
		default:
			s.addAccess(&declared[i])
		}
	}
	if it.alone {
		s.alone++
	}
	s.reserved = addDistinct(s.reserved, it.reserved)
	sortAccesses(s.accesses[s.starts[len(s.txs)]:])
	s.txs = append(s.txs, it)
	s.starts = append(s.starts, uint32(len(s.accesses)))
}

// addAccess appends an access of the transaction that is being added.
func (s *stage) addAccess(a *execution.Access) {
	// Consecutive accesses often have the same key, so remembering the last key saves most lookups.
	if s.lastKey == nil || !bytes.Equal(a.Key, s.lastKey) {
		s.lastSlot = s.table.intern(a.Key)
		s.lastKey = s.slot(s.lastSlot).key
	}
	sl := s.slot(s.lastSlot)
	tx := int32(len(s.txs))
	if sl.lastTx != tx {
		sl.lastTx = tx
		sl.touches++
	}
	sl.written = sl.written || a.Mode != execution.Read
	sl.shared = sl.shared || a.Mode == execution.Delta && a.Part == execution.PartRow
	sl.growth.Add(a)
	s.accesses = append(s.accesses, slotAccess{slot: s.lastSlot, part: a.Part, mode: a.Mode, field: a.Field})
}

// sortAccesses sorts the accesses of one transaction, which are usually few and already sorted.
func sortAccesses(run []slotAccess) {
	for i := 1; i < len(run); i++ {
		if compareAccess(run[i-1], run[i]) > 0 {
			slices.SortFunc(run, compareAccess)
			return
		}
	}
}

// load reads from tree every row that the transactions in s touch, and stores each row in its in-memory entry
// ([slot]).
func (s *stage) load(ctx context.Context, tree state.Tree, workers int) error {
	s.base, s.indexes = &baseState{tree: tree}, new(dirtyrows.Indexes)
	keys := s.sortSlots(workers)
	slots := s.table.all()
	return tree.GetMany(ctx, keys, workers, func(i int, value []byte, ok bool) error {
		sl := slots[s.sorted[i]]
		sl.before, sl.existed = value, ok
		sl.row, sl.exists = value, ok
		return nil
	})
}

// sortSlots sorts the rows that the stage touches by key. It stores their slot numbers in that order in
// s.sorted, and returns the sorted keys.
func (s *stage) sortSlots(workers int) [][]byte {
	keys := make([][]byte, s.table.count)
	s.sorted = s.sorted[:0]
	for i, sl := range s.table.all() {
		keys[i] = sl.key
		s.sorted = append(s.sorted, uint32(i))
	}
	if slices.IsSortedFunc(keys, bytes.Compare) {
		return keys
	}

	parallel.Sort(workers, s.sorted, func(a, b uint32) int { return bytes.Compare(keys[a], keys[b]) })
	ascending := make([][]byte, len(keys))
	for i, id := range s.sorted {
		ascending[i] = keys[id]
	}
	return ascending
}

// accessLists returns the accesses of the transactions in s, in the form that package dtt takes. Rows that
// only one transaction touches, or that none writes, cannot cause a conflict and are omitted.
//
// If a row might outgrow the size limit, the order of its changes decides which of them fit (see
// execution.Access.GrowBytes). If orderOverflows is set, changes of such a row are listed as writes, so that
// they do not commute.
func (s *stage) accessLists(orderOverflows bool) (*dtt.Lists, error) {
	s.builder.Reset()
	s.builder.Grow(len(s.txs), len(s.accesses))
	for i := range s.txs {
		s.builder.Begin()
		s.addGlobalAccess(i)
		s.addPrefixAccesses(i)
		s.addReservedAccesses(i)
		for _, r := range s.accesses[s.starts[i]:s.starts[i+1]] {
			sl := s.slot(r.slot)
			if !sl.contended() {
				continue
			}
			mode := dttMode(r.mode)
			if orderOverflows && r.part == execution.PartRow && mode == dtt.Delta && s.mayOverflow(sl) {
				mode = dtt.Write
			}
			s.builder.Add(s.unitOf(r, i), mode)
		}
	}
	return s.builder.Lists()
}

// addGlobalAccess records that transaction i accesses a [dtt.Unit] that stands for the whole state. A
// transaction that must run alone writes this unit, and all other transactions read it. If no transaction in
// s must run alone, nothing is recorded.
func (s *stage) addGlobalAccess(i int) {
	if s.alone == 0 {
		return
	}
	mode := dtt.Read
	if s.txs[i].alone {
		mode = dtt.Write
	}
	s.builder.Add(s.unitOf(slotAccess{slot: noSlot, part: execution.PartAll}, i), mode)
}

// noSlot takes the place of the ID of a row's [slot] in an access that is not to a single row, but to the
// whole state or to a key prefix.
const noSlot = 1<<32 - 1

// anyMayOverflow reports whether parallel changes might make any row that s holds exceed the size limit; see
// mayOverflow.
func (s *stage) anyMayOverflow() bool { return slices.ContainsFunc(s.table.all(), s.mayOverflow) }

// mayOverflow reports whether transactions that change a row in parallel might make it exceed the size limit.
// A transaction that runs alone, or has reserved the table, may have grown the row by an unknown amount.
func (s *stage) mayOverflow(sl *slot) bool {
	return sl.shared && sl.contended() && (s.alone > 0 || isBelowAny(s.reserved, sl.key) || len(sl.before)+sl.growth.Bytes() > s.rowBytes)
}

// declare calls add for the accesses of transaction i, taken from its access list if there is such a list.
func (s *stage) declare(i int, add func(execution.Access)) error {
	it := &s.txs[i]
	if it.list == nil {
		return s.declarer.Declare(it.tx, it.dict, nil, add)
	}
	s.published.Declare(it.list, add)
	return nil
}

// overflowLists returns access lists for the transactions [first, first+count). They list only the rows that
// these transactions together might grow past the size limit. Changes of such a row count as writes, because
// their order decides which of them fit. It uses the current size of each row, so it must be called just
// before these transactions run.
func (s *stage) overflowLists(first, count int) (*dtt.Lists, error) {
	growth := map[uint32]*execution.Growth{}
	for i := first; i < first+count; i++ {
		if s.starts[i] == s.starts[i+1] {
			continue
		}
		err := s.declare(i, func(a execution.Access) {
			if id, ok := s.table.find(a.Key); ok && a.GrowBytes > 0 && s.mayOverflow(s.slot(id)) {
				g := growth[id]
				if g == nil {
					g = &execution.Growth{}
					growth[id] = g
				}
				g.Add(&a)
			}
		})
		if err != nil {
			return nil, err
		}
	}

	reserved := s.reservedWithin(first, count)
	mayOverflow := func(id uint32) bool {
		sl := s.slot(id)
		return growth[id] != nil && (len(sl.row)+growth[id].Bytes() > s.rowBytes || isBelowAny(reserved, sl.key))
	}
	s.builder.Reset()
	for i := first; i < first+count; i++ {
		s.builder.Begin()
		s.addGlobalAccess(i)
		for _, r := range s.accesses[s.starts[i]:s.starts[i+1]] {
			if r.part != execution.PartRow || !mayOverflow(r.slot) {
				continue
			}
			mode := dtt.Write
			if r.mode == execution.Read {
				mode = dtt.Read
			}
			s.builder.Add(s.unitOf(r, i), mode)
		}
	}
	// A cut may claim units that these lists omit, and dtt accepts only those up to the largest listed. So
	// list a larger one, which nothing else accesses.
	s.builder.Add(dtt.Unit(len(s.units)), dtt.Read)
	return s.builder.Lists()
}

// unit records where a [dtt.Unit] is found in the [stage].
type unit struct {
	slot uint32
	part execution.Part
	tx   uint32 // first transaction that declares the unit
}

func (r slotAccess) unit() unitKey { return unitKey{slot: r.slot, part: r.part, field: r.field} }

// unitOf returns the [dtt.Unit] number of the state that r accesses. If that state has no number yet, unitOf
// allocates a number and records that transaction i accessed it first.
func (s *stage) unitOf(r slotAccess, i int) dtt.Unit {
	k := r.unit()
	u, ok := s.units[k]
	if !ok {
		u = dtt.Unit(len(s.units))
		s.units[k] = u
		s.unitInfo = append(s.unitInfo, unit{slot: r.slot, part: r.part, tx: uint32(i)})
	}
	return u
}

func dttMode(m execution.Mode) dtt.Mode {
	switch m {
	case execution.Read:
		return dtt.Read
	case execution.Delta:
		return dtt.Delta
	}
	return dtt.Write
}

// edits returns the rows that the transactions in s have changed, in key order.
func (s *stage) edits() []state.Edit {
	edits := make([]state.Edit, 0, len(s.sorted))
	for _, id := range s.sorted {
		sl := s.slot(id)
		switch {
		case sl.exists && (!sl.existed || !bytes.Equal(sl.row, sl.before)):
			edits = append(edits, state.Edit{Key: sl.key, Value: sl.row})
		case !sl.exists && sl.existed:
			edits = append(edits, state.Edit{Key: sl.key, Delete: true})
		}
	}
	return edits
}
