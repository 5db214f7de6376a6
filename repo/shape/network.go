package shape

import (
	"aergo/repo"
	"aergo/repo/object"
)

// Network holds the settings, candidates and stakes of the network that runs a repository.
type Network struct {
	Founded         uint64           `json:"founded"` // height of the Directory block that founded the network
	Seats           int              `json:"seats"`
	SlotMillis      uint64           `json:"slot_millis"`
	ToleranceMillis uint64           `json:"tolerance_millis"`
	TermRounds      uint64           `json:"term_rounds"`
	WindowRounds    uint64           `json:"window_rounds"`
	CertifyEvery    uint64           `json:"certify_every"`
	Candidates      []Candidate      `json:"candidates"`
	Stakes          []Stake          `json:"stakes"`
	Names           []RepositoryName `json:"names"`
}

// Candidate is an identity that can be elected to make blocks.
type Candidate struct {
	Name     string      `json:"name"`
	Votes    uint64      `json:"votes"` // the sum of the stakes for the candidate
	Resigned bool        `json:"resigned"`
	Anchor   object.Hash `json:"anchor"`
}

// Stake is an identity's tokens, and the part of them that it has staked.
type Stake struct {
	Name   string `json:"name"`
	Tokens uint64 `json:"tokens"`
	Stake  uint64 `json:"stake"`
	For    string `json:"for"` // the candidate voted for; empty for none
}

// RepositoryName is a name that an identity has registered for another repository, with that repository's
// lineage and addresses.
type RepositoryName struct {
	Name      string       `json:"name"`    // IDENTITY/NAME
	Lineage   *object.Hash `json:"lineage"` // null if unspecified
	Addresses []string     `json:"addresses"`
}

// OfNetwork returns the JSON form of a Directory's network, or nil if there is none.
func OfNetwork(d repo.DirectoryInfo) *Network {
	n := d.Network
	if n == nil {
		return nil
	}
	out := &Network{
		Founded: n.Founded, Seats: n.Seats, SlotMillis: n.SlotMillis, ToleranceMillis: n.ToleranceMillis, TermRounds: n.TermRounds,
		WindowRounds: n.WindowRounds, CertifyEvery: n.CertifyEvery, Candidates: []Candidate{}, Stakes: []Stake{}, Names: []RepositoryName{},
	}
	votes := map[string]uint64{}
	stakes := map[string]Stake{}
	for _, v := range d.Votes {
		votes[v.For] += v.Stake
		stakes[v.Name] = Stake{Stake: v.Stake, For: v.For}
	}
	for _, t := range d.Tokens {
		s := stakes[t.Name]
		s.Name, s.Tokens = t.Name, t.Amount
		out.Stakes = append(out.Stakes, s)
	}
	for _, c := range d.Candidates {
		out.Candidates = append(out.Candidates, Candidate{c.Name, votes[c.Name], c.Resigned, c.Anchor})
	}
	for _, m := range d.Names {
		out.Names = append(out.Names, RepositoryName{m.Identity + "/" + m.Name, Optional(m.Lineage), cloneNonNil(m.Addresses)})
	}
	return out
}
