package demo

import "context"

// NetworkIntro is the introduction that is printed at the start of the demo [Network].
const NetworkIntro = `Four delegates, d1 to d4, run one repository by delegated proof of stake. Each
has its own daemon, and they talk over libp2p on this machine's loopback.
`

// NetworkFolder is the folder of the delegates, below the demo's folder.
const NetworkFolder = "network"

// Network returns a demo in which a network of four delegates keeps working after one of them stops. address
// is the address of the repository at the delegate d1, and stop stops the named delegate.
func Network(address string, stop func(ctx context.Context, name string) error) []Scene {
	ann, d2 := typistIn("ann", "mine"), typistIn("d2", NetworkFolder+"/nodes/d2/sample")
	stopD4 := Command{Folder: ".", Description: "d4 is stopped", Action: func(ctx context.Context, _ string) error { return stop(ctx, "d4") }}

	return []Scene{
		{`Ann pushes to d1. Her commit is final once three of the four have signed it.`, []Command{
			typistIn("ann", ".")("clone", "-q", address, "mine"),
			ann("put", "-q", "stock", "pen", "price=12"),
			ann("commit", "-q", "-m", "Add pens"),
			ann("push"),
		}},
		{`One delegate fails, and she pushes again.`, []Command{
			stopD4,
			ann("put", "-q", "stock", "pen", "price=14"),
			ann("commit", "-q", "-m", "Raise the price"),
			ann("push"),
		}},
		{`Three of four are more than two thirds, so d2 has that commit as final too.`, []Command{
			d2("network", "status", "--until", "master@2", "--wait", "2m"),
			d2("log", "-n", "2"),
			d2("get", "stock", "pen", "price"),
		}},
	}
}
