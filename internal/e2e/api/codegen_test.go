package api_test

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"aergo/contract/aergosql"
	"aergo/contract/codegen"
	"aergo/contract/lang"
	"aergo/contract/vm"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/gather"
	"aergo/repo/object"
	"aergo/testdata/bank"
	"aergo/testdata/coin"
)

var update = flag.Bool("update", false, "write the clients in testdata/coin")

var folder = filepath.Join("..", "..", "..", "testdata")

// TestClientsAreWritten compares what is written for a coin with what is there, which other tests use.
func TestClientsAreWritten(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile(filepath.Join(folder, "coin", "coin.sql"))
	must.Do(t, err)
	p, err := aergosql.Edition(2).Compile(string(source))
	must.Do(t, err)
	hash := object.Sum(source)
	for _, language := range codegen.Languages() {
		text, ok := codegen.Write(codegen.Contract{Name: "coin", Hash: hex.EncodeToString(hash[:]), Program: p.Describe()}, language)
		file := filepath.Join(folder, "coin", "coin."+language)
		if *update {
			must.Do(t, os.WriteFile(file, []byte(text), 0o600))
		}
		want, err := os.ReadFile(file)
		must.Do(t, err)
		if !ok || text != string(want) {
			t.Errorf("%s is out of date: go test ./internal/e2e/api -update writes it", file)
		}
	}
	if _, ok := codegen.Write(codegen.Contract{Program: p.Describe()}, "cobol"); ok {
		t.Error("there are clients in COBOL")
	}
}

// TestNamesAreGivenOnce has a contract whose names are those of the language or the client, or differ by
// capitals alone.
func TestNamesAreGivenOnce(t *testing.T) {
	t.Parallel()
	p, err := aergosql.Edition(2).Compile(`
CREATE TABLE a_b (id TEXT PRIMARY KEY, price DECIMAL, "Price" DECIMAL);
CREATE TABLE "aB" (id TEXT PRIMARY KEY);
CREATE FUNCTION repo(strconv INTEGER) AS RETURN strconv; END;
CREATE FUNCTION ask_repo(integer_word INTEGER, at TEXT, err BOOLEAN) AS RETURN 1; END;
CREATE FUNCTION shadow("bool" INTEGER) RETURNS BOOLEAN AS RETURN TRUE; END;
CREATE FUNCTION tell(told TEXT) AS EMIT a_b(told, 1); EMIT a_b(); END;
CREATE FUNCTION each_a_b() AS RETURN 1; END;
CREATE FUNCTION a_b() AS RETURN 1; END;
CREATE FUNCTION "aB"() AS RETURN 1; END;`)
	must.Do(t, err)
	for _, name := range []string{"func", "main", "bank"} {
		text, _ := codegen.Write(codegen.Contract{Name: name, Program: p.Describe()}, "go")
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, "client.go", text, parser.SkipObjectResolution)
		must.Do(t, err)
		if file.Name.Name == "main" {
			t.Error("the client is a program")
		}
		check := types.Config{Importer: emptyImporter{}, Error: func(err error) {
			if !strings.Contains(err.Error(), "could not import") {
				t.Error(err)
			}
		}}
		_, _ = check.Check("client", set, []*ast.File{file}, nil) // it tells of each error
	}
}

// emptyImporter imports no package.
type emptyImporter struct{}

func (emptyImporter) Import(string) (*types.Package, error) { return nil, errors.New("not here") }

// TestAnEarlierClientCalls uses a client as release 0.2 has written it.
func TestAnEarlierClientCalls(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	r := repotest.New(t)
	source, err := os.ReadFile(filepath.Join(folder, "bank", "bank.sql"))
	must.Do(t, err)
	_, err = r.SetContract(ctx, "bank", source)
	must.Do(t, err)
	commit(ctx, t, r)

	c := bank.Client{Repo: r}
	_, err = c.Open(ctx, "a", "a@x", "100.50")
	must.Do(t, err)
	_, err = c.Open(ctx, "b", "b@x", "0")
	must.Do(t, err)
	_, err = c.Transfer(ctx, "a", "b", "0.25")
	must.Do(t, err)
	got := map[string]string{}
	must.Do(t, c.EachAccounts(ctx, "", func(row bank.AccountsRow) error {
		got[row.Id] = *row.Mail + " " + row.Balance
		return nil
	}))
	if len(got) != 2 || got["a"] != "a@x 100.25" || got["b"] != "b@x 0.25" {
		t.Errorf("rows are %v", got)
	}
	commit(ctx, t, r)

	other := append(source, "CREATE FUNCTION fee() AS RETURN 1; END;"...)
	_, err = r.SetContract(ctx, "bank", other)
	must.Do(t, err)
	commit(ctx, t, r)
	_, err = c.Transfer(ctx, "a", "b", "1")
	must.Do(t, err) // it is the same function still

	_, err = r.SetContract(ctx, "bank", []byte("CREATE FUNCTION transfer(sender TEXT, receiver TEXT, amount DECIMAL) AS RETURN 0; END;"))
	must.Do(t, err)
	commit(ctx, t, r)
	_, err = c.Transfer(ctx, "a", "b", "1")
	if !errors.Is(err, vm.ErrOtherVersion) {
		t.Errorf("the client of another version is told %v", err)
	}
}

