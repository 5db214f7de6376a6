package simulation

import (
	"context"
	"flag"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"testing"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/commands"
	"aergo/cmd/aergo/ui"
	"aergo/internal/test/exempt"
	"aergo/internal/test/must"
	"aergo/internal/test/objectstore"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/local"
)

var (
	histories = tier.Flag("histories", 21, "how many histories to play")
	shrinks   = flag.Bool("shrink", true, "leave out the steps that a failure does not need")
)

// TestMain acts as the aergo program if a script has invoked the test binary under that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "aergo" {
		os.Exit(runProgram())
	}
	for name, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": objectstore.KeyID, "AWS_SECRET_ACCESS_KEY": objectstore.Secret, "AWS_CA_BUNDLE": "",
	} {
		if err := os.Setenv(name, value); err != nil {
			panic(err)
		}
	}
	debug.SetGCPercent(800) // histories allocate much and keep little
	os.Exit(m.Run())
}

func runProgram() int {
	env := cli.Environment{Getenv: os.Getenv, WorkFolder: os.Getwd, UserName: func() (string, error) { return "ann", nil }}
	if plant := plantedFaults[os.Getenv("PLANTED_FAULT")].wrap; plant != nil {
		env.Open = func(ctx context.Context, path string, by local.User) (repo.API, error) {
			api, err := local.Open(ctx, path, by)
			return plant(api), err
		}
	}
	return commands.Run(context.Background(), os.Args[1:], ui.System(os.Getenv), env)
}

// enoughHistories is the number of histories in which every path is expected to be reached.
const enoughHistories = 500

func TestHistories(t *testing.T) {
	var mu sync.Mutex
	reached, count := map[string]int{}, histories.For(t)
	t.Cleanup(func() { // after the parallel subtests
		for _, path := range Paths() {
			t.Logf("%6d  %s", reached[path], path)
			if reached[path] == 0 && count >= enoughHistories {
				t.Errorf("no history has reached the path %q", path)
			}
		}
	})

	exemptions := exempt.NewCounter(t)
	random.Each(t, count, func(t *testing.T, seed uint64) {
		t.Parallel()
		result, err := Play(t.Context(), NewPlan(seed), Options{Exemptions: exemptions})
		must.Do(t, err)
		mu.Lock()
		for path, n := range result.Played {
			reached[path] += n
		}
		mu.Unlock()

		if result.Promise != "" && *shrinks {
			result, err = Shrink(t.Context(), result, Options{})
			must.Do(t, err)
		}
		if result.Promise != "" {
			t.Fatalf("AERGO_SEED=%d with -histories 1 fails:\n%s", seed, result.Script)
		}
	})
}
