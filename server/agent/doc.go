// Package agent connects a ledger to outside systems. It follows final events of contracts and timers, acts
// on each, and writes what it has learned back by signed calls. It also signs people in, and tells a contract
// the hash of the token that it gives them.
//
// A job remembers each step durably before it takes the next. So after a crash it repeats at most one action,
// under the same id, and no answer is written twice.
//
// The values of events are untrusted text. They never choose a host, and stay text in addresses, filters,
// headers and SQL. No secret, password or token gets into a call or a report. The package reads no
// environment variable and prints nothing by itself.
package agent
