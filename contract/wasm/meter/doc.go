// Package meter validates a WebAssembly module and rewrites it to give the same result on every engine: the
// rewritten module counts its own fuel and stack depth, and every NaN that it computes has the same bits.
//
// The accepted modules and their costs are frozen, because blocks depend on them; ../SPECIFICATION.md defines
// both. The package therefore relies on no engine's validation, and an engine sees only its output, which has
// no custom sections, no unreachable code and no unusual encodings of numbers.
//
// The package runs nothing, and gives no meaning to imports and exports.
package meter

// Limits of a module. Where cosmwasm-check has a corresponding limit, the values are equal.
const (
	MaxBytes     = 2 << 20
	MaxPages     = 512 // pages of memory, 64 KiB each
	MaxElements  = 2500
	MaxImports   = 100
	MaxFunctions = 20_000 // also the limit for types, exports, and segments of each kind
	MaxGlobals   = 1000
	// MaxInstructions bounds Module.Instructions, and so the memory and the time that an engine takes to load
	// a module.
	MaxInstructions = 1 << 20
	// MaxEntries bounds Module.Entries, to limit the memory and the time that an engine takes to load a
	// module.
	MaxEntries = 1 << 17

	maxParameters = 100    // per function; also the limit for its other locals
	maxTogether   = 10_000 // parameters of all functions together; also the limit for their other locals
	maxResults    = 32     // per function; also the limit for a block's parameters and results
	maxNesting    = 2048   // depth of nested blocks
	maxOperands   = 1024
)

// PageBytes is the size of a page of memory.
const PageBytes = 64 << 10

// Prices, in fuel. An instruction that is not named here costs 1.
const (
	PageFuel = 2048 // for a page of memory

	entryFuel    = 32 // to enter a function, plus 1 for each parameter and local
	runFuel      = 4  // to enter a run, unless it is a function's first run or costs nothing
	roundFuel    = 4  // to begin an iteration of a loop
	floatFuel    = 4  // for an instruction that may compute a NaN
	bulkFuel     = 16 // to grow, copy or fill memory
	bytesPerFuel = 8  // bytes copied or filled per unit of fuel
)

// A running function occupies FrameSlots slots of the stack, plus one for each local and operand, plus one
// for each sizePerSlot units of its size, since a compiler may keep any of the function's values in the
// frame.
const (
	FrameSlots  = 128
	sizePerSlot = 32
)

// Names of the imports, globals and exports in the module that [Rewrite] produces.
const (
	// HostModule is the module name of all imports. Their field names are decimal numbers. Function 0 has no
	// parameters or results, and is called when Fuel or Stack is negative. The original module's imports
	// follow.
	HostModule = "host"
	// Fuel and Stack are mutable i64 globals that hold the remaining fuel and stack slots.
	Fuel  = "fuel"
	Stack = "stack"
	// Exported is the prefix of the name of each exported function.
	Exported = "export "
)
