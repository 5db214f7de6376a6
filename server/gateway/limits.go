package gateway

import (
	"cmp"
	"time"
)

// limits bounds what one answer holds. Tests set them low.
type limits struct {
	// Of a page of a list in JSON.
	items     int // that a client may ask for
	listBytes int

	// Of pages for people; what goes on has a page of its own.
	repositories int
	blocks       int // of a history
	lines        int // of a history that go on below a page; its address has to hold them
	heads        int // of branches whose history is drawn together
	rows         int
	changes      int
	columns      int
	diffColumns  int
	overview     int // of branches, tags and contracts each
	choices      int // of branches and tags to choose from
	events       int
	eventBlocks  int // that are searched for them

	// Of a search.
	found       int
	foundTables int           // that are searched
	foundRows   int           // of a table, by the start of their keys
	foundCells  int           // of a table
	searchTime  time.Duration // for reading cells

	// Of queries in SQL.
	queries      int // at a time
	queryOne     int // of them, of one client
	queryTime    time.Duration
	queryMemory  int64
	queryRows    int // that a client may ask for
	queryUsual   int // rows, if nobody says
	chartRows    int
	trendCommits int // at which one page runs a query

	reaches int // sets of heads of which is remembered what they lead to
}

func (l limits) withDefaults() limits {
	return limits{
		items: cmp.Or(l.items, 1000), listBytes: cmp.Or(l.listBytes, 4<<20),
		repositories: cmp.Or(l.repositories, 50), blocks: cmp.Or(l.blocks, 50), lines: cmp.Or(l.lines, 160), heads: cmp.Or(l.heads, 64),
		rows: cmp.Or(l.rows, 100), changes: cmp.Or(l.changes, 200), columns: cmp.Or(l.columns, 60),
		diffColumns: cmp.Or(l.diffColumns, 40), overview: cmp.Or(l.overview, 100), choices: cmp.Or(l.choices, 200),
		events: cmp.Or(l.events, 50), eventBlocks: cmp.Or(l.eventBlocks, 200),
		found: cmp.Or(l.found, 100), foundTables: cmp.Or(l.foundTables, 200), foundRows: cmp.Or(l.foundRows, 5), reaches: cmp.Or(l.reaches, 64),
		queries: cmp.Or(l.queries, 4), queryOne: cmp.Or(l.queryOne, 2), queryTime: cmp.Or(l.queryTime, 10*time.Second),
		queryMemory: cmp.Or(l.queryMemory, 64<<20), queryRows: cmp.Or(l.queryRows, 1_000_000), queryUsual: cmp.Or(l.queryUsual, 1000),
		chartRows: cmp.Or(l.chartRows, 2000), trendCommits: cmp.Or(l.trendCommits, 100),
		foundCells: cmp.Or(l.foundCells, 20), searchTime: cmp.Or(l.searchTime, 3*time.Second),
	}
}
