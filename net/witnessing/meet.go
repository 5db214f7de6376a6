package witnessing

import (
	"context"
	"errors"
	"net/url"
	"strings"

	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/net/sqlsource"
	"aergo/repo/links/bitcoinnode"
	"aergo/repo/object"
)

// SQLite stands before the path in the address of such a database.
const SQLite = "sqlite:"

// IsDatabase says whether an address is that of a database: sqlite:PATH, or postgres://USER@HOST/DATABASE.
func IsDatabase(address string) bool {
	return strings.HasPrefix(address, SQLite) || strings.HasPrefix(address, "postgres://") || strings.HasPrefix(address, "postgresql://")
}

func open(address string) (*sqlsource.Database, error) {
	if !IsDatabase(address) {
		return nil, errors.New("the address of a database is sqlite:PATH or postgres://USER@HOST/DATABASE")
	}
	return sqlsource.Open(strings.TrimPrefix(address, SQLite), "")
}

// IsAddress says whether an address is that of a database or of a node of Bitcoin.
func IsAddress(address string) bool {
	return IsDatabase(address) || strings.HasPrefix(address, bitcoinnode.Prefix)
}

// Meet fills in the kind, the lineage and the trust of a link to the database or the node of Bitcoin at an address. It asks
// the node where its chain stands; a database need not be in reach.
func Meet(ctx context.Context, address string, l *link.Link, t *witness.Trust) error {
	if !IsDatabase(address) {
		node, err := bitcoinnode.At(address)
		if err != nil {
			return err
		}
		return node.Meet(ctx, l, t)
	}

	// A database has no lineage. This one stays if the link is removed and added again, and so do the ids of its messages.
	l.Kind, l.Lineage, l.Trust = witness.DatabaseKind, object.Sum([]byte("aergo/database/"+l.Name)), t.String()
	db, err := open(address)
	if err != nil {
		return err
	}
	return db.Close()
}

// WithoutPassword returns such an address as a ledger may hold it.
func WithoutPassword(address string) string {
	rest, isNode := strings.CutPrefix(address, bitcoinnode.Prefix)
	u, err := url.Parse(rest)
	if err != nil || strings.HasPrefix(address, SQLite) {
		return address // which is no address, or has no password
	}

	if u.User != nil {
		u.User = url.User(u.User.Username())
	}
	options := u.Query()
	options.Del("password")
	options.Del("sslpassword")
	if u.RawQuery = options.Encode(); isNode {
		return bitcoinnode.Prefix + u.String()
	}
	return u.String()
}
