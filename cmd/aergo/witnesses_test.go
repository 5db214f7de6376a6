package main

import (
	"context"
	"fmt"
	"log"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/bridge/sqlsource"
	"aergo/internal/test/ethchain"
	"aergo/internal/test/miner"
	"aergo/internal/test/must"
)

// TestWitnessExamplesMatchProgramOutput runs the database and Bitcoin examples of
// docs/operating/outside-data.md.
func TestWitnessExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/outside-data.md#Databases and Bitcoin", 10, addBitcoinAndSQLite)
}

func TestWitnessesCarryMessagesAndStateUnspentOutputs(t *testing.T) {
	runTour(t, "testdata/script/shell/witnesses.md", 20, addBitcoinAndSQLite)
}

// addBitcoinAndSQLite gives a tour the command sqlite3, and a Bitcoin node with nine blocks. The third has a
// payment.
func addBitcoinAndSQLite(r *tour) {
	node := miner.New()
	node.Mine(2)
	node.Mine(7, miner.Pay(1, 50_000, []byte{0x51}))
	server := httptest.NewServer(node)
	r.t.Cleanup(server.Close)
	r.ports["127.0.0.1:18443"] = server.Listener.Addr().String()

	self, err := os.Executable()
	must.Do(r.t, err)
	must.Do(r.t, os.Mkdir(r.programs(), 0o700))
	must.Do(r.t, os.Symlink(self, filepath.Join(r.programs(), "sqlite3")))
}

// TestEthereumExamplesMatchProgramOutput runs the Ethereum examples of docs/operating/outside-data.md. Its
// chain has three blocks, the first of which creates a token.
func TestEthereumExamplesMatchProgramOutput(t *testing.T) {
	runTour(t, "docs/operating/outside-data.md#Ethereum", 3, func(r *tour) {
		chain := ethchain.New(t, time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC), "")
		chain.Deploy("Token", "()")
		chain.Mine(2)
		r.ports["127.0.0.1:8545"] = strings.TrimPrefix(chain.URL, "http://")
	})
}

// sqliteShell emulates the command "sqlite3 FILE SQL", which not every machine has.
func sqliteShell(path, statement string) {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	file, err := os.OpenFile(path, os.O_CREATE, 0o600)
	check(err)
	check(file.Close())
	db, err := sqlsource.Open(path, "")
	check(err)
	defer func() { check(db.Close()) }()

	if !strings.HasPrefix(statement, "SELECT") {
		_, err = db.ExecContext(context.Background(), statement)
		check(err)
		return
	}
	answer, err := db.Select(context.Background(), 1<<20, statement)
	check(err)
	for _, row := range answer.Rows {
		fmt.Println(strings.TrimSuffix(fmt.Sprintf(strings.Repeat("%v|", len(row)), row...), "|"))
	}
}
