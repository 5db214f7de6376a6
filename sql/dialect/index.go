package dialect

// Index is the content of a CREATE INDEX or DROP INDEX.
type Index struct {
	Name    string // empty if CREATE INDEX gives no name
	Columns []string
	Unique  bool
}

// parseCreateIndex reads a CREATE INDEX.
func (p *parser) parseCreateIndex() *Definition {
	p.expect("create")
	x := Index{Unique: p.Accept("unique")}
	p.expect("index")
	p.Accept("concurrently") // ignored: creating an index never blocks others

	d := &Definition{Tolerant: p.parseIfExists("not")}
	if !p.Is("on") {
		x.Name = p.parseIdentifier().Unquoted()
	}
	p.expect("on")
	d.Table = p.parseIdentifier().Unquoted()
	if !p.Accept("using", "btree") {
		p.Accept("using", "hash")
	}

	x.Columns = parseBracketed(p, p.parseIndexColumn)
	if p.Is("where") {
		p.refuse("omit WHERE, or put its column first in the index", "partial indexes are not supported")
	}
	d.Index = x
	return d
}

// parseIndexColumn reads a column of an index. Its direction is ignored, since an index serves both.
func (p *parser) parseIndexColumn() string {
	column := p.parseColumnName()
	if !p.Accept("asc") {
		p.Accept("desc")
	}
	if !p.Is(",", ")") {
		p.refuse("store the value in a column, and index that", "indexes on expressions are not supported")
	}
	return column.text
}

// parseDropIndex reads a DROP INDEX. The table is empty unless ON names it.
func (p *parser) parseDropIndex() *Definition {
	p.Accept("concurrently")

	d := &Definition{Tolerant: p.parseIfExists()}
	d.Index.Name = p.parseIdentifier().Unquoted()
	if p.Accept("on") {
		d.Table = p.parseIdentifier().Unquoted()
	}
	return d
}
