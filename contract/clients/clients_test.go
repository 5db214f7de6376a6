package clients_test

import (
	"context"
	"encoding/hex"
	"errors"
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/contract/clients"
	"aergo/contract/program"
	"aergo/contract/script"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/testdata/bank"
)

var update = flag.Bool("update", false, "write the clients in testdata/bank")

var folder = filepath.Join("..", "..", "testdata", "bank")

// TestClientsAreWritten compares what is written for a bank with what is there, which the next test uses.
func TestClientsAreWritten(t *testing.T) {
	source, err := os.ReadFile(filepath.Join(folder, "bank.sql"))
	must.Do(t, err)
	p, err := script.Edition(1).Compile(string(source))
	must.Do(t, err)
	hash := object.Sum(source)
	for _, language := range clients.Languages() {
		text, ok := clients.Write(clients.Contract{Name: "bank", Hash: hex.EncodeToString(hash[:]), Program: p.Describe()}, language)
		file := filepath.Join(folder, "bank."+language)
		if *update {
			must.Do(t, os.WriteFile(file, []byte(text), 0o600))
		}
		want, err := os.ReadFile(file)
		must.Do(t, err)
		if !ok || text != string(want) {
			t.Errorf("%s is out of date: go test ./contract/clients -update writes it", file)
		}
	}
	if _, ok := clients.Write(clients.Contract{Program: p.Describe()}, "cobol"); ok {
		t.Error("there are clients in COBOL")
	}
}

// TestNamesAreGivenOnce has a contract whose names are those of the language or the client, or differ by capitals alone.
func TestNamesAreGivenOnce(t *testing.T) {
	p, err := script.Edition(1).Compile(`
CREATE TABLE a_b (id TEXT PRIMARY KEY, price DECIMAL, "Price" DECIMAL);
CREATE TABLE "aB" (id TEXT PRIMARY KEY);
CREATE FUNCTION repo(strconv INTEGER) AS RETURN strconv; END;
CREATE FUNCTION each_a_b() AS RETURN 1; END;
CREATE FUNCTION a_b() AS RETURN 1; END;
CREATE FUNCTION "aB"() AS RETURN 1; END;`)
	must.Do(t, err)
	for _, name := range []string{"func", "main", "bank"} {
		text, _ := clients.Write(clients.Contract{Name: name, Program: p.Describe()}, "go")
		set := token.NewFileSet()
		file, err := parser.ParseFile(set, "client.go", text, parser.SkipObjectResolution)
		must.Do(t, err)
		if file.Name.Name == "main" {
			t.Error("the client is a program")
		}
		check := types.Config{Importer: nothing{}, Error: func(err error) {
			if !strings.Contains(err.Error(), "could not import") {
				t.Error(err)
			}
		}}
		_, _ = check.Check("client", set, []*ast.File{file}, nil) // it tells of each error
	}
}

// nothing imports no package.
type nothing struct{}

func (nothing) Import(string) (*types.Package, error) { return nil, errors.New("not here") }

func TestAClientCalls(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	source, err := os.ReadFile(filepath.Join(folder, "bank.sql"))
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
	if !errors.Is(err, program.ErrOtherVersion) {
		t.Errorf("the client of another version is told %v", err)
	}
}

func commit(ctx context.Context, t *testing.T, r repo.Door) {
	t.Helper()
	_, err := r.Commit(ctx, repo.CommitRequest{Message: "step"})
	must.Do(t, err)
}
