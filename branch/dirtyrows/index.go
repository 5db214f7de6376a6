package dirtyrows

import (
	"bytes"
	"hash/maphash"
	"iter"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"aergo/table/execution"
)

// Indexes finds changed rows by their terms (see [execution.Filter]). The indexes of tables cover only the
// stored state, so each search would otherwise read all rows that its block has changed so far.
//
// The invariant is that an index lists each changed row under its current term. A row also stays listed under
// its earlier terms, which is harmless because the search tests the rows that it gets.
//
// The zero value is ready to use. It is safe for concurrent use, as long as no row changes while a scan of
// its prefix runs.
type Indexes struct {
	mu       sync.Mutex
	built    []*index
	isInUse  atomic.Bool // built is not empty
	searches map[indexName]int
}

type indexName struct{ prefix, filter string }

type index struct {
	indexName
	termOf   func(k, row []byte) ([]byte, error)
	seed     maphash.Seed
	keys     Rows // the tag of a term, followed by the key of a row
	isBroken bool // a row has no term; a scan has to reach it and report the error
}

const (
	// searchesBeforeIndex is roughly the cost of building an index, in scans of the changed rows.
	searchesBeforeIndex = 4
	maxIndexes          = 32
	maxCountedSearches  = 1024
)

// Add must be called with each new value of a row.
func (x *Indexes) Add(k []byte, r Row) {
	if !x.isInUse.Load() {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, in := range x.built {
		in.add(Entry{bytes.Clone(k), r})
	}
}

func (in *index) add(e Entry) {
	if e.Exists && bytes.HasPrefix(e.Key, []byte(in.prefix)) {
		term, err := in.termOf(e.Key, e.Data)
		in.isBroken = in.isBroken || err != nil
		in.keys.Set(string(append(in.tag(term), e.Key...)), Row{})
	}
}

// tag returns a short stand-in for a term. No tag begins with another.
func (in *index) tag(term []byte) []byte {
	return append(strconv.AppendUint(nil, maphash.Bytes(in.seed, term), 32), ' ')
}

// find returns a snapshot of the named index, or else nil and whether it is time to build the index.
func (x *Indexes) find(name indexName) (snapshot *index, isDue bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, in := range x.built {
		if in.indexName == name {
			return &index{seed: in.seed, keys: *in.keys.Copy(), isBroken: in.isBroken}, false
		}
	}

	if x.searches == nil || len(x.searches) > maxCountedSearches {
		x.searches = map[indexName]int{}
	}
	x.searches[name]++
	return nil, x.searches[name] == searchesBeforeIndex && len(x.built) < maxIndexes
}

// build indexes the rows that have changed so far. It reads them without x.mu, since callers of Add may hold
// the locks of rows.
func (x *Indexes) build(in *index, rows Changes) {
	for e := range rows(execution.Seek{Key: []byte(in.prefix)}) {
		in.add(e)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.built = append(x.built, in)
	x.isInUse.Store(true)
}

// candidates returns those of l.Each that may pass a filter, or nil if no index can tell.
func (l *Layer) candidates(prefix []byte, f *execution.Filter) Changes {
	if f == nil || l.Indexes == nil {
		return nil
	}
	name := indexName{string(prefix), f.Name}
	in, isDue := l.Indexes.find(name)
	if isDue {
		l.Indexes.build(&index{indexName: name, termOf: f.TermOf, seed: maphash.MakeSeed()}, l.Each)
	}
	if in == nil || in.isBroken {
		return nil
	}

	tag, get := in.tag(f.Term), l.Get
	return func(at execution.Seek) iter.Seq[Entry] {
		at.Key = slices.Concat(tag, at.Key)
		return func(yield func(Entry) bool) {
			for e := range in.keys.Each(tag, nil)(at) {
				k := e.Key[len(tag):]
				if r, ok := get(k); ok && !yield(Entry{k, r}) {
					return
				}
			}
		}
	}
}
