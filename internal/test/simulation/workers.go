package simulation

import (
	"fmt"
	"math/rand/v2"
	"strconv"

	"aergo/cmd/aergo/cli"
	"aergo/internal/test/workertest"
	"aergo/ops/columnar"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/table/value"
)

// In a simulation with workers, every open repository hands all its calls and aggregates to two workers, as a
// daemon can. The workers die at random moments. The simulation's model of the expected results ignores the
// workers, so the usual invariants show that the workers change no result. In addition, comparePaths
// validates each new head without workers.

// workerWrites is the most writes that a worker makes before the test kills it. A call takes a few writes, so
// in most simulated histories several workers die.
const workerWrites = 300

// drawsWorkers reports whether the simulation generated from seed uses workers. A quarter of all seeds do.
func drawsWorkers(seed uint64) bool { return rand.New(rand.NewPCG(seed, 3)).IntN(4) == 0 }

// startWorkers starts the workers, if the plan has any.
func (w *world) startWorkers() {
	if !w.plan.HasWorkers {
		return
	}
	var err error
	w.workers, err = workertest.Start(w.ctx, workertest.Options{
		Folder: w.root, Version: "aergo " + cli.Version(), Seed: w.plan.Seed, MaxWrites: workerWrites,
	})
	w.check(err)
}

// stopWorkers ends the workers, and returns the counts of their jobs.
func (w *world) stopWorkers() map[string]int {
	if w.workers == nil {
		return nil
	}
	w.workers.Close()
	return w.workers.Jobs()
}

// findWorkers lets the pool find the workers that have been started in place of dead workers, as a daemon
// does every few seconds.
func (w *world) findWorkers() {
	if w.workers != nil {
		w.workers.Pool.Refresh(w.ctx)
	}
}

// withWorkers returns the options of a repository that uses the workers, if there are any.
func (w *world) withWorkers(opts repo.Options) repo.Options {
	if w.workers != nil {
		opts.Offloader = w.workers.Pool
	}
	return opts
}

// workerArguments returns the arguments that make a daemon use the workers, if there are any.
func (w *world) workerArguments() (args []string) {
	if w.workers == nil {
		return nil
	}
	for _, address := range w.workers.Addresses {
		args = append(args, "--workers", address)
	}
	return append(args, "--worker-secret", w.workers.SecretFile, "--worker-steps", "0", "--worker-rows", "0")
}

// checkAggregate has the workers sum the counter column of the test table named stock, and compares the
// result with the sum over the rows observed in v.
func (w *world) checkAggregate(r *repo.Repo, v *view) error {
	t := v.table(stock)
	if w.workers == nil || len(t.rows) == 0 {
		return nil
	}
	var want int64
	for _, row := range t.rows {
		n, _ := strconv.ParseInt(row[sold], 10, 64) // an empty cell adds nothing
		want += n
	}

	sum := fmt.Sprintf("SELECT coalesce(sum(%s), 0) FROM %s", sold, t.name)
	for _, req := range []repo.QueryRequest{{SQL: sum}, {SQL: sum, Dialect: "aergo"}} {
		err := r.Query(w.ctx, req, func(row repo.QueryRow) error {
			if row.Values != nil && plain(row.Values[0]) != strconv.FormatInt(want, 10) {
				return fmt.Errorf("%s returns %s, but the rows add up to %d", sum, plain(row.Values[0]), want)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}

	got, err := w.sumColumn(r, t.name, sold)
	if err != nil {
		return err
	}
	if got != strconv.FormatInt(want, 10) {
		return fmt.Errorf("the workers sum %s.%s to %s, but the rows add up to %d", t.name, sold, got, want)
	}
	return nil
}

// sumColumn adds up a column in the way of a query over a large table. Those of the simulation are too small
// for a query to ask the workers.
func (w *world) sumColumn(r *repo.Repo, tableName, column string) (string, error) {
	rows, err := query.NewReader(r.Inside()).Table(w.ctx, tableName, "")
	if err != nil {
		return "", err
	}
	field := columnar.Field{Name: column, Type: value.TypeInteger}
	if c, ok := rows.Schema.Column(column); ok {
		field.Name = c.Field()
	}
	reader := columnar.NewTable(rows, false).NewReader(w.ctx, []columnar.Field{field})
	defer reader.Stop()
	reader.Range(nil, nil, false, nil)
	groups, err := reader.Summary(nil, []columnar.Measure{{Function: columnar.Sum, Of: &columnar.Formula{}}}, 1<<20)
	if err != nil {
		return "", err
	}
	if groups.Len() == 0 || columnar.IsNull(groups.Columns[1].At(0)) {
		return "0", nil
	}
	return plain(groups.Columns[1].At(0)), nil
}
