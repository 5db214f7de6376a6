package network

import (
	"errors"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/shape"
)

// foundTokens is the default stake that the Directory records for each founder.
const foundTokens = 1000

const settingsHelp = "read settings from `FILE`, as aergo network settings prints them; other options override it"

func engineHelp() string {
	return "use the consensus `ENGINE`: " + strings.Join(directory.Engines(), ", ")
}

// settingOptions are the options of a command that name settings of a network.
type settingOptions struct {
	engine, governor, file, allow string
	slot                          time.Duration
	seats                         int
	base                          []directory.Setting // the founding file's settings; --settings and the options override them
}

// settings merges the founding file's settings, the --settings file and the options, and returns them sorted
// by name. A new slot length discards any earlier setting of the tolerance (how early a block may arrive),
// unless the same file sets both.
func (o *settingOptions) settings(a Commands, c *cobra.Command) ([]directory.Setting, error) {
	read, err := a.readSettings(o.file)
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for _, s := range slices.Concat(o.base, read) {
		if s.Name == directory.SettingSlot {
			delete(values, directory.SettingTolerance) // a file that sets both lists the tolerance later
		}
		values[s.Name] = s.Value
	}

	typed := c.Flags().Changed
	if typed("slot") {
		values[directory.SettingSlot] = strconv.FormatInt(max(o.slot.Milliseconds(), 0), 10)
		delete(values, directory.SettingTolerance)
	}
	if typed("seats") && (o.seats != 0 || c.Name() == "change") { // when founding, 0 means the default
		values[directory.SettingSeats] = strconv.Itoa(o.seats)
	}
	if typed("engine") {
		values[directory.SettingEngine] = o.engine
	}
	if typed("governor") {
		values[directory.SettingGovernor] = o.governor
	}

	if typed("allow") {
		values[directory.SettingAllow] = o.allow
	}

	settingOf := func(name string) directory.Setting { return directory.Setting{Name: name, Value: values[name]} }
	return admin.WithTolerance(lists.Map(slices.Sorted(maps.Keys(values)), settingOf)), nil
}

// readSettings returns the network settings in a TOML file, or nil if file is empty.
func (a Commands) readSettings(file string) ([]directory.Setting, error) {
	if file == "" {
		return nil, nil
	}
	path, err := a.Path(file)
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}

	f, err := admin.ParseFoundingFile(string(text))
	if err != nil {
		return nil, cli.Usagef("aergo network settings prints such a file", "%s: %v", file, err)
	}
	if !f.HasOnlyNetworkSettings() {
		return nil, cli.Usagef("found a new ledger from it: aergo init --settings "+cli.ShellWord(file)+" DIR",
			"%s has more than the settings of a network", file)
	}
	return f.Network, nil
}

// foundingParams returns the parameters of a new network with the given number of delegates. slot is the
// default slot length for most engines.
func (o *settingOptions) foundingParams(a Commands, c *cobra.Command, slot time.Duration, delegates int) (directory.Network, error) {
	settings, err := o.settings(a, c)
	if err != nil {
		return directory.Network{}, err
	}
	n, err := admin.NewNetwork(settings, slot, delegates)
	return n, withKnownSettings(err)
}

// withKnownSettings adds a hint to an error from Network.With.
func withKnownSettings(err error) error {
	if errors.Is(err, directory.ErrBadChange) {
		return cli.WithHint("give a value within these bounds", err)
	}
	if !errors.Is(err, directory.ErrUnknownSetting) {
		return err
	}
	return cli.Usagef(admin.SettingsHint(), "%v", err)
}

func newNetworkSettings(a Commands) *cobra.Command {
	return &cobra.Command{
		Use: "settings", Short: "Print the current settings, as a file for --settings", Args: cli.ExpectArgs(0, 0),
		Example: "  aergo network settings >next.toml\n  aergo network change --settings next.toml",
		RunE: func(c *cobra.Command, _ []string) error {
			return a.withNetwork(c.Context(), func(_ directoryAPI, d repo.DirectoryInfo) error {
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
		if s.Value != "false" { // a switch is off unless the file names it
			a.UI.Printf("%s = %s\n", s.Name, s.Value)
		}
	}
}
