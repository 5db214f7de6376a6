package statemachine_test

import (
	"aergo/net/statemachine"
	"aergo/repo"
)

func machine(r *repo.Repo) statemachine.Machine { return statemachine.Machine{Repo: r} }
