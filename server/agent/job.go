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

	// Answers are signed together once they reach one of these: a number, a size, or the first one's age.
	batchAnswers = 64
	batchBytes   = 256 << 10
	batchWait    = time.Second
)

// action is what a job does outside the ledger.
type action interface {
	// read checks the settings, and returns a name for the other side that contains no secret.
	read(s *Settings, j *jobSettings) (source string, err error)
	// act returns the result. If the error is no failure, it is called again with the same task.
	act(ctx context.Context, t task) (result any, err error)
}

// job is a running job. It is not safe for concurrent use.
type job struct {
	*jobSettings
	jobState
	agent  *Agent
	ledger *ledger // nil while the repository is not open
	saved  string  // the state, as its file has it
	alone  bool    // each answer gets a batch of its own, since a batch of several was too large
}

// runRound does all that is due. After an error the next round resumes there and reopens the repository,
// since a daemon may have started or stopped.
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
		_ = j.ledger.Close() // all that was written is durable
		j.ledger = nil
	}
}

// runPage does some tasks, and says whether more are due.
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
			t.pass()
			continue
		}
		if err := j.runTask(ctx, t); err != nil {
			return false, errors.Join(err, j.submitAnswers(ctx)) // those before it need not wait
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

// runTask runs the action of a task, and saves that it is done together with its answer.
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
		if line, err = j.answerLine(ctx, replyCall, t, "@error", failed.words); err != nil && !errors.As(err, &failed) {
			return err
		}
		if err != nil {
			report.Error += "; the failure is not recorded in the ledger: " + err.Error()
		}
	}

	if line != "" {
		j.Answers = append(j.Answers, answer{ID: t.id, Place: t.position, Call: replyCall.String(), Line: line})
	}
	t.pass()
	j.Failing = time.Time{}
	if err := j.saveState(); err != nil {
		return err
	}

	if j.action != nil || failed != nil {
		j.agent.report(report)
	}
	return nil
}

// runAction acts, and returns the line of the answer.
func (j *job) runAction(ctx context.Context, t task) (line string, err error) {
	var result any
	if j.action != nil {
		if j.answer != nil { // take no action whose result could not be written
			if _, err := j.ledger.function(ctx, j.answer); err != nil {
				return "", err
			}
		}

		// A job that is asked to stop finishes what it has begun, or it would be done again.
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

// answerLine returns the line of a call with one more value, and nothing if there is no call.
func (j *job) answerLine(ctx context.Context, c *call, t task, name string, v any) (string, error) {
	if c == nil {
		return "", nil
	}
	all := maps.Clone(t.values)
	all[name] = v
	return j.ledger.line(ctx, j.agent.Settings, c, all)
}

// permanentFailure returns a failure if a task's error is one, or has lasted too long. Nil means that the
// task is tried again.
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

// submitAnswers submits the answers, and forgets them once they are final.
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

// sign signs the next answers, or drops those among them that their contract refuses.
func (j *job) sign(ctx context.Context) error {
	if err := j.ledger.refreshHead(ctx); err != nil {
		return err
	}
	next := j.Answers
	if j.alone {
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

// submit submits the batch that is signed, perhaps not for the first time, and waits until it is final.
func (j *job) submit(ctx context.Context) error {
	req := j.ledger.request
	req.Signed = j.Signed
	out, err := j.ledger.SubmitLines(ctx, strings.NewReader(""), req)

	refusals := map[int]string{}
	switch {
	case gather.IsTooMuch(err) && j.InBatch == 1:
		refusals[0] = err.Error()
	case gather.IsTooMuch(err):
		j.Signed, j.InBatch, j.alone = nil, 0, true
		return nil
	case errors.Is(err, branch.ErrInvalid), err == nil && !out.Held():
		// No block will ever hold it, as when the one that it was signed on is taken back.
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

// reportAnswer reports what has become of an answer.
func (j *job) reportAnswer(a answer, r Report) {
	r.Job, r.ID, r.Place, r.Source, r.Call = j.name, a.ID, a.Place, j.Source, a.Call
	j.agent.report(r)
}
