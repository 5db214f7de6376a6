package postgres

import (
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/internal/lists"
	"aergo/server/postgres/command"
	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// Limits on the prepared statements and portals of one connection.
const (
	maxStatements     = 10_000
	maxStatementBytes = 64 << 20
	maxPortals        = 64
	maxParsedBytes    = 16 << 10 // of the statements that keep their trees, which then take about freeKeptBytes
)

// parse answers a Parse message.
func (s *session) parse(msg *pgproto3.Parse) error {
	if msg.Name == "" {
		s.deallocate("")
	}
	if err := pgparse.CheckEncoding(msg.Query); err != nil {
		return err
	}
	sql, at := command.Cut(msg.Query, 0)
	if next, _ := command.Cut(msg.Query, at+len(sql)); next != "" {
		return errorf(pgparse.CodeSyntax, "prepare them one by one", "a prepared statement cannot contain several statements")
	}
	if err := s.prepareNamed(msg.Name, sql, msg.ParameterOIDs); err != nil {
		return err
	}
	s.send(&pgproto3.ParseComplete{})
	return nil
}

// prepareNamed prepares a statement, and keeps it.
func (s *session) prepareNamed(name, sql string, stated []uint32) error {
	if s.statements[name] != nil {
		return errorf(codeTwoStatements, "", "prepared statement %.40q already exists", name)
	}
	if err := s.checkStatementFits(len(name) + len(sql)); err != nil {
		return err
	}

	st, err := s.prepare(&statement{sql: sql}, stated)
	if err != nil {
		return err
	}
	if err := s.checkStatementFits(st.sizeBytes(name)); err != nil {
		return err
	}
	if err := s.reserveKept(st.sizeBytes(name)); err != nil {
		return err
	}

	s.statements[name] = st
	s.statementBytes += st.sizeBytes(name)
	st.keepsTree = name != "" && s.statementBytes <= maxParsedBytes
	if !st.keepsTree {
		st.tree = nil
	}
	return nil
}

// checkStatementFits returns an error if another prepared statement of the given size would exceed the
// connection's limits.
func (s *session) checkStatementFits(sizeBytes int) error {
	if len(s.statements) >= maxStatements || s.statementBytes+sizeBytes > maxStatementBytes {
		return errorf(codeLimit, "close some, or run DEALLOCATE ALL", "a connection can have at most %d prepared statements, with %d MiB in total",
			maxStatements, maxStatementBytes>>20)
	}
	return nil
}

// sizeBytes estimates the memory of a statement that is stored under name.
func (st *statement) sizeBytes(name string) int {
	n := len(name) + len(st.sql) + 8*len(st.params)
	for _, c := range st.columns {
		n += 64 + len(c.Name)
	}
	return n
}

// deallocate drops the named prepared statement, if it exists.
func (s *session) deallocate(name string) {
	if st := s.statements[name]; st != nil {
		s.statementBytes -= st.sizeBytes(name)
		st.tree = nil // the steps of a transaction may retain st
		delete(s.statements, name)
	}
}

func (s *session) statement(name string) (*statement, error) {
	if st := s.statements[name]; st != nil {
		return st, nil
	}
	return nil, errorf(codeNoStatement, "", "prepared statement %.40q does not exist", name)
}

// bind makes a portal of a statement and the values of its parameters.
func (s *session) bind(msg *pgproto3.Bind) error {
	st, err := s.statement(msg.PreparedStatement)
	if err != nil {
		return err
	}
	if err := s.block.checkCommand(st.command); err != nil {
		return err
	}
	if len(msg.Parameters) != len(st.params) {
		return errorf(codeProtocol, "", "there are %d values for %d parameters", len(msg.Parameters), len(st.params))
	}
	given, wanted := formats(msg.ParameterFormatCodes), formats(msg.ResultFormatCodes)
	if !given.fit(len(st.params)) || st.columns != nil && !wanted.fit(len(st.columns)) {
		return errorf(codeProtocol, "", "the number of formats does not match the %d parameters and %d columns", len(st.params), len(st.columns))
	}

	p, env := &portal{statement: st, formats: wanted}, s.wireEnv()
	sizeBytes := 0
	for i, data := range msg.Parameters {
		v, err := readParameter(env, st.params[i], given.isBinary(i), data)
		if err != nil {
			return fmt.Errorf("parameter $%d: %w", i+1, err)
		}
		p.values = append(p.values, v)
		sizeBytes += pgtype.Size(v)
		if sizeBytes > maxStatementBytes { // a parsed array is many times larger than its text
			return errorf(codeLimit, "", "the parameters of a statement can take at most %d MiB", maxStatementBytes>>20)
		}
	}
	if err := s.openPortal(msg.DestinationPortal, p); err != nil {
		return err
	}
	s.send(&pgproto3.BindComplete{})
	return nil
}

// describe sends the columns of a portal, or the parameters and columns of a statement.
func (s *session) describe(msg *pgproto3.Describe) error {
	var p *portal
	var err error
	if msg.ObjectType == 'P' {
		p, err = s.portal(msg.Name)
	} else {
		p = &portal{}
		p.statement, err = s.statement(msg.Name)
	}
	if err != nil {
		return err
	}

	if msg.ObjectType != 'P' {
		oids := lists.Map(p.params, func(each pgtype.Type) uint32 { return uint32(each) })
		s.send(&pgproto3.ParameterDescription{ParameterOIDs: oids})
	}
	if p.columns == nil {
		s.send(&pgproto3.NoData{})
	} else {
		s.send(p.description())
	}
	return nil
}

// execute runs a portal, or resumes a suspended one.
func (s *session) execute(msg *pgproto3.Execute) error {
	p, err := s.portal(msg.Portal)
	if err != nil {
		return err
	}
	if p.sql == "" {
		s.send(&pgproto3.EmptyQueryResponse{})
		return nil
	}

	maxRows := uint64(max(int32(msg.MaxRows), 0))
	return s.runPortal(p, func() error {
		tag, err := s.run(p, maxRows)
		switch {
		case err != nil:
		case tag == "":
			s.held = nil // the client fetches in parts, so no rerun is possible
			s.send(&pgproto3.PortalSuspended{})
		default:
			s.send(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
		}
		return err
	})
}

// closeObject closes a portal or a statement. It is not an error if it does not exist.
func (s *session) closeObject(msg *pgproto3.Close) {
	if msg.ObjectType == 'P' {
		s.closePortal(msg.Name)
	} else {
		s.deallocate(msg.Name)
	}
	s.send(&pgproto3.CloseComplete{})
}

// formats holds the protocol's format codes for a list of values. No codes mean text, a single code applies
// to all values, and otherwise each value has its own code.
type formats []int16

func (f formats) fit(values int) bool {
	isUnknown := func(code int16) bool { return code != pgproto3.TextFormat && code != pgproto3.BinaryFormat }
	return !slices.ContainsFunc(f, isUnknown) && (len(f) <= 1 || len(f) == values)
}

func (f formats) isBinary(i int) bool {
	return len(f) > 0 && f[min(i, len(f)-1)] == pgproto3.BinaryFormat
}
