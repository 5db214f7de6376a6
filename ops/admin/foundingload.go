package admin

import (
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/contract/aergosql/include"
	"aergo/contract/templates"
	"aergo/contract/wasm"
	"aergo/internal/hint"
	"aergo/repo/object"
	"aergo/repo/store/backend"
)

//go:embed presets/*.toml
var presets embed.FS

// Presets returns the names of the founding files that ship with aergo, sorted.
func Presets() []string {
	names, _ := fs.Glob(presets, "presets/*.toml") // the pattern is valid
	for i, name := range names {
		names[i] = strings.TrimSuffix(strings.TrimPrefix(name, "presets/"), ".toml")
	}
	return names
}

// LoadFoundingFile reads the preset called name or, if there is none, the file at that path. It also reads
// the sources of the contracts. A relative path starts at folder, and the paths within a file start at the
// file's folder.
func LoadFoundingFile(folder, name string, getenv func(string) string) (*FoundingFile, error) {
	path := resolvePath(folder, name)
	text, err := presets.ReadFile("presets/" + name + ".toml")
	if err != nil {
		text, err = readFile(path, directory.MaxFoundingFileBytes)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, hint.With(err, "give the path of a founding file, or a preset: "+strings.Join(Presets(), ", "))
	}
	if err != nil {
		return nil, err
	}

	f, err := ParseFoundingFile(string(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if err := f.resolve(filepath.Dir(path), getenv); err != nil {
		return nil, fmt.Errorf("%s: %w: %w", name, ErrInvalidFounding, err)
	}
	return f, nil
}

// resolve validates the network's settings, reads the sources of the contracts, and resolves the locations of
// the volumes.
func (f *FoundingFile) resolve(folder string, getenv func(string) string) error {
	if strings.TrimSpace(f.Text) == "" {
		return errors.New("it is empty")
	}
	if _, err := NewNetwork(f.Network, DefaultSlot, 1); err != nil { // fail early: the file cannot be corrected later
		return hint.With(errors.New(err.Error()), SettingsHint())
	}

	for i := range f.contracts {
		c := &f.contracts[i]
		if err := c.readSource(folder); err != nil {
			return fmt.Errorf("contract %s: %w", c.Name, err)
		}
		if got := object.Sum(c.source).String(); c.Hash != "" && c.Hash != got {
			return hint.With(fmt.Errorf("contract %s has the hash %s, not %s", c.Name, got, c.Hash),
				"get the source that the file's author had, or change the hash if you trust this source")
		}
	}

	for i, place := range f.volumes {
		f.volumes[i] = resolvePath(folder, place)
		if backend.IsStore(place) {
			at, err := backend.ParseAddress(place, getenv)
			if err != nil {
				return err
			}
			f.volumes[i] = at.String()
		}
		if place == "" || slices.Contains(f.volumes[:i], f.volumes[i]) {
			return fmt.Errorf("volume %q is empty or is listed twice", place)
		}
	}
	return nil
}

func (c *contract) readSource(folder string) error {
	if c.Template != "" {
		source, known := templates.Source(c.Template, c.Name)
		if !known {
			return hint.With(fmt.Errorf("there is no template %q", c.Template), "the templates are "+strings.Join(templates.Names(), ", "))
		}
		c.source = []byte(source)
		return nil
	}

	path := resolvePath(folder, c.File)
	var err error
	if c.source, err = readFile(path, wasm.MaxBytes); err != nil || wasm.IsModule(string(c.source)) {
		return err
	}
	whole, err := include.Expand(filepath.Base(path), string(c.source), func(name string) ([]byte, error) {
		return readFile(filepath.Join(filepath.Dir(path), filepath.FromSlash(name)), wasm.MaxBytes)
	})
	c.source = []byte(whole.Text)
	return err
}

func resolvePath(folder, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(folder, filepath.FromSlash(path))
}

// readFile reads at most limit+1 bytes of a file, so that the caller can detect a file that is too large.
func readFile(path string, limit int) ([]byte, error) {
	in, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return io.ReadAll(io.LimitReader(in, int64(limit)+1))
}
