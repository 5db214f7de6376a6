package contracts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/resolver"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/refedit"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Contracts are rows of a table, so that they are signed, committed, merged and versioned like all other
// rows.
const (
	contractTable  = vm.ContractTable
	contractSource = vm.SourceField
	contractKind   = vm.KindField
	// rulesLanguage is the field that holds the language of a resolver's rules. It is absent for resolvers
	// that are written in the oldest version of the rule language.
	rulesLanguage = vm.LanguageField
	kindResolver  = "resolver"
	kindBuiltin   = "built-in"
)

// MaxBytes bounds the source of a contract.
const MaxBytes = branch.MaxLogicBytes

// ErrNoContract is returned if no contract or built-in merge logic has the requested name.
var ErrNoContract = problem.New("repo.no-contract", "contract not found")

// Contract is a resolver, whose rules in SQL decide the conflicts of merges, or a program, whose functions
// people call.
type Contract struct {
	Name   string
	Kind   string      // resolver, program or built-in
	Source []byte      // text, or a WebAssembly module
	Hash   object.Hash // hash of the source

	// Language is the number of the source's language, as defined by contract/resolver for a resolver and by
	// contract/languages for a program.
	Language uint64
	// Closed is set if only an administrator may change the program.
	Closed bool
	// Waits names the upgrade function that must run before the program accepts other calls. It is empty if
	// there is none.
	Waits string `json:",omitempty"`
}

// IsProgram reports whether the contract has functions.
func (c *Contract) IsProgram() bool { return c.Kind == vm.KindProgram }

// Closing returns the edit that closes the program, so that only an administrator can change it. If closed is
// false, the edit reopens the program instead. Tables that the program has closed to direct writes remain
// closed, and keep the program closed.
func (c *Contract) Closing(closed bool) table.Spec { return closeSpec(c.Name, closed) }

// Describe returns the interface of a contract that has functions. The error wraps edit.ErrNoFunction if the
// contract has none.
func (c *Contract) Describe() (*lang.Interface, error) {
	if b, ok := lookupBuiltin(c.Name); ok && c.Kind == kindBuiltin {
		return b.New(b.Name).Describe(), nil
	}
	if language, ok := languages.Of(branch.Edition).ByNumber(c.Language); ok && c.IsProgram() {
		if p, err := language.CompileStored(c.Name, string(c.Source)); err == nil {
			return p.Describe(), nil
		}
	}
	return nil, hint.With(fmt.Errorf("%w: contract %s has no functions", edit.ErrNoFunction, c.Name),
		"only a contract with CREATE FUNCTION statements can be called; aergo contract list lists the contracts")
}

// MergeLogic is the resolver that decides the conflicts of merges into a branch.
type MergeLogic struct {
	Name   string // name of the contract, or of the built-in logic
	Hash   object.Hash
	Source []byte // rules in SQL
}

// detectLanguage returns the language of a new program, and false if the source is not a program.
func detectLanguage(source []byte) (languages.Language, bool) {
	return languages.Of(branch.Edition).ForSource(string(source))
}

// SetContract adds pending transactions that store a contract under a name and, for a program, create its
// tables. The source must compile, and must pass the test cases in its comments.
func (v Service) SetContract(ctx context.Context, name string, source []byte) (edit.PendingSummary, error) {
	return v.SetContractWith(ctx, name, source, "")
}

