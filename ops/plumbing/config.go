package plumbing

import (
	"cmp"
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
	"aergo/repo/object"
	"aergo/repo/ref"
)

// FormatVersion is the newest version of the repository folder that this program can read. Editions 2 and
// later require it. Every program that reads this version also checks Config.Edition, so a new edition needs
// no new version.
const FormatVersion = 4

const (
	// firstVersion is the format version of the repository folders that aergo 0.1 has made.
	firstVersion = 1
	// editionVersion is the version of repository folders that may contain blocks of edition 1, and packs of
	// version 2.
	editionVersion = 2
	// valuesVersion is the format version of repository folders that are of edition 1 and store long values
	// in volumes.
	valuesVersion = 3
)

// ConfigFile holds the repository's Config as JSON.
const ConfigFile = "config.json"

// Config holds the settings of a repository.
type Config struct {
	Version   int                 `json:"version"`
	Directory object.Hash         `json:"directory"`               // first block of the Directory
	Head      object.Hash         `json:"directory_head,omitzero"` // newest block of the Directory; zero means the first
	Owner     string              `json:"owner"`                   // name of the owner's key in the keyring
	Remotes   map[ref.Name]string `json:"remotes,omitempty"`
	Partial   *Partial            `json:"partial,omitempty"` // nil unless this is a partial clone
	Network   bool                `json:"network,omitempty"` // the repository is run by delegates

	// Upstreams holds the chosen upstreams by the IDs of their branches. So a new branch never inherits the
	// choice for a deleted one of its name, and undoing the deletion brings the choice back.
	Upstreams map[string]Upstream `json:"upstreams,omitempty"`

	// Shared is set if several people write to the repository's files directly, with no daemon to check their
	// changes.
	Shared bool `json:"shared,omitempty"`

	// Edition is the edition that the repository was created with or upgraded to. It is 0 for any edition up
	// to directory.LastUnrecordedEdition.
	Edition uint64 `json:"edition,omitempty"`

	// Files selects the file contents that a fetch downloads: "" for all, NoFiles for none, or a pattern.
	Files string `json:"files,omitempty"`

	// Volumes lists the locations that each hold a copy of the file contents; see package blobstore. If it is
	// empty, the contents are in the repository folder.
	Volumes []string `json:"volumes,omitempty"`

	// Values selects where long values are stored: "" for the packs, or InVolumes. It requires folder version
	// 3.
	Values string `json:"values,omitempty"`

	// Isolation is the stored form of [Config.DefaultIsolation].
	Isolation string `json:"isolation,omitempty"`

	unknownFields map[string]json.RawMessage // fields of other versions of aergo, preserved on rewrite
	stamp         durable.Stamp              // detects whether the file has changed since it was read
}

// ReadCommitted is the value of Config.Isolation in a new repository.
const ReadCommitted = "read committed"

const repeatableRead = "repeatable read"

// IsIsolation reports whether level names an isolation level, in lower case.
func IsIsolation(level string) bool {
	return level == "serializable" || level == repeatableRead || level == ReadCommitted || level == "read uncommitted"
}

// DefaultIsolation returns the default isolation level of Postgres clients, in lower case. Where no level or
// an unknown one is stored, it is repeatable read: a client's mistake then fails, and loses no update.
func (c Config) DefaultIsolation() string {
	if !IsIsolation(c.Isolation) {
		return repeatableRead
	}
	return c.Isolation
}

// NoFiles is the value of Config.Files with which file contents are fetched only on request.
const NoFiles = "none"

// InVolumes is the value of Config.Values with which garbage collection moves long values to the volumes.
const InVolumes = "volumes"

// FitVersion sets c.Version to the lowest version of the repository format that supports c.Edition and
// c.Values. It assumes that the folder may contain blocks of edition 1.
func (c *Config) FitVersion() {
	switch {
	case c.Edition > directory.LastUnrecordedEdition:
		c.Version = FormatVersion
	case c.Values != "":
		c.Version = valuesVersion
	default:
		c.Version = editionVersion
	}
}

// raiseEdition raises c.Edition, and c.Version with it. It never lowers the edition, and ignores the editions
// up to directory.LastUnrecordedEdition.
func (c *Config) raiseEdition(edition uint64) {
	if edition > max(c.Edition, directory.LastUnrecordedEdition) {
		c.Edition = edition
		c.FitVersion()
	}
}

