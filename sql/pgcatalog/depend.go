package pgcatalog

import "aergo/sql/pgschema"

// The OIDs of the tables of the catalog that pg_depend and pg_description refer to.
const (
	typesOID       = 1247
	proceduresOID  = 1255
	classesOID     = 1259
	defaultsOID    = 2604
	constraintsOID = 2606
	namespacesOID  = 2615
	languagesOID   = 2612
)

func (r *relation) defaultOID(c column) int64 { return pgschema.OID(r.stored, c.name, "") }

// dependencyRows adds the rows of pg_depend. Frameworks find the sequence of a column there, and pg_dump the
// order of its statements.
func (d *Database) dependencyRows(add func(row)) {
	depends := func(class, oid int64, on *relation, column int64, kind string) {
		add(row{"classid": class, "objid": oid, "refclassid": classesOID, "refobjid": on.oid, "refobjsubid": column, "deptype": kind})
	}
	for _, r := range d.userTables() {
		add(row{"classid": classesOID, "objid": r.oid, "refclassid": namespacesOID, "refobjid": r.schema.oid, "deptype": "n"})
		for i, c := range r.columns {
			if c.sequence != nil && c.identity != pgschema.NoIdentity {
				depends(classesOID, c.sequence.oid, r, int64(i+1), "i")
			} else if c.sequence != nil {
				depends(classesOID, c.sequence.oid, r, int64(i+1), "a")
			}
			if e := d.enumOf(c.typ); e != nil {
				add(row{"classid": classesOID, "objid": r.oid, "objsubid": i + 1, "refclassid": typesOID, "refobjid": e.Type, "deptype": "n"})
			}
			if c.defaultExpr != "" {
				depends(defaultsOID, r.defaultOID(c), r, int64(i+1), "a")
			}
			if s := d.byStoredName[pgschema.SequenceOf(c.defaultExpr)]; s != nil {
				depends(defaultsOID, r.defaultOID(c), s, 0, "n")
			}
		}
		for _, c := range r.constraints {
			for _, n := range c.keys {
				depends(constraintsOID, c.oid, r, n, "a")
			}
			if c.Kind == pgschema.ForeignKey {
				depends(constraintsOID, c.oid, c.index, 0, "n")
			} else if c.index != nil {
				add(row{"classid": classesOID, "objid": c.index.oid, "refclassid": constraintsOID, "refobjid": c.oid, "deptype": "i"})
			}
		}
		for _, name := range (pgschema.View{Query: r.query}).Tables() {
			if other := d.findIgnoringCase(name); other != nil {
				depends(classesOID, r.oid, other, 0, "n")
			}
		}
	}

	for _, e := range d.enums() {
		schema, _ := d.typeName(e.Type)
		add(row{"classid": typesOID, "objid": e.Type, "refclassid": namespacesOID, "refobjid": schema, "deptype": "n"})
	}

	// Declare each contract function as an internal dependency of the language for contracts, so that pg_dump
	// leaves the functions out.
	for _, f := range d.contractFunctions() {
		add(row{"classid": proceduresOID, "objid": f.oid, "refclassid": languagesOID, "refobjid": contractsOID, "deptype": "i"})
	}
}

// descriptionRows adds the rows of pg_description.
func (d *Database) descriptionRows(add func(row)) {
	describe := func(class, oid int64, column int, text string) {
		if text != "" {
			add(row{"classoid": class, "objoid": oid, "objsubid": column, "description": text})
		}
	}
	for _, n := range d.namespaces() {
		describe(namespacesOID, n.oid, 0, d.commentOf(pgschema.SchemaObject, n.name))
	}
	if d.commentOf(pgschema.SchemaObject, public.name) == "" {
		describe(namespacesOID, public.oid, 0, "standard public schema") // pg_dump expects these words
	}
	for _, e := range d.enums() {
		describe(typesOID, int64(e.Type), 0, d.commentOf(pgschema.EnumObject, e.Name))
	}
	for _, r := range d.relations() {
		describe(classesOID, r.oid, 0, r.comment)
		for i, c := range r.columns {
			describe(classesOID, r.oid, i+1, c.comment)
		}
		for _, c := range r.constraints {
			describe(constraintsOID, c.oid, 0, c.Comment)
		}
	}
	for _, f := range d.contractFunctions() {
		describe(proceduresOID, f.oid, 0, f.comment)
	}
}

// description returns the comment of an object or of one of its columns, or nil.
func (d *Database) description(oid any, column int64) any {
	for _, values := range d.rowsOf(d.systemRelation(system.name, "pg_description")).find(0, oid) {
		if values[2] == column {
			return values[3]
		}
	}
	return nil
}