// SetContractWith is like SetContract, but passes message to a module's instantiate function if the contract
// is new, and otherwise to its migrate function. An empty message means {}. The error wraps ErrArguments if a
// message is given but neither function is called.
func (v Service) SetContractWith(ctx context.Context, name string, source []byte, message string) (edit.PendingSummary, error) {
	if _, builtin := resolver.BuiltinSource(name); builtin {
		return edit.PendingSummary{}, hint.With(fmt.Errorf("contract %q: %w: a built-in contract has this name", name, ref.ErrBadName),
			"choose another name for the contract")
	}
	if name == "" || len(name) > branch.MaxLogicNameBytes || value.CheckName(name) != nil {
		return edit.PendingSummary{}, fmt.Errorf("contract %q: %w", name, ref.ErrBadName)
	}
	language, isProgram := detectLanguage(source)
	if isProgram && strings.Contains(name, ".") {
		return edit.PendingSummary{}, hint.With(
			fmt.Errorf("contract %q: %w: it cannot contain a dot, since functions are called as CONTRACT.FUNCTION",
				name, ref.ErrBadName),
			"choose another name for the contract")
	}

	tested, err := Test(ctx, repoSurroundings{v}, TestRequest{Name: name, Source: source})
	if err != nil {
		return edit.PendingSummary{}, err
	}
	for _, tried := range tested.Tried {
		switch t := Plain(tried); {
		case tried.Holds:
		case isProgram:
			return edit.PendingSummary{}, &ProgramError{
				&lang.Error{Line: t.Line, Column: 1, Message: t.Case + " gives " + t.Got + ", but the test expects " + cmp.Or(t.Want, "a result")},
			}
		default:
			return edit.PendingSummary{}, fmt.Errorf("%w: line %d: %s returns %s, but the test expects %s",
				resolver.ErrProgram, t.Line, t.Case, t.Got, t.Want)
		}
	}
	if isProgram {
		return setProgram(ctx, v.repo, name, language, string(source), message)
	}
	if message != "" {
		return edit.PendingSummary{}, unusedMessageError(name)
	}
	row := contractRow(name, kindResolver, value.Field{Name: contractSource, Enc: value.AppendText(nil, string(source))})
	row.Fields = append(row.Fields, value.Field{Name: rulesLanguage, Enc: value.AppendUint(nil, resolver.LanguageExact)})
	return edit.Of(v.repo).Apply(ctx, "contract", [][]table.Spec{{row}})
}

// contractRow returns the operation that stores a contract's row.
func contractRow(name, kind string, source ...value.Field) table.Spec {
	return table.Spec{
		Code: table.Put, Table: contractTable, Key: []rowkey.Component{rowkey.Text(name)},
		Fields: append([]value.Field{{Name: contractKind, Enc: value.AppendText(nil, kind)}}, source...),
	}
}

// Contract returns a contract at a revision. The empty revision includes pending transactions.
func (v Service) Contract(ctx context.Context, name, at string) (Contract, error) {
	if b, ok := lookupBuiltin(name); ok {
		return builtinContract(b), nil
	}

	c, err := readContract(ctx, v.repo, name, at)
	if err != nil {
		return c, err
	}
	now, err := query.StateAt(ctx, v.repo, at)
	if err != nil {
		return c, err
	}
	err = c.setStatus(ctx, now)
	return c, err
}

// setStatus reads from the state s whether the contract is closed, and which upgrade function must run first,
// if any. It stores the answers in c.Closed and c.Waits.
func (c *Contract) setStatus(ctx context.Context, s query.Snapshot) error {
	found, closed, err := findProgram(ctx, s, c.Name)
	c.Closed = closed
	if found != nil && len(found.Waits) > 0 {
		c.Waits = found.Waits[0].Name
	}
	return err
}

// findProgram returns a program, nil if there is none, and whether it is closed.
func findProgram(ctx context.Context, s query.Snapshot, name string) (c *vm.Contract, closed bool, err error) {
	runtime, ok := s.Ledger.Runtime.(*vm.Runtime)
	if !ok {
		return nil, false, nil
	}
	view := branch.NewOverlay(ctx, runtime, s.Tree)
	if c, err = runtime.Find(view, name); c == nil {
		return nil, false, err
	}
	closed, err = runtime.IsClosed(view, c)
	return c, closed, err
}

func readContract(ctx context.Context, r *plumbing.Repository, name, at string) (Contract, error) {
	row, err := query.Of(r).Get(ctx, contractTable, name, at)
	if errors.Is(err, query.ErrNoRow) || errors.Is(err, query.ErrNoTable) {
		return Contract{}, fmt.Errorf("contract %q: %w", name, ErrNoContract)
	}
	if err != nil {
		return Contract{}, err
	}
	return contractOf(name, row)
}

