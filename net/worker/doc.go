// Package worker runs a daemon's costly contract calls and large aggregates in other processes. Pool is the
// daemon's side, and Server the worker's.
//
// A job is a pure function. The worker has no repository: it asks the daemon for the data that the job reads,
// and returns the result. It changes nothing, and keeps only a cache. So a job can be given up at any moment,
// and run again on another worker or in the daemon, with the same result.
//
// Workers see private rows, and their results are not checked. Both sides therefore prove by TLS that they
// know one secret, and must be the same version of the program. The package starts no processes: the operator
// or Kubernetes does.
package worker
