// Package ethchain gives tests an Ethereum chain with an ERC-20 token and gateways. It is a mock in this
// process, or anvil with the real contracts. Tests drive both by the same requests, so the run against
// anvil also checks the mock.
package ethchain

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/bridge/noderpc"
	"aergo/contract/evm/abi"
	"aergo/contract/evm/wire"
	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/table/value"
)

// ID is the chain ID of every test chain.
const ID = 31337

// The accounts that send transactions. They are the first two default accounts of anvil, a local Ethereum
// node.
const (
	Ann = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266"
	Ben = "0x70997970c51812dc3a010c7d01b50e0d17dc79c8"
)

// Barred is the address that the token refuses to pay.
const Barred = "0x0000000000000000000000000000000000000bad"

// Chain mines a block for each transaction.
type Chain struct {
	URL string

	t      testing.TB
	rpc    *noderpc.Client
	folder string
}

// New starts a chain whose first block has the time start. folder contains the program anvil, and each
// contract's bytecode in NAME.hex. If folder is empty, New starts the mock instead.
func New(t testing.TB, start time.Time, folder string) *Chain {
	c := &Chain{t: t, folder: folder}
	if folder != "" {
		c.URL = startAnvil(t, filepath.Join(folder, "anvil"), start)
	} else {
		server := httptest.NewServer(newMock(start))
		t.Cleanup(server.Close)
		c.URL = server.URL
	}
	c.rpc, _ = noderpc.New(c.URL, "", "2.0", errors.New("the test's chain"))
	return c
}

func startAnvil(t testing.TB, program string, start time.Time) string {
	anvil := exec.Command(program, "--host", "127.0.0.1", "--port", "0", "--hardfork", "prague", "--timestamp", fmt.Sprint(start.Unix()))
	anvil.Env = []string{"HOME=" + t.TempDir()}
	output, err := anvil.StdoutPipe()
	must.Do(t, err)
	must.Do(t, anvil.Start())
	t.Cleanup(func() { _, _ = anvil.Process.Kill(), anvil.Wait() })

	for lines := bufio.NewScanner(output); lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "Listening on "); ok {
			go func() { _, _ = io.Copy(io.Discard, output) }()
			return "http://" + address
		}
	}
	t.Fatal("anvil has ended")
	return ""
}

// Ask makes a JSON-RPC call that must succeed, and decodes the response into result, which may be nil.
func (c *Chain) Ask(result any, method string, params ...any) {
	c.t.Helper()
	must.Do(c.t, c.rpc.Call(c.t.Context(), result, method, params...))
}

// Mine adds empty blocks.
func (c *Chain) Mine(blocks int) { c.Ask(nil, "anvil_mine", wire.Uint(blocks)) }

// Pass advances the timestamp of the next block by d.
func (c *Chain) Pass(d time.Duration) { c.Ask(nil, "evm_increaseTime", wire.Uint(d.Seconds())) }

// Fund gives an address one ether.
func (c *Chain) Fund(address string) { c.Ask(nil, "anvil_setBalance", address, wire.Uint(1e18)) }

// Snapshot returns a function that drops all later blocks.
func (c *Chain) Snapshot() (revert func()) {
	var id string
	c.Ask(&id, "evm_snapshot")
	return func() { c.Ask(nil, "evm_revert", id) }
}

// Input returns the ABI encoding of a call. Each argument is a lang.Value, or any value that can be marshaled
// to JSON.
func Input(t testing.TB, signature string, args ...any) []byte {
	t.Helper()
	var values []lang.Value
	for _, arg := range args {
		v, ok := arg.(lang.Value)
		if !ok {
			text, err := json.Marshal(arg)
			must.Do(t, err)
			encoded, err := value.ParseJSON(text)
			must.Do(t, err)
			v, err = lang.Of(encoded)
			must.Do(t, err)
		}
		values = append(values, v)
	}

	s, err := abi.Parse(signature)
	must.Do(t, err)
	encoded, err := s.Takes.Encode(values)
	must.Do(t, err)
	if s.Name == "" {
		return encoded
	}
	return append(s.Selector(), encoded...)
}

// Receipt is the result of a transaction.
type Receipt struct {
	TransactionHash string
	ContractAddress string
	Status, GasUsed wire.Uint
}

// SendData mines a transaction and returns its receipt, even if it reverts. An empty to creates a contract.
func (c *Chain) SendData(from, to string, data []byte) (r Receipt) {
	c.t.Helper()
	request := map[string]any{"from": from, "data": wire.Bytes(data), "gas": wire.Uint(10_000_000)}
	if to != "" {
		request["to"] = to
	}
	var hash string
	c.Ask(&hash, "eth_sendTransaction", request)
	return c.Wait(hash)
}

// Wait polls for the receipt of a transaction, because anvil responds shortly before it has mined the block.
func (c *Chain) Wait(hash string) (r Receipt) {
	c.t.Helper()
	for deadline := time.Now().Add(time.Minute); r.TransactionHash == ""; {
		c.Ask(&r, "eth_getTransactionReceipt", hash)
		if time.Now().After(deadline) {
			c.t.Fatalf("transaction %s is not mined", hash)
		}
	}
	return r
}

// Try returns the reason for which a call would revert, or "".
func (c *Chain) Try(from, to string, data []byte) string {
	c.t.Helper()
	err := c.rpc.Call(c.t.Context(), nil, "eth_call", map[string]any{"from": from, "to": to, "data": wire.Bytes(data)}, "latest")
	if refusal, ok := errors.AsType[*noderpc.Refusal](err); ok {
		return refusal.Message
	}
	must.Do(c.t, err)
	return ""
}

// Send mines a call that must succeed.
func (c *Chain) Send(from, to, signature string, args ...any) Receipt {
	c.t.Helper()
	input := Input(c.t, signature, args...)
	r := c.SendData(from, to, input)
	if r.Status != 1 {
		c.t.Fatalf("%s reverts: %s", signature, c.Try(from, to, input))
	}
	return r
}

// Read calls a contract function without a transaction, and returns its results separated by spaces.
func (c *Chain) Read(to, signature string, args ...any) string {
	c.t.Helper()
	var output wire.Bytes
	c.Ask(&output, "eth_call", map[string]any{"to": to, "data": wire.Bytes(Input(c.t, signature, args...))}, "latest")
	s, _ := abi.Parse(signature) // Input has already checked the signature
	values, err := s.Returns.Decode(output)
	must.Do(c.t, err)

	var words []string
	for _, v := range values {
		words = append(words, v.Plain())
	}
	return strings.Join(words, " ")
}

// Deploy creates a Gateway, or a contract of testdata/Token.sol, from Ann's account and returns its address.
// The mock supports only Gateway and Token.
func (c *Chain) Deploy(name, types string, args ...any) string {
	c.t.Helper()
	code := wire.Bytes(name + "\n")
	if c.folder != "" {
		digits, err := os.ReadFile(filepath.Join(c.folder, name+".hex"))
		must.Do(c.t, err)
		must.Do(c.t, code.UnmarshalText(bytes.TrimSpace(digits)))
	}
	r := c.SendData(Ann, "", append(code, Input(c.t, types, args...)...))
	if r.Status != 1 {
		c.t.Fatalf("%s is not created", name)
	}
	return r.ContractAddress
}