// TestCommentsStayComments has texts that would end a comment, or be a directive.
func TestCommentsStayComments(t *testing.T) {
	t.Parallel()
	const hostile = "*/ escaped\rescaped\u2028escaped\x00\ufeff\ngo:generate escaped\n+build escaped"
	c := codegen.Contract{Name: "a", Program: &lang.Interface{Comment: hostile, Functions: []*lang.Function{{Name: "f", Comment: hostile}}}}

	text, _ := codegen.Write(c, "go")
	file, err := parser.ParseFile(token.NewFileSet(), "client.go", text, parser.ParseComments|parser.SkipObjectResolution)
	must.Do(t, err)
	if !strings.Contains(file.Doc.Text(), "*/ escaped") || strings.Contains(text, "//go:") || strings.Contains(text, "// +build") {
		t.Errorf("the client is\n%s", text)
	}

	text, _ = codegen.Write(c, "ts")
	code := regexp.MustCompile(`(?s)/\*\*.*?\*/|//[^\n\r\x{2028}]*`).ReplaceAllString(text, "")
	if strings.Contains(code, "escaped") {
		t.Errorf("the client is\n%s", text)
	}
}

func TestAClientTakesEveryNumber(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	r := repotest.New(t)
	source, err := os.ReadFile(filepath.Join(folder, "coin", "coin.sql"))
	must.Do(t, err)
	_, err = r.SetContract(ctx, "coin", source)
	must.Do(t, err)
	commit(ctx, t, r)

	c, many := coin.Client{Repo: r}, new(big.Int).Exp(big.NewInt(10), big.NewInt(30), nil)
	minted, err := c.Mint(ctx, "a", many, "1.10")
	must.Do(t, err)
	commit(ctx, t, r)
	balance, err := c.AskBalance(ctx, "", "a")
	must.Do(t, err)
	before, err := c.AskBalance(ctx, "HEAD~1", "a")
	must.Do(t, err)
	list, err := c.AskEcho(ctx, "", []any{many, json.Number("1.10"), "1.10", nil, []any{true, []byte{1}}})
	must.Do(t, err)
	stored, err := r.StoreFile(ctx, strings.NewReader("a receipt"))
	must.Do(t, err)
	kept, err := c.Keep(ctx, stored, "00ff")
	must.Do(t, err)

	got := fmt.Sprintf("%s %s %v %T %v %v", *minted.Value, balance, before, list[1], list, *kept.Value == stored)
	must.Do(t, c.EachCoins(ctx, "", func(row coin.CoinsRow) error {
		got += fmt.Sprintf(" row %s %s", row.Amount, *row.Price)
		return nil
	}))
	must.Do(t, c.EachMintedEvent(ctx, "", "", func(e coin.MintedEvent) error {
		got += fmt.Sprintf(" event %s %s %s", *e.Who, e.N, *e.Cost)
		return nil
	}))
	if got != fmt.Sprintf("1.10 %[1]s <nil> json.Number [%[1]s 1.10 1.10 <nil> [true [1]]] true row %[1]s 1.10 event a %[1]s 1.10", many) {
		t.Errorf("got %s", got)
	}
}

func commit(ctx context.Context, t *testing.T, r repo.API) {
	t.Helper()
	_, err := r.Commit(ctx, repo.CommitRequest{Message: "step"})
	must.Do(t, err)
}

// Calls at the same time have a verdict each, and their arguments keep their types on the way through a line.
func TestAClientSubmits(t *testing.T) {
	t.Parallel()
	ctx, r := t.Context(), repotest.New(t)
	source, err := os.ReadFile(filepath.Join(folder, "coin", "coin.sql"))
	must.Do(t, err)
	_, err = r.SetContract(ctx, "coin", source)
	must.Do(t, err)
	commit(ctx, t, r)
	stored, err := r.StoreFile(ctx, strings.NewReader("a receipt"))
	must.Do(t, err)

	s := coin.Submitter{To: gather.NewClient(r, repo.SubmitRequest{Wait: repo.UntilBlock})}
	applies := func(out gather.Outcome, err error) {
		if err != nil || out.Applied != 1 || out.State != repo.SubmissionSealed {
			t.Errorf("%+v, %v", out, err)
		}
	}

	var all sync.WaitGroup
	many := new(big.Int).Exp(big.NewInt(10), big.NewInt(30), nil)
	for i := range 20 {
		all.Go(func() { applies(s.Mint(ctx, fmt.Sprint(i), many, "1.10")) })
	}
	all.Go(func() { applies(s.Keep(ctx, stored, "00ff")) })
	all.Go(func() {
		if _, err := s.To.Call(ctx, "coin.none", strings.Repeat("0", 64), nil, nil); !errors.Is(err, repo.ErrRefused) {
			t.Errorf("a function that is not there: %v", err)
		}
	})
	all.Wait()

	if got := repotest.Field(t, r, "coins", "19", "amount") + " " + repotest.Field(t,
		r, "coins", "19", "price"); got != many.String()+" 1.10" {
		t.Errorf("got %s", got)
	}
}
