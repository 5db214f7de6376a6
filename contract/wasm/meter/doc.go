// Package meter validates a WebAssembly module and rewrites it to give the same result on every engine: the
// rewritten module counts its own fuel and stack depth, and every NaN that it computes has the same bits.
//
// The accepted modules and their costs are frozen, because blocks depend on them; ../SPECIFICATION.md defines
// both. The package therefore relies on no engine's validation, and an engine sees only its output, which has
// no custom sections, no unreachable code and no unusual encodings of numbers.
//
// The package runs nothing, and gives no meaning to imports and exports.
package meter

// Limits of a module. Those that cosmwasm-check has, too, are the same.
const (
	MaxBytes     = 2 << 20
	MaxPages     = 512 // of memory, 64 KiB each
	MaxElements  = 2500
	MaxImports   = 100
	MaxFunctions = 20_000 // and as many types, exports, and segments of either kind
	MaxGlobals   = 1000
	// MaxInstructions bounds Module.Instructions, and so the memory and the time that an engine takes to load
	// a module.
	MaxInstructions = 1 << 20
	// MaxEntries bounds Module.Entries, for the same reason.
	MaxEntries = 1 << 17

	maxParameters = 100    // of a function, and as many other locals
	maxTogether   = 10_000 // parameters of all functions, and as many other locals
	maxResults    = 32     // of a function, and what a block takes or leaves
	maxNesting    = 2048   // of blocks
	maxOperands   = 1024
)

// PageBytes is the size of a page of memory.
const PageBytes = 64 << 10

// Prices, in fuel. An instruction that is not named here costs 1.
const (
	PageFuel = 2048 // for a page of memory

	entryFuel    = 32 // to enter a function, and 1 for each parameter and local
	runFuel      = 4  // to enter a run, but for the first of a function and those that cost nothing
	roundFuel    = 4  // to begin a round of a loop
	floatFuel    = 4  // for an instruction that may compute a NaN
	bulkFuel     = 16 // to grow, copy or fill memory
	bytesPerFuel = 8  // that are copied or filled
)

// A function that runs takes FrameSlots of the stack, one for each local and operand, and one for each
// sizePerSlot of its size: a compiler may keep any of its values in the frame.
const (
	FrameSlots  = 128
	sizePerSlot = 32
)

// Names in the metered module.
const (
	// HostModule is what it imports from, by numbers in decimal digits. Function 0 takes and returns nothing,
	// and is called when Fuel or Stack is below zero. The module's own imports follow.
	HostModule = "host"
	// Fuel and Stack are mutable globals of type i64: what is left of each.
	Fuel  = "fuel"
	Stack = "stack"
	// Exported stands before the name of each function that the module exports.
	Exported = "export "
)
