package catalog

import (
	"slices"
	"strings"

	"aergo/server/postgres/catalogexec"
	"aergo/server/postgres/wiretype"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
	"aergo/sql/sqlquery"
	"aergo/table/value"
)

// querySQL returns the rows of an answer in aergo's SQL.
func (d *database) querySQL(sql string) (rows [][]any) {
	d.fail(d.session.Query(d.ctx, sql, func(r sqlquery.Row) error {
		if r.Values != nil {
			rows = append(rows, make([]any, len(r.Values)))
		}
		for i, enc := range r.Values {
			rows[len(rows)-1][i] = decodeValue(enc)
		}
		return nil
	}))
	return rows
}

// inferColumns returns the columns that a query finds in a view, or in a table which does not state them.
func (d *database) inferColumns(name string) (columns []column, err error) {
	err = d.session.Query(d.ctx, "SELECT * FROM "+lexer.Quote(name)+" LIMIT 0", func(r sqlquery.Row) error {
		for _, c := range r.Columns {
			columns = append(columns, column{name: c.Name, typ: catalogexec.Type(wiretype.Of(c.Type))})
		}
		return nil
	})
	return columns, err
}

// views returns those of the repository. One that cannot be asked, as when its table has gone, has no
// columns.
func (d *database) views() (all []*relation) {
	for _, found := range d.querySQL("SELECT name, definition FROM aergo_views") {
		r := &relation{schema: public, name: text(found[0]), kind: "v", definition: text(found[1])}
		r.columns, _ = d.inferColumns(r.name)
		all = append(all, r)
	}
	return all
}

// text returns a value that is a text, and nothing for NULL.
func text(v any) string {
	s, _ := v.(string)
	return s
}

// function is one of a contract that queries may call. Its name has the contract's before it, with a dot.
type function struct {
	oid           int64
	name, comment string
	parameters    []column
	result        catalogexec.Type
}

// typeByName returns the Postgres type for a type name of a contract.
func typeByName(name any) catalogexec.Type {
	typ, _ := value.ParseType(text(name)) // what is not known is any
	return catalogexec.Type(wiretype.Of(typ))
}

func (d *database) contractFunctions() []function {
	if d.callable != nil {
		return d.callable
	}
	d.callable = []function{}
	for _, found := range d.querySQL("SELECT contract || '.' || name, comment, returns, parameters FROM aergo_functions") {
		f := function{name: text(found[0]), comment: text(found[1]), result: typeByName(found[2])}
		f.oid = hashOID(f.name, "()")

		list, _ := found[3].(catalogexec.Array)
		for _, element := range list.Elements {
			if pair, _ := element.(catalogexec.Array); len(pair.Elements) == 2 {
				f.parameters = append(f.parameters, column{name: text(pair.Elements[0]), typ: typeByName(pair.Elements[1])})
			}
		}
		d.callable = append(d.callable, f)
	}
	return d.callable
}

// functionProperty returns a function of the catalog that returns a property of the function with an OID.
func (d *database) functionProperty(property func(f function) any) catalogexec.Function {
	return catalogexec.Func(catalogexec.Text, func(v []any) any {
		all := d.contractFunctions()
		if at := slices.IndexFunc(all, func(f function) bool { return f.oid == v[0] }); at >= 0 {
			return property(all[at])
		}
		return nil
	}, catalogexec.OID, catalogexec.Name).WithOptional(1)
}

func (f function) arguments() any {
	var all []string
	for _, p := range f.parameters {
		all = append(all, pgparse.Identifier(p.name)+" "+p.typ.String())
	}
	return strings.Join(all, ", ")
}

func functionRow(f function) row {
	names, types := catalogexec.ArrayOf[any](), catalogexec.Array{}
	for _, p := range f.parameters {
		names.Elements, types.Elements = append(names.Elements, p.name), append(types.Elements, int64(p.typ))
	}
	return row{
		"oid": f.oid, "proname": f.name, "pronamespace": public, "proowner": userOID, "prolang": contractsOID, "prokind": "f",
		"provolatile": "s", "proparallel": "u", "prorettype": f.result,
		"pronargs": len(f.parameters), "proargtypes": types, "proargnames": names,
	}
}
