package shape

import (
	"encoding/json"
	"math"

	"aergo/repo"
	"aergo/repo/object"
)

// Schedule is a block's Deterministic Transaction Tree.
type Schedule struct {
	Block        object.Hash    `json:"block"`
	Height       uint64         `json:"height"`
	Transactions int            `json:"transactions"`
	Meeting      int            `json:"meeting"`
	Leaves       int            `json:"leaves"`
	Depth        int            `json:"depth"`
	Cuts         int            `json:"cuts"`
	Work         uint64         `json:"work"`
	CriticalPath uint64         `json:"critical_path"`
	Bound        float64        `json:"bound"`
	Makespan     map[int]uint64 `json:"makespan"` // by number of workers
	Hot          []HotRow       `json:"hot"`
	Root         ScheduleNode   `json:"root"`
}

// ScheduleNode is a node of a block's transaction tree.
type ScheduleNode struct {
	Kind     string         `json:"kind"`
	First    int            `json:"first"`
	Count    int            `json:"count"`
	Cost     uint64         `json:"cost"`
	Span     uint64         `json:"span"`
	Critical bool           `json:"critical"`
	Hot      []HotRow       `json:"hot"`
	Claims   []ClaimedRow   `json:"claims,omitempty"`
	Children []ScheduleNode `json:"children,omitempty"`
}

// HotRow is a row on which transactions conflict.
type HotRow struct {
	Table        string          `json:"table"`
	Key          json.RawMessage `json:"key"`
	Fields       []string        `json:"fields"`
	Transactions int             `json:"transactions"`
}

// ClaimedRow is a row whose content a block states in advance at a cut of its transaction tree (see package
// dtt), so that the transactions after the cut can start early.
type ClaimedRow struct {
	Table string          `json:"table"`
	Key   json.RawMessage `json:"key"`
}

// OfSchedule returns the JSON form of a block's transaction tree.
func OfSchedule(s repo.Schedule) Schedule {
	return Schedule{
		Block: s.Block, Height: s.Height, Transactions: s.Transactions, Meeting: s.Meeting, Leaves: s.Leaves, Depth: s.Depth,
		Cuts: s.Cuts, Work: s.Work, CriticalPath: s.CriticalPath, Bound: math.Round(s.Bound()*1000) / 1000, Makespan: s.Makespan,
		Hot: mapSlice(s.Hot, ofHotRow), Root: ofScheduleNode(s.Root),
	}
}

func ofScheduleNode(n repo.ScheduleNode) ScheduleNode {
	return ScheduleNode{
		Kind: n.Kind, First: n.First, Count: n.Count, Cost: n.Cost, Span: n.Span, Critical: n.Critical,
		Hot: mapSlice(n.Hot, ofHotRow), Children: mapOrNil(n.Children, ofScheduleNode),
		Claims: mapOrNil(n.Claims, func(row *repo.ScheduleRow) ClaimedRow { return ClaimedRow{row.Table, Key(row.Key)} }),
	}
}

func ofHotRow(row repo.HotRow) HotRow {
	return HotRow{row.Table, Key(row.Key), cloneNonNil(row.Fields), row.Transactions}
}
