package gateway

import (
	"cmp"
	"time"
)

// limits bounds the size of one response. Tests set them low.
type limits struct {
	// Limits for a page of a JSON list.
	items     int // most items that a client may request
	listBytes int

	// Limits for HTML pages. Longer lists continue on another page.
	repositories int
	blocks       int // commits in a history
	lines        int // graph lines that continue on the next page; its URL must hold them
	heads        int // branch heads whose histories are drawn together
	rows         int
	changes      int
	columns      int
	diffColumns  int
	overview     int // branches, tags and contracts, each
	choices      int // branches and tags in the revision menu
	events       int
	eventBlocks  int // blocks searched for events

	// Limits for a search.
	found       int
	foundTables int           // tables searched
	foundRows   int           // rows per table that match by key prefix
	foundCells  int           // matching cells per table
	searchTime  time.Duration // time spent reading cells

	// Limits for SQL queries.
	queries       int // concurrent queries
	clientQueries int // concurrent queries per client
	queryTime     time.Duration
	queryMemory   int64
	queryRows     int // most rows that a client may request
	defaultRows   int // rows returned by default
	chartRows     int
	trendCommits  int // commits at which one page runs a query

	// answerLifetime is how long a repeated form gets its first answer, which may have a secret.
	answerLifetime time.Duration

	wait    time.Duration // for a request's turn
	reaches int           // sets of heads whose reachable blocks are cached
}

func (l limits) withDefaults() limits {
	return limits{
		items: cmp.Or(l.items, 1000), listBytes: cmp.Or(l.listBytes, 4<<20),
		repositories: cmp.Or(l.repositories, 50), blocks: cmp.Or(l.blocks, 50), lines: cmp.Or(l.lines, 160), heads: cmp.Or(l.heads, 64),
		rows: cmp.Or(l.rows, 100), changes: cmp.Or(l.changes, 200), columns: cmp.Or(l.columns, 60),
		diffColumns: cmp.Or(l.diffColumns, 40), overview: cmp.Or(l.overview, 100), choices: cmp.Or(l.choices, 200),
		events: cmp.Or(l.events, 50), eventBlocks: cmp.Or(l.eventBlocks, 200),
		found: cmp.Or(l.found, 100), foundTables: cmp.Or(l.foundTables, 200), foundRows: cmp.Or(l.foundRows, 5), reaches: cmp.Or(l.reaches, 64),
		queries: cmp.Or(l.queries, 4), clientQueries: cmp.Or(l.clientQueries, 2), queryTime: cmp.Or(l.queryTime, 10*time.Second),
		queryMemory: cmp.Or(l.queryMemory, 64<<20), queryRows: cmp.Or(l.queryRows, 1_000_000), defaultRows: cmp.Or(l.defaultRows, 1000),
		chartRows: cmp.Or(l.chartRows, 2000), trendCommits: cmp.Or(l.trendCommits, 100),
		answerLifetime: cmp.Or(l.answerLifetime, time.Minute),
		foundCells:     cmp.Or(l.foundCells, 20), searchTime: cmp.Or(l.searchTime, 3*time.Second), wait: cmp.Or(l.wait, 15*time.Second),
	}
}
