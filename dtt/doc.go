// Package dtt implements the Deterministic Transaction Tree, a series-parallel tree that says which
// transactions of a block may run in parallel.
//
//	T ::= n transactions in order | S(T, T, ...) | P(T, T, ...) | C(T, T)
//
// A unit is a piece of state, such as a row, on which transactions can conflict.
//
// The children of an S run in sequence, and the children of a P in parallel. A C, or cut, is a sequence with
// a checkpoint: its second half starts at once from claimed values of the units on which the halves conflict,
// and the claims are verified when the first half is done. So even a block in which every transaction uses
// the same account can run on several workers.
//
// The leaves in depth-first order are the block's order, so a tree stores only counts. Access lists say which
// units each transaction reads, writes, or changes by a commutative delta. A proposer builds a tree from them
// with a [Planner]. A validator uses a [Checker] to confirm that no conflicting transactions are parallel,
// and runs the tree on a [Pool]. For any number of workers the result equals that of serial execution,
// provided that each transaction touches only the units in its list.
//
// The package sees only positions, unit numbers, modes and abstract costs. Trees never depend on a clock or
// on the number of processors. Confining transactions to their lists is the job of the code that runs a leaf.
// FORMAT.md specifies the encoding and proves the check correct.
package dtt
