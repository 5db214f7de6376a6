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

// networksFile is the file in a user's home that lists named networks. Each line has a name, a space, and an
// address or an absolute path. Empty lines and lines that begin with # are preserved and ignored.
const networksFile = "networks"

// ErrNetworks says that the file of named networks has a malformed line.
var ErrNetworks = errors.New("expected NAME ADDRESS")

// Networks maps the names that a user has given to networks to their addresses or paths.
type Networks struct {
	lines []string
	at    map[string]string // address by name
}

// ReadNetworks returns the named networks of the user whose home folder is home.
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

// Names returns the names of the networks, sorted.
func (n *Networks) Names() []string { return slices.Sorted(maps.Keys(n.at)) }

// At returns the address or path of a network, or "" if no network has that name.
func (n *Networks) At(name string) string { return n.at[name] }

// Add adds a network. The name must not be in use.
func (n *Networks) Add(name, address string) { n.lines = append(n.lines, name+" "+address) }

// Remove removes the network with the given name.
func (n *Networks) Remove(name string) {
	n.lines = slices.DeleteFunc(n.lines, func(line string) bool { return strings.HasPrefix(line, name+" ") })
}

// ChangeNetworks changes the named networks in home atomically, under a lock. Processes that wait for the
// lock are shown the description who.
func ChangeNetworks(ctx context.Context, home, who string, change func(n *Networks) error) error {
	unlock, err := lock.AcquireFile(ctx, filepath.Join(home, networksFile+".lock"), who, 0o700)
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
