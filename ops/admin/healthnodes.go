package admin

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"time"

	"aergo/repo/words"
)

// Node describes a delegate, a candidate or another node, formatted for display in a table.
type Node struct {
	Name, Seat      string
	Votes, Missed   string // empty for a node that only follows
	There           bool
	Reached         string // the round-trip time, or a status such as "offline"
	Clock, LastVote string // empty unless the node has reported
	At              string // host and port
}

// Nodes lists delegates and candidates, and then the other nodes.
func Nodes(n NetworkInfo) []Node {
	peers := map[string]NetworkPeer{}
	for _, p := range n.Peers {
		if known, twice := peers[p.Name]; !twice || p.Connected && !known.Connected {
			peers[p.Name] = p
		}
	}

	var all []Node
	isListed := map[string]bool{n.Self: true} // an identity has two rows while its key is replaced
	for _, d := range n.Delegates {
		if d.Replaced {
			if d.Sits {
				all = append(all, Node{
					Name: words.Clean(d.Label()), Seat: "until the next election", Votes: "0", Missed: formatNumber(d.Lost), Reached: "offline",
				})
			}
			continue
		}

		node := describeNode(peers[d.Name])
		node.Name, node.Seat, node.Votes, node.Missed = words.Clean(d.Label()), describeSeat(d), formatNumber(d.Weight), formatNumber(d.Lost)
		if n.Election != nil && n.Election.IsRanked {
			node.Votes = describeRank(d)
		}
		switch {
		case d.LacksKey:
			node.There, node.Reached = false, "lacks its key"
		case d.Name == n.Self && n.Self != "":
			node.There, node.Reached, node.At = true, "this node", ""
		case d.Awaited:
			node.Reached = "not seen yet"
		}

		node.Clock, node.LastVote = describeReport(NodeOf(n, d.Name), n.Time)
		all = append(all, node)
		isListed[d.Name] = true
	}

	for _, p := range n.Peers {
		if !isListed[p.Name] {
			node := describeNode(p)
			node.Clock, _ = describeReport(p, n.Time)
			all = append(all, node)
		}
	}
	return all
}

func formatNumber(n uint64) string { return words.Number(int64(min(n, 1<<63-1))) }

// describeNode returns the table row for a peer, with its connection status and address.
func describeNode(p NetworkPeer) Node {
	out := Node{Name: words.Clean(p.Name), Seat: "follows", There: p.Connected}
	if at, err := url.Parse(p.Address); err == nil && at.Port() != "" {
		out.At = at.Host
	}

	switch {
	case !p.Connected:
		out.Reached = "offline"
	case p.RoundTrip == 0:
		out.Reached = "online"
	case p.RoundTrip < time.Millisecond:
		out.Reached = "under 1 ms"
	default:
		out.Reached = fmt.Sprintf("%d ms", p.RoundTrip.Milliseconds())
	}
	return out
}

// describeSeat returns the text that says whether a candidate has a seat.
func describeSeat(d NetworkDelegate) string {
	switch {
	case d.Jailed:
		return "lost permanently for double signing"
	case d.Sits && d.Excluded > 0:
		return "suspended until round " + formatNumber(d.Excluded)
	case d.Sits && d.IsOldKey:
		return "until the next election"
	case d.Sits && d.Resigned:
		return "yes, but has resigned"
	case d.Sits:
		return "yes"
	case d.Comes:
		return "soon"
	case d.Resigned:
		return "has resigned"
	case d.Rank > 0:
		return "backup"
	}
	return "candidate"
}

// describeRank returns a candidate's rank. It is shown instead of the Directory's votes, which do not count
// while a governor ranks the candidates.
func describeRank(d NetworkDelegate) string {
	if d.Rank == 0 {
		return "no rank"
	}
	return fmt.Sprintf("rank %d", d.Rank)
}

// DescribeElection returns a sentence about the number of delegates and the current term of office. It is
// empty unless the network holds its elections in terms because it has a governing contract.
func DescribeElection(n NetworkInfo) string {
	e := n.Election
	if e == nil {
		return ""
	}

	elector, unit := "The Directory's votes fill", "block"
	if e.IsRanked {
		elector = "The governor fills"
	}
	if e.BySlot {
		unit = "slot"
	}
	return fmt.Sprintf("%s %s; the term ends with %s %s", elector, words.Count(int64(e.Seats), "seat", ""), unit, formatNumber(e.End))
}

// MaxNotableBranches is the maximum number of branches that are displayed.
const MaxNotableBranches = 20

// NotableBranches returns at most MaxBranches branches to display. It prefers branches with blocks that are
// not final yet, and then the longest.
func NotableBranches(all []NetworkBranch) []NetworkBranch {
	if len(all) <= MaxNotableBranches {
		return all
	}
	rank := func(b NetworkBranch) int {
		if b.Accepted != b.Final {
			return 0
		}
		return 1
	}
	first := slices.Clone(all)
	slices.SortStableFunc(first, func(a, b NetworkBranch) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.AcceptedHeight, a.AcceptedHeight))
	})
	first = first[:MaxNotableBranches]
	slices.SortFunc(first, func(a, b NetworkBranch) int { return cmp.Compare(a.Name, b.Name) })
	return first
}
