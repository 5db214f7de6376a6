package daemon

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	model "github.com/prometheus/client_model/go"
)

// publicLabels are the labels whose values are aergo's own words. Any other label may hold a private name.
var publicLabels = []string{
	"channel", "direction", "kind", "outcome", "result", "route", "stage", "standing", "state", "status", "verb", "version",
}

// namelessMetrics gathers metrics with a code in place of each name. No series is left out, so that alerts
// also fire for a client without the token.
type namelessMetrics struct {
	named  prometheus.Gatherer
	secret []byte // keeps a guessed name from being compared with its code
}

// Gather implements prometheus.Gatherer.
func (n namelessMetrics) Gather() ([]*model.MetricFamily, error) {
	families, err := n.named.Gather()
	if err != nil {
		return nil, errNoMetrics
	}

	for _, family := range families {
		for _, m := range family.GetMetric() {
			m.Label = slices.Clone(m.GetLabel()) // the collectors keep theirs
			for i, l := range m.GetLabel() {
				if l.GetValue() != "" && !slices.Contains(publicLabels, l.GetName()) {
					m.Label[i] = &model.LabelPair{Name: new(l.GetName()), Value: new(n.codeOf(l.GetValue()))}
				}
			}
		}
	}
	return families, nil
}

// errNoMetrics stands for an error of a collector, whose text has the labels.
var errNoMetrics = errors.New("the metrics cannot be gathered; a request with the token shows why")

func (n namelessMetrics) codeOf(name string) string {
	mac := hmac.New(sha256.New, n.secret)
	mac.Write([]byte(name))
	return hex.EncodeToString(mac.Sum(nil)[:8])
}
