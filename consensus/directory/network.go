package directory

import (
	"cmp"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// Bounds of network parameters.
const (
	maxSeats      = consensus.MaxDelegates
	minSlotMillis = 20
	maxSlotMillis = 60 * 60 * 1000
)

// The names of consensus engines: see package engines.
const (
	DPoS    = "dpos"    // delegated proof of stake in slots; the engine of a network that names none
	Solo    = "solo"    // a single block producer
	Instant = "instant" // delegated proof of stake with immediate finality; the default of new networks
	Raft    = "raft"    // a leader and a majority, for members who trust each other
)

// Engines returns the names of the supported consensus engines.
func Engines() []string { return []string{DPoS, Instant, Raft, Solo} }

// Network holds the parameters of a network of delegates that runs a repository. Only an Amendment changes
// them.
type Network struct {
	Engine          string // empty for DPoS
	SlotMillis      uint64 // length of a slot
	ToleranceMillis uint64 // how early before its slot a node accepts a block; below SlotMillis
	Seats           int    // maximum number of delegates
	TermRounds      uint64 // rounds between elections
	WindowRounds    uint64 // unit, in rounds, for excluding delegates that miss slots
	CertifyEvery    uint64 // delegates certify the blocks whose height is a multiple of this
	Founded         uint64 // height of the Directory block that founded the network

	Governor string `json:",omitempty"` // contract on the default branch that governs the network; empty for none
	Amended  uint64 `json:",omitempty"` // height of the Directory block that enacted the last amendment; 0 for none

	// Supervised puts administrators under the delegates' vote: see [Power].
	Supervised bool `json:",omitempty"`
	// TimedTerms makes a governor's terms count slots with every engine, and not blocks.
	TimedTerms bool `json:",omitempty"`
	// RotatingLeaders gives the engine instant the schedule and the convictions of dpos. aergo 0.7 lacks it.
	RotatingLeaders bool `json:",omitempty"`
	// PastTerms counts the terms of the network that this one has replaced after a disaster.
	PastTerms uint64 `json:",omitempty"`
}

// EngineName returns the name of the engine, which is never empty.
func (n Network) EngineName() string { return cmp.Or(n.Engine, DPoS) }

// HasLeader reports whether one delegate produces all blocks for as long as it is available. With other
// engines the delegates take turns.
func (n Network) HasLeader() bool { return n.Engine == Solo || n.Engine == Raft }

// UsesChains reports whether hash chains order the delegates' turns.
func (n Network) UsesChains() bool {
	return n.EngineName() == DPoS || n.Engine == Instant && n.RotatingLeaders
}

// fitsEdition1 reports whether programs that know only editions 0 and 1 understand the parameters.
func (n Network) fitsEdition1() bool {
	hasOptions := slices.ContainsFunc(n.optionalSettings(), func(s setting) bool { return s.value != 0 })
	return (n.Engine == "" || n.Engine == Solo) && n.Governor == "" && !hasOptions
}

// isLarge reports whether the network has more seats than edition 2 allows.
func (n Network) isLarge() bool { return n.Seats > consensus.MaxDelegatesEdition2 }

// makesLarge reports whether c founds or proposes a network with more seats than edition 2 allows.
func (d *Directory) makesLarge(c Change) bool {
	if c.Propose != nil && d.network != nil {
		proposed, err := d.network.With(c.Propose.Settings...)
		return err == nil && proposed.isLarge()
	}
	return c.Found != nil && c.Found.isLarge()
}

// setting is a row of the table settings.
type setting struct {
	name  string
	value uint64
}

// numericSettings returns the numeric settings of a network.
func (n *Network) numericSettings() []setting {
	return []setting{
		{SettingSlot, n.SlotMillis},
		{SettingTolerance, n.ToleranceMillis},
		{SettingSeats, uint64(n.Seats)},
		{SettingTerm, n.TermRounds},
		{SettingWindow, n.WindowRounds},
		{"certify_every", n.CertifyEvery},
		{"founded", n.Founded},
	}
}

// optionalSettings returns the numeric settings that have a row only if they are not 0. aergo 0.4 refuses a
// Directory with such a row.
func (n *Network) optionalSettings() []setting {
	flags := map[bool]uint64{true: 1}
	return []setting{
		{SettingSupervised, flags[n.Supervised]}, {SettingTimedTerms, flags[n.TimedTerms]}, {settingPastTerms, n.PastTerms},
		{SettingRotating, flags[n.RotatingLeaders]},
	}
}

// brokenRule describes the rule that the parameters break, or returns "" if they are valid.
func (n *Network) brokenRule() string {
	switch {
	case n.Engine == DPoS || !slices.Contains(Engines(), n.EngineName()):
		return fmt.Sprintf("unknown engine %q", n.Engine)
	case n.Seats < 1 || n.Seats > maxSeats:
		return fmt.Sprintf("it has %d seats, but needs 1 to %d", n.Seats, maxSeats)
	case n.SlotMillis < minSlotMillis || n.SlotMillis > maxSlotMillis:
		return fmt.Sprintf("its slot is %d ms, but must be %d to %d ms", n.SlotMillis, minSlotMillis, maxSlotMillis)
	case n.ToleranceMillis >= n.SlotMillis:
		return fmt.Sprintf("a tolerance of %d ms is too large for slots of %d ms", n.ToleranceMillis, n.SlotMillis)
	case n.TermRounds == 0 || n.WindowRounds == 0 || n.CertifyEvery == 0:
		return "no setting may be zero"
	}
	return ""
}

// Network returns the parameters of the network that runs the repository, and nil if there is none.
// The caller must not change them.
func (v *View) Network() *Network { return v.network }

// readSettingRow reads one row of the settings table. checkNetwork later validates the settings together.
func (v *View) readSettingRow(comps []rowkey.Component, r row) error {
	name, err := textKey(comps, 1)
	if err != nil {
		return err
	}
	fields := r.fields()
	if limit := v.limits.lookup(name[0]); limit != nil {
		return readLimit(limit, name[0], fields)
	}
	if to := map[string]*string{SettingEngine: &v.engine, SettingGovernor: &v.governor}[name[0]]; to != nil {
		*to = fields.text(fieldValue)
		if *to == "" {
			return fmt.Errorf("the %s has no name", name[0])
		}
		return fields.end()
	}
	var none Network
	if !slices.ContainsFunc(append(none.numericSettings(), none.optionalSettings()...), func(s setting) bool { return s.name == name[0] }) {
		return v.wrapIfFromLaterVersion(fmt.Errorf("unknown setting %q", name[0]))
	}
	v.settings[name[0]] = fields.uint(fieldValue)
	return fields.end()
}

// readNetwork builds the network parameters from the settings rows. Either all settings or none must be
// present.
func (v *View) readNetwork() error {
	if len(v.settings) == 0 && v.engine == "" && v.governor == "" {
		return nil
	}
	if v.settings["seats"] > maxSeats {
		return fmt.Errorf("network: it has %d seats, but the limit is %d", v.settings["seats"], maxSeats)
	}
	n := &Network{
		Engine: v.engine, Governor: v.governor,
		SlotMillis: v.settings["slot_millis"], ToleranceMillis: v.settings["tolerance_millis"], Seats: int(v.settings["seats"]),
		TermRounds: v.settings["term_rounds"], WindowRounds: v.settings["window_rounds"], CertifyEvery: v.settings["certify_every"],
		Founded: v.settings["founded"], PastTerms: v.settings[settingPastTerms],
		Supervised: v.settings[SettingSupervised] == 1, TimedTerms: v.settings[SettingTimedTerms] == 1,
		RotatingLeaders: v.settings[SettingRotating] == 1,
	}
	rows := append(n.numericSettings(), slices.DeleteFunc(n.optionalSettings(), func(s setting) bool { return s.value == 0 })...)
	if len(v.settings) != len(rows) || slices.ContainsFunc(rows, func(s setting) bool { _, has := v.settings[s.name]; return !has }) {
		return fmt.Errorf("network: it has %d settings, but needs %d", len(v.settings), len(rows))
	}
	if rule := n.brokenRule(); rule != "" {
		return v.wrapIfFromLaterVersion(fmt.Errorf("network: %s", rule))
	}
	if n.Founded == 0 {
		return fmt.Errorf("network: no setting may be zero")
	}
	v.network = n
	return nil
}

// wrapIfFromLaterVersion wraps object.ErrLater around an error about settings if any amendment has been
// enacted, since a later version of aergo may know the amended settings.
func (v *View) wrapIfFromLaterVersion(err error) error {
	if len(v.amendmentRows.enacted) == 0 {
		return err
	}
	return fmt.Errorf("%w: %w", err, object.ErrLater)
}
