// Package agent connects a ledger to outside systems. It follows timers and the final events of contracts,
// acts on each, and writes the results back by signed calls. It also signs people in, and gives a contract
// the hash of each token that it issues.
//
// A job saves each step durably before it takes the next. So after a crash it repeats at most one action,
// under the same ID, and no answer is written twice.
//
// The values of events are untrusted text. They never choose a host, and are escaped or passed as parameters
// in addresses, filters, headers and SQL. No secret, password or token gets into a call or a report. The
// package reads no environment variable and prints nothing by itself.
package agent
