package service

import "aergo/repo/ref"

// TroubleKind is what has gone wrong.
type TroubleKind int

// The kinds of trouble.
const (
	Refused        TroubleKind = iota // a rule of a table, a contract or a branch has kept a change out
	ScheduleFailed                    // for the first time since it has last worked
)

// Trouble is something that has gone wrong with a repository, and that its ledger does not show.
type Trouble struct {
	Kind       TroubleKind
	Repository string
	Branch     ref.Name // empty if it is not known, or all are meant
	Who        string   // whose change was refused
	Err        error
}

// TroubleListener is a service that is notified of troubles. Its method must not block.
type TroubleListener interface{ OnTrouble(t Trouble) }

// Report notifies every TroubleListener among a host's services.
func Report(host Host, t Trouble) {
	for _, each := range host.Services() {
		if l, ok := each.(TroubleListener); ok {
			l.OnTrouble(t)
		}
	}
}
