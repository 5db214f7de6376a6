package dialect

// Index is the content of a CREATE INDEX or DROP INDEX.
type Index struct {
	Name    string // empty if a new one is given none
	Columns []string
	Unique  bool
}

// createIndex reads a CREATE INDEX.
func (p *parser) createIndex() *Definition {
	p.expect("create")
	x := Index{Unique: p.Accept("unique")}
	p.expect("index")
	p.Accept("concurrently") // nobody waits for an index

	d := &Definition{Tolerant: p.ifExists("not")}
	if !p.Is("on") {
		x.Name = p.identifier().Unquoted()
	}
	p.expect("on")
	d.Table = p.identifier().Unquoted()
	if !p.Accept("using", "btree") {
		p.Accept("using", "hash")
	}

	if x.Columns = bracketed(p, p.indexColumn); p.Is("where") {
		p.refuse("leave WHERE out, or make its column the first of the index", "partial indexes are not supported")
	}
	d.Index = x
	return d
}

// indexColumn reads a column of an index. Its direction is ignored, since an index serves both.
func (p *parser) indexColumn() string {
	column := p.column()
	if !p.Accept("asc") {
		p.Accept("desc")
	}
	if !p.Is(",", ")") {
		p.refuse("store the value in a column, and index that", "indexes on expressions are not supported")
	}
	return column.text
}

// dropIndex reads a DROP INDEX. The table is empty unless ON names it.
func (p *parser) dropIndex() *Definition {
	p.Accept("concurrently")

	d := &Definition{Tolerant: p.ifExists()}
	d.Index.Name = p.identifier().Unquoted()
	if p.Accept("on") {
		d.Table = p.identifier().Unquoted()
	}
	return d
}
