package pgdefine

import (
	"maps"
	"slices"

	"aergo/internal/lists"
	rowkey "aergo/repo/state/key"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtable"
	"aergo/table"
)

func (r *runner) drop(c *pgparse.Drop) {
	var names []string
	for _, n := range c.Names {
		switch c.Kind {
		case "schema", "extension":
			r.dropObject(c, n.Name)
		case typeKind:
			if enum := r.findEnum(n, c.IfExists); enum != nil {
				r.dropEnum(enum, c.Cascades)
			}
		default:
			if name := r.find(c.Kind, n, c.IfExists); name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	r.dropRelations(c.Kind, names, c.Cascades)
}

func (r *runner) dropRelations(kind string, names []string, cascades bool) {
	for _, name := range names {
		switch kind {
		case viewKind: // remove all views first, since they may depend on each other
			r.writeView(name, "")
		case tableKind:
			r.dropViewsOn(kind, name, cascades)
			e := r.edit(name)
			e.dropReferences(cascades, "table "+name, func(k pgschema.Reference) bool { return !slices.Contains(names, k.From.Name) })
			e.dropReferences(true, "", func(pgschema.Reference) bool { return true })
		}
	}
	for _, name := range names {
		switch kind {
		case viewKind:
			r.dropView(name, cascades)
		case sequenceKind:
			r.dropSequence(name, cascades)
		case indexKind:
			r.dropIndex(name, cascades)
		case tableKind:
			r.dropTable(r.edit(name).t)
		}
	}
}

func (r *runner) dropTable(t *pgschema.Table) {
	r.count += must(r.w.DropTable(must(r.w.Latest(r.ctx)), t.Name, t.ID))
}

func (r *runner) dropIndex(stored string, cascades bool) {
	e, name := r.edit(r.relation(stored).table.Name), r.splitName(stored).Name
	if c := e.t.Constraint(name); c != nil && c.IsUnique() {
		refuseDependents(c.IsIndex, "index "+name, "constraint "+name)
		e.dropConstraint(c, cascades)
		return
	}
	e.removeIndex(e.index(name))
	e.save()
}

func (r *runner) dropObject(c *pgparse.Drop, name string) {
	kind := pgschema.ObjectKind(c.Kind)
	switch {
	case !r.hasObject(kind, name):
		r.failOrSkip(c.IfExists, objectCode(kind, codeNoSchema, pgparse.CodeUndefinedObject), "%s %q does not exist", kind, name)
		return
	case kind == pgschema.SchemaObject && name == pgschema.Public:
		r.emptySchema(name, c.Cascades)
		r.writeObject(pgschema.DroppedSchema, name, "{}")
	case must(r.definitions().Object(kind, name)) == "":
		check(pgparse.Unsupported("dropping the %s %s", kind, name))
	case kind == pgschema.SchemaObject:
		r.emptySchema(name, c.Cascades)
	}
	r.writeObject(kind, name, "")
	r.setComment(kind, name, "")
}

func (r *runner) emptySchema(schema string, cascades bool) {
	for _, kind := range []string{viewKind, tableKind, sequenceKind} {
		all := map[string]relation{}
		eachRelation(r.definitions(), func(name string, each relation) { all[name] = each })
		maps.DeleteFunc(all, func(stored string, o relation) bool { return o.kind != kind || r.splitName(stored).Schema != schema })
		names := slices.Sorted(maps.Keys(all))
		if names != nil {
			refuseDependents(cascades, "schema "+schema, kind+" "+names[0])
		}
		r.dropRelations(kind, names, true)
	}
	for _, enum := range must(r.definitions().Enums()) {
		if r.splitName(enum.Name).Schema == schema {
			refuseDependents(cascades, "schema "+schema, "type "+enum.Name)
			r.dropEnum(enum, true)
		}
	}
}

func (r *runner) truncate(c *pgparse.Truncate) {
	named := lists.Map(c.Names, func(n pgparse.ObjectName) string { return r.find(tableKind, n, false) })

	isEmptied := map[string]bool{}
	var empty func(name string)
	empty = func(name string) { // empties the referring tables first
		if isEmptied[name] {
			return
		}
		isEmptied[name] = true
		t := r.edit(name).t
		for _, k := range must(r.definitions().ReferencesTo(t)) {
			if !c.Cascades && !slices.Contains(named, k.From.Name) {
				check(pgparse.Errorf(pgparse.CodeUnsupported, "cannot truncate a table referenced in a foreign key constraint").
					WithHint("truncate " + k.From.Name + " at the same time, or use TRUNCATE ... CASCADE"))
			}
			empty(k.From.Name)
		}
		r.eachKey(name, func(key []rowkey.Component) {
			check(pgtable.Write(r.w, table.Spec{Code: table.Del, Table: t.ID, Key: key}))
		})
	}
	for _, name := range named {
		empty(name)
	}

	for _, s := range must(r.definitions().Sequences()) {
		if c.Restarts && s.Table != nil && isEmptied[s.Table.Name] {
			r.changeSequence(s.Sequence, pgparse.SequenceOptions{Restarts: true})
			r.storeSequence(s, pgschema.Encode(s.Sequence))
		}
	}
}
