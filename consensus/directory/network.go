package directory

import (
	"fmt"

	rowkey "aergo/repo/state/key"
)

// Bounds of network parameters.
const (
	maxSeats      = 64
	minSlotMillis = 20
	maxSlotMillis = 60 * 60 * 1000
)

// The names of consensus engines: see package engines.
const (
	DPoS = "dpos" // delegated proof of stake; the default
	Solo = "solo" // a single block producer
)

// settingEngine is the name of the setting with the engine's name. Networks with DPoS do not have it.
const settingEngine = "engine"

// Network is the parameters of a network of delegates that runs a repository. They never change.
type Network struct {
	Engine          string // empty for DPoS
	SlotMillis      uint64 // length of a slot
	ToleranceMillis uint64 // a node accepts a block so long before its slot; below SlotMillis
	Seats           int    // maximal number of delegates
	TermRounds      uint64 // rounds between elections
	WindowRounds    uint64 // unit of the exclusion of delegates that miss slots
	CertifyEvery    uint64 // delegates certify blocks whose height is a multiple
	Founded         uint64 // height of the Directory block that founded the network
}

// setting is a row of the table settings.
type setting struct {
	name  string
	value uint64
}

// settings returns the numeric settings of a network.
func (n *Network) settings() []setting {
	return []setting{
		{"slot_millis", n.SlotMillis},
		{"tolerance_millis", n.ToleranceMillis},
		{"seats", uint64(n.Seats)},
		{"term_rounds", n.TermRounds},
		{"window_rounds", n.WindowRounds},
		{"certify_every", n.CertifyEvery},
		{"founded", n.Founded},
	}
}

// brokenRule returns the rule that the parameters break, and an empty string for none.
func (n *Network) brokenRule() string {
	switch {
	case n.Engine != "" && n.Engine != Solo:
		return fmt.Sprintf("there is no engine %q", n.Engine)
	case n.Seats < 1 || n.Seats > maxSeats:
		return fmt.Sprintf("%d seats, want 1 to %d", n.Seats, maxSeats)
	case n.SlotMillis < minSlotMillis || n.SlotMillis > maxSlotMillis:
		return fmt.Sprintf("slots of %d ms, want %d to %d", n.SlotMillis, minSlotMillis, maxSlotMillis)
	case n.ToleranceMillis >= n.SlotMillis:
		return fmt.Sprintf("a tolerance of %d ms in slots of %d ms", n.ToleranceMillis, n.SlotMillis)
	case n.TermRounds == 0 || n.WindowRounds == 0 || n.CertifyEvery == 0 || n.Founded == 0:
		return "a setting of it is zero"
	}
	return ""
}

// Network returns the parameters of the network that runs the repository, and nil if there is none.
// The caller must not change them.
func (v *View) Network() *Network { return v.network }

// settingRow reads a setting. checkNetwork checks them together.
func (v *View) settingRow(comps []rowkey.Component, r row) error {
	name, err := textKey(comps, 1)
	if err != nil {
		return err
	}
	fields := r.fields()
	if limit := v.limits.named(name[0]); limit != nil {
		return readLimit(limit, name[0], fields)
	}
	if name[0] == settingEngine {
		v.engine = fields.text(fieldValue)
		if v.engine == "" {
			return fmt.Errorf("the engine has no name")
		}
		return fields.end()
	}
	known := false
	for _, s := range (&Network{}).settings() {
		known = known || s.name == name[0]
	}
	if !known {
		return fmt.Errorf("there is no setting %q", name[0])
	}
	v.settings[name[0]] = fields.uint(fieldValue)
	return fields.end()
}

// readNetwork makes the network parameters from the settings. There must be all settings or none.
func (v *View) readNetwork() error {
	if len(v.settings) == 0 && v.engine == "" {
		return nil
	}
	if v.settings["seats"] > maxSeats {
		return fmt.Errorf("network: %d seats, at most %d", v.settings["seats"], maxSeats)
	}
	n := &Network{
		Engine:     v.engine,
		SlotMillis: v.settings["slot_millis"], ToleranceMillis: v.settings["tolerance_millis"], Seats: int(v.settings["seats"]),
		TermRounds: v.settings["term_rounds"], WindowRounds: v.settings["window_rounds"], CertifyEvery: v.settings["certify_every"],
		Founded: v.settings["founded"],
	}
	if len(v.settings) != len(n.settings()) {
		return fmt.Errorf("network: it has %d settings of %d", len(v.settings), len(n.settings()))
	}
	if rule := n.brokenRule(); rule != "" {
		return fmt.Errorf("network: %s", rule)
	}
	v.network = n
	return nil
}
