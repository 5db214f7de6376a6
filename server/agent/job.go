package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/gather"
)

const (
	actTimeout   = time.Minute
	writeTimeout = 2 * time.Minute

	// Answers (the calls that report results to the ledger) are signed as one batch once they reach any of
	// these limits: count, size, or the age of the first answer.
	batchAnswers = 64
	batchBytes   = 256 << 10
	batchWait    = time.Second
)

// action is the work that a job does outside the ledger.
type action interface {
	// configure validates the settings, and returns a name for the outside system that contains no secret.
	configure(s *Settings, j *jobSettings) (source string, err error)
	// act performs the action and returns its result. Unless the error is a *failure, act is retried with the
	// same task.
	act(ctx context.Context, t task) (result any, err error)
}

// job is a running job. It is not safe for concurrent use.
type job struct {
	*jobSettings
	jobState
	agent        *Agent
	ledger       *ledger // nil while the repository is not open
	saved        string  // the contents of the state file
	submitSingly bool    // submit each answer in its own batch, because a larger batch was rejected
}

// runRound runs all tasks that are due. After an error, the next round resumes at the failed task and reopens
// the repository, since a daemon may have started or stopped.
func (j *job) runRound(ctx context.Context) (err error) {
	if j.Every != 0 && j.ledger != nil && len(j.Answers) == 0 {
		if due, _ := j.dueTicks(); len(due) == 0 {
			return nil
		}
	}

	if j.ledger == nil {
		j.ledger, err = j.agent.open(ctx)
	} else {
		err = j.ledger.refreshHead(ctx)
	}
	if err == nil {
		err = j.submitAnswers(ctx)
	}
	for more := true; more && err == nil; {
		more, err = j.runPage(ctx)
	}

	if err != nil {
		j.close()
	}
	return err
}

func (j *job) close() {
	if j.ledger != nil {
		_ = j.ledger.Close() // all writes are already durable
		j.ledger = nil
	}
}

// runPage runs the next group of the job's due tasks, and reports whether more tasks are due.
func (j *job) runPage(ctx context.Context) (more bool, err error) {
	var due []task
	if j.Every != 0 {
		due, more = j.dueTicks()
	} else if due, more, err = j.nextEvents(ctx); err != nil {
		return false, err
	}

	began := j.agent.now()
	for _, t := range due {
		if !t.isWanted {
			t.markDone()
			continue
		}
		if err := j.runTask(ctx, t); err != nil {
			return false, errors.Join(err, j.submitAnswers(ctx)) // do not delay earlier answers
		}

		if len(j.Answers) >= batchAnswers || len(j.saved) >= batchBytes || j.agent.now().Sub(began) >= batchWait {
			if err := j.submitAnswers(ctx); err != nil {
				return false, err
			}
			began = j.agent.now()
		}
	}
	return more, j.submitAnswers(ctx)
}

// runTask runs the job's action for t, one event or timer tick. It then saves, in one write, that t is done
// and the call that will report the result to the ledger.
func (j *job) runTask(ctx context.Context, t task) error {
	replyCall := j.answer
	line, err := j.runAction(ctx, t)
	failed := j.permanentFailure(ctx, err)
	if err != nil && failed == nil {
		return errors.Join(fmt.Errorf("%s: %w", j.Source, err), j.saveState())
	}

	report := Report{Job: j.name, ID: t.id, Place: t.position, Source: j.Source, Outcome: Done}
	if failed != nil {
		replyCall, report.Outcome, report.Error = j.failure, Failed, failed.Error()
		if line, err = j.answerLine(ctx, replyCall, t, "@error", failed.message); err != nil && !errors.As(err, &failed) {
			return err
		}
		if err != nil {
			report.Error += "; the failure is not recorded in the ledger: " + err.Error()
		}
	}

	if line != "" {
		j.Answers = append(j.Answers, answer{ID: t.id, Place: t.position, Call: replyCall.String(), Line: line})
	}
	t.markDone()
	j.Failing = time.Time{}
	if err := j.saveState(); err != nil {
		return err
	}

	if j.action != nil || failed != nil {
		j.agent.report(report)
	}
	return nil
}

// runAction runs the job's action, if it has one. It returns, as a JSON line, the contract call with which
// the job reports the action's result, or "" if the job makes no such call.
func (j *job) runAction(ctx context.Context, t task) (line string, err error) {
	var result any
	if j.action != nil {
		if j.answer != nil { // take no action whose result could not be written
			if _, err := j.ledger.resolveFunction(ctx, j.answer); err != nil {
				return "", err
			}
		}

		// A job that is asked to stop finishes the action that it has begun, which would otherwise be
		// repeated.
		if err := ctx.Err(); err != nil {
			return "", err
		}
		var cancel func()
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), actTimeout)
		defer cancel()

		if result, err = j.action.act(ctx, t); err != nil {
			return "", err
		}
	}
	return j.answerLine(ctx, j.answer, t, "@result", result)
}

