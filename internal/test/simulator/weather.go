package simulator

import "math/rand/v2"

// weather holds the parameters of the network's faults during the storm, the phase of a simulation in which
// messages are lost, duplicated or late. After the storm the network only delays messages, by less than a
// quarter of a slot.
type weather struct {
	loss      float64 // probability that a message never arrives
	double    float64 // probability that a message arrives twice
	late      float64 // probability that the delay is up to lateMilli instead of delay
	lateMilli uint64
	delay     uint64 // the usual maximum delay, in milliseconds
	calmDelay uint64
}

// partition separates two groups of hosts for some time.
type partition struct {
	from, to uint64 // milliseconds
	side     []bool // by host
}

// delays returns the delay of each delivered copy of a message, or nil if the message is lost.
func (w *world) delays(from, to int) []uint64 {
	if w.now >= w.healAt {
		return []uint64{1 + w.rng.Uint64N(w.weather.calmDelay)}
	}
	for _, p := range w.partitions {
		if p.from <= w.now && w.now < p.to && p.side[from] != p.side[to] {
			return nil
		}
	}
	if w.rng.Float64() < w.weather.loss {
		return nil
	}
	copies := []uint64{w.weather.drawDelay(w.rng)}
	if w.rng.Float64() < w.weather.double {
		copies = append(copies, w.weather.drawDelay(w.rng))
	}
	return copies
}

func (w weather) drawDelay(rng *rand.Rand) uint64 {
	if rng.Float64() < w.late {
		return 1 + rng.Uint64N(w.lateMilli)
	}
	return 1 + rng.Uint64N(w.delay)
}
