package shape

import (
	"slices"
	"time"

	"aergo/consensus/directory"
)

// Settings are the settings of a network that its delegates can change.
type Settings struct {
	Engine          string `json:"engine"`
	SlotMillis      uint64 `json:"slot_millis"`
	ToleranceMillis uint64 `json:"tolerance_millis"`
	Seats           int    `json:"seats"`
	TermRounds      uint64 `json:"term_rounds"`
	WindowRounds    uint64 `json:"window_rounds"`
	Governor        string `json:"governor"` // a contract; empty for none
	AdminsUnderVote bool   `json:"admins_under_vote,omitempty"`
	TimedTerms      bool   `json:"timed_terms,omitempty"`
	RotatingLeaders bool   `json:"rotating_leaders,omitempty"`
}

// OfSettings returns the JSON form of a network's settings.
func OfSettings(n directory.Network) Settings {
	return Settings{
		n.EngineName(), n.SlotMillis, n.ToleranceMillis, n.Seats, n.TermRounds, n.WindowRounds, n.Governor, n.Supervised, n.TimedTerms,
		n.RotatingLeaders,
	}
}

// Amendment is a proposed change of a network's settings.
type Amendment struct {
	Number   uint64            `json:"number"`
	By       string            `json:"by"`
	Settings map[string]string `json:"settings"`
	State    directory.Stage   `json:"state"`
	At       uint64            `json:"at"`    // the amendment waits until the default branch has this height
	Until    time.Time         `json:"until"` // last time for an approval
	Voters   []string          `json:"voters"`
	Needs    int               `json:"needs"`
	Yes      []string          `json:"yes"`
	No       []string          `json:"no"`
	Enacted  uint64            `json:"enacted"` // height of the Directory block that enacted the amendment; 0 for none
}

// lastMillis is the end of the year 9999, the latest time that can be encoded in JSON.
const lastMillis = 253402300799999

// OfAmendment returns the JSON form of an amendment, with its state at the time now.
func OfAmendment(a directory.Amendment, now time.Time) Amendment {
	out := Amendment{
		Number: a.Number, By: a.By, Settings: map[string]string{}, State: a.Stage(uint64(now.UnixMilli())), At: a.At,
		Until:  time.UnixMilli(int64(min(a.Until, lastMillis))).UTC(),
		Voters: cloneNonNil(a.Voters), Needs: a.Needs(), Yes: cloneNonNil(a.Yes), No: cloneNonNil(a.No), Enacted: a.Enacted,
	}
	for _, s := range a.Settings {
		out.Settings[s.Name] = s.Value
	}
	return out
}

// Missing returns the voters who have not voted.
func (a Amendment) Missing() []string {
	return slices.DeleteFunc(slices.Clone(a.Voters), func(name string) bool {
		return slices.Contains(a.Yes, name) || slices.Contains(a.No, name)
	})
}
