package optimistic_test

import (
	"context"
	"fmt"

	"aergo/dtt"
	"aergo/dtt/optimistic"
)

// slot is the value of a key: an amount, or an alias for another key.
type slot struct {
	Amount int
	Alias  string
}

// names is a state of slots by key.
type names map[string]slot

func (s names) Load(key string) (slot, error) { return s[key], nil }
func (names) Add(a, b slot) slot              { return slot{a.Amount + b.Amount, a.Alias} }
func (names) Equal(a, b slot) bool            { return a == b }

// Each payment goes to the account that an alias names at the time it runs, so the accounts that it touches
// are not known in advance. The run discovers them, and payments through an alias stay ordered with the
// change of that alias.
func Example() {
	state := names{"shop": {Alias: "ada"}, "club": {Alias: "cy"}}
	type payment struct{ alias, moveTo string }
	block := []payment{{alias: "shop"}, {alias: "club"}, {alias: "shop", moveTo: "bo"}, {alias: "club"}, {alias: "shop"}}

	pool := dtt.NewPool(2)
	defer pool.Close()
	e := optimistic.New[string, slot](state)
	err := e.Run(context.Background(), pool, len(block), func(_ context.Context, tx int, v *optimistic.View[string, slot]) error {
		p := block[tx]
		if p.moveTo != "" {
			v.Write(p.alias, slot{Alias: p.moveTo})
			return nil
		}
		alias, err := v.Read(p.alias)
		if err != nil {
			return err
		}
		v.Delta(alias.Alias, slot{Amount: 5})
		return nil
	})
	if err == nil {
		err = e.Changes(func(key string, value slot) { fmt.Println(key, value) })
	}
	if err != nil {
		fmt.Println(err)
	}
	// Output:
	// ada {5 }
	// cy {10 }
	// shop {0 bo}
	// bo {5 }
}
