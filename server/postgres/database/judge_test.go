package database

import (
	"testing"
	"time"
)

func TestJudge(t *testing.T) {
	const write, replay, fail = verdictWrite, verdictReplay, verdictFail
	for name, c := range map[string]struct {
		race
		// The verdicts at READ COMMITTED, REPEATABLE READ and SERIALIZABLE.
		want [3]verdict
	}{
		"nobody has written":                 {race{restsOnReads: true, holdsLocks: true}, [3]verdict{write, write, write}},
		"others have changed other rows":     {race{hasMoved: true}, [3]verdict{write, write, replay}},
		"others have changed its rows":       {race{hasMoved: true, hasChangedRows: true}, [3]verdict{replay, replay, replay}},
		"others have only locked its rows":   {race{hasSharedRows: true}, [3]verdict{write, write, write}},
		"and have changed something else":    {race{hasMoved: true, hasSharedRows: true}, [3]verdict{write, replay, replay}},
		"a constraint has read other rows":   {race{hasMoved: true, restsOnReads: true}, [3]verdict{write, replay, replay}},
		"this server has minded its locks":   {race{hasMoved: true, holdsLocks: true}, [3]verdict{write, write, replay}},
		"another node has written":           {race{hasMoved: true, hasForeignWork: true}, [3]verdict{write, write, replay}},
		"another node has ignored its locks": {race{holdsLocks: true, hasForeignWork: true}, [3]verdict{replay, replay, replay}},
		"it has seen a lost commit":          {race{restsOnLost: true}, [3]verdict{replay, replay, replay}},
		"a block has refused it":             {race{refusals: maxRefusals - 1, elapsed: maxRetryTime}, [3]verdict{replay, replay, replay}},
		"too many have refused it":           {race{refusals: maxRefusals}, [3]verdict{fail, fail, fail}},
		"it was refused late":                {race{refusals: 1, elapsed: maxRetryTime + 1}, [3]verdict{fail, fail, fail}},
		"it has waited long for its turn":    {race{restsOnLost: true, elapsed: time.Hour}, [3]verdict{replay, replay, replay}},
	} {
		for level, want := range c.want {
			r := c.race
			r.readsCommitted, r.isSerializable, r.canRunAgain = level == 0, level == 2, true
			if got := judge(r); got != want {
				t.Errorf("%s, at level %d: got %s, want %s", name, level, got, want)
			}
			r.canRunAgain = false
			if want == replay {
				want = fail
			}
			if got := judge(r); got != want {
				t.Errorf("%s, at level %d, without its statements: got %s, want %s", name, level, got, want)
			}
		}
	}
}
