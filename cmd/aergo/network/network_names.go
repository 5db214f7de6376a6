package network

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/internal/lists"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// networkName is a repository as a network's Directory names it: IDENTITY/NAME@NETWORK.
type networkName struct {
	identity, Name string
	network        string // a known network's name, an address or a path
}

// parseNetworkName parses IDENTITY/NAME@NETWORK, and reports whether typed has that form. A URL with a scheme
// does not.
func parseNetworkName(typed string) (n networkName, ok bool) {
	n.identity, n.Name, _ = strings.Cut(typed, "/")
	n.Name, n.network, _ = strings.Cut(n.Name, "@")
	return n, n.network != "" && directory.CheckIdentity(n.identity) == nil && key.CheckName(n.Name) == nil
}

// NetworkName parses IDENTITY/NAME@NETWORK, and reports whether typed is such a name. It returns false if
// typed is also the path of an existing file.
func (a Commands) NetworkName(typed string) (networkName, bool) {
	n, ok := parseNetworkName(typed)
	if !ok {
		return networkName{}, false
	}
	path, err := a.Path(typed)
	if err != nil {
		return networkName{}, false
	}
	_, err = os.Lstat(path)
	return n, err != nil
}

// daemonAddress parses the address of a repository at a daemon. The scheme may be omitted.
func daemonAddress(typed string) (peer.Address, error) {
	full := typed
	if !strings.Contains(typed, "://") {
		full = peer.Scheme + typed
	}
	at, err := peer.ParseAddress(full)
	if err == nil && at.Repository == "" {
		err = cli.Usagef("add the repository's name to the address: "+at.String()+"/REPOSITORY",
			"%s: the address does not name a repository", typed)
	}
	return at, err
}

// normalizeAddress returns a network's location in the form in which it is stored: an address with a scheme,
// or an absolute path.
func (a Commands) normalizeAddress(typed string) (string, error) {
	if strings.HasPrefix(typed, peer.Scheme) {
		at, err := daemonAddress(typed)
		return at.String(), err
	}
	if at, err := daemonAddress(typed); err == nil {
		return at.String(), nil
	}
	return a.Address(typed)
}

// networkAddress returns the location of a network that is given by its known name, its address or its path.
func (a Commands) networkAddress(typed string) (string, error) {
	k, err := a.knownNetworks()
	if err != nil {
		return "", err
	}
	if at := k.At(typed); at != "" {
		return at, nil
	}
	at, err := a.normalizeAddress(typed)
	if err != nil || strings.Contains(at, "://") {
		return at, err
	}
	if _, err := os.Stat(at); err != nil {
		return "", unknownNetworkError(k, typed)
	}
	return at, nil
}

// Resolve asks a network for the addresses of a registered repository, and for its lineage, the genesis hash
// that identifies the ledger.
func (a Commands) Resolve(ctx context.Context, n networkName) (*directory.Name, error) {
	network, err := a.networkAddress(n.network)
	if err != nil {
		return nil, err
	}
	var found repo.NameResolution
	err = a.withTempFolder(func(folder string, opts repo.Options) error {
		found, err = repo.ResolveName(ctx, cli.OpenFolder(folder), opts, network, n.String())
		return err
	})
	switch unknown, isUnknown := errors.AsType[*repo.UnknownNameError](err); {
	case isUnknown:
		if meant, ok := ui.Suggest(unknown.Name, unknown.Known); ok {
			err = cli.WithHint("did you mean "+meant+"@"+n.network+"?", err)
		}
	case errors.Is(err, directory.ErrNoNetwork):
		err = cli.WithHint("names can be registered only in a repository that a network runs, not in a clone of it", err)
	}
	if err != nil {
		return nil, err
	}
	if !found.Certified {
		a.UI.Detail("the delegates have not certified the address of %s yet, so it comes from a single node", n)
	}
	// Accept only addresses of daemons, so that a registered name cannot make a user open a path on the
	// user's own machine.
	var addresses []string
	for _, typed := range found.Addresses {
		if at, err := daemonAddress(typed); err == nil {
			addresses = append(addresses, at.String())
		}
	}
	found.Addresses = addresses
	return &found.Name, nil
}

// String returns IDENTITY/NAME, the form that the network's Directory stores.
func (n networkName) String() string { return n.identity + "/" + n.Name }

// withTempFolder runs fn with a temporary folder and options for it, for a command that only queries remote
// repositories.
func (a Commands) withTempFolder(fn func(folder string, opts repo.Options) error) error {
	folder, err := os.MkdirTemp("", "aergo-asks-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	opts, done, err := a.Options(folder)
	if err != nil {
		return err
	}
	defer done()
	return fn(folder, opts)
}

// completeName prepares a repository name for registration. It expands the addresses in n to their full form.
// If n has no lineage (the genesis hash that identifies the ledger), it gets the lineage from the
// repositories at these addresses.
func (a Commands) completeName(ctx context.Context, n *directory.Name) error {
	for i, typed := range n.Addresses {
		at, err := daemonAddress(typed)
		if err != nil {
			return err
		}
		if at.HostPort == "" {
			return cli.Usagef("write it as aergo://"+string(at.Peer)+"@HOST:PORT/"+at.Repository,
				"%s: the address has no host, so others could not reach it", typed)
		}
		n.Addresses[i] = at.String()
	}
	if strings.Contains(n.Name, "@") {
		return cli.Usagef("choose a name without @", "%s: a repository name must not contain @, or others could not clone it", n.Name)
	}
	if len(n.Addresses) == 0 || n.Lineage != (object.Hash{}) {
		return nil
	}
	return a.withTempFolder(func(_ string, opts repo.Options) (err error) {
		n.Lineage, err = repo.LineageAt(ctx, opts, n.Addresses...)
		if errors.Is(err, repo.ErrNoAnswer) {
			err = cli.WithHint("start the daemon there first, or state the repository's lineage: --lineage HASH", err)
		}
		return err
	})
}

// CompleteNetworkName completes the names of known networks after IDENTITY/NAME@. For other input it uses the
// shell's default completion.
func (a Commands) CompleteNetworkName(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	who, _, named := strings.Cut(typed, "@")
	if len(args) > 0 || !named || strings.Contains(typed, "://") {
		return nil, cobra.ShellCompDirectiveDefault
	}
	words := lists.Map(a.knownNetworkNames(), func(name string) string { return who + "@" + name })
	return words, cobra.ShellCompDirectiveNoFileComp
}
