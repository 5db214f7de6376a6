package attestor

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"aergo/bridge/bitcoinnode"
	"aergo/bridge/sqlsource"
	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/internal/hint"
	"aergo/repo/object"
)

// SQLite is the prefix of the path in the address of such a database.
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

// IsAddress reports whether an address is that of a database or of a node of Bitcoin.
func IsAddress(address string) bool {
	return IsDatabase(address) || strings.HasPrefix(address, bitcoinnode.Prefix)
}

// Discover fills in the kind, the lineage and the trust of a link to the database or the Bitcoin node at an
// address. It asks a node for the tip of its chain; a database need not be reachable.
func Discover(ctx context.Context, address string, l *link.Link, t *witness.Trust) error {
	if !IsDatabase(address) {
		node, err := bitcoinnode.New(address)
		if err != nil {
			return err
		}
		return node.Discover(ctx, l, t)
	}

	// A database has no lineage. This one stays if the link is removed and added again, and so do the ids of
	// its messages.
	l.Kind, l.Lineage, l.Trust = witness.DatabaseKind, object.Sum([]byte("aergo/database/"+l.Name)), t.String()
	db, err := open(address)
	if err != nil {
		return err
	}
	return db.Close()
}

// HasPassword reports whether an address is that of a server, and has a password.
func HasPassword(address string) bool {
	u, err := url.Parse(strings.TrimPrefix(address, bitcoinnode.Prefix))
	if err != nil || !IsAddress(address) {
		return false
	}
	_, has := u.User.Password()
	return has || u.Query().Has("password") || u.Query().Has("sslpassword")
}
