package dialect

// Index is what CREATE INDEX or DROP INDEX says.
type Index struct {
	Name    string // empty if a new one is given none
	Columns []string
	Unique  bool
}

// particular returns what the statement that stands next does, whose first word says a verb.
func (p *parser) particular(verb Verb) Verb {
	switch second := p.behind(1).word; {
	case verb == Create && (second == "index" || second == "unique"):
		return CreateIndex
	case verb == Drop && second == "index":
		return DropIndex
	case verb == Create && (second == "view" || second == "or" && p.behind(3).word == "view"):
		return CreateView
	case verb == Drop && second == "view":
		return DropView
	}
	return verb
}

// createIndex reads a CREATE INDEX.
func (p *parser) createIndex() *Definition {
	p.expect("create")
	x := Index{Unique: p.accept("unique")}
	p.expect("index")
	p.accept("concurrently") // nobody waits for an index

	d := &Definition{Tolerant: p.ifExists(true)}
	if !p.is("on") {
		x.Name = p.identifier().name()
	}
	p.expect("on")
	d.Table = p.identifier().name()
	if p.is("using") && (p.behind(1).word == "btree" || p.behind(1).word == "hash") {
		p.pos += 2
	}

	if x.Columns = p.indexColumns(); p.is("where") {
		p.fail("an index is of all rows")
		p.fault.Help = "leave WHERE out, or name its column first"
	}
	d.Index = x
	return d
}

// indexColumns reads the columns of an index, in brackets. It serves both directions.
func (p *parser) indexColumns() []string {
	var columns []string
	p.expect("(")
	for more := true; more; more = p.accept(",") {
		columns = append(columns, p.column().text)
		if !p.accept("asc") {
			p.accept("desc")
		}
		if !p.is(",", ")") && p.fault == nil {
			p.fail("an index is of columns as they are")
			p.fault.Help = "keep what you look for in a column of its own"
		}
	}
	p.expect(")")
	return columns
}

// dropIndex reads a DROP INDEX. The table is empty unless ON names it.
func (p *parser) dropIndex() *Definition {
	p.expect("drop")
	p.expect("index")
	p.accept("concurrently")

	d := &Definition{Tolerant: p.ifExists(false)}
	d.Index.Name = p.identifier().name()
	if p.accept("on") {
		d.Table = p.identifier().name()
	}
	return d
}
