package migration

import (
	"encoding/json"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"aergo/repo/object"
)

// A Record describes a migration: a transaction that changes a definition or lists a version. The first of
// its transactions carries it as object.ExtensionStatements.
//
// A migration has a data step if it writes rows that depend on other rows, as an UPDATE does that fills a
// column. Its transactions have only the values that its author's rows gave, so a merge needs the statements
// for the other side's rows.
type Record struct {
	// Tables names the tables and views on whose rows the data step depends. It is empty if there is none.
	Tables []string `json:"tables,omitempty"`
	// Constants names the other tables that it writes, if they only get rows of constants.
	Constants []string `json:"constants,omitempty"`
	// Statements is nil if they are not needed, were too long, needed their connection, or may hold a secret.
	Statements []Statement `json:"statements,omitempty"`
	// Completes is set if the transaction only gives rows the conversions of the commit before it.
	Completes bool `json:"completes,omitempty"`
	// Continues is set if the transaction fills what earlier ones have defined, as in a script without BEGIN.
	Continues bool `json:"continues,omitempty"`
	// Earlier is set if the transaction only lists the version of a migration that its connection has run in
	// earlier ones. Tables and Statements then cover these too.
	Earlier Extent `json:"earlier,omitzero"`
}

// An Extent measures a connection's transactions, so that a merge finds them just before a later one.
type Extent struct {
	Records int    `json:"records,omitempty"` // the migrations among them
	Ops     int    `json:"ops,omitempty"`     // the operations of all others
	Keys    uint32 `json:"keys,omitempty"`    // the sum of the checksums of these operations' keys
}

// AddOp counts an operation on the row with the given state key.
func (e *Extent) AddOp(key []byte) {
	e.Ops++
	e.Keys += crc32.ChecksumIEEE(key)
}

// AnyTable stands in [Record.Tables] for tables that are not known.
const AnyTable = "*"

// A Statement is one of SQL, with all that it depends on besides the tables.
type Statement struct {
	SQL    string  `json:"sql"`
	Params []Param `json:"params,omitempty"`
	Role   Role    `json:"role,omitempty"`
	Zone   string  `json:"zone,omitempty"`
	// BeganMicros is when its transaction began, and AtMicros when it did, since 1970.
	BeganMicros int64 `json:"began,omitempty"`
	AtMicros    int64 `json:"at,omitempty"`
	// Seed is that of its random numbers, if it has used any.
	Seed  []byte `json:"seed,omitempty"`
	Drawn Draws  `json:"drawn,omitempty"`
	// KeyMark is the ending of the hidden keys that it has generated.
	KeyMark string `json:"mark,omitempty"`
}

// Draws has the values that a statement took from each sequence, as runs of a first value and a count.
type Draws map[string][][2]int64

// maxDraws limits the values that a record makes a merge hold in memory.
const maxDraws = 1 << 25

// PackDraws returns the runs of some values, or nil.
func PackDraws(values map[string][]int64) (d Draws) {
	for name, all := range values {
		if d == nil {
			d = Draws{}
		}
		var runs [][2]int64
		for _, n := range all {
			if last := len(runs) - 1; last >= 0 && runs[last][0]+runs[last][1] == n {
				runs[last][1]++
			} else {
				runs = append(runs, [2]int64{n, 1})
			}
		}
		d[name] = runs
	}
	return d
}

// Unpack returns the values, up to a limit.
func (d Draws) Unpack() map[string][]int64 {
	values, count := map[string][]int64{}, 0
	for _, name := range slices.Sorted(maps.Keys(d)) {
		for _, run := range d[name] {
			for i := int64(0); i < run[1] && count < maxDraws; i, count = i+1, count+1 {
				values[name] = append(values[name], run[0]+i)
			}
		}
	}
	return values
}

// A Role tells the statements apart that may differ between two runs of one migration.
type Role string

// The roles. All other statements have none.
const (
	Query   Role = "query"   // it only reads rows, from which a program may make the next statements
	Version Role = "version" // it writes only a table of versions
)

// A Param is the value of a parameter.
type Param struct {
	Type uint32  `json:"type"` // Postgres' OID
	Text *string `json:"text"` // nil for null
}

// HasDataStep reports whether there is a record, and it has a data step.
func (r *Record) HasDataStep() bool { return r != nil && len(r.Tables) > 0 }

// CoversEarlier reports whether there is a record, and it describes earlier transactions too.
func (r *Record) CoversEarlier() bool { return r != nil && r.Earlier != Extent{} }

// Extension returns the encoded record. It leaves out what does not fit.
func (r Record) Extension() object.Extension {
	data, _ := json.Marshal(r) //nolint:errchkjson // it holds only texts and numbers
	switch {
	case len(data) <= object.MaxExtensionBytes:
		return object.Extension{ID: object.ExtensionStatements, Data: data}
	case r.Statements != nil:
		r.Statements = nil
	default:
		r.Tables, r.Constants = []string{AnyTable}, nil
	}
	return r.Extension()
}

// ReadRecord returns the record among the extensions of a transaction, or nil. A malformed one may have any
// data step.
func ReadRecord(extensions []object.Extension) *Record {
	data, has := object.FindExtension(extensions, object.ExtensionStatements)
	if !has {
		return nil
	}
	var r Record
	if json.Unmarshal(data, &r) != nil {
		return &Record{Tables: []string{AnyTable}}
	}
	return &r
}

// Mentions reports whether a text occurs in a statement or a parameter.
func (r *Record) Mentions(text string) bool {
	return slices.ContainsFunc(r.Statements, func(s Statement) bool { return s.mentions(text) })
}

func (s Statement) mentions(text string) bool {
	isInParam := func(p Param) bool { return p.Text != nil && strings.Contains(*p.Text, text) }
	return text != "" && (strings.Contains(s.SQL, text) || strings.Contains(s.SQL, strings.ReplaceAll(text, "'", "''")) ||
		slices.ContainsFunc(s.Params, isInParam))
}

// HasSameStatements reports whether two records have the same statements, except for those that list a
// version. With untilQuery, it compares them up to the first query, after which a program's loop may follow.
func (r *Record) HasSameStatements(other *Record, untilQuery bool) bool {
	list := func(r *Record) []Statement {
		all := slices.DeleteFunc(slices.Clone(r.Statements), func(s Statement) bool { return s.Role == Version })
		if at := slices.IndexFunc(all, func(s Statement) bool { return s.Role == Query }); at >= 0 && untilQuery {
			return all[:at+1]
		}
		return all
	}
	isSameParam := func(a, b Param) bool { return a.Text == b.Text || a.Text != nil && b.Text != nil && *a.Text == *b.Text }
	isSame := func(a, b Statement) bool { return a.SQL == b.SQL && slices.EqualFunc(a.Params, b.Params, isSameParam) }
	own := list(r)
	return len(own) > 0 && slices.EqualFunc(own, list(other), isSame)
}

// Draws reports whether the statements that write the application's rows take random numbers or values of
// sequences.
func (r *Record) Draws() bool {
	return slices.ContainsFunc(r.Statements, func(s Statement) bool { return s.Role != Version && (s.Seed != nil || s.Drawn != nil) })
}
