package command

import (
	"slices"
	"strings"

	"aergo/sql/lexer"
)

// createDatabase accepts the options that describe the only kind of database that there is.
func (p *parser) createDatabase() Command {
	p.expect("database")
	c := CreateDatabase{Name: p.name()}
	p.Accept("with")
	for p.Next().Kind != lexer.End {
		option := p.name()
		p.Accept("=")
		given := p.value()

		var allowed []string
		switch option {
		case "owner", "strategy", "tablespace":
			continue
		case "template":
			allowed = []string{"template0", "template1"}
		case "encoding":
			allowed = []string{"utf8", "unicode"}
		case "locale", "lc_collate", "lc_ctype":
			allowed = []string{"c", "posix", "c.utf8"}
		}
		plain := strings.ReplaceAll(strings.ToLower(given), "-", "")
		if allowed == nil || plain != "default" && !slices.Contains(allowed, plain) {
			p.unsupported("this "+strings.ToUpper(option)+" in CREATE DATABASE", "leave it out: a new database is empty, in UTF-8, and sorts by bytes")
		}
	}
	return c
}

func (p *parser) dropDatabase() Command {
	p.expect("database")
	c := DropDatabase{IfExists: p.Accept("if", "exists")}
	c.Name = p.name()
	c.Forces = p.Accept("with", "(", "force", ")") || p.Accept("(", "force", ")")
	return c
}
