package problem

import "aergo/contract/evm/pipe"

// machineKinds are failures to run Ethereum's machine. They say nothing about the block that has needed it,
// whatever other error they are wrapped in.
func machineKinds() []Kind {
	const install = "put the aergo-evm of this release beside aergo, and try again: aergo help ethereum"
	return []Kind{
		{ID: "evm.no-program", Sentinel: pipe.ErrMissing, Exit: ExitStorage, Code: "no-program", Hint: install},
		{ID: "evm.other-version", Sentinel: pipe.ErrVersion, Exit: ExitStorage, Code: "no-program", Hint: install},
		{ID: "evm.ended", Sentinel: pipe.ErrEnded, Exit: ExitStorage, Code: "no-program", Hint: "see whether the machine has run out of memory, and try again"},
	}
}
