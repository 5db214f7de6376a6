package dirtyrows

import (
	"bytes"
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"aergo/table/execution"
)

// Indexes finds rows by their terms and ranks (see [execution.Filter]). The indexes of tables cover only the
// stored state, so each search would otherwise read all rows that its block has changed so far. Where no
// index of a table answers, it indexes the stored rows too (stored.go).
//
// The invariant is that an index lists each changed row under its current term and rank. A row also stays
// listed under the earlier ones, which is harmless because the search tests the rows that it gets.
//
// The zero value is ready to use. It is safe for concurrent use, as long as no row changes while a scan of
// its prefix runs.
type Indexes struct {
	mu       sync.Mutex
	built    []*index
	isInUse  atomic.Bool // built is not empty
	searches map[indexName]int
	stored   map[indexName]*storedIndex
}

type indexName struct{ prefix, filter string }

type index struct {
	indexName
	listing
	entries  Rows // only the keys count
	isBroken bool // a row has no term; a scan has to reach it and report the error
}

const (
	// searchesBeforeIndex is roughly the cost of building an index, in scans of the changed rows.
	searchesBeforeIndex = 4
	maxIndexes          = 32
	maxCountedSearches  = 1024
	// An index is used for a range only if that has at most one in indexShare of its entries, or fewEntries.
	indexShare, fewEntries = 16, 64
)

// Add must be called with each new value of a row.
func (x *Indexes) Add(k []byte, r Row) {
	if !x.isInUse.Load() {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, in := range x.built {
		in.add(Entry{k, r})
	}
}

func (in *index) add(e Entry) {
	if e.Exists && bytes.HasPrefix(e.Key, []byte(in.prefix)) {
		entry, err := in.entryOf(e.Key, e.Data)
		in.isBroken = in.isBroken || err != nil
		in.entries.Set(entry, Row{})
	}
}

// find returns a snapshot of the named index, or else nil and whether it is time to build the index.
func (x *Indexes) find(name indexName) (snapshot *index, isDue bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, in := range x.built {
		if in.indexName == name {
			return &index{listing: in.listing, entries: *in.entries.Copy(), isBroken: in.isBroken}, false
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
		l.Indexes.build(&index{indexName: name, listing: listingOf(f)}, l.Each)
	}
	if in == nil || in.isBroken {
		return nil
	}

	keys := in.keysFor(f)
	if keys == nil {
		return nil
	}
	get := l.Get
	return func(at execution.Seek) iter.Seq[Entry] {
		return func(yield func(Entry) bool) {
			for e := range keys(at) {
				if r, ok := get(e.Key); ok && !yield(Entry{e.Key, r}) {
					return
				}
			}
		}
	}
}

// keysFor returns the keys that the index lists for a filter, without their rows, or nil if a scan is as
// fast. The entries of one rank are in key order already, so a scan that stops early need not read them all.
func (in *index) keysFor(f *execution.Filter) Changes {
	from, to := in.boundsOf(f)
	if bytes.Equal(f.From, f.To) {
		return func(at execution.Seek) iter.Seq[Entry] {
			at.Key = slices.Concat([]byte(from), at.Key)
			return func(yield func(Entry) bool) {
				for e := range in.entries.Each([]byte(from))(at) {
					if !yield(Entry{Key: e.Key[len(from):]}) {
						return
					}
				}
			}
		}
	}

	var found []string
	most := max(fewEntries, treeOf(&in.entries).Len()/indexShare)
	treeOf(&in.entries).Ascend(from, func(entry string, _ Row) bool {
		if entry < to {
			found = append(found, entry)
		}
		return entry < to && len(found) <= most
	})
	if len(found) > most {
		return nil
	}
	keys := keysOf(found)
	return func(at execution.Seek) iter.Seq[Entry] {
		return From(at, keys, func(k []byte) []byte { return k }, func([]byte) Row { return Row{} })
	}
}
