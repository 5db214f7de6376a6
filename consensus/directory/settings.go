package directory

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/problem"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// ErrUnknownSetting reports that this version of aergo does not know a network setting, or the engine that a
// setting names.
var ErrUnknownSetting = problem.New("directory.unknown-setting", "not supported by this version of aergo")

// The names of the settings that an amendment can change.
const (
	SettingEngine    = "engine"
	SettingGovernor  = "governor"
	SettingSlot      = "slot_millis"
	SettingTolerance = "tolerance_millis"
	SettingSeats     = "seats"
	SettingTerm      = "term_rounds"
	SettingWindow    = "window_rounds"

	SettingSupervised = "admins_under_vote"
	SettingTimedTerms = "timed_terms"
	SettingRotating   = "rotating_leaders"
	// SettingAllow changes no parameter. Its value is a permit for an administrator: see [View.Permits].
	SettingAllow = "allow"
)

// settingPastTerms is the row of Network.PastTerms, which no amendment can change.
const settingPastTerms = "past_terms"

// Limits on the network settings that an amendment may set.
const (
	maxSettingBytes = 128     // applies to the name and to the value
	maxRounds       = 1 << 20 // rounds in a term or window, so that no count of rounds overflows
)

// Setting is a parameter of a network as text. Numbers are decimal.
type Setting struct{ Name, Value string }

// String returns NAME=VALUE.
func (s Setting) String() string { return s.Name + "=" + s.Value }

// ParseSetting reads NAME=VALUE. The setting need not be one that this program knows. The error wraps
// ErrBadChange.
func ParseSetting(text string) (Setting, error) {
	name, value, found := strings.Cut(text, "=")
	if !found || name == "" || len(name) > maxSettingBytes || len(value) > maxSettingBytes || !isPrintable(text) {
		return Setting{}, hint.With(
			fmt.Errorf("%w: %.200q is not of the form NAME=VALUE, with up to %d bytes each", ErrBadChange, text, maxSettingBytes),
			"aergo network settings shows the settings and their values")
	}
	return Setting{name, value}, nil
}

func isPrintable(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return c < ' ' || c >= 0x7f && c < 0xa0 })
}

// Settings returns all settings that an amendment can change.
func (n Network) Settings() []Setting {
	number := func(n uint64) string { return strconv.FormatUint(n, 10) }
	return []Setting{
		{SettingEngine, n.EngineName()},
		{SettingSlot, number(n.SlotMillis)},
		{SettingTolerance, number(n.ToleranceMillis)},
		{SettingSeats, number(uint64(n.Seats))},
		{SettingTerm, number(n.TermRounds)},
		{SettingWindow, number(n.WindowRounds)},
		{SettingGovernor, n.Governor},
		{SettingSupervised, strconv.FormatBool(n.Supervised)},
		{SettingTimedTerms, strconv.FormatBool(n.TimedTerms)},
		{SettingRotating, strconv.FormatBool(n.RotatingLeaders)},
	}
}

// With returns a copy of the parameters with the given settings applied. The error wraps ErrUnknownSetting,
// or ErrBadChange if the result breaks a rule.
func (n Network) With(settings ...Setting) (Network, error) {
	// Report unknown settings first, since a later version may also have other rules for the known settings.
	for _, s := range settings {
		if !isAmendable(s.Name) && s.Name != SettingAllow {
			return n, fmt.Errorf("setting %s: %w", s.Name, ErrUnknownSetting)
		}
		if s.Name == SettingEngine && !slices.Contains(Engines(), s.Value) {
			return n, fmt.Errorf("engine %q: %w", s.Value, ErrUnknownSetting)
		}
	}

	for _, s := range settings {
		if err := n.set(s); err != nil {
			return n, err
		}
	}
	if rule := n.brokenRule(); rule != "" {
		return n, fmt.Errorf("network: %w: %s", ErrBadChange, rule)
	}
	return n, nil
}

func isAmendable(name string) bool {
	return slices.ContainsFunc(Network{}.Settings(), func(s Setting) bool { return s.Name == name })
}

func (n *Network) set(s Setting) error {
	switch s.Name {
	case SettingEngine:
		n.Engine = s.Value
		if s.Value == DPoS {
			n.Engine = ""
		}
		return nil
	case SettingGovernor:
		n.Governor = s.Value
		return nil
	case SettingSupervised:
		return s.readFlag(&n.Supervised)
	case SettingTimedTerms:
		return s.readFlag(&n.TimedTerms)
	case SettingRotating:
		return s.readFlag(&n.RotatingLeaders)
	case SettingAllow:
		return nil
	}

	number, err := strconv.ParseUint(s.Value, 10, 31)
	if err != nil {
		return hint.With(fmt.Errorf("setting %s: %w: %q is not a number, or is too large", s.Name, ErrBadChange, s.Value),
			"give a whole number without a unit, below 2147483648; aergo network settings shows the current values")
	}
	if (s.Name == SettingTerm || s.Name == SettingWindow) && number > maxRounds {
		return hint.With(fmt.Errorf("setting %s: %w: %d rounds exceed the limit of %d", s.Name, ErrBadChange, number, maxRounds),
			"choose a smaller number; aergo network settings shows the current values")
	}

	switch s.Name {
	case SettingSlot:
		n.SlotMillis = number
	case SettingTolerance:
		n.ToleranceMillis = number
	case SettingSeats:
		n.Seats = int(number)
	case SettingTerm:
		n.TermRounds = number
	case SettingWindow:
		n.WindowRounds = number
	}
	return nil
}

func (s Setting) readFlag(to *bool) error {
	if s.Value != "true" && s.Value != "false" {
		return hint.With(fmt.Errorf("setting %s: %w: %q is neither true nor false", s.Name, ErrBadChange, s.Value),
			"aergo network settings shows the current values")
	}
	*to = s.Value == "true"
	return nil
}

// specsFrom returns the operations that change the settings rows from old to n. If old is not founded yet, it
// has no rows, and all settings are written.
func (n *Network) specsFrom(old *Network) []table.Spec {
	var specs []table.Spec
	was := old.numericSettings()
	for i, s := range n.numericSettings() {
		if s != was[i] || old.Founded == 0 {
			specs = append(specs, rowSpec(tableSettings, s.name, value.Field{Name: fieldValue, Enc: value.AppendUint(nil, s.value)}))
		}
	}

	was = old.optionalSettings()
	for i, s := range n.optionalSettings() {
		switch s.value {
		case was[i].value:
		case 0:
			specs = append(specs, table.Spec{Code: table.Del, Table: tableSettings, Key: []rowkey.Component{rowkey.Text(s.name)}})
		default:
			specs = append(specs, rowSpec(tableSettings, s.name, value.Field{Name: fieldValue, Enc: value.AppendUint(nil, s.value)}))
		}
	}

	for _, s := range [...]struct{ name, was, is string }{{SettingEngine, old.Engine, n.Engine}, {SettingGovernor, old.Governor, n.Governor}} {
		switch s.is {
		case s.was:
		case "":
			specs = append(specs, table.Spec{Code: table.Del, Table: tableSettings, Key: []rowkey.Component{rowkey.Text(s.name)}})
		default:
			specs = append(specs, rowSpec(tableSettings, s.name, textValue(fieldValue, s.is)))
		}
	}
	return specs
}
