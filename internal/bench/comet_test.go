package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/loopback"
)

const cometStartTimeout = time.Minute // time limit for all nodes to have a block

// cometSettings is a configuration of CometBFT that overrides its defaults.
type cometSettings struct {
	name   string
	config string // TOML
}

// cometMempoolConfig makes the mempool large enough for all transactions that a load has in flight. A full
// mempool drops transactions that it has already acknowledged. It also allows larger batches of requests.
const cometMempoolConfig = `
[rpc]
max_request_batch_size = 1000
[mempool]
size = 50000
cache_size = 100000
`

// cometDefaults returns the settings that `cometbft testnet` writes, which make a block each second, but with
// the larger mempool.
func cometDefaults() cometSettings {
	return cometSettings{name: "CometBFT, defaults", config: cometMempoolConfig}
}

// cometTuned returns the fastest settings for CometBFT that were found. A block begins as soon as there are
// transactions, messages are gossiped without delay and in large packets, waiting transactions are not
// checked again, and nothing is indexed or stored only for queries. The syncing to disk is unchanged.
func cometTuned() cometSettings {
	return cometSettings{name: "CometBFT, tuned", config: cometMempoolConfig + `recheck = false
[consensus]
timeout_commit = "0s"
skip_timeout_commit = true
create_empty_blocks = false
peer_gossip_sleep_duration = "10ms"
[p2p]
flush_throttle_timeout = "1ms"
send_rate = 500000000
recv_rate = 500000000
max_packet_msg_payload_size = 65536
[tx_index]
indexer = "null"
[storage]
discard_abci_responses = true
`}
}

// comet is a network of CometBFT with its key-value application, with one process for each validator, on the
// loopback. It implements contestant.
type comet struct {
	settings cometSettings
	nodes    []cometNode

	mu       sync.Mutex
	blocks   []cometBlock
	err      error         // why no more blocks will arrive
	newBlock chan struct{} // closed and replaced at each block
}

// cometBlock is a block that the first node has committed: it is final, and executed.
type cometBlock struct {
	height    uint64
	count     int // number of transactions
	committed time.Time
}

type cometNode struct {
	at      string // HOST:PORT of its RPC
	process int
	stop    func()
}

// findComet looks for CometBFT. The benchmark speaks the protocol of its version 0.40.
func findComet() tool {
	return tool{name: "CometBFT", binary: findProgram("AERGO_COMETBFT", "cometbft"), versionArg: "version"}
}

