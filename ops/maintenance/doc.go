// Package maintenance checks a repository and cleans it up: Verify executes its blocks again, Fsck reads
// every file, GC removes unreachable objects, Mend repairs what is damaged.
package maintenance
