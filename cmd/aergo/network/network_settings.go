package network

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"
	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/consensus/directory"
	"aergo/repo/shape"
)

// What a network is founded with by default.
const (
	foundSlot     = 250 * time.Millisecond // several times what a message takes around the world
	instantSlot   = 300 * time.Millisecond // that a leader of the engine instant has before the next one takes over
	foundSeats    = 7                      // more delegates can be elected later; each seat makes rounds longer
	foundTokens   = 1000
	termRounds    = 10
	windowRounds  = 1
	certifyEvery  = 1 // so that a new clone can check the newest final block
	toleranceMost = 100 * time.Millisecond
)

const settingsHelp = "read settings from `FILE`, as aergo network settings prints them; other options override it"

func engineHelp() string {
	return "use the consensus `ENGINE`: " + strings.Join(directory.Engines(), ", ")
}

// settingOptions are the options of a command that name settings of a network.
type settingOptions struct {
	engine, governor, file string
	slot                   time.Duration
	seats                  int
}

// settings returns those of the file and of the options that were typed, by name. A slot length brings its
// tolerance, unless the file has both.
func (o *settingOptions) settings(a Commands, c *cobra.Command) ([]directory.Setting, error) {
	values, err := a.readSettings(o.file)
	if err != nil {
		return nil, err
	}

	typed := c.Flags().Changed
	if typed("slot") {
		values[directory.SettingSlot] = strconv.FormatInt(max(o.slot.Milliseconds(), 0), 10)
		delete(values, directory.SettingTolerance)
	}
	if typed("seats") && (o.seats != 0 || c.Name() == "change") { // at a founding 0 is the default
		values[directory.SettingSeats] = strconv.Itoa(o.seats)
	}
	if typed("engine") {
		values[directory.SettingEngine] = o.engine
	}
	if typed("governor") {
		values[directory.SettingGovernor] = o.governor
	}
	if slot, err := strconv.ParseUint(values[directory.SettingSlot], 10, 31); err == nil && values[directory.SettingTolerance] == "" {
		values[directory.SettingTolerance] = strconv.FormatUint(toleranceOf(slot), 10)
	}

	var all []directory.Setting
	for _, name := range slices.Sorted(maps.Keys(values)) {
		all = append(all, directory.Setting{Name: name, Value: values[name]})
	}
	return all, nil
}

func toleranceOf(slotMillis uint64) uint64 {
	return min(slotMillis/2, uint64(toleranceMost.Milliseconds()))
}

// readSettings returns the values in a file of TOML by their names, and none for no file.
func (a Commands) readSettings(file string) (map[string]string, error) {
	values := map[string]string{}
	if file == "" {
		return values, nil
	}
	path, err := a.Path(file)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	const hint = "aergo network settings prints such a file"
	var read map[string]any
	if err := toml.Unmarshal(text, &read); err != nil {
		return nil, cli.Usagef(hint, "%s: %v", file, err)
	}
	for name, v := range read {
		switch v.(type) {
		case string, int64:
			values[name] = fmt.Sprint(v)
		default:
			return nil, cli.Usagef(hint, "%s: setting %q is neither a text nor a whole number", file, name)
		}
	}
	return values, nil
}

// foundingParams returns the parameters of a new network of so many delegates. slot is the usual length for
// most engines.
func (o *settingOptions) foundingParams(a Commands, c *cobra.Command, slot time.Duration, delegates int) (directory.Network, error) {
	settings, err := o.settings(a, c)
	if err != nil {
		return directory.Network{}, err
	}
	if slices.Contains(settings, directory.Setting{Name: directory.SettingEngine, Value: directory.Instant}) {
		slot = instantSlot
	}

	n, err := defaultParams(slot, delegates).With(settings...)
	return n, withKnownSettings(err)
}

// defaultParams returns the parameters of a new network for which only the slot length is chosen.
func defaultParams(slot time.Duration, delegates int) directory.Network {
	millis := uint64(slot.Milliseconds())
	return directory.Network{
		SlotMillis: millis, ToleranceMillis: toleranceOf(millis), Seats: max(foundSeats, delegates),
		TermRounds: termRounds, WindowRounds: windowRounds, CertifyEvery: certifyEvery,
	}
}

// withKnownSettings gives an error of Network.With its hint.
func withKnownSettings(err error) error {
	if errors.Is(err, directory.ErrBadChange) {
		return cli.WithHint("give a value within these bounds", err)
	}
	if !errors.Is(err, directory.ErrUnknownSetting) {
		return err
	}
	var names []string
	for _, s := range (directory.Network{}).Settings() {
		names = append(names, s.Name)
	}
	return cli.Usagef("the engines are "+strings.Join(directory.Engines(), ", ")+"; the settings are "+strings.Join(names, ", "),
		"%v", err)
}

func newNetworkSettings(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "settings", Short: "Print the current settings, as a file for --settings", Args: cli.ExpectArgs(0, 0),
		Example: "  aergo network settings >next.toml\n  aergo network change --settings next.toml",
		RunE: func(c *cobra.Command, _ []string) error {
			return a.withDirectory(c.Context(), func(r directoryAPI) error {
				d, err := networkIn(c.Context(), r)
				if err != nil {
					return err
				}
				if a.UI.JSON {
					return a.UI.PrintJSON(shape.OfSettings(*d.Network))
				}
				a.printSettings(d.Network.Settings())
				return nil
			})
		},
	}
}

func (a Commands) printSettings(all []directory.Setting) {
	for _, s := range all {
		if s.Name == directory.SettingEngine || s.Name == directory.SettingGovernor {
			s.Value = strconv.Quote(s.Value)
		}
		a.UI.Printf("%s = %s\n", s.Name, s.Value)
	}
}
