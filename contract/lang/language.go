package lang

import (
	"crypto/sha256"

	"aergo/internal/lists"
)

// Language compiles contracts. Whether a source compiles affects the validity of blocks; the text of the
// error does not.
type Language interface {
	// Recognizes reports whether source appears to be written in the language, even if it is invalid.
	Recognizes(source string) bool
	// Compile compiles a source. The error is an *Error.
	Compile(source string) (Program, error)
}

// Packer is a Language whose sources are binary, and too large to be stored in a row unpacked.
type Packer interface {
	// Pack returns the form in which source is stored in a row. The error is an *Error.
	Pack(source string) ([]byte, error)
	// Unpack reverses Pack, and returns false if packed is invalid. Its result affects the validity of
	// blocks.
	Unpack(packed []byte) (string, bool)
}

// Program is a compiled source. It is immutable, and safe for concurrent use.
type Program interface {
	// Describe returns the program's tables and functions. The caller must not modify the result.
	Describe() *Interface
	// Run runs a function of the program, and returns its result and the steps that it took. It is a pure
	// function of the invocation and of the ledger's responses. The error is a *Refusal if the call is
	// rejected, and otherwise an error from the ledger.
	Run(l Ledger, in Invocation) (answer Value, steps int, err error)
}

// TableNamer is a [Program] whose source does not name its tables. Their names are derived from the name of
// the contract that runs the program.
type TableNamer interface {
	// As returns the program with its tables named for the given contract.
	As(contract string) Program
}

// Predictor is a Program that can predict the rows that a call accesses. For other programs, the executor
// finds the rows by running the call.
type Predictor interface {
	// Predict calls the ledger's methods for everything that a function may read or write, whichever rows
	// exist. A *Refusal means that the call is certain to stop there, having accessed nothing more. known is
	// false if the prediction cannot be completed within the step limit.
	Predict(l Ledger, in Invocation) (known bool, steps int, err error)
}

// Warning describes a likely mistake in a source that compiles.
type Warning struct {
	Kind         string // a short machine-readable name, such as "unreachable"
	Line, Column int    // 1-based
	Message      string
	Help         string // a suggested fix; may be empty
}

// Invocation is a function with the arguments and limits of one run.
type Invocation struct {
	Function *Function
	Args     []Value
	Steps    int // the step limit
	Depth    int // number of calling contracts
	// Edition is the block's edition. It may change the prediction of which rows a call accesses, but never
	// the result of running the call.
	Edition uint64
	// SkipsLines is set if the call is not being traced, so that the program need not report the source lines
	// that it reaches to Ledger.Reach.
	SkipsLines bool
	// Loops, if not nil, may save work, but never changes a result or its steps.
	Loops Loops
}

// Bounds of the steps of a call.
const (
	DefaultSteps    = 1_000_000 // the limit if none is set
	MaxSteps        = 100_000_000
	PredictionSteps = 20_000 // the limit for predicting a call's accesses
)

// TooManySteps is the prefix of the refusal of a call that exceeds its step limit.
const TooManySteps = "the call takes more than"

// Interface describes the tables and functions of a program.
type Interface struct {
	Comment   string   // the author's comment on the whole program
	Tables    []*Table // the tables that the program defines
	Functions []*Function
}

// Describe returns i itself, so that a type which embeds an Interface implements [Program.Describe].
func (i *Interface) Describe() *Interface { return i }

// Function returns a function by its name, nil if there is none.
func (i *Interface) Function(name string) *Function {
	return lists.First(i.Functions, func(f *Function) bool { return f.Name == name })
}

// Function is a function of a program.
type Function struct {
	Name       string
	Comment    string // the author's doc comment
	Parameters []Column
	Returns    string // the result type, as in Column.Type; empty if it is not declared
	// Digest is the hash of the function's source, and of the sources of the program's functions that it
	// calls.
	Digest [sha256.Size]byte

	// Private is set if only functions of the same contract may call the function.
	Private bool
	// Reentrant is set if another contract may call the function while the function's own contract is
	// running.
	Reentrant bool
	// Upgrade is set if the function runs once, when the contract is deployed. Until it has run, the contract
	// accepts no other call.
	Upgrade bool
	// Version, if set, makes this upgrade function run whenever the version recorded by the contract's last
	// upgrade differs from Version. A contract that has no earlier upgrade counts as new, and does not run
	// the function.
	Version string

	// Emits are the events that the function emits directly.
	Emits []Event
	// Writes are the tables that the function may change, directly or through the program's functions that it
	// calls. Tells is set if any of these functions emits an event.
	Writes []string
	Tells  bool
	// Reads are the tables that the function queries, directly or through the program's functions that it
	// calls.
	Reads []string
	// Calls are the functions of other contracts that the function calls by name, directly or through the
	// program's functions. CallsAny is set if it may also call a contract that is known only at run time.
	Calls    []ExternalFunction
	CallsAny bool
	// HasUses is set if the function declares what it accesses, and the compiler has checked that.
	HasUses bool
	// AsksPermission is set if the function, or one of the program's functions that it calls, asks what the
	// Directory permits somebody.
	AsksPermission bool

	// Lines are the source lines that the function may report to Ledger.Reach, ascending.
	Lines []int
}

// Event is a kind of event that a function emits.
type Event struct {
	Name   string
	Values int
	// Names has an entry for each of the event's values: the name of the variable or column that supplies the
	// value, or "".
	Names []string
	// Types has the type of each of the event's values, written as in Column.Type. An entry is "any" unless
	// the contract's source determines the type.
	Types []string
}

// ExternalFunction is a function of another contract.
type ExternalFunction struct{ Contract, Function string }
