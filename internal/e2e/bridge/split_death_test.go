package bridge_test

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"

	"aergo/contract/link/handover"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/random"
)

// restarted returns a copy of the machine as it would be after a power failure.
func (m *machine) restarted(rng *rand.Rand) *machine {
	next := newMachine(m.T)
	next.Opts = m.Opts
	for name, fs := range m.Paths {
		next.Paths[name] = fs.(*faultfs.FS).CrashClone(rng)
	}
	return next
}

// dieAt makes all file systems of the machine crash after n changes, counted across all of them. It returns
// the counter.
func (m *machine) dieAt(n int64) (changes *atomic.Int64) {
	changes = new(atomic.Int64)
	m.plan = func(int, faultfs.Op, string) faultfs.Fault {
		if changes.Add(1) <= n {
			return faultfs.Fault{}
		}
		return faultfs.Fault{Err: faultfs.ErrCrashed, Drop: true, Crash: true}
	}
	for _, fs := range m.Paths {
		fs.(*faultfs.FS).SetPlan(m.plan)
	}
	return changes
}

// testDeaths simulates a power failure at every stride-th file change of a split. No row may be duplicated,
// and running the split again must complete it.
func testDeaths(t *testing.T, stride int64, index string) {
	start, _ := machineWithOrders(t)
	before := start.rows("orders", "shop")
	run := func(m *machine) error {
		req := m.request("shop", "orders", "region", "eu=eu,ch", "us=us")
		req.Index = index
		_, err := m.run(req)
		return err
	}

	deaths, rng := 0, random.New(t)
	for n := rng.Int64N(stride); !t.Failed(); n += stride {
		m := start.restarted(rng)
		m.at("shop")
		changes := m.dieAt(n)
		if err := run(m); changes.Load() <= n {
			t.Logf("%d deaths among %d changes", deaths, changes.Load())
			if err != nil || deaths == 0 {
				t.Error(err)
			}
			return
		}

		m, deaths = m.restarted(rng), deaths+1
		if rows := m.rows("orders", "shop", "eu", "us"); len(slices.Compact(slices.Clone(rows))) != len(rows) {
			t.Errorf("after a death at change %d there are rows twice: %q", n, rows)
		}
		if err := run(m); err != nil {
			t.Fatalf("after a death at change %d: %v", n, err)
		}
		m.wantRows("orders", before, "shop", "eu", "us")
		want(t, m.at("shop").Cells(handover.Table, "state"), "confirmed, confirmed")
		if index != "" {
			want(t, m.at("shop").Cells(index+"_members", "name", "standing"), "eu listed, us listed")
		}
	}
}

func TestInterruptedSplitResumes(t *testing.T) { testDeaths(t, 37, "") }
