package pgschema

import (
	"strconv"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// Types returns a catalog that knows only the enum types. It serves statements outside the Postgres port,
// which have no pg_catalog.
func (d *Database) Types() pgtype.Catalog { return typeCatalog{d} }

type typeCatalog struct{ *Database }

// Name implements pgtype.Catalog.
func (typeCatalog) Name(_ pgtype.Type, oid int64) string { return strconv.FormatInt(oid, 10) }

// Find implements pgtype.Catalog.
func (c typeCatalog) Find(t pgtype.Type, name string) (int64, error) {
	if t != pgtype.RegType {
		return 0, pgparse.Unsupported("%s outside the Postgres port", t)
	}
	names, err := pgparse.ParseName(name)
	if err != nil {
		return 0, err
	}
	last := len(names) - 1
	e, err := c.Enum(pgtype.EnumType(StoredName(strings.Join(names[:last], "."), names[last])))
	switch {
	case err != nil:
		return 0, err
	case e == nil:
		return 0, pgparse.Errorf(pgparse.CodeUndefinedObject, "type %s does not exist", name)
	}
	return int64(e.Type), nil
}
