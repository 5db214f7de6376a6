package simulation

import (
	"math/rand/v2"
	"slices"

	"aergo/repo/editions"
)

// planLength is the number of steps in a simulation run.
const planLength = 40

// people lists the names of all possible participants. The first owns the central repository (the hub).
var people = []string{"ann", "ben", "cyd", "dan", "eve"}

// Plan describes a simulation before it is run: its setup, and the steps to perform.
type Plan struct {
	Seed    uint64
	Edition uint64 // the hub's initial edition
	// StaysOpen keeps repositories open between commands, as a daemon does. That is cheaper, and tests
	// caches.
	StaysOpen bool
	// IsLinked is set for a history of three linked ledgers. In such a history, Step.Person identifies the
	// folder of a ledger or clone rather than a person.
	IsLinked bool
	// IsPaid is set for a history of a network with fees.
	IsPaid bool
	// HasWorkers runs calls and aggregates on workers that die at random moments.
	HasWorkers bool
	// IsInStore keeps the hub in an object store. The process must have the credentials of package
	// objectstore in its environment.
	IsInStore bool
	Steps     []Step
}

// Step is one operation by one person. The operation draws its rows and options from Seed and from the state
// of the person's repository, and does nothing if it makes no sense there. So every list of steps is a valid
// history, which lets Shrink remove any step.
type Step struct {
	Person    string
	Operation string
	Seed      uint64
}

// NewPlan returns the plan of a simulation, drawn at random from a seed.
//
// Operations are grouped into families by the feature that they test. Besides the common operations, each
// plan uses only a few families. Two features then interact often in the plans that have both, whereas an
// even choice among all operations would hardly ever put an undo right after a push. This is known as swarm
// testing.
func NewPlan(seed uint64) Plan {
	random := rand.New(rand.NewPCG(seed, 0))
	var operations []operation
	for _, f := range families() {
		if f.isCommon || random.IntN(5) == 0 {
			operations = append(operations, f.operations...)
		}
	}

	hasWorkers := drawsWorkers(seed)
	if hasWorkers { // they need calls to run
		operations = append(operations, bankFamily().operations...)
	}
	plan := drawPlan(seed, operations)
	plan.HasWorkers = hasWorkers
	plan.IsInStore = drawsStore(seed)
	if plan.IsInStore {
		plan.Steps = withExtension(seed, plan.Steps)
	}
	return plan
}

// drawPlan returns a simulation plan in which three to five people perform random operations, chosen in
// proportion to the operations' weights.
func drawPlan(seed uint64, operations []operation) Plan {
	names := weightedNames(operations)
	random := rand.New(rand.NewPCG(seed, 1))
	plan := Plan{Seed: seed, Edition: editions.Latest, StaysOpen: random.IntN(8) > 0}
	if slices.Contains(names, "upgrade") {
		plan.Edition = editions.Edition2 // earlier editions lose values by design
	}

	team := people[:3+random.IntN(3)]
	person := team[0]
	for range planLength {
		if random.IntN(3) == 0 { // people take several steps in a row, as between two syncs
			person = pick(random, team...)
		}
		plan.Steps = append(plan.Steps, Step{person, pick(random, names...), random.Uint64()})
	}
	return plan
}

// uses reports whether any step of the plan runs one of the operations in f, the group of operations that
// test one feature.
func (p Plan) uses(f family) bool {
	return slices.ContainsFunc(p.Steps, func(s Step) bool {
		return slices.ContainsFunc(f.operations, func(op operation) bool { return op.name == s.Operation })
	})
}

// team returns the names of the actors in a plan: the owner and every person who performs a step. A plan for
// linked ledgers has the names of linkedSites instead, and a plan with fees has the names of the payers.
func (p Plan) team() (names []string) {
	if p.IsPaid {
		return payers()
	}
	if p.IsLinked {
		for _, at := range linkedSites() {
			names = append(names, at.name)
		}
		return names
	}
	return slices.DeleteFunc(slices.Clone(people), func(name string) bool {
		return name != people[0] && !slices.ContainsFunc(p.Steps, func(s Step) bool { return s.Person == name })
	})
}

// pick returns one of the options, or the zero value if there is none.
func pick[T any](random *rand.Rand, options ...T) T {
	if len(options) == 0 {
		var none T
		return none
	}
	return options[random.IntN(len(options))]
}
