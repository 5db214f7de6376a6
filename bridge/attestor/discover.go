package attestor

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"aergo/bridge/bitcoinnode"
	"aergo/bridge/ethereumnode"
	"aergo/bridge/links"
	"aergo/bridge/sqlsource"
	"aergo/contract/evm/wire"
	"aergo/contract/link"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/witness"
	"aergo/internal/hint"
	"aergo/repo/object"
)

// SQLite is the prefix that precedes the file path in the address of an SQLite database.
const SQLite = "sqlite:"

// IsDatabase reports whether an address is that of a database: sqlite:PATH, or postgres://USER@HOST/DATABASE.
func IsDatabase(address string) bool {
	return strings.HasPrefix(address, SQLite) || strings.HasPrefix(address, "postgres://") || strings.HasPrefix(address, "postgresql://")
}

func open(address string) (*sqlsource.Database, error) {
	if !IsDatabase(address) {
		return nil, hint.With(fmt.Errorf("%w needs an address like sqlite:PATH or postgres://USER@HOST/DATABASE", ErrDatabase),
			"set AERGO_LINK_NAME to that address, with the link's name in capitals for NAME")
	}
	db, err := sqlsource.Open(strings.TrimPrefix(address, SQLite), "")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDatabase, err)
	}
	return db, nil
}

// IsAddress reports whether address names a database, a Bitcoin node or an Ethereum node.
func IsAddress(address string) bool {
	return IsDatabase(address) || IsEthereum(address) || strings.HasPrefix(address, bitcoinnode.Prefix)
}

// IsEthereum reports whether address names an Ethereum node.
func IsEthereum(address string) bool { return strings.HasPrefix(address, ethereumnode.Prefix) }

// Discover fills in the kind, the lineage (the ID of the linked system) and the trust settings of a link to
// the database or the node at an address. It asks a node for the tip of its chain; a database need not be
// reachable.
func Discover(ctx context.Context, address string, l *link.Link, t *witness.Trust) error {
	if IsEthereum(address) {
		return discoverEthereum(ctx, address, l, t)
	}
	if !IsDatabase(address) {
		node, err := bitcoinnode.New(address)
		if err != nil {
			return err
		}
		return node.Discover(ctx, l, t)
	}

	// A database has no lineage, so derive one from the link's name. The lineage, and with it the message
	// IDs, then stay the same if the link is removed and added again.
	l.Kind, l.Lineage, l.Trust = witness.DatabaseKind, object.Sum([]byte("aergo/database/"+l.Name)), t.String()
	db, err := open(address)
	if err != nil {
		return err
	}
	return db.Close()
}

// discoverEthereum starts a link at the newest block that has l.Depth confirmations.
func discoverEthereum(ctx context.Context, address string, l *link.Link, t *witness.Trust) error {
	node, err := ethereumnode.New(address)
	if err != nil {
		return err
	}
	id, err := node.ChainID(ctx)
	if err != nil {
		return err
	}
	height, err := node.Height(ctx)

	chain := ethereum.Chain{ID: id, Start: height - min(height, l.Depth)}
	l.Kind, l.Lineage, l.Trust = ethereum.Name, chain.Lineage(), t.WithChain(chain)
	return err
}

// UseGateway attaches a gateway contract to an Ethereum link that Discover has filled in. The link then
// starts where the gateway was created, so that it misses no deposit. The gateway pays out the messages of
// l.Branch, which defaults to the client's branch.
func UseGateway(ctx context.Context, c *links.Client, l *link.Link, gateway wire.Address) error {
	t, chain, err := ethereum.ChainOf(l)
	if err != nil {
		return err
	}
	info, err := c.API.Directory(ctx)
	if err != nil {
		return err
	}

	if l.Branch == "" {
		if l.Branch, err = currentBranch(ctx, c); err != nil {
			return err
		}
	}

	chain.Gateway = gateway
	l.Lineage, l.Trust = chain.Lineage(), t.WithChain(chain)
	e, err := dialEthereum(ctx, &round{client: c, link: l, lineage: info.Lineage})
	if err != nil {
		return err
	}
	chain.Start = max(e.gateway.CreatedAt, 1) - 1
	l.Trust = t.WithChain(chain)
	return nil
}

// HasPassword reports whether address is a server address that contains a password.
func HasPassword(address string) bool {
	u, err := url.Parse(strings.TrimPrefix(strings.TrimPrefix(address, bitcoinnode.Prefix), ethereumnode.Prefix))
	if err != nil || !IsAddress(address) {
		return false
	}
	_, has := u.User.Password()
	return has || u.Query().Has("password") || u.Query().Has("sslpassword")
}
