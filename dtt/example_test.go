package dtt_test

import (
	"context"
	"fmt"
	"strings"

	"aergo/dtt"
)

// Five transfers between the accounts A to E. The first two have no account in common, and neither do the
// next two. The last one depends on transfers of both pairs.
func Example() {
	const accounts = "ABCDE"
	var b dtt.ListBuilder
	for _, transfer := range []string{"AB", "CD", "AE", "CD", "BD"} {
		b.Begin()
		for _, account := range transfer {
			b.Add(dtt.Unit(strings.IndexRune(accounts, account)), dtt.Write)
		}
	}
	lists, err := b.Lists()
	if err != nil {
		fmt.Println(err)
		return
	}
	var planner dtt.Planner
	var checker dtt.Checker
	tree := planner.Build(lists, nil, dtt.Options{MinLeaf: 1})
	fmt.Println(tree, checker.Check(lists, tree))
	fmt.Println(checker.Check(lists, dtt.Par(dtt.Serial(2), dtt.Serial(3))))
	fmt.Println(tree.Work(nil), tree.CriticalPath(nil))

	pool := dtt.NewPool(2)
	defer pool.Close()
	ran := make([]int, lists.Len())
	err = pool.Run(context.Background(), tree, func(_ context.Context, _, first, count int) error {
		for i := first; i < first+count; i++ {
			ran[i]++
		}
		return nil
	})
	fmt.Println(ran, err)
	// Output:
	// S(P(1,1),P(1,1),1) <nil>
	// transactions 0 and 2 run in parallel, but conflict on unit 0
	// 5 3
	// [1 1 1 1 1] <nil>
}

// Six transfers that all touch account 0 form one chain. A cut in the middle lets the two halves run in
// parallel.
func ExamplePlanner_Checkpoint() {
	var b dtt.ListBuilder
	for i := range 6 {
		b.Begin()
		b.Add(0, dtt.Write)
		b.Add(dtt.Unit(1+i), dtt.Write)
	}
	lists, err := b.Lists()
	if err != nil {
		fmt.Println(err)
		return
	}
	opt := dtt.Options{MinLeaf: 1, Workers: 2}
	var planner dtt.Planner
	tree := planner.Build(lists, nil, opt)
	cut := planner.Checkpoint(tree, lists, nil, opt)
	fmt.Println(tree, tree.CriticalPath(nil), cut, cut.CriticalPath(nil))
	// Output:
	// 6 6 C[0](3,3) 3
}
