package admin

import (
	"time"

	"aergo/repo/words"
)

const hintClocks = "compare the clocks in aergo network status, and correct the wrong one, as with timedatectl set-ntp true"

// adviseOnVotes returns the hint for delegates that are connected, but make nothing final.
func adviseOnVotes(n NetworkInfo) string {
	if len(clockWarnings(n)) > 0 {
		return hintClocks
	}
	return "see in aergo network status who has not voted, and check their logs"
}

func clockWarnings(n NetworkInfo) (all []Warning) {
	for _, p := range ReportingNodes(n) {
		name, direction := words.Clean(p.Name), " ahead"
		if p.ClockOffset < 0 {
			direction = " behind"
		}
		if p.IsClockOff {
			text := "the clock of " + name + " is " + roundOffset(p.ClockOffset.Abs()).String() + direction
			all = append(all, Warning{Code: "clock", Delegate: name, Text: text})
		}
	}
	return all
}

func describeSilence(p NetworkPeer) string {
	switch p.Silence {
	case SilenceWrongClock:
		return "most other delegates disagree with its clock"
	case SilenceSignedAhead:
		return "it signed a block while its clock was ahead, and must wait for that block's time"
	}
	return "blocks become final without it; check its log"
}

func roundOffset(d time.Duration) time.Duration {
	if d.Abs() >= 10*time.Second {
		return d.Round(time.Second)
	}
	return d.Round(time.Millisecond)
}

// describeReport returns the cells for a node's clock and last vote, as of now.
func describeReport(p NetworkPeer, now time.Time) (clock, lastVote string) {
	if !p.Connected || !p.HasReported {
		return "", ""
	}
	clock = roundOffset(p.ClockOffset).String()
	if roundOffset(p.ClockOffset) > 0 {
		clock = "+" + clock
	}
	if p.LastVote.IsZero() {
		return clock, "none yet"
	}
	return clock, now.Sub(p.LastVote).Truncate(time.Second).String() + " ago"
}
