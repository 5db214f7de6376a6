package local_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// pay moves an amount from one account to another: one transaction, signed by the user.
func pay(ctx context.Context, ledger string, by local.User, from, to string, amount int64) (repo.CommitResult, error) {
	r, err := local.Open(ctx, ledger, by)
	if err != nil {
		return repo.CommitResult{}, err
	}
	defer r.Close()
	add := func(account string, n int64) table.Spec {
		return table.Spec{
			Code: table.Incr, Table: "accounts", Key: []key.Component{key.Text(account)},
			Fields: []value.Field{{Name: "balance", Enc: value.AppendInt(nil, n)}},
		}
	}
	if _, err := r.Apply(ctx, "pay", [][]table.Spec{{add(from, -amount), add(to, amount)}}); err != nil {
		return repo.CommitResult{}, err
	}
	return r.Commit(ctx, repo.CommitRequest{Message: fmt.Sprintf("%s pays %s", from, to)})
}

func Example() {
	folder, err := os.MkdirTemp("", "ledger-")
	check(err)
	defer os.RemoveAll(folder)
	ctx, ledger := context.Background(), filepath.Join(folder, "bank")

	// The zero local.User is the one of the command line. This one has keys of its own.
	ada := local.User{Home: filepath.Join(folder, "home"), Identity: "ada"}
	r, err := local.Init(ctx, ledger, ada)
	check(err)
	defer r.Close()
	_, err = r.Import(ctx, strings.NewReader("id,balance\nada,100\nben,50\n"),
		repo.ImportRequest{Table: "accounts", Format: "csv", Key: []string{"id"}})
	check(err)
	_, err = r.Commit(ctx, repo.CommitRequest{Message: "Open the accounts"})
	check(err)

	paid, err := pay(ctx, ledger, ada, "ada", "ben", 30)
	check(err)
	fmt.Println("height", paid.Height)
	check(r.Rows(ctx, "accounts", "master", func(row repo.Row) error {
		fmt.Printf("%s\n", value.AppendJSONObject(nil, table.FieldList(row.Data)))
		return nil
	}))
	// Output:
	// height 2
	// {"balance":70}
	// {"balance":80}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
