package benchrun

import (
	"context"
	"flag"
	"slices"
	"time"

	"aergo/consensus/directory"
)

// OnlyEngine is the flag -engine.
var OnlyEngine = flag.String("engine", "", "the one engine that BenchmarkNetwork and TestNetworkFaults run; empty for all")

// NetworkEngines returns the engines that survive the loss of a delegate, restricted by the -engine flag.
func NetworkEngines() []string {
	return slices.DeleteFunc(directory.Engines(), func(name string) bool {
		return name == directory.Solo || *OnlyEngine != "" && name != *OnlyEngine
	})
}

// WaitUntil waits until moment, or returns ctx's error if ctx is done first.
func WaitUntil(ctx context.Context, moment time.Time) error {
	select {
	case <-time.After(time.Until(moment)):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