// MarshalJSON implements json.Marshaler.
func (c Config) MarshalJSON() ([]byte, error) {
	type known Config
	data, err := json.Marshal(known(c))
	if err != nil || len(c.unknownFields) == 0 {
		return data, err
	}
	others, err := json.Marshal(c.unknownFields)
	return append(append(data[:len(data)-1], ','), others[1:]...), err
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *Config) UnmarshalJSON(data []byte) error {
	type known Config
	if err := json.Unmarshal(data, (*known)(c)); err != nil {
		return err
	}
	if err := json.Unmarshal(data, &c.unknownFields); err != nil {
		return err
	}
	for field := range reflect.TypeFor[known]().Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		delete(c.unknownFields, name)
	}
	return nil
}

// DirectoryHead returns the newest block of the Directory.
func (c Config) DirectoryHead() object.Hash { return cmp.Or(c.Head, c.Directory) }

// Config returns the configuration as it was last read or written. The caller must not modify its map.
func (r *Repository) Config() Config { return *r.config.Load() }

// SetConfig replaces the configuration of this handle, in memory only.
func (r *Repository) SetConfig(c Config) { r.config.Store(&c) }

// RefreshConfig reloads the configuration if the file has changed. Another process may have changed the
// Directory, the owner's key or the boundary of a shallow clone.
func (r *Repository) RefreshConfig() error {
	if base := r.Base(); base != r { // an overlay uses the boundary of its base
		if err := base.RefreshConfig(); err != nil {
			return err
		}
	}
	if r.Config().stamp.Holds(r.FS, ConfigFile) {
		return nil
	}
	_, err := r.FreshConfig()
	return err
}

const lostConfigHint = "run aergo fsck --repair to restore it from the operation log, or add --from BACKUP to use a backup"

// ReadConfig reads and validates the configuration in a repository folder. It fails with ErrNoRepository if
// there is none, and with ErrEncrypted if the folder needs Unlock.
func ReadConfig(fs billy.Filesystem) (Config, error) {
	stamp := durable.StampOf(fs, ConfigFile)
	data, err := durable.ReadFile(fs, ConfigFile, 1<<20)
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
	if _, isKeyFile := c.unknownFields["encryption"]; isKeyFile {
		return Config{}, ErrEncrypted
	}
	if c.Version > FormatVersion {
		return Config{}, fmt.Errorf("%s: %w: %w: it has version %d, but this aergo reads up to version %d",
			ConfigFile, ErrFormat, object.ErrLater, c.Version, FormatVersion)
	}
	if c.Edition > branch.Edition {
		return Config{}, fmt.Errorf("%s: %w: %w: it has edition %d, but this program supports up to edition %d",
			ConfigFile, ErrFormat, object.ErrLater, c.Edition, branch.Edition)
	}
	if c.Version < firstVersion || c.Directory.IsZero() {
		return Config{}, hint.With(fmt.Errorf("%s: %w: its version or directory field is missing", ConfigFile, ErrFormat),
			"the file is damaged; restore it from a backup, or clone the repository again")
	}
	if c.Values != "" && c.Values != InVolumes {
		return Config{}, fmt.Errorf("%s: %w: %w: unknown location of long values, %q", ConfigFile, ErrFormat, object.ErrLater, c.Values)
	}
	if err := c.Partial.check(); err != nil {
		return Config{}, fmt.Errorf("%s: partial: %w", ConfigFile, err)
	}
	return c, nil
}

// WriteConfig replaces the configuration file atomically and durably.
func WriteConfig(fs billy.Filesystem, c Config) error {
	data, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return err
	}
	return durable.Replace(fs, ConfigFile, append(data, '\n'), 0o644)
}

// FreshConfig reloads the configuration, and returns a copy whose fields and Remotes map the caller may
// modify.
func (r *Repository) FreshConfig() (Config, error) {
	was := r.config.Load()
	c, err := ReadConfig(r.FS)
	if err != nil {
		return Config{}, err
	}
	if !r.config.CompareAndSwap(was, new(c)) { // a writer may have stored a newer one meanwhile
		return r.FreshConfig()
	}
	c.Remotes = maps.Clone(c.Remotes)
	if c.Remotes == nil {
		c.Remotes = map[ref.Name]string{}
	}
	return c, nil
}
