package local

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/ref"
)

// networksFile, in a home, has the names that its user has given to networks: lines of NAME, a
// space, and an address or an absolute path. Empty lines and lines that begin with # are left alone.
const networksFile = "networks"

// ErrNetworks says that the file of named networks has a malformed line.
var ErrNetworks = errors.New("expected NAME ADDRESS")

// Networks are the networks that a user has named.
type Networks struct {
	lines []string
	at    map[string]string // address by name
}

// ReadNetworks returns the networks that have names in a home.
func ReadNetworks(home string) (*Networks, error) {
	path := filepath.Join(home, networksFile)
	n := &Networks{at: map[string]string{}}
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimRight(line, "\r\n")
		n.lines = append(n.lines, line)
		if line == "" || line[0] == '#' {
			continue
		}
		name, address, _ := strings.Cut(line, " ")
		if ref.Name(name).CheckPart() != nil || address == "" {
			return nil, fmt.Errorf("%s:%d: %w", path, len(n.lines), ErrNetworks)
		}
		if n.at[name] == "" { // the first entry wins
			n.at[name] = address
		}
	}
	return n, nil
}

// Names returns the names in order.
func (n *Networks) Names() []string { return slices.Sorted(maps.Keys(n.at)) }

// At returns where a network is, "" if none has that name.
func (n *Networks) At(name string) string { return n.at[name] }

// Add gives a network a name that no other has.
func (n *Networks) Add(name, address string) { n.lines = append(n.lines, name+" "+address) }

// Remove forgets a name.
func (n *Networks) Remove(name string) {
	n.lines = slices.DeleteFunc(n.lines, func(line string) bool { return strings.HasPrefix(line, name+" ") })
}

// ChangeNetworks changes the named networks of a home atomically, under a lock. who is shown to anybody
// waiting for that lock.
func ChangeNetworks(ctx context.Context, home, who string, change func(n *Networks) error) error {
	if err := os.MkdirAll(home, 0o700); err != nil {
		return err
	}
	unlock, err := lock.NewFile(filepath.Join(home, networksFile+".lock"), who).Acquire(ctx, nil)
	if err != nil {
		return err
	}
	defer unlock()
	n, err := ReadNetworks(home)
	if err != nil {
		return err
	}
	if err := change(n); err != nil {
		return err
	}
	return durable.Replace(durable.Disk(home), networksFile, []byte(strings.Join(append(n.lines, ""), "\n")), 0o600)
}
