package resolver

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// MaxMergeSteps is how many steps the conflicts of one merge may take together.
const MaxMergeSteps = 500_000_000

// ErrMergeSteps is returned when the conflicts of one merge take more than MaxMergeSteps.
var ErrMergeSteps = hint.With(errors.New("resolving this merge's conflicts takes too many steps"),
	"merge fewer changes at a time: merge an earlier commit of the source first, and then the rest")

// Logic runs a resolver for the conflicts of one merge. It implements execution.Resolver.
type Logic struct {
	resolver *Resolver
	maxSteps int64 // MaxMergeSteps, except in tests
	steps    atomic.Int64
	mu       sync.Mutex
	idle     []*Session
	schemas  map[string]*table.Schema // the target's schemas, by table
}

// ForMerge returns a Logic for one merge, which any number of workers may use concurrently.
func (r *Resolver) ForMerge() *Logic {
	return &Logic{resolver: r, maxSteps: MaxMergeSteps}
}

// acquire returns a [Session] for running the resolver. It reuses an idle Session if there is one.
func (l *Logic) acquire() *Session {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := len(l.idle)
	if n == 0 {
		return l.resolver.NewSession()
	}
	s := l.idle[n-1]
	l.idle = l.idle[:n-1]
	return s
}

// release returns a session from acquire to the idle list.
func (l *Logic) release(s *Session) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.idle = append(l.idle, s)
}

// NeedsTimes reports whether any rule needs the time at which the target last changed a field.
func (l *Logic) NeedsTimes() bool {
	return slices.ContainsFunc(l.resolver.rules, func(rule *Rule) bool { return rule.builtin == builtinNewest })
}

// Looks implements execution.Resolver.
func (l *Logic) Looks(table, field string) ([]string, bool) {
	rule, ok := l.resolver.Rule(table, field)
	if !ok {
		return nil, false
	}
	return rule.columns, true
}

// Mends implements execution.Resolver.
func (l *Logic) Mends(table string) bool {
	return slices.ContainsFunc(l.resolver.rules, func(rule *Rule) bool { return rule.broken && (rule.table == "" || rule.table == table) })
}

// Resolve implements execution.Resolver. The total number of execution steps does not depend on how the
// conflicts are divided among workers, so all nodes agree on whether a merge exceeds the step limit.
func (l *Logic) Resolve(c *execution.Conflict) (execution.Resolution, error) {
	components, err := key.Decode(c.Tuple)
	if err != nil {
		return execution.Resolution{}, fmt.Errorf("row key: %w", err)
	}
	plain := make([]string, len(components))
	for i := range components {
		plain[i] = components[i].String()
	}
	s := l.acquire()
	defer l.release(s)
	schema, err := l.schemaOf(c)
	if err != nil {
		return execution.Resolution{}, err
	}
	answer, err := s.Resolve(context.Background(), &Case{
		Schema: schema,
		Table:  c.Table, Key: plain, Field: c.Field, Base: c.Base, Ours: c.Ours, Theirs: c.Theirs,
		Author:     Author{Key: hex.EncodeToString(c.Author.Key[:]), Name: c.Author.Name, Roles: c.Author.Roles},
		TimeMillis: int64(c.TimeMillis), OursMillis: int64(c.OursMillis), Broken: c.Broken,
	})
	if errors.Is(err, ErrNoRule) {
		return execution.Resolution{Unruled: true}, nil
	}
	if errors.Is(err, ErrAnswer) {
		err = hint.With(err, "the branch's merge logic, which aergo branch shows, gives no usable value for this conflict, and cannot "+
			"be changed; change the row on the source and merge again, or merge into a new branch with corrected logic")
	}
	if err != nil {
		return execution.Resolution{}, fmt.Errorf("%w: %w", execution.ErrResolver, err)
	}
	if l.steps.Add(int64(answer.Steps)) > l.maxSteps {
		return execution.Resolution{}, fmt.Errorf("%w: %w: more than %d", execution.ErrResolver, ErrMergeSteps, l.maxSteps)
	}
	return execution.Resolution{Value: answer.Value, Exclude: answer.Kind == AnswerExclude, Reason: answer.Reason}, nil
}

// schemaOf returns the schema of the conflict's table, or nil if it has none. Schemas are cached by table,
// since a merge has only one target.
func (l *Logic) schemaOf(c *execution.Conflict) (*table.Schema, error) {
	if c.Schema == nil {
		return nil, nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if known := l.schemas[c.Table]; known != nil {
		return known, nil
	}
	schema, err := table.ParseSchema(c.Schema)
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", c.Table, err)
	}
	lists.Put(&l.schemas, c.Table, schema)
	return schema, nil
}

// Close closes the idle sessions.
func (l *Logic) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	errs := lists.Map(l.idle, (*Session).Close)
	l.idle = nil
	return errors.Join(errs...)
}