// answerLine encodes the call c as a JSON line. Its placeholders are filled from the task's values, and the
// placeholder called name gets v. It returns "" if c is nil.
func (j *job) answerLine(ctx context.Context, c *call, t task, name string, v any) (string, error) {
	if c == nil {
		return "", nil
	}
	all := maps.Clone(t.values)
	all[name] = v
	return j.ledger.encodeLine(ctx, j.agent.Settings, c, all)
}

// permanentFailure returns a failure if err is a *failure, or if the task has been failing for j.GiveUp. Nil
// means that the task should be retried.
func (j *job) permanentFailure(ctx context.Context, err error) (failed *failure) {
	if err == nil || errors.As(err, &failed) || ctx.Err() != nil {
		return failed
	}

	now := j.agent.now()
	if j.Failing.IsZero() {
		j.Failing = now
	}
	if now.Sub(j.Failing) < j.GiveUp {
		return nil
	}
	return &failure{fmt.Sprintf("it has kept failing for %v", j.GiveUp), err}
}

// submitAnswers submits the queued calls that report results to the ledger, and removes them from the queue
// once they are in a final block.
func (j *job) submitAnswers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	for {
		if err := j.saveState(); err != nil || len(j.Answers) == 0 {
			return err
		}

		step := j.submit
		if j.Signed == nil {
			step = j.sign
		}
		if err := step(ctx); err != nil {
			return fmt.Errorf("%s: %w", j.Answers[0].Call, err)
		}
	}
}

// sign signs the next queued answers, the calls that report the job's results to the ledger, as one batch. If
// the contract refuses any of them, sign drops the refused answers and keeps no signed batch.
func (j *job) sign(ctx context.Context) error {
	if err := j.ledger.refreshHead(ctx); err != nil {
		return err
	}
	next := j.Answers
	if j.submitSingly {
		next = next[:1]
	}

	var lines strings.Builder
	req := j.ledger.request
	req.Each, req.Hold, req.Message = true, true, fmt.Sprintf("Job %s, from %s\n", j.name, j.Source)
	for _, a := range next {
		lines.WriteString(a.Line + "\n")
		req.Message += strings.TrimRight("\n"+a.ID+" "+a.Place, " ")
	}
	out, err := j.ledger.SubmitLines(ctx, strings.NewReader(lines.String()), req)
	if err != nil {
		return err
	}

	var left []answer
	for i, a := range j.Answers {
		if i < len(next) && out.Lines[i].Refusal != "" {
			j.reportAnswer(a, Report{Outcome: Refused, Error: out.Lines[i].Refusal})
		} else {
			left = append(left, a)
		}
	}
	if len(left) == len(j.Answers) {
		j.Signed, j.InBatch = out.Signed, len(next)
	}
	j.Answers = left
	return nil
}

// submit submits the signed batch, possibly again, and waits until it is final.
func (j *job) submit(ctx context.Context) error {
	req := j.ledger.request
	req.Signed = j.Signed
	out, err := j.ledger.SubmitLines(ctx, strings.NewReader(""), req)

	refusals := map[int]string{}
	switch {
	case gather.IsTooMuch(err) && j.InBatch == 1:
		refusals[0] = err.Error()
	case gather.IsTooMuch(err):
		j.Signed, j.InBatch, j.submitSingly = nil, 0, true
		return nil
	case errors.Is(err, branch.ErrInvalid), err == nil && !out.Held():
		// No block will ever hold the batch, for example because the block on which it was signed was
		// dropped.
		j.Signed, j.InBatch = nil, 0
		return errors.Join(hint.With(
			fmt.Errorf("%w, and will be signed again: %s", repo.ErrRefused, out.Refusal),
			"no action is needed, unless it keeps happening; then check the contract's conditions with aergo contract show NAME"), err, j.saveState())
	case err != nil:
		return err
	}

	for _, x := range out.Exclusions() {
		refusals[int(x.Transaction.Index)] = strings.TrimSuffix(fmt.Sprintf("%v: %s", x.Reason, x.Words), ": ")
	}
	for i, a := range j.Answers[:j.InBatch] {
		if words, isRefused := refusals[i]; isRefused {
			j.reportAnswer(a, Report{Outcome: Refused, Error: words})
		} else {
			j.reportAnswer(a, Report{Outcome: Written, Block: out.Block.String()})
		}
	}
	j.Answers, j.Signed, j.InBatch = j.Answers[j.InBatch:], nil, 0
	return nil
}

// reportAnswer reports the outcome r of an [answer], the contract call by which the job gives the result of a
// task to the ledger.
func (j *job) reportAnswer(a answer, r Report) {
	r.Job, r.ID, r.Place, r.Source, r.Call = j.name, a.ID, a.Place, j.Source, a.Call
	j.agent.report(r)
}
