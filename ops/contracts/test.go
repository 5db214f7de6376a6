package contracts

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"aergo/contract/aergosql"
	"aergo/contract/aergosql/inspect"
	"aergo/contract/cases"
	"aergo/contract/lang"
	"aergo/contract/languages"
	sql "aergo/contract/resolver"
	"aergo/contract/wasm"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/table"
)

// TestRequest requests a run of the test cases in a contract's comments.
type TestRequest struct {
	Name   string
	Source []byte
	// With has the sources of other programs by name. They replace the repository's programs of the same
	// names.
	With map[string][]byte
}

// TestResult holds the results of a contract's cases, and the warnings of its language.
type TestResult struct {
	cases.Result
	Warnings []lang.Warning
}

// Surroundings gives test cases access to the contracts and schemas of a repository. repo.API implements it.
type Surroundings interface {
	Contracts(ctx context.Context, at string, fn func(Contract) error) error
	Schema(ctx context.Context, tableName, at string) (*table.Schema, error)
}

// repoSurroundings implements Surroundings for an open repository.
type repoSurroundings struct{ Service }

// Schema implements Surroundings.
func (s repoSurroundings) Schema(ctx context.Context, tableName, at string) (*table.Schema, error) {
	return query.Of(s.repo).Schema(ctx, tableName, at)
}

// Test compiles a contract and runs its test cases. If in is not nil, the cases can call the repository's
// contracts.
func Test(ctx context.Context, in Surroundings, req TestRequest) (TestResult, error) {
	if wasm.IsModule(string(req.Source)) {
		return TestResult{}, checkModule(string(req.Source))
	}
	if len(req.Source) > MaxBytes {
		return TestResult{}, fmt.Errorf("contract: %w: it has %d bytes, and the limit is %d", plumbing.ErrTooLarge, len(req.Source), MaxBytes)
	}
	language, isProgram := detectLanguage(req.Source)
	if !isProgram {
		return testRules(ctx, req.Source)
	}

	source := string(req.Source)
	p, err := language.Compile(source)
	if err != nil {
		return TestResult{}, programError(err)
	}
	if err := checkNames(p, ownColumns(p.Describe())); err != nil {
		return TestResult{}, err
	}
	env, err := loadSurroundings(ctx, in, req.With)
	if err != nil {
		return TestResult{}, err
	}

	out := TestResult{Warnings: findWarnings(p, env)}
	out.Result, err = cases.Run(cases.Source{Name: req.Name, Text: source, Language: language.Number}, env)
	return out, programError(err)
}

// Plain converts the result of a contract's test case to a [sql.CaseResult], the type used for the tests of
// resolvers. In that type, a case has passed if its fields Want and Got are equal.
func Plain(t cases.LineResult) sql.CaseResult {
	out := sql.CaseResult{
		Line: t.Line, Case: t.Case, Want: strings.TrimPrefix(t.Want, "answers "), Got: strings.TrimPrefix(t.Got, "answers "), Steps: t.Steps,
	}
	if t.Holds && !strings.HasPrefix(out.Want, "error: ") {
		out.Got = out.Want
	}
	return out
}

// FindComputedKeys returns the warnings about the keys that a valid contract computes from stored rows.
func FindComputedKeys(source []byte, schema func(table string) (*table.Schema, error)) []lang.Warning {
	if wasm.IsModule(string(source)) {
		return nil
	}
	language, isProgram := detectLanguage(source)
	if !isProgram {
		return nil
	}
	p, err := language.Compile(string(source))
	if err != nil { // only an earlier edition accepts it
		return nil
	}
	all := findWarnings(p, cases.Environment{Schema: schema})
	return slices.DeleteFunc(all, func(w lang.Warning) bool { return w.Kind != inspect.ComputedKey })
}

// findWarnings returns the likely mistakes in a program, if its language looks for any.
func findWarnings(p lang.Program, env cases.Environment) []lang.Warning {
	inspector, ok := p.(*aergosql.Program)
	if !ok {
		return nil
	}
	return inspector.InspectWith(func(name string) []string {
		if env.Schema == nil {
			return nil
		}
		schema, err := env.Schema(name)
		if err != nil || schema == nil { // a case that reads the table will report the error
			return nil
		}
		return schema.Key
	})
}

// ownColumns returns a function that returns the columns of a table that the program itself declares.
func ownColumns(p *lang.Interface) func(name string) ([]string, error) {
	return func(name string) (columns []string, _ error) {
		for _, t := range p.Tables {
			for _, c := range t.Columns {
				if t.Name == name {
					columns = append(columns, c.Name)
				}
			}
		}
		return columns, nil
	}
}

// loadSurroundings returns a test environment. If the repository, in, is not nil, the environment has its
// programs and tables. The map with holds further program sources by name, which replace the repository's
// programs of the same names.
func loadSurroundings(ctx context.Context, in Surroundings, with map[string][]byte) (cases.Environment, error) {
	var env cases.Environment
	if in != nil {
		env.Schema = cachedSchemas(ctx, in)
		err := in.Contracts(ctx, "", func(c Contract) error {
			if c.IsProgram() && with[c.Name] == nil {
				env.Contracts = append(env.Contracts, cases.Source{Name: c.Name, Text: string(c.Source), Language: c.Language, Closed: c.Closed})
			}
			return nil
		})
		if err != nil && !errors.Is(err, plumbing.ErrOtherTable) { // a filtered clone may lack the contracts
			return env, err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(with)) {
		language, err := compiledLanguage(with[name])
		if err != nil {
			return env, &ProgramError{&lang.Error{Message: name + ": " + err.Error()}}
		}
		env.Contracts = append(env.Contracts, cases.Source{Name: name, Text: string(with[name]), Language: language.Number})
	}
	return env, nil
}

// cachedSchemas returns a function that asks the repository once for each table's schema. Cases look for the
// same tables in every call, and each request runs all uncommitted transactions again.
func cachedSchemas(ctx context.Context, in Surroundings) func(name string) (*table.Schema, error) {
	known := map[string]*table.Schema{}
	return func(name string) (*table.Schema, error) {
		if schema, ok := known[name]; ok {
			return schema, nil
		}
		schema, err := in.Schema(ctx, name, "")
		if err == nil {
			known[name] = schema
		}
		return schema, err
	}
}

// compiledLanguage returns the language of a program, or an error if the program does not compile.
func compiledLanguage(source []byte) (languages.Language, error) {
	language, ok := detectLanguage(source)
	if !ok {
		return language, errors.New("it has no functions to call")
	}
	_, err := language.Compile(string(source))
	return language, err
}

// testRules runs the cases in the comments of a resolver.
func testRules(ctx context.Context, source []byte) (TestResult, error) {
	resolver, err := sql.CompileIn(sql.LanguageExact, source)
	if err != nil {
		return TestResult{}, err
	}
	tried, err := resolver.Try(ctx)

	var out TestResult
	for _, t := range tried {
		out.Tried = append(out.Tried,
			cases.LineResult{Line: t.Line, Case: t.Case, Want: "answers " + t.Want, Got: "answers " + t.Got, Steps: t.Steps, Holds: t.Holds()})
	}
	return out, err
}
