package agent

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/go-git/go-billy/v5/util"

	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/object"
)

const stateVersion = 1

// jobState is the durable state of a job. Its file is replaced as a whole, so the finished tasks and the
// unsent answers never disagree.
type jobState struct {
	Version int `json:"version"`

	Began string `json:"began,omitempty"` // the last applied value of the setting after
	Acted string `json:"acted,omitempty"` // position after the last call whose events were acted on
	Seen  string `json:"seen,omitempty"`  // a later position, up to which there was nothing to do
	// Done holds the IDs of events that the job has finished, as long as the contract call that emitted them
	// has other events that are unfinished.
	Done []string  `json:"done,omitempty"`
	Tick time.Time `json:"tick,omitzero"` // the last finished tick of a timer

	Failing time.Time `json:"failing,omitzero"` // when the next task first failed

	Answers []answer `json:"answers,omitempty"` // answers that are not final yet, in order
	// Signed is the signed batch that holds the calls in Answers[:InBatch]. It may already have reached the
	// ledger, so no other batch is signed for these calls.
	Signed  *repo.Submission `json:"signed,omitempty"`
	InBatch int              `json:"in_batch,omitempty"`
}

// answer is a call that reports the result of a task to the ledger.
type answer struct {
	ID    string `json:"id"`
	Place string `json:"place,omitempty"`
	Call  string `json:"call"` // CONTRACT.FUNCTION
	Line  string `json:"line"`
}

func (j *job) stateFile() string { return j.name + ".json" }

// loadState reads the job's state, which is empty if the job is new.
func (j *job) loadState() error {
	j.jobState = jobState{Version: stateVersion}
	j.saved = jsonOf(j.jobState)
	text, err := util.ReadFile(j.agent.State, j.stateFile())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	if err := json.Unmarshal(text, &j.jobState); err != nil || j.InBatch < 0 || j.InBatch > len(j.Answers) {
		return fmt.Errorf("%s in %s: %w", j.stateFile(), j.agent.Settings.State, object.ErrMalformed)
	}
	if j.Version != stateVersion {
		return fmt.Errorf("%s in %s: %w", j.stateFile(), j.agent.Settings.State, object.ErrLater)
	}
	j.saved = string(text)
	return nil
}

// saveState writes the job's state durably.
func (j *job) saveState() error {
	text := jsonOf(j.jobState)
	if text == j.saved {
		return nil
	}

	err := durable.Replace(j.agent.State, j.stateFile(), []byte(text), 0o600)
	if err == nil {
		j.saved = text
	}
	return err
}
