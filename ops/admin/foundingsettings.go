package admin

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/lists"
)

// The defaults of a new network.
const (
	DefaultEngine = directory.Instant
	DefaultSlot   = 250 * time.Millisecond // several times the latency of a message around the world

	instantSlot        = 300 * time.Millisecond // the time that a leader of the engine instant has before it is replaced
	defaultSeats       = 7                      // more delegates can be elected later; each seat makes rounds longer
	termRounds         = 10
	windowRounds       = 1
	certifyEvery       = 1 // so that a new clone can check the newest final block
	maxToleranceMillis = 100
)

// NewNetwork returns the parameters of a new network with the given number of delegates: the settings, and
// defaults for the rest. slot is the default for every engine except instant. It returns the errors of
// directory.Network.With.
func NewNetwork(settings []directory.Setting, slot time.Duration, delegates int) (directory.Network, error) {
	n := directory.Network{
		Engine: DefaultEngine, Seats: max(defaultSeats, delegates),
		TermRounds: termRounds, WindowRounds: windowRounds, CertifyEvery: certifyEvery,
	}
	if i := slices.IndexFunc(settings, func(s directory.Setting) bool { return s.Name == directory.SettingEngine }); i >= 0 {
		n.Engine = settings[i].Value
	}
	if n.Engine == directory.Instant {
		slot, n.RotatingLeaders = instantSlot, true
	}
	// A vote needs more than two thirds, but raft and solo, which are for one owner, go on with fewer. Under
	// the vote, such a network could never revoke or replace the delegate that it has lost.
	n.Supervised = !n.HasLeader()

	n.SlotMillis = uint64(slot.Milliseconds())
	n.ToleranceMillis = toleranceOf(n.SlotMillis)
	return n.With(WithTolerance(settings)...)
}

// WithRotation adds rotating leaders to settings that change a network's engine to instant, unless they
// decide that themselves. The amendment must say it, since stored ones without it keep their meaning.
func WithRotation(current directory.Network, settings []directory.Setting) []directory.Setting {
	at, isStated := findSetting(settings, directory.SettingRotating)
	isInstant := slices.Contains(settings, directory.Setting{Name: directory.SettingEngine, Value: directory.Instant})
	if isStated || !isInstant || current.Engine == directory.Instant {
		return settings
	}
	return slices.Insert(slices.Clone(settings), at, directory.Setting{Name: directory.SettingRotating, Value: "true"})
}

// findSetting returns the index at which settings that are sorted by name have a name, or would have it.
func findSetting(settings []directory.Setting, name string) (int, bool) {
	return slices.BinarySearchFunc(settings, name, func(s directory.Setting, name string) int { return strings.Compare(s.Name, name) })
}

// WithTolerance adds the setting for how early a block may arrive, derived from the slot length, to settings
// that have a slot length but no such tolerance. The settings must be sorted by name, and so is the result.
func WithTolerance(settings []directory.Setting) []directory.Setting {
	slot, hasSlot := findSetting(settings, directory.SettingSlot)
	at, hasTolerance := findSetting(settings, directory.SettingTolerance)
	if !hasSlot || hasTolerance {
		return settings
	}
	millis, err := strconv.ParseUint(settings[slot].Value, 10, 31)
	if err != nil { // Network.With will reject the value
		return settings
	}
	tolerance := directory.Setting{Name: directory.SettingTolerance, Value: strconv.FormatUint(toleranceOf(millis), 10)}
	return slices.Insert(slices.Clone(settings), at, tolerance)
}

func toleranceOf(slotMillis uint64) uint64 { return min(slotMillis/2, maxToleranceMillis) }

// SettingsHint lists the engines and the settings of a network.
func SettingsHint() string {
	names := lists.Map((directory.Network{}).Settings(), func(s directory.Setting) string { return s.Name })
	return "the engines are " + strings.Join(directory.Engines(), ", ") + "; the settings are " + strings.Join(names, ", ")
}
