package block_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"aergo/contract/link/bitcoin/block"
	"aergo/internal/test/miner"
	"aergo/internal/test/must"
)

// genesis returns Bitcoin's genesis header and the rules of the chain that the header identifies.
func genesis(t *testing.T) (block.Header, block.Rules) {
	b, err := hex.DecodeString("01000000" + strings.Repeat("00", 32) +
		"3ba3edfd7a7b12b27ac72c3e67768f617fc81bc3888a51323a9fb8aa4b1e5e4a" + "29ab5f49" + "ffff001d" + "1dac2b7c")
	must.Do(t, err)
	rules, ok := block.RulesOf(block.Header(b).Hash())
	if !ok {
		t.Fatalf("%s is not known", block.Header(b).Hash())
	}
	return block.Header(b), rules
}

func setTimeAndBits(h block.Header, time, bits uint32) block.Header {
	binary.LittleEndian.PutUint32(h[68:], time)
	binary.LittleEndian.PutUint32(h[72:], bits)
	return h
}

func TestCheckWorkRejectsMissingWorkAndInvalidTargets(t *testing.T) {
	h, rules := genesis(t)
	if err := rules.CheckWork(h); err != nil || h.Work().Int64() != 0x100010001 {
		t.Errorf("the first block has the work %x: %v", h.Work(), err)
	}
	if rules.CheckWork(setTimeAndBits(h, 1, h.Bits())) == nil {
		t.Error("a header is taken without work")
	}
	for name, bits := range map[string]uint32{"zero": 0x1d000000, "negative": 0x1d80ffff, "easy": miner.Easy, "overflowing": 0xff123456} {
		if err := rules.CheckWork(setTimeAndBits(h, 1, bits)); err == nil || !strings.Contains(err.Error(), "does not allow") {
			t.Errorf("a target that is %s: %v", name, err)
		}
	}
}

// TestNextBitsMatchesHistoricalBitcoinTargets checks the difficulty adjustment against periods of Bitcoin's
// history: the first that raised the difficulty, and one at each limit of the adjustment.
func TestNextBitsMatchesHistoricalBitcoinTargets(t *testing.T) {
	h, rules := genesis(t)
	for _, c := range []struct {
		height, began    int64
		time, bits, want uint32
	}{
		{32256, 1261130161, 1262152739, 0x1d00ffff, 0x1d00d86a},
		{32255, 1261130161, 1262152739, 0x1d00ffff, 0x1d00ffff},
		{2016, 1231006505, 1233061996, 0x1d00ffff, 0x1d00ffff},
		{68544, 1279008237, 1279297671, 0x1c05a3f4, 0x1c0168fd},
		{46368, 1263163443, 1269211443, 0x1c387f6f, 0x1d00e1fd},
	} {
		if got := rules.NextBits(c.height, setTimeAndBits(h, c.time, c.bits), c.began); got != c.want {
			t.Errorf("height %d needs %x, and not %x", c.height, c.want, got)
		}
	}
}

// mineBlock mines a block with the given transactions. It returns the block's Merkle root and all its
// transactions, including the coinbase.
func mineBlock(t testing.TB, transactions ...[]byte) (block.Hash, []block.Transaction) {
	node := miner.New()
	node.Mine(1, transactions...)
	header, all, err := block.Parse(node.Chain()[1].Bytes())
	must.Do(t, err)
	return header.Root(), all
}

func TestEachTransactionHasOnePosition(t *testing.T) {
	var payments [][]byte
	for n := range byte(12) {
		root, all := mineBlock(t, payments...)
		for i := range all {
			proof := block.Include(all, i)
			for proof.Position = -2; proof.Position < 40; proof.Position++ {
				if got, err := proof.Check(root); (err == nil) != (proof.Position == i) || err == nil && got.ID() != all[i].ID() {
					t.Errorf("transaction %d of %d at position %d: %v", i, len(all), proof.Position, err)
				}
			}
		}
		payments = append(payments, miner.Pay(n+1, 5, []byte{0x51}))
	}
}

func TestNodesAndLeavesAreToldApart(t *testing.T) {
	short := miner.Pay(1, 5, make([]byte, 4))
	root, all := mineBlock(t, short)
	if _, err := block.Include(all, 1).Check(root); len(short) != 64 || err == nil || !strings.Contains(err.Error(), "64 bytes") {
		t.Errorf("a transaction of %d bytes: %v", len(short), err)
	}

	// A miner has included a 64-byte leaf whose second half is the ID of a transaction that is in no block.
	forged := miner.Pay(2, 1000, []byte{0x51})
	leaf := slices.Concat(make([]byte, 32), miner.Sum(forged))
	proof := block.Inclusion{
		Position: 3,
		Wanted:   block.Branch{Transaction: forged, Beside: []block.Hash{{}, all[0].ID()}},
		Coinbase: block.Branch{Transaction: all[0].Bytes, Beside: []block.Hash{block.Sum(leaf)}},
	}
	if _, err := proof.Check(block.Hash(miner.Root([][]byte{all[0].Bytes, leaf}))); err == nil || !strings.Contains(err.Error(), "as deep") {
		t.Errorf("a transaction below a leaf: %v", err)
	}
}

func TestWitnessesAreNoPartOfTheID(t *testing.T) {
	plain := miner.Pay(1, 5, []byte{0x6a, 2, 'h', 'i'})
	end := len(plain) - 4
	got, err := block.ParseTransaction(slices.Concat(plain[:4], []byte{0, 1}, plain[4:end], []byte{2, 1, 7, 0}, plain[end:]))
	if err != nil || !bytes.Equal(got.Bytes, plain) || string(got.Outputs[0].Data()) != "hi" || got.IsCoinbase {
		t.Errorf("%+v, %v", got, err)
	}

	for _, bad := range [][]byte{plain[:end], append(slices.Clone(plain), 0), miner.Pay(1, 1<<63, nil)} {
		if _, err := block.ParseTransaction(bad); err == nil {
			t.Errorf("%x is taken", bad)
		}
	}
}

func FuzzParse(f *testing.F) {
	node := miner.New()
	node.Mine(1, miner.Pay(1, 5, []byte{0x6a, 0x4c, 1, 0}))
	f.Add(node.Chain()[1].Bytes())

	f.Fuzz(func(t *testing.T, b []byte) {
		_, all, _ := block.Parse(b)
		for _, tx := range all {
			if again, err := block.ParseTransaction(tx.Bytes); err != nil || again.ID() != tx.ID() {
				t.Errorf("%x is not read again: %v", tx.Bytes, err)
			}
			_ = tx.Outputs[0].Data()
		}
	})
}