func contractOf(name string, row query.Row) (Contract, error) {
	kind, _ := table.Lookup(row.Data, contractKind)
	word, _ := value.AsText(kind)
	enc, _ := table.Lookup(row.Data, rulesLanguage)
	language, _ := value.AsUint(enc)
	var in languages.Language
	if string(word) == vm.KindProgram {
		language = max(language, languages.First)
		in, _ = languages.Of(branch.Edition).ByNumber(language)
	}

	text, ok := vm.SourceIn(row.Data, in)
	if !ok {
		return Contract{}, hint.With(fmt.Errorf("contract %q: %w: its source code is missing", name, ErrNoContract),
			"set its source again with aergo contract set NAME FILE, then run aergo commit")
	}
	source := []byte(text)
	return Contract{Name: name, Kind: string(word), Source: source, Hash: object.Sum(source), Language: language}, nil
}

// Contracts calls fn for every contract, in name order.
func (v Service) Contracts(ctx context.Context, at string, fn func(Contract) error) error {
	now, err := query.StateAt(ctx, v.repo, at)
	if err != nil {
		return err
	}
	err = query.Of(v.repo).Rows(ctx, contractTable, at, func(row query.Row) error {
		components, err := rowkey.Decode(row.Tuple)
		if err != nil {
			return err
		}
		c, err := contractOf(components[0].String(), row)
		if errors.Is(err, ErrNoContract) {
			return nil // an ordinary row in the table of contracts
		}
		if err != nil {
			return err
		}
		if err := c.setStatus(ctx, now); err != nil {
			return err
		}
		return fn(c)
	})
	return plumbing.Ignore(err, query.ErrNoTable)
}

// FoundBranch creates a branch with merge logic: either built-in logic, or a contract as of the branch's
// starting point. The branch begins with a founding block, which fixes the logic permanently.
func (v Service) FoundBranch(ctx context.Context, name ref.Name, at, logic string) (ref.Branch, error) {
	r := v.repo
	var b ref.Branch
	err := r.Update(ctx, "branch", func(c *plumbing.Change) (err error) {
		if b, err = refedit.PrepareBranch(ctx, r, name, at); err != nil {
			return err
		}
		l, w, parent, err := c.BeginOn(ctx, b.Head)
		if err != nil {
			return err
		}
		chosen := branch.MergeLogic{Name: logic}
		var builtin bool
		chosen.Source, builtin = resolver.BuiltinSource(logic)
		if !builtin {
			contract, err := readContract(ctx, r, logic, b.Head.String())
			if err != nil {
				return err
			}
			chosen.Source, chosen.Language = contract.Source, contract.Language
		}
		signer, err := r.Sealer(ctx, l)
		if err != nil {
			return err
		}
		founding, err := l.FoundBranch(ctx, w, parent, branch.FoundingRecord{Name: string(name), Nonce: b.Nonce, Logic: chosen}, r.Now(), signer)
		if err != nil {
			return err
		}
		b.Head = founding.ID
		c.SetBranch(ref.Branch{}, b)
		return nil
	})
	return b, err
}

// MergeLogicOf returns the merge logic of a branch; nil if the branch has none.
func MergeLogicOf(ctx context.Context, r *plumbing.Repository, name ref.Name) (*MergeLogic, error) {
	b, err := r.Refs.Branch(ctx, name)
	if err != nil || b.Head == b.Root && b.Parent != "" { // a branch with merge logic has a founding block
		return nil, err
	}
	l, head, err := r.LedgerAndBlock(ctx, b.Head)
	if err != nil {
		return nil, err
	}
	logic, err := l.MergeLogicOf(ctx, head, b)
	if err != nil || logic == nil {
		return nil, err
	}
	return &MergeLogic{Name: logic.Name, Hash: logic.Hash(), Source: logic.Source}, nil
}

// MergeLogic returns the merge logic of a branch; nil if the branch has none.
func (v Service) MergeLogic(ctx context.Context, name ref.Name) (*MergeLogic, error) {
	return MergeLogicOf(ctx, v.repo, name)
}
