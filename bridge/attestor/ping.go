package attestor

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// Ping returns an error if the database at address cannot be read.
func Ping(ctx context.Context, address string) error {
	db, err := open(address)
	if err != nil {
		return err
	}

	// SQLite would answer "SELECT 1" without reading the database file, so send it a query that reads the
	// file.
	query := "SELECT 1"
	if strings.HasPrefix(address, SQLite) {
		query = "SELECT count(*) FROM sqlite_schema"
	}
	const limitBytes = 1 << 10
	if _, err = db.Select(ctx, limitBytes, query); err != nil {
		err = fmt.Errorf("%w: %w", ErrDatabase, err)
	}
	return errors.Join(err, db.Close())
}
