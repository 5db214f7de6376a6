package plumbing

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/hint"
	"aergo/repo/durable"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// FormatVersion is the newest version of a repository's folder that this program reads, that of edition 2.
// A repository of a later one is refused.
const FormatVersion = 4

const (
	// firstVersion is the version of a folder all of whose blocks are of edition 0. aergo 0.1 reads
	// no other.
	firstVersion = 1
	// editionVersion is the version of a folder with blocks of later editions, or with packs of version 2.
	editionVersion = 2
	// valuesVersion is the version of a folder of edition 1 whose long values are kept in volumes.
	valuesVersion = 3
)

// ConfigFile is the file of the repository's Config, as JSON.
const ConfigFile = "config.json"

// Config are the settings of a repository: its Directory, its owner, its remotes, and what it lacks.
type Config struct {
	Version   int                 `json:"version"`
	Directory object.Hash         `json:"directory"`               // genesis of its Directory
	Head      object.Hash         `json:"directory_head,omitzero"` // newest block of its Directory; zero is the genesis
	Owner     string              `json:"owner"`                   // name of the owner's key in the keyring
	Remotes   map[ref.Name]string `json:"remotes,omitempty"`
	Partial   *Partial            `json:"partial,omitempty"` // nil for a clone that lacks nothing
	Network   bool                `json:"network,omitempty"` // whether several delegates run it

	// Shared says that several people write the repository's files themselves, with no daemon to check them
	// first.
	Shared bool `json:"shared,omitempty"`

	// Edition is the edition that the repository began with or was upgraded to. It is 0 for the editions that
	// need no upgrade, up to directory.AutomaticEdition.
	Edition uint64 `json:"edition,omitempty"`

	// Files says which files a fetch brings: all if it is empty, none if it is NoFiles, or those that match a
	// pattern.
	Files string `json:"files,omitempty"`

	// Volumes are the places that each hold a copy of the file contents: see package blobstore. Without any,
	// the contents are in the repository's own folder.
	Volumes []string `json:"volumes,omitempty"`

	// Values says where long values of tables are kept: beside the rows if it is empty, or InVolumes. Only
	// folders from version 3 on have it.
	Values string `json:"values,omitempty"`

	others map[string]json.RawMessage // fields that a later version has set, kept as they are
	stamp  durable.Stamp              // tells whether the file has changed since it was read
}

// NoFiles as Config.Files means that files are fetched only on request.
const NoFiles = "none"

// InVolumes as Config.Values makes garbage collection move long values to the volumes.
const InVolumes = "volumes"

// FitVersion sets the lowest version that the edition and the place of long values allow, in a folder that
// may have blocks of edition 1.
func (c *Config) FitVersion() {
	switch {
	case editions.Of(c.Edition).NeedsUpgrade:
		c.Version = FormatVersion
	case c.Values != "":
		c.Version = valuesVersion
	default:
		c.Version = editionVersion
	}
}

// raiseEdition sets a later edition and the version that it needs, unless the edition is an automatic one.
func (c *Config) raiseEdition(edition uint64) {
	if edition > max(c.Edition, directory.AutomaticEdition) {
		c.Edition = edition
		c.FitVersion()
	}
}

// MarshalJSON implements json.Marshaler.
func (c Config) MarshalJSON() ([]byte, error) {
	type known Config
	data, err := json.Marshal(known(c))
	if err != nil || len(c.others) == 0 {
		return data, err
	}
	others, err := json.Marshal(c.others)
	return append(append(data[:len(data)-1], ','), others[1:]...), err
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *Config) UnmarshalJSON(data []byte) error {
	type known Config
	if err := json.Unmarshal(data, (*known)(c)); err != nil {
		return err
	}
	if err := json.Unmarshal(data, &c.others); err != nil {
		return err
	}
	for field := range reflect.TypeFor[known]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		delete(c.others, name)
	}
	return nil
}

// DirectoryHead returns the newest block of the Directory.
func (c Config) DirectoryHead() object.Hash {
	if c.Head.IsZero() {
		return c.Directory
	}
	return c.Head
}

// Config returns the configuration as it was read or written last. The caller must not change its map.
func (r *Repository) Config() Config { return *r.settings.Load() }

// SetConfig makes this caller use a configuration from now on. It writes no file.
func (r *Repository) SetConfig(c Config) { r.settings.Store(&c) }

// RefreshConfig reads the configuration again if the file has changed: another process may have changed
// the Directory, the owner's key, or the boundary of a shallow clone.
func (r *Repository) RefreshConfig() error {
	if r.Config().stamp.Holds(r.FS, ConfigFile) {
		return nil
	}
	c, err := ReadConfig(r.FS)
	if err != nil {
		return err
	}
	r.SetConfig(c)
	return nil
}

// lostConfigHint is for a repository that has lost its configuration.
const lostConfigHint = "aergo fsck --repair takes it from the operation log or, with --from BACKUP, from a backup"

// ReadConfig reads and checks the configuration in a repository's folder; ErrNoRepository if there is none.
func ReadConfig(fs billy.Filesystem) (Config, error) {
	stamp := durable.StampOf(fs, ConfigFile)
	data, err := ReadFile(fs, ConfigFile, 1<<20)
	if errors.Is(err, os.ErrNotExist) {
		if _, err := fs.Stat(OperationsFile); err == nil {
			return Config{}, hint.With(fmt.Errorf("%s is missing: %w", ConfigFile, ErrNoRepository), lostConfigHint)
		}
		return Config{}, ErrNoRepository
	}
	if err != nil {
		return Config{}, err
	}
	c := Config{stamp: stamp}
	if err := json.Unmarshal(data, &c); err != nil {
		return Config{}, fmt.Errorf("%s: %w: %w", ConfigFile, ErrFormat, err)
	}
	if c.Version > FormatVersion {
		return Config{}, fmt.Errorf("%s: %w: %w: version %d, this program reads up to version %d", ConfigFile, ErrFormat, object.ErrLater, c.Version, FormatVersion)
	}
	if c.Edition > branch.Edition {
		return Config{}, fmt.Errorf("%s: %w: %w: edition %d, this program knows up to edition %d", ConfigFile, ErrFormat, object.ErrLater, c.Edition, branch.Edition)
	}
	if c.Version < firstVersion || c.Directory.IsZero() {
		return Config{}, fmt.Errorf("%s: %w: it has no version or no Directory", ConfigFile, ErrFormat)
	}
	if c.Values != "" && c.Values != InVolumes {
		return Config{}, fmt.Errorf("%s: %w: %w: long values lie in %q", ConfigFile, ErrFormat, object.ErrLater, c.Values)
	}
	if err := c.Partial.check(); err != nil {
		return Config{}, fmt.Errorf("%s: partial: %w", ConfigFile, err)
	}
	return c, nil
}

// WriteConfig replaces the configuration file, durably and as a whole.
func WriteConfig(fs billy.Filesystem, c Config) error {
	data, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return err
	}
	return durable.Replace(fs, ConfigFile, append(data, '\n'), 0o644)
}

// FreshConfig reads the configuration file again, since another process may have changed it, and returns
// a copy that the caller may change.
func (r *Repository) FreshConfig() (Config, error) {
	c, err := ReadConfig(r.FS)
	if err != nil {
		return Config{}, err
	}
	r.SetConfig(c)
	c.Remotes = maps.Clone(c.Remotes)
	if c.Remotes == nil {
		c.Remotes = map[ref.Name]string{}
	}
	return c, nil
}
