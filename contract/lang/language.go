package lang

import (
	"crypto/sha256"
	"slices"
)

// Language compiles contracts. Whether a source compiles is part of what blocks mean; the words of the error
// are not.
type Language interface {
	// Recognizes reports whether a source is meant to be in the language, sound or not.
	Recognizes(source string) bool
	// Compile compiles a source. The error is an *Error.
	Compile(source string) (Program, error)
}

// Packer is a Language whose sources are no texts, and too large for a row as they are.
type Packer interface {
	// Pack returns a source as its row has it. The error is an *Error.
	Pack(source string) ([]byte, error)
	// Unpack returns the source that a row has, and false if it has none. That is part of what blocks mean.
	Unpack(packed []byte) (string, bool)
}

// Program is a compiled source. It is immutable, and safe for concurrent use.
type Program interface {
	// Describe returns what the program offers. The caller must not change it.
	Describe() *Interface
	// Run runs one of its functions, and returns its answer and the steps that it took. It is a pure function
	// of the invocation and of what the ledger says. The error is a *Refusal if the call does nothing, and
	// else what the ledger has failed with.
	Run(l Ledger, in Invocation) (answer Value, steps int, err error)
}

// TableNamer is a Program whose source names no tables: they are named after its contract.
type TableNamer interface {
	// As returns the program as that of a contract.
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

// Inspector is a Program that can find likely mistakes in its source without running it.
type Inspector interface {
	// Inspect returns warnings, in the order of the source. They are for people, and may change from release
	// to release.
	Inspect() []Warning
}

// Warning is something in a source that compiles, and is probably wrong.
type Warning struct {
	Kind         string // a short name for programs, such as unreachable
	Line, Column int    // from 1
	Message      string
	Help         string // what to write instead; may be empty
}

// Invocation is a function with what it is run with.
type Invocation struct {
	Function *Function
	Args     []Value
	Steps    int // that it may take
	Depth    int // how many contracts wait for it
	// Edition is the block's edition. It may change a prediction, but never the result of a run.
	Edition uint64
	// SkipsLines says that nobody traces the run, so that it need not call Ledger.Reach.
	SkipsLines bool
}

// Bounds of the steps of a call.
const (
	DefaultSteps    = 1_000_000 // where nobody has stated a limit
	MaxSteps        = 100_000_000
	PredictionSteps = 20_000 // the limit for predicting its accesses
)

// TooManySteps begins the words about a call that takes more steps than it may.
const TooManySteps = "the call takes more than"

// Interface is what a program offers.
type Interface struct {
	Comment   string   // of its author, about all of it
	Tables    []*Table // that it makes
	Functions []*Function
}

// Describe returns i, for programs that embed it.
func (i *Interface) Describe() *Interface { return i }

// Function returns a function by its name, nil if there is none.
func (i *Interface) Function(name string) *Function {
	at := slices.IndexFunc(i.Functions, func(f *Function) bool { return f.Name == name })
	if at < 0 {
		return nil
	}
	return i.Functions[at]
}

// Function is a function of a program.
type Function struct {
	Name       string
	Comment    string // of its author
	Parameters []Column
	Returns    string // the type of its answer, as Column.Type; empty if it is not declared
	// Digest is the hash of what the function says, and of all functions of the program that it runs.
	Digest [sha256.Size]byte

	// Private says that only functions of its contract call it.
	Private bool
	// Reentrant says that another contract may call it while its own is running.
	Reentrant bool
	// Upgrade says that it runs once, when the contract is set. Until it has, the contract takes no other
	// call.
	Upgrade bool
	// Version makes an upgrade run whenever the contract's last upgrade was under another version. A contract
	// that has had none is new, and needs none.
	Version string

	// Emits are the events that it emits itself.
	Emits []Event
	// Writes are the tables whose rows it may change, with all functions of the program that it runs. Tells
	// says that one of these emits an event.
	Writes []string
	Tells  bool
	// Reads are the tables that those query.
	Reads []string
	// Calls are the functions of other contracts that those name. CallsAny is set if they also call a
	// contract that is known only at run time.
	Calls    []ExternalFunction
	CallsAny bool

	// Lines are the lines of the source that it may report by Ledger.Reach, ascending.
	Lines []int
}

// Event is a kind of event that a function emits.
type Event struct {
	Name   string
	Values int
	// Names has one for each value: that of its variable or column, and else the empty text.
	Names []string
	// Types has one for each value, as Column.Type; any where the source does not say it outright.
	Types []string
}

// ExternalFunction is a function of another contract.
type ExternalFunction struct{ Contract, Function string }