// startComet starts a network with the given number of validators, and returns when each has a block. The
// network stops when the benchmark ends, or when its process dies for any reason.
func startComet(b *testing.B, program string, validators int, settings cometSettings) *comet {
	folder := b.TempDir()
	run := func(args ...string) string {
		out, err := exec.CommandContext(b.Context(), program, args...).CombinedOutput()
		if err != nil {
			b.Fatalf("cometbft %q: %v\n%s", args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	config := filepath.Join(folder, "settings.toml")
	if err := os.WriteFile(config, []byte(settings.config), 0o644); err != nil {
		b.Fatal(err)
	}
	run("testnet", "--v", strconv.Itoa(validators), "--o", folder, "--config", config, "--populate-persistent-peers=false")

	var ports, peers []string
	home := func(i int) string { return filepath.Join(folder, fmt.Sprint("node", i)) }
	for i := range validators {
		ports = append(ports, loopback.FreePort(b))
		peers = append(peers, run("show-node-id", "--home", home(i))+"@"+ports[i])
	}
	c := &comet{settings: settings, newBlock: make(chan struct{})}
	for i := range validators {
		n := cometNode{at: loopback.FreePort(b)}
		n.process, n.stop = startSupervised(b, filepath.Join(home(i), "log"), program, "start", "--home", home(i),
			"--proxy_app", "persistent_kvstore", "--log_level", "error", "--p2p.pex=false",
			"--p2p.laddr", "tcp://"+ports[i], "--p2p.persistent_peers", strings.Join(peers, ","), "--rpc.laddr", "tcp://"+n.at)
		c.nodes = append(c.nodes, n)
	}
	ctx, stop := context.WithTimeout(b.Context(), cometStartTimeout)
	defer stop()
	for i, n := range c.nodes {
		if err := n.awaitFirstBlock(ctx); err != nil {
			log, _ := os.ReadFile(filepath.Join(home(i), "log"))
			b.Fatalf("node %d of CometBFT: %v\n%s", i, err, log)
		}
	}
	if err := c.observe(b); err != nil {
		b.Fatalf("blocks of CometBFT: %v", err)
	}
	return c
}

// startSupervised starts a program that outlives neither the benchmark nor this process. It returns the
// program's process ID and a function that stops it earlier. A shell kills the program when the shell's input
// is closed, which happens however this process dies.
func startSupervised(b *testing.B, log string, program ...string) (process int, stop func()) {
	cmd := exec.Command("sh",
		append([]string{"-c", `log=$1; shift; "$@" >"$log" 2>&1 & echo $!; read -r _; kill -9 $!; wait`, "sh", log}, program...)...)
	in, err := cmd.StdinPipe()
	if err != nil {
		b.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		b.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	stop = sync.OnceFunc(func() {
		_ = in.Close()
		_ = cmd.Wait()
	})
	b.Cleanup(stop)
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		b.Fatal(err)
	}
	process, err = strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		b.Fatal(err)
	}
	return process, stop
}

// awaitFirstBlock waits until the node has a block.
func (n cometNode) awaitFirstBlock(ctx context.Context) error {
	for {
		height, err := n.height(ctx)
		if err == nil && height > 0 {
			return nil
		}
		if benchrun.WaitUntil(ctx, time.Now().Add(50*time.Millisecond)) != nil {
			return fmt.Errorf("no block after %s: %w", cometStartTimeout, errors.Join(err, ctx.Err()))
		}
	}
}

func (n cometNode) height(ctx context.Context) (uint64, error) {
	var status struct {
		Sync struct {
			Height uint64 `json:"latest_block_height,string"`
		} `json:"sync_info"`
	}
	err := getComet(ctx, n.at, "status", &status)
	return status.Sync.Height, err
}

// observe subscribes to the first node's events, and records each block with the time of its commit.
func (c *comet) observe(b *testing.B) error {
	events, err := dialComet(b.Context(), c.nodes[0].at)
	if err != nil {
		return err
	}
	b.Cleanup(func() { events.Close() })
	var none struct{}
	if err := events.call(b.Context(), "subscribe", map[string]any{"query": "tm.event='NewBlockEvents'"}, &none); err != nil {
		return err
	}
	go func() {
		for {
			var event struct {
				Data struct {
					Value struct {
						Height uint64 `json:"height,string"`
						Count  int    `json:"num_txs,string"`
					} `json:"value"`
				} `json:"data"`
			}
			err := events.receive(b.Context(), &event)
			now := time.Now()
			c.mu.Lock()
			c.err = err
			if v := event.Data.Value; err == nil {
				c.blocks = append(c.blocks, cometBlock{height: v.Height, count: v.Count, committed: now})
			}
			close(c.newBlock)
			c.newBlock = make(chan struct{})
			c.mu.Unlock()
			if err != nil {
				return
			}
		}
	}()
	return nil
}

// Stop kills all validators.
func (c *comet) Stop() {
	for _, n := range c.nodes {
		n.stop()
	}
}

func (c *comet) Name() string { return c.settings.name }

func (*comet) AllocatedBytes(*testing.B) float64 { return 0 }

func (c *comet) Processes() []int {
	var all []int
	for _, n := range c.nodes {
		all = append(all, n.process)
	}
	return all
}

// Dial connects a client to one of the nodes.
func (c *comet) Dial(ctx context.Context, client int) (submitter, error) {
	conn, err := dialComet(ctx, c.nodes[client%len(c.nodes)].at)
	if err != nil {
		return nil, err
	}
	return cometClient{conn}, nil
}

// cometClient submits transactions of the form key=value.
type cometClient struct{ *cometConn }

// Submit returns when the node has checked the transactions and put them into its mempool. Each transaction
// is a separate request.
func (c cometClient) Submit(ctx context.Context, rows []networkRow) error {
	for _, r := range rows {
		if err := c.submit(ctx, r); err != nil {
			return err
		}
	}
	return nil
}

func (c cometClient) submit(ctx context.Context, r networkRow) error {
	var checked cometCheck
	if err := c.call(ctx, cometSubmit, cometParams(r), &checked); err != nil {
		return err
	}
	return checked.failure(r)
}

const cometSubmit = "broadcast_tx_sync"

func cometParams(r networkRow) map[string]any {
	return map[string]any{"tx": []byte(r.key + "=" + r.value)}
}

// cometCheck is a node's answer to a transaction.
type cometCheck struct {
	Code int    `json:"code"`
	Log  string `json:"log"`
}

func (c cometCheck) failure(r networkRow) error {
	if c.Code != 0 {
		return fmt.Errorf("transaction %s: code %d: %s", r.key, c.Code, c.Log)
	}
	return nil
}

func (c *comet) Final(ctx context.Context, above uint64) ([]finalBlock, error) {
	committed, err := c.awaitBlocks(ctx, above)
	if err != nil {
		return nil, err
	}
	var blocks []finalBlock
	for _, b := range committed {
		block := finalBlock{height: b.height, final: b.committed}
		if b.count > 0 {
			if block.keys, err = c.keys(ctx, b.height); err != nil {
				return nil, fmt.Errorf("block %d: %w", b.height, err)
			}
		}
		blocks = append(blocks, block)
	}
	return blocks, nil
}

// awaitBlocks waits until there are committed blocks above the given height, and returns them.
func (c *comet) awaitBlocks(ctx context.Context, above uint64) ([]cometBlock, error) {
	for {
		c.mu.Lock()
		newBlock, err := c.newBlock, c.err
		first, _ := slices.BinarySearchFunc(c.blocks, above+1, func(b cometBlock, height uint64) int { return cmp.Compare(b.height, height) })
		found := slices.Clone(c.blocks[first:])
		c.mu.Unlock()
		if len(found) > 0 || err != nil {
			return found, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-newBlock:
		}
	}
}

// keys fetches the keys of the transactions in the block at height.
func (c *comet) keys(ctx context.Context, height uint64) ([]string, error) {
	var found struct {
		Block struct {
			Data struct {
				Transactions [][]byte `json:"txs"`
			} `json:"data"`
		} `json:"block"`
	}
	if err := getComet(ctx, c.nodes[0].at, "block?height="+strconv.FormatUint(height, 10), &found); err != nil {
		return nil, err
	}
	var keys []string
	for _, t := range found.Block.Data.Transactions {
		key, _, _ := bytes.Cut(t, []byte("="))
		keys = append(keys, string(key))
	}
	return keys, nil
}
