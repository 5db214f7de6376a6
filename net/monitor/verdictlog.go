package monitor

import (
	"log/slog"
	"slices"

	"aergo/ops/admin"
)

// verdictLog logs the differences between successive health verdicts: each problem once when it begins, and
// once when it ends.
type verdictLog struct {
	log            *slog.Logger
	unhealthyState admin.HealthState // empty while the network is healthy
	warnings       []admin.Warning
}

func (j *verdictLog) logChanges(v admin.Health) {
	for _, w := range v.Warnings {
		if !containsWarning(j.warnings, w) {
			j.log.Warn("network warning", "code", w.Code, "delegate", w.Delegate, "what", w.Text)
		}
	}

	// A stopped or joining node knows nothing about the other nodes. So if a warning about another node has
	// disappeared, that does not mean that the other node has recovered.
	if v.State != admin.Stopped && v.State != admin.Joining {
		for _, w := range j.warnings {
			if !containsWarning(v.Warnings, w) {
				j.log.Info("network warning cleared", "code", w.Code, "delegate", w.Delegate)
			}
		}
		j.warnings = v.Warnings
	}

	switch {
	case !v.Green() && v.State != j.unhealthyState:
		j.log.Warn("network is not healthy", "state", string(v.State), "what", v.Summary, "hint", v.Hint)
		j.unhealthyState = v.State
	case v.Green() && j.unhealthyState != "":
		j.log.Info("network is healthy again", "was", string(j.unhealthyState))
		j.unhealthyState = ""
	}
}

// containsWarning reports whether w is among all. It ignores the text, which may have changed, except for
// governance warnings, which differ only in their text.
func containsWarning(all []admin.Warning, w admin.Warning) bool {
	return slices.ContainsFunc(all, func(other admin.Warning) bool {
		return other.Code == w.Code && other.Delegate == w.Delegate && (w.Code != admin.DescribeGovernance || other.Text == w.Text)
	})
}
