//go:build bitcoin

package main

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/bridge/noderpc"
	"aergo/contract/link/bitcoin/block"
)

// The nodes mine to a SegWit output whose script is OP_TRUE, so the story spends coins without a wallet.
const (
	anyoneAddress = "bcrt1qft5p2uhsdcdc3l2ua4ap5qqfg4pjaqlp250x7us7a8qqhrxrxfsqseac85"
	anyoneScript  = "00204ae81572f06e1b88fd5ced7a1a000945432e83e1551e6f721ee9c00b8cc33260"
)

// TestBitcoinNodeLinkQuotesConfirmedPayments links ledgers to btcd in regtest, which must be in PATH.
func TestBitcoinNodeLinkQuotesConfirmedPayments(t *testing.T) {
	params := storyParams(t, false)
	params.Dir, params.Files = "", []string{filepath.Join(storyFolder, "interop", "bitcoin.txtar")}
	for name, run := range map[string]func(*testscript.TestScript, string, string){
		"mine": cmdMine, "spend": cmdSpend, "drop-blocks": cmdDropBlocks, "copy-blocks": cmdCopyBlocks,
	} {
		params.Cmds[name] = func(ts *testscript.TestScript, neg bool, args []string) {
			if neg || len(args) != 2 {
				ts.Fatalf("usage: %s NODE ARGUMENT", name)
			}
			run(ts, args[0], args[1])
		}
	}
	params.Cmds["btcd"] = cmdBtcd
	testscript.Run(t, params)
}

// cmdBtcd starts a node without peers: btcd NAME. It sets NAME_AT to the node's HOST:PORT.
func cmdBtcd(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: btcd NAME")
	}
	cmdPort(ts, false, []string{args[0] + "_AT"})
	folder := ts.MkAbs(args[0])
	node := exec.Command("btcd", "--regtest", "--nolisten", "--nodnsseed", "--txindex", "--notls", "--rpcuser=ada", "--rpcpass=secret",
		"--rpclisten="+ts.Getenv(args[0]+"_AT"), "--miningaddr="+anyoneAddress, "--datadir="+folder, "--logdir="+folder)
	node.Env = []string{"HOME=" + folder}
	log, err := node.StdoutPipe()
	ts.Check(err)
	ts.Check(node.Start())
	ts.Defer(func() {
		_ = node.Process.Kill()
		_ = node.Wait()
	})

	for lines := bufio.NewScanner(log); lines.Scan(); {
		if strings.Contains(lines.Text(), "RPC server listening") {
			go func() { _, _ = io.Copy(io.Discard, log) }()
			return
		}
	}
	ts.Fatalf("btcd has ended before it listened")
}

// callNode calls an RPC method of a node that the story has started.
func callNode[T any](ts *testscript.TestScript, node, method string, params ...any) (result T) {
	client, _ := noderpc.New("http://ada:secret@"+ts.Getenv(node+"_AT"), "", "1.0", errors.New("btcd"))
	ts.Check(client.Call(storyOf(ts).ctx, &result, method, params...))
	return result
}

func parseCount(ts *testscript.TestScript, digits string) int {
	n, err := strconv.Atoi(digits)
	ts.Check(err)
	return n
}

// cmdMine adds blocks: mine NODE COUNT
func cmdMine(ts *testscript.TestScript, node, count string) {
	const batch = 100 // keeps each call within the client's timeout
	for left := parseCount(ts, count); left > 0; left -= batch {
		callNode[any](ts, node, "generate", min(left, batch))
	}
}

// cmdDropBlocks makes a node abandon its blocks from a height on: drop-blocks NODE HEIGHT
func cmdDropBlocks(ts *testscript.TestScript, node, height string) {
	callNode[any](ts, node, "invalidateblock", callNode[string](ts, node, "getblockhash", parseCount(ts, height)))
}

// cmdCopyBlocks submits the chain of one node to another: copy-blocks FROM TO
func cmdCopyBlocks(ts *testscript.TestScript, from, to string) {
	for height := range callNode[int](ts, from, "getblockcount") {
		hash := callNode[string](ts, from, "getblockhash", height+1)
		if refusal := callNode[string](ts, to, "submitblock", callNode[string](ts, from, "getblock", hash, 0)); refusal != "" {
			ts.Fatalf("block %d: %s", height+1, refusal)
		}
	}
}

// cmdSpend sends a SegWit transaction that spends the 50 bitcoins of an early block: spend NODE HEIGHT. Its
// outputs are 50,000 satoshis, the note "order 7", and the change. It sets TX_HEIGHT to the transaction's ID.
func cmdSpend(ts *testscript.TestScript, node, height string) {
	hash := callNode[string](ts, node, "getblockhash", parseCount(ts, height))
	coinbase, _ := block.ParseHash(callNode[struct{ Tx []string }](ts, node, "getblock", hash, 1).Tx[0])
	output := func(satoshis uint64, script string) string {
		return fmt.Sprintf("%x%02x%s", binary.LittleEndian.AppendUint64(nil, satoshis), len(script)/2, script)
	}

	const reward, payment, fee = 50e8, 50_000, 10_000
	transaction := "02000000" + "0001" + // the version and the SegWit marker
		"01" + hex.EncodeToString(coinbase[:]) + "00000000" + "00" + "ffffffff" +
		"03" + output(payment, anyoneScript) + output(0, fmt.Sprintf("6a07%x", "order 7")) + output(reward-payment-fee, anyoneScript) +
		"010151" + "00000000" // the witness, and no lock time
	ts.Setenv("TX_"+height, callNode[string](ts, node, "sendrawtransaction", transaction))
}
