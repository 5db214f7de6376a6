// Package networkpage adds the Network page, and its JSON route, for a repository that delegates run.
//
// The health verdict on the page comes from ops/admin.
package networkpage

import (
	"embed"
	"slices"
	"time"

	"aergo/ops/admin"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/server/gateway"
)

//go:embed network.html network.css network.js
var files embed.FS

// InfoFunc returns the status of the visited repository's network.
type InfoFunc func(v *gateway.Visit) (repo.NetworkInfo, error)

// Part returns the gateway's extension for showing a network: the network page, its navigation tab and its
// API route.
func Part(ask InfoFunc) gateway.Part {
	return gateway.Part{
		Routes: []gateway.Route{{Name: "network", Handle: ask.route}, {Name: "network", Page: true, Handle: ask.page}},
		Tabs:   []gateway.Tab{{Title: "Network", Page: "network", Shown: isDelegated}},
		Files:  files,
	}
}

func isDelegated(v *gateway.Visit) bool {
	r := v.Repository()
	return r != nil && !r.Inside().Capabilities().DecidesAlone
}

// visibleInfo returns the network's status without the branches and error details that the caller may not
// see.
func (ask InfoFunc) visibleInfo(v *gateway.Visit) (repo.NetworkInfo, error) {
	n, err := ask(v)

	n.Branches = slices.DeleteFunc(n.Branches, func(b repo.NetworkBranch) bool {
		_, may := v.Branch(string(b.Name))
		return !may
	})
	if n.Failure != "" {
		n.Failure = "see the daemon's log for the cause" // the error may name files
	}
	return n, err
}

func (ask InfoFunc) route(v *gateway.Visit) (gateway.Answer, error) {
	n, err := ask.visibleInfo(v)
	if err != nil {
		return gateway.Answer{}, err
	}
	return gateway.JSON(shape.OfNetworkStatus(n)), nil
}

// view is the data for the template of the Network page.
type view struct {
	repo.NetworkInfo
	Verdict      admin.Health
	Nodes        []admin.Node
	Ring         *ring
	Economy      *economy
	Proposed     []string
	Shown        []repo.NetworkBranch
	MoreBranches uint64
	SlotLength   time.Duration
}

func (ask InfoFunc) page(v *gateway.Visit) (gateway.Answer, error) {
	n, err := ask.visibleInfo(v)
	if err != nil {
		return gateway.Answer{}, err
	}

	stakes, err := readEconomy(v, n)
	if err != nil {
		return gateway.Answer{}, err
	}

	n.Branches = slices.DeleteFunc(n.Branches, func(b repo.NetworkBranch) bool { return b.Name == plumbing.ProposalsBranch })
	nodes := admin.Nodes(n)
	shown := admin.NotableBranches(n.Branches)
	return v.Render(gateway.Page{Template: "network", Title: "Network", Fetches: true, Main: view{
		NetworkInfo: n, Verdict: admin.HealthOf(n), Nodes: nodes, Ring: newRing(n, nodes), Proposed: admin.DescribeChanges(n),
		Economy: stakes, Shown: shown, MoreBranches: uint64(len(n.Branches) - len(shown)),
		SlotLength: time.Duration(n.Settings.SlotMillis) * time.Millisecond,
	}})
}
