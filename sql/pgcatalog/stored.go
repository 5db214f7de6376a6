package pgcatalog

import (
	"cmp"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/sql/builtin"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
)

func (d *Database) openTables() *pgtable.Database {
	return pgtable.Open(d.ctx, d.workspace, pgtable.Options{Env: &pgtype.Env{Catalog: d}, Catalogs: []pgquery.Catalog{d}})
}

// inferColumns returns the columns that a query finds in a view.
func (d *Database) inferColumns(name string) (columns []column, err error) {
	db := d.openTables()
	defer db.Close()
	plan, err := db.CompileSQL("SELECT * FROM " + lexer.Quote(name))
	if err != nil {
		return nil, err
	}
	for _, c := range plan.Columns {
		c.Mod = cmp.Or(c.Mod, pgtype.NoMod)
		columns = append(columns, column{name: c.Name, typ: c.Type, mod: c.Mod})
	}
	return columns, nil
}

// function is a contract function that queries may call. Its name has the form CONTRACT.FUNCTION.
type function struct {
	oid           int64
	name, comment string
	parameters    []column
	result        pgtype.Type
}

func (d *Database) contractFunctions() []function {
	if d.contractFuncs != nil {
		return d.contractFuncs
	}
	d.contractFuncs = []function{}
	contracts, err := builtin.ContractsAt(d.ctx, d.definitions.Reader(), "")
	if err != nil {
		d.fail(err)
		return nil
	}
	all, err := contracts.All()
	d.fail(err)
	for _, found := range all {
		f := function{name: found.Contract + "." + found.Name, comment: found.Comment, result: pgtype.OfName(cmp.Or(found.Returns, "any"))}
		f.oid = pgschema.OID(f.name, "()")
		for _, p := range found.Parameters {
			f.parameters = append(f.parameters, column{name: p.Name, typ: pgtype.OfName(p.Type)})
		}
		d.contractFuncs = append(d.contractFuncs, f)
	}
	return d.contractFuncs
}

// functionProperty builds an SQL function that takes the OID of a contract function, and returns the given
// property of that contract function.
func (d *Database) functionProperty(property func(f function) any) *pgtype.Function {
	return newFunction(pgtype.Text, func(v []any) any {
		all := d.contractFunctions()
		if at := slices.IndexFunc(all, func(f function) bool { return f.oid == v[0] }); at >= 0 {
			return property(all[at])
		}
		return nil
	}, pgtype.OID)
}

func (f function) arguments() any {
	all := lists.Map(f.parameters, func(p column) string { return pgparse.Identifier(p.name) + " " + p.typ.String() })
	return strings.Join(all, ", ")
}

func functionRow(f function) row {
	names, types := pgtype.ArrayOf[any](), pgtype.Array{}
	for _, p := range f.parameters {
		names.Elements, types.Elements = append(names.Elements, p.name), append(types.Elements, int64(p.typ))
	}
	return row{
		"oid": f.oid, "proname": f.name, "pronamespace": public, "proowner": userOID, "prolang": contractsOID, "prokind": "f",
		"provolatile": "s", "proparallel": "u", "prorettype": f.result,
		"pronargs": len(f.parameters), "proargtypes": types, "proargnames": names,
	}
}
